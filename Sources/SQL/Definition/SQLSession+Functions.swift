import Expressions
import Keys
import Schema
import Values

/// `CREATE FUNCTION … LANGUAGE sql` and `DROP FUNCTION`.
extension SQLSession {
  func createFunction(_ syntax: CreateFunctionSyntax, _ execution: Execution) async throws(SQLError) {
    let changes = try schemaChanges("CREATE FUNCTION", execution)
    let context = bindingContext()
    do throws(SQLError) {
      guard syntax.language == "sql" else {
        if syntax.language.isEmpty { throw SQLError("42P13", "no language specified") }
        throw .unsupported("the language \(syntax.language)", hint: "Functions can be written in SQL: LANGUAGE sql.")
      }
      guard FunctionCatalog.functions(named: syntax.name.name).isEmpty else {
        throw .unsupported("a function with the name of a built-in one", hint: "Give it another name.")
      }
      let schema = try TableBuilder.targetSchema(syntax.name, context)
      let function = try FunctionBuilder(
        context: context, mayNameMissing: try settings.value("check_function_bodies") == "off"
      ).build(syntax)
      guard let known = context.catalog.relation(schema: schema, name: function.objectName) else {
        try await changes.change(
          .createObject(TableDescriptor(.function(function), schema: schema, name: function.objectName)))
        return
      }
      guard syntax.replaces else {
        throw SQLError(
          "42723", "function \"\(function.name)\" already exists with same argument types")
      }
      guard known.function?.result.kind == function.result.kind else {
        throw SQLError(
          "42P13", "cannot change return type of existing function", hint: "Use DROP FUNCTION \(known.name) first.")
      }
      try await changes.redefine(known.id) { $0.kind = .function(function) }
    } catch { throw error.located(in: execution.statement.text) }
  }

  /// The function that a statement names.
  /// - Throws: 42883 where there is none, 42725 where the name alone does not say which.
  func function(_ syntax: FunctionNameSyntax) throws(SQLError) -> TableDescriptor? {
    let context = bindingContext()
    let names = (syntax.name.schema.map { [$0] } ?? []) + [syntax.name.name]
    var found = context.ownFunctions(named: names)
    guard let arguments = syntax.arguments else {
      guard found.count <= 1 else {
        throw SQLError(
          .ambiguousFunction, "function name \"\(syntax.name.name)\" is not unique",
          hint: "Specify the argument list to select the function unambiguously.")
      }
      guard let only = found.first else {
        throw SQLError(.undefinedFunction, "could not find a function named \"\(syntax.name.name)\"")
      }
      return only
    }
    var types: [TypeKind] = []
    for argument in arguments { types.append(try context.type(argument).kind) }
    found = found.filter { $0.function?.parameters.map(\.type.kind) == types }
    guard let match = found.first else {
      let shown = types.map { TypeCatalog.format(SQLType($0)) }.joined(separator: ", ")
      throw SQLError(.undefinedFunction, "function \(names.joined(separator: "."))(\(shown)) does not exist")
    }
    return match
  }

  func dropFunctions(
    _ names: [FunctionNameSyntax], ifExists: Bool, cascade: Bool, _ execution: Execution, sink: any ResultSink
  ) async throws(SQLError) {
    let changes = try schemaChanges("DROP FUNCTION", execution)
    var ids: [TableID] = []
    for name in names {
      do throws(SQLError) {
        if let found = try function(name), !ids.contains(found.id) { ids.append(found.id) }
      } catch {
        guard ifExists, error.state == .undefinedFunction else { throw error }
        var types: [String] = []
        for argument in name.arguments ?? [] {
          types.append(TypeCatalog.format(SQLType(try bindingContext().type(argument).kind)))
        }
        try await skip("function \(name.name.name)(\(types.joined(separator: ", "))) does not exist", sink)
      }
    }
    if ids.isEmpty { return }
    if cascade { try await noticeDependents(of: ids, changes.catalog, sink) }
    try await changes.change(.dropObjects(ids, cascade: cascade))
  }
}

/// Turns CREATE FUNCTION into a function, whose body it binds once to see that it holds.
private struct FunctionBuilder {
  private static let missing: Set<SQLState> = [.undefinedTable, .undefinedFunction, .undefinedObject]

  let context: BindingContext
  /// `check_function_bodies = off`, as pg_dump has it: what the body names may come later.
  let mayNameMissing: Bool

