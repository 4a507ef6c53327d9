import Expressions
import Plan
import Planner
import Schema
import SessionState
import Syntax
import Values

/// Turns CREATE FUNCTION into a function, whose body it binds once to see that it holds.
struct FunctionBuilder {
  private static let missing: Set<SQLState> = [.undefinedTable, .undefinedFunction, .undefinedObject]

  let context: BindingContext
  /// `check_function_bodies = off`, as pg_dump has it: what the body names may come later.
  let mayNameMissing: Bool

  func build(_ syntax: CreateFunctionSyntax) throws(SQLError) -> FunctionDescriptor {
    var inputs: [FunctionDescriptor.Parameter] = []
    var columns: [FunctionDescriptor.Parameter] = []
    var isVariadic = false
    for parameter in syntax.parameters {
      var made = try context.parameter(parameter.name, parameter.type)
      let type = made.type
      if parameter.mode != .input, parameter.mode != .variadic { columns.append(made) }
      if parameter.mode == .output || parameter.mode == .column {
        if parameter.defaultValue == nil { continue }
        throw SQLError("42P13", "only input parameters can have default values")
      }
      if isVariadic { throw SQLError("42P13", "VARIADIC parameter must be the last input parameter") }
      isVariadic = parameter.mode == .variadic
      if !made.name.isEmpty, inputs.contains(where: { $0.name == made.name }) {
        throw SQLError("42P13", "parameter name \"\(made.name)\" used more than once")
      }
      if let value = parameter.defaultValue {
        var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
        binder.clause = "DEFAULT expressions"
        var bound = try binder.bindUnsettled(value)
        if !type.kind.isPolymorphic { bound = try binder.coerce(bound, to: type, .assignment, at: value.location) }
        let deparser = Deparser(columns: [])
        made.defaultValue =
          bound.isConstant ? deparser.text(bound) : binder.storedText(of: value, boundAs: bound, by: deparser)
      } else if inputs.last?.defaultValue != nil {
        throw SQLError("42P13", "input parameters after one with a default value must also have defaults")
      }
      inputs.append(made)
    }
    let result = try result(syntax.result, columns)
    for place in columns.indices where columns[place].name.isEmpty {
      columns[place].name = columns.count == 1 ? syntax.name.name : "column\(place + 1)"
    }
    var function = FunctionDescriptor(
      name: syntax.name.name, parameters: inputs, result: result.type, returnsSet: syntax.returnsSet, columns: columns,
      body: syntax.body, isStrict: syntax.isStrict, volatility: syntax.volatility)
    (function.isSecurityDefiner, function.searchPath) = (syntax.isSecurityDefiner, syntax.searchPath)
    (function.isVariadic, function.declaredResult) = (isVariadic, result.declared)
    if isVariadic, function.variadicType == nil { throw SQLError("42P13", "VARIADIC parameter must be an array") }
    try requireDecided(columns + [result], by: inputs)
    if syntax.isStandardBody, inputs.contains(where: \.type.kind.isPolymorphic) {
      throw SQLError("42P13", "SQL function with unquoted function body cannot have polymorphic arguments")
    }
    do throws(SQLError) {
      let names = syntax.isStandardBody ? NameLog() : nil
      var inner = context
      if !syntax.isStandardBody { inner.enter(FunctionContext(searchPath: syntax.searchPath)) }
      let statements = try FunctionBuilder(context: inner, mayNameMissing: mayNameMissing)
        .check(context.shaped(function), noting: names)
      if let names {
        (function.body, function.dependencies) = (
          StoredQuery.text(of: statements, names), names.dependencies(in: context.catalog)
        )
      }
    } catch {
      if error.state == .undefinedFunction, error.message.hasPrefix("function \(function.name)(") {
        throw .recursiveFunction
      }
      guard mayNameMissing, FunctionBuilder.missing.contains(error.state) else { throw error }
    }
    return function
  }

  private func result(_ name: TypeNameSyntax?, _ columns: [FunctionDescriptor.Parameter]) throws(SQLError)
    -> FunctionDescriptor.Parameter
  {
    let written = try name.map { name throws(SQLError) in try context.parameter("", name) }
    guard let result = columns.count > 1 ? .init(name: "", type: .record) : columns.first ?? written else {
      throw SQLError("42P13", "function result type must be specified")
    }
    if let written, written.typeName != result.typeName {
      throw SQLError("42P13", "function result type must be \(result.typeName) because of OUT parameters")
    }
    if result.type.kind == .record, result.declared == nil, columns.isEmpty {
      throw .unsupported("a function that returns rows without named columns", hint: "Write RETURNS TABLE (…).")
    }
    return result
  }

  /// - Throws: 42P13 for a polymorphic result whose type no argument decides.
  private func requireDecided(_ results: [FunctionDescriptor.Parameter], by inputs: [FunctionDescriptor.Parameter])
    throws(SQLError)
  {
    for result in results where result.type.kind.isPolymorphic {
      let isDecided = inputs.contains {
        $0.type.kind.isPolymorphic && $0.typeName.contains("compatible") == result.typeName.contains("compatible")
          && ($0.typeName.hasSuffix("range") || !result.typeName.hasSuffix("range"))
      }
      guard isDecided else { throw SQLError("42P13", "cannot determine result data type") }
    }
  }

  /// - Returns: the statements that were bound.
  private func check(_ function: FunctionDescriptor, noting names: NameLog?) throws(SQLError) -> [StatementSyntax] {
    var inner = context
    (inner.names, inner.isForDefinition) = (names, true)
    let (statements, columns): ([StatementSyntax], [SQLType]?)
    do throws(SQLError) {
      _ = try FunctionBody.statements(of: function)
      // Only a call gives such a body its types.
      if function.parameters.contains(where: \.type.kind.isPolymorphic) { return [] }
      (statements, columns) = try FunctionBody.bind(function, in: inner)
      if function.result.kind == .void { return statements }
      if columns == nil {
        throw .returnMismatch(
          function, "Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.")
      }
    } catch { throw error.inside(function) }
    var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    _ = try binder.result(of: function, from: (columns ?? []).enumerated().map { .column($0, $1) })
    return statements
  }
}

extension BindingContext {
  /// A parameter as the catalog keeps it: its type has no modifier.
  func parameter(_ name: String, _ syntax: TypeNameSyntax) throws(SQLError) -> FunctionDescriptor.Parameter {
    let (type, declared) = try valueType(syntax)
    let shown = TypeCatalog.name(type.kind)
    if type.kind == .any || type.kind == .anyCompatibleRange || shown.hasSuffix("multirange") {
      throw .unsupported("a parameter of type \(shown)", at: syntax.location)
    }
    return FunctionDescriptor.Parameter(name: name, type: SQLType(type.kind), declared: declared)
  }
}
