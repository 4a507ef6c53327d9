import Binder
import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Turns CREATE FUNCTION into a function, whose body it binds once to see that it holds.
struct FunctionBuilder {

  let context: BindingContext
  /// `check_function_bodies = off`, as pg_dump has it: what the body names may come later.
  let skipsBody: Bool
  /// `apus.check_plpgsql`.
  var bindsPrograms = false

  /// - Parameter complete: gives the function its properties.
  func build(
    _ syntax: CreateFunctionSyntax, in schema: String, complete: (inout FunctionDescriptor) throws(SQLError) -> Void
  )
    throws(SQLError) -> FunctionDescriptor
  {
    var inputs: [FunctionDescriptor.Parameter] = []
    var columns: [FunctionDescriptor.Parameter] = []
    var isVariadic = false
    for parameter in syntax.parameters {
      var made = try context.parameter(parameter.name, parameter.type)
      let type = made.type
      if parameter.mode != .input, parameter.mode != .variadic { columns.append(made) }
      if !parameter.mode.isInput {
        guard parameter.defaultValue == nil else {
          throw SQLError("42P13", "only input parameters can have default values")
        }
        // CALL has arguments for the outputs, too.
        if !syntax.isProcedure { continue }
      }
      if isVariadic { throw SQLError("42P13", "VARIADIC parameter must be the last input parameter") }
      isVariadic = parameter.mode == .variadic
      if !made.name.isEmpty, inputs.contains(where: { $0.name == made.name }) {
        throw SQLError("42P13", "parameter name \"\(made.name)\" used more than once")
      }
      if let value = parameter.defaultValue {
        var noting = context
        noting.calledFunctions = CalledFunctions()
        var binder = ExpressionBinder(context: noting, parameters: ParameterTypes(count: 0, given: []))
        (binder.clause, binder.storesRoutines) = ("DEFAULT expressions", true)
        var bound = try binder.bindUnsettled(value)
        if !type.kind.isPolymorphic { bound = try binder.coerce(bound, to: type, .assignment, at: value.location) }
        let deparser = Deparser(columns: [])
        made.defaultValue =
          bound.isConstant && noting.calledFunctions?.all == []
          ? deparser.text(bound) : binder.storedText(of: value, boundAs: bound, by: deparser)
      } else if inputs.last?.defaultValue != nil {
        throw SQLError("42P13", "input parameters after one with a default value must also have defaults")
      }
      inputs.append(made)
    }
    let isVoid = syntax.isProcedure && columns.isEmpty
    let result = isVoid ? .init(name: "", type: SQLType(.void)) : try result(syntax.result, columns)
    for place in columns.indices where columns[place].name.isEmpty {
      columns[place].name = columns.count == 1 ? syntax.name.name : "column\(place + 1)"
    }
    var function = FunctionDescriptor(
      name: syntax.name.name, parameters: inputs, result: result.type, returnsSet: syntax.returnsSet, columns: columns,
      body: syntax.body, isStrict: false, volatility: .volatile)
    function.traits.language = syntax.language == "sql" ? .sql : .plpgsql
    function.traits.isProcedure = syntax.isProcedure
    if syntax.parameters.contains(where: { $0.mode == .output || $0.mode == .both }) {
      function.traits.modes = syntax.parameters.map(\.mode)
    }
    try complete(&function)
    (function.isVariadic, function.declaredResult) = (isVariadic, result.declared)
    if isVariadic, function.variadicType == nil { throw SQLError("42P13", "VARIADIC parameter must be an array") }
    try requireDecided(columns + [result], by: inputs)
    if syntax.isStandardBody, inputs.contains(where: \.type.kind.isPolymorphic) {
      throw SQLError("42P13", "SQL function with unquoted function body cannot have polymorphic arguments")
    }
    try requireRunnable(function)
    if skipsBody, !syntax.isStandardBody { return function }
    var inner = context
    if !syntax.isStandardBody { inner.enter(FunctionContext(searchPath: function.searchPath)) }
    guard function.traits.language == .sql else {
      let program = try Program(function.isEventTrigger ? function.takingEvent : function, in: context.dialect)
      inner.newFunction = TableDescriptor(.function(function), schema: schema, name: function.objectName)
      let check = try ProgramCheck(program, of: function, in: inner)
      if bindsPrograms { try check.bindStatements() }
      return function
    }
    // As in PostgreSQL, only a body in a string may call its own function.
    if !syntax.isStandardBody {
      inner.newFunction = TableDescriptor(.function(function), schema: schema, name: function.objectName)
    }
    let names = syntax.isStandardBody ? NameLog() : nil
    let statements = try FunctionBuilder(context: inner, skipsBody: false).check(
      context.shaped(function), noting: names)
    if let names {
      function.body = StoredQuery.text(of: statements, names)
      function.dependencies = names.dependencies(in: context.catalog)
    }
    return function
  }

  /// - Throws: where the language cannot take or return the function's types.
  private func requireRunnable(_ function: FunctionDescriptor) throws(SQLError) {
    let isSQL = function.traits.language == .sql
    if function.isEventTrigger {
      if isSQL { throw SQLError("42P13", "SQL functions cannot return type event_trigger") }
      if function.parameters.isEmpty { return }
      throw SQLError("42P13", "event trigger functions cannot have declared arguments")
    }
    if function.isTrigger {
      if isSQL { throw SQLError("42P13", "SQL functions cannot return type trigger") }
      if function.parameters.isEmpty { return }
      throw SQLError(
        "42P13", "trigger functions cannot have declared arguments",
        hint: "The arguments of the trigger can be accessed through TG_NARGS and TG_ARGV instead.")
    }
    let types = function.parameters.map(\.type) + [function.result]
    guard let type = types.first(where: { $0.representation == .none && !$0.kind.isPolymorphic }) else { return }
    throw .unsupported("a function with the type \(TypeCatalog.format(type))")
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
      _ = try Program(function, in: context.dialect)
      // Only a call gives such a body its types.
      if function.parameters.contains(where: \.type.kind.isPolymorphic) { return [] }
      (statements, columns) = try FunctionBody.bind(function, in: inner)
      if function.result.kind == .void { return statements }
      if columns == nil {
        throw .returnMismatch(
          function, "Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.")
      }
    } catch { throw error.inside(function) }
    if function.result == .record { return statements }
    var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    _ = try binder.result(of: function, from: (columns ?? []).enumerated().map { .column($0, $1) })
    return statements
  }
}

extension BindingContext {
  /// A parameter as the catalog keeps it: its type has no modifier.
  func parameter(_ name: String, _ syntax: TypeNameSyntax) throws(SQLError) -> FunctionDescriptor.Parameter {
    let (type, declared) = try variableType(syntax)
    let shown = TypeCatalog.name(type.kind)
    if type.kind == .any || type.kind == .anyCompatibleRange || shown == "anycompatiblemultirange" {
      throw .unsupported("a parameter of type \(shown)", at: syntax.location)
    }
    let kind = type.kind.order == nil ? type.kind.collated(by: nil) : type.kind
    return FunctionDescriptor.Parameter(name: name, type: SQLType(kind), declared: declared)
  }
}
