import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

extension ExpressionBinder {
  /// - Returns: nil for a call of any function but a `ReplicationFunction`, and for the position where no routine can run.
  mutating func replicationCall(_ call: FunctionCallSyntax) throws(SQLError) -> OwnCall? {
    guard let known = call.name.last.flatMap(ReplicationFunction.init(rawValue:)) else { return nil }
    if known.parameterNames.isEmpty && subqueries == nil { return nil }
    let overloads = FunctionCatalog.functions(named: known.rawValue, in: context.dialect).map { builtIn in
      var declared = zip(known.parameterNames, builtIn.argumentTypes).map {
        FunctionDescriptor.Parameter(name: $0, type: SQLType($1))
      }
      for (place, value) in zip(declared.indices.reversed(), builtIn.defaults.reversed()) {
        declared[place].defaultValue = value
      }
      var function = FunctionDescriptor(
        name: builtIn.name, parameters: declared, result: SQLType(builtIn.returnType), returnsSet: builtIn.returnsSet,
        columns: builtIn.outputs.map { FunctionDescriptor.Parameter(name: $0.name, type: SQLType($0.type)) }, body: "",
        isStrict: !known.readsChanges, volatility: builtIn.volatility)
      (function.isVariadic, function.traits.language) = (builtIn.variadicType != nil, .plpgsql)
      return TableDescriptor(
        .function(function), id: TableID(builtIn.id.rawValue), schema: "pg_catalog", name: builtIn.name)
    }
    let given = try unsettled(call.arguments)
    // The catalog has no object that stored SQL could depend on.
    var plain = context
    (plain.names, plain.calledFunctions) = (nil, nil)
    var binder = ExpressionBinder(context: plain, scopes: scopes, parameters: parameters)
    defer { parameters = binder.parameters }
    return try binder.ownCall(call, among: overloads, given)
  }
}

extension BindingContext {
  /// The stored row filter of a publication, over the rows of a table.
  package func rowFilter(_ sql: String, over table: TableDescriptor) throws(SQLError) -> Expression {
    var context = self
    context.isStored = true
    var binder = ExpressionBinder(
      context: context, scopes: Scopes([try Scope(table: table, alias: nil, at: nil)]),
      parameters: ParameterTypes(count: 0, given: []))
    binder.rowsAreMany = true
    return try binder.bindCondition(try context.syntax(of: sql))
  }
}