  func build(_ syntax: CreateFunctionSyntax) throws(SQLError) -> FunctionDescriptor {
    var inputs: [FunctionDescriptor.Parameter] = []
    var columns: [FunctionDescriptor.Parameter] = []
    for parameter in syntax.parameters {
      let type = SQLType(try context.type(parameter.type).kind)
      if TypeCatalog.entry(type.kind).internalName.hasPrefix("any") {
        throw .unsupported(
          "a polymorphic parameter", hint: "Write the function for each type.", at: parameter.type.location)
      }
      var made = FunctionDescriptor.Parameter(name: parameter.name, type: type)
      if parameter.mode == .output || parameter.mode == .both || parameter.mode == .column {
        columns.append(
          FunctionDescriptor.Parameter(
            name: made.name.isEmpty ? "column\(columns.count + 1)" : made.name, type: type))
      }
      guard parameter.mode == .input || parameter.mode == .both else { continue }
      if let value = parameter.defaultValue {
        var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
        binder.clause = "DEFAULT expressions"
        let bound = try binder.coerce(try binder.bindUnsettled(value), to: type, .assignment, at: value.location)
        made.defaultValue = Deparser(columns: []).text(bound)
      } else if inputs.last?.defaultValue != nil {
        throw SQLError("42P13", "input parameters after one with a default value must also have defaults")
      }
      inputs.append(made)
    }
    var result = SQLType(columns.count == 1 ? columns[0].type.kind : .record)
    if let name = syntax.result, columns.count <= 1 {
      if let row = row(of: name) {
        columns = row
      } else {
        result = SQLType(try context.type(name).kind)
        if result.kind == .record, columns.isEmpty {
          throw .unsupported("a function that returns rows without named columns", hint: "Write RETURNS TABLE (…).")
        }
      }
    }
    let function = FunctionDescriptor(
      name: syntax.name.name, parameters: inputs, result: result, returnsSet: syntax.returnsSet, columns: columns,
      body: syntax.body, isStrict: syntax.isStrict, volatility: syntax.volatility)
    do throws(SQLError) {
      try check(function)
    } catch {
      guard mayNameMissing, FunctionBuilder.missing.contains(error.state) else { throw error }
    }
    return function
  }

  /// `RETURNS SETOF t`: the columns of a table or view.
  private func row(of type: TypeNameSyntax) -> [FunctionDescriptor.Parameter]? {
    guard (try? context.type(type)) == nil, let name = type.names.last else { return nil }
    let relation = RelationSyntax(schema: type.names.count > 1 ? type.names[type.names.count - 2] : nil, name: name)
    guard let found = context.object(relation), found.isTable || found.view != nil else { return nil }
    return found.visibleColumns.map { FunctionDescriptor.Parameter(name: $0.name, type: SQLType($0.type.kind)) }
  }

  private func check(_ function: FunctionDescriptor) throws(SQLError) {
    let columns: [SQLType]
    do throws(SQLError) {
      let statements = try FunctionBody.statements(of: function)
      if FunctionBody.isRoutine(function) {
        guard let last = try self.columns(of: statements, in: function) else { return }
        columns = last
      } else {
        let body = try FunctionBody(function)
        var binder = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
        binder.outer = [[FunctionBody.scope(of: function)]]
        let plan = try binder.bindSelect(body.query)
        columns = plan.columns.prefix(plan.visibleCount).map(\.type)
      }
    } catch { throw error.inside(function) }
    try check(columns, of: function)
  }

  /// Binds the statements of a function that has several, or changes data.
  /// - Returns: the columns of the last one; nil where nothing is to be returned.
  private func columns(
    of statements: [ParsedScript.Statement], in function: FunctionDescriptor
  ) throws(SQLError) -> [SQLType]? {
    var context = context
    context.arguments = RoutineArguments(of: function)
    var last: [SQLType]?
    for statement in statements {
      last = try StatementBinder.plan(statement, given: function.parameters.map(\.type), context: context)
        .columns?.map(\.type)
    }
    if function.result.kind == .void { return nil }
    guard let last else {
      throw .returnMismatch(
        function, "Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.")
    }
    return last
  }

  private func check(_ columns: [SQLType], of function: FunctionDescriptor) throws(SQLError) {
    let wanted = function.columns.isEmpty ? [function.result] : function.columns.map(\.type)
    guard columns.count == wanted.count else {
      throw .returnMismatch(
        function,
        wanted.count == 1
          ? "Final statement must return exactly one column."
          : "Final statement returns too \(columns.count > wanted.count ? "many" : "few") columns.")
    }
    for (type, wanted) in zip(columns, wanted) where wanted.kind != .void {
      guard type.kind == .unknown || FunctionCatalog.canCoerce(type.kind, to: wanted.kind, .assignment) else {
        throw .returnMismatch(function, "Actual return type is \(TypeCatalog.format(SQLType(type.kind))).")
      }
    }
  }
}
