import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

extension ExpressionBinder {
  /// - Returns: nil for a call of any function but a `SessionRoutine`, and for the position of the log where no routine can run.
  mutating func sessionRoutineCall(_ call: FunctionCallSyntax) throws(SQLError) -> OwnCall? {
    guard let name = call.name.last, let routine = SessionRoutine(named: name) else { return nil }
    let replication = if case .replication(let known) = routine { known } else { ReplicationFunction?.none }
    if replication?.parameterNames.isEmpty == true && subqueries == nil { return nil }
    let readsChanges = replication?.readsChanges == true
    let overloads = FunctionCatalog.functions(named: name, in: context.dialect).map { builtIn in
      let names = replication?.parameterNames ?? builtIn.argumentTypes.map { _ in "" }
      var declared = zip(names, builtIn.argumentTypes).map { FunctionDescriptor.Parameter(name: $0, type: SQLType($1)) }
      for (place, value) in zip(declared.indices.reversed(), builtIn.defaults.reversed()) {
        declared[place].defaultValue = value
      }
      // The column of the type `pg_ddl_command`, which has no values here, is text.
      let columns = builtIn.outputs.map { output in
        let type = SQLType(output.type)
        return FunctionDescriptor.Parameter(name: output.name, type: type.representation == .none ? .text : type)
      }
      var function = FunctionDescriptor(
        name: builtIn.name, parameters: declared, result: SQLType(builtIn.returnType), returnsSet: builtIn.returnsSet,
        columns: columns, body: "", isStrict: !readsChanges, volatility: builtIn.volatility)
      function.isVariadic = builtIn.variadicType != nil
      function.traits.language = .plpgsql
      return TableDescriptor(
        .function(function), id: TableID(builtIn.id.rawValue), schema: "pg_catalog", name: builtIn.name)
    }
    return try builtInCall(call, among: overloads)
  }

  /// The catalog has no object for these functions that stored SQL could depend on.
  mutating func builtInCall(_ call: FunctionCallSyntax, among overloads: [TableDescriptor]) throws(SQLError) -> OwnCall?
  {
    let given = try unsettled(call.arguments)
    var plain = context
    plain.names = nil
    plain.calledFunctions = nil
    var binder = ExpressionBinder(context: plain, scopes: scopes, parameters: parameters)
    defer { parameters = binder.parameters }
    return try binder.ownCall(call, among: overloads, given)
  }
}
