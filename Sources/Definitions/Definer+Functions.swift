import Expressions
import Keys
import Schema
import Syntax
import SystemCatalog
import Values

/// `CREATE FUNCTION … LANGUAGE sql` and `DROP FUNCTION`.
extension Definer {
  package func createFunction(_ given: CreateFunctionSyntax) async throws(SQLError) {
    var syntax = given
    try await session.placeTemporary(&syntax.name)
    let changes = try schemaChanges("CREATE FUNCTION")
    let context = bindingContext()
    do throws(SQLError) {
      guard syntax.language == "sql" else {
        if syntax.language.isEmpty { throw SQLError("42P13", "no language specified") }
        throw .unsupported("the language \(syntax.language)", hint: "Functions can be written in SQL: LANGUAGE sql.")
      }
      try Self.requireOwnName(syntax.name.name)
      let schema = try TableBuilder.targetSchema(syntax.name, context)
      let function = try FunctionBuilder(
        context: context, mayNameMissing: try settings.value("check_function_bodies") == "off"
      ).build(syntax)
      guard let known = context.catalog.relation(schema: schema, name: function.objectName) else {
        try await changes.change(
          .createObject(TableDescriptor(.function(function), schema: schema, name: function.objectName)))
        return
      }
      guard syntax.replaces else { throw Self.existing(function) }
      try rights.requireOwnership(of: known)
      guard let old = known.function, old.shownResult == function.shownResult,
        old.columns.map(\.typeName) == function.columns.map(\.typeName) || old.result.kind != .record
      else {
        throw SQLError(
          "42P13", "cannot change return type of existing function", hint: "Use DROP FUNCTION \(known.name) first.")
      }
      if old.body != function.body || old.isStrict != function.isStrict { try requireNotInlined(known) }
      try await changes.redefine(known.id) { $0.kind = .function(function) }
    } catch { throw error.located(in: sourceText) }
  }

  package func alterFunction(_ name: FunctionNameSyntax, _ change: FunctionChangeSyntax)
    async throws(SQLError)
  {
    let changes = try schemaChanges("ALTER FUNCTION")
    guard let found = try function(name), var function = found.function else { return }
    if change.isStrict == !function.isStrict { try requireNotInlined(found) }
    function.name = change.name ?? function.name
    function.isStrict = change.isStrict ?? function.isStrict
    function.volatility = change.volatility ?? function.volatility
    function.isSecurityDefiner = change.isSecurityDefiner ?? function.isSecurityDefiner
    function.searchPath = change.searchPath ?? function.searchPath
    try Self.requireOwnName(function.name)
    let schema = try TableBuilder.targetSchema(
      RelationSyntax(schema: change.schema ?? found.schema, name: function.name), bindingContext())
    if let other = catalog.relation(schema: schema, name: function.objectName), other.id != found.id {
      throw Self.existing(function)
    }
    try await changes.redefine(found.id) { [function] in
      ($0.schema, $0.name, $0.kind) = (schema, function.objectName, .function(function))
    }
  }

  /// Defaults, checks and indexes hold a copy of the function's body, which a change would not reach.
  private func requireNotInlined(_ function: TableDescriptor) throws(SQLError) {
    let users = Dependents(of: [function.id], in: catalog)
    let tables =
      users.defaults.map(\.table) + users.columns.map(\.table) + users.checks.map(\.table)
      + users.indexes.compactMap { $0.indexedTable.flatMap { catalog.tables[$0] } }
    guard let table = tables.first else { return }
    throw .unsupported(
      "another body for a function that the definition of \(table.shownKind) calls",
      hint: "Drop the default, check, index or generated column first, and add it again afterwards.")
  }

  private static func requireOwnName(_ name: String) throws(SQLError) {
    if FunctionCatalog.functions(named: name).isEmpty { return }
    throw .unsupported("a function with the name of a built-in one", hint: "Give it another name.")
  }

  private static func existing(_ function: FunctionDescriptor) -> SQLError {
    SQLError("42723", "function \"\(function.name)\" already exists with same argument types")
  }

  /// The function that a statement names.
  /// - Throws: 42883 where there is none, 42725 where the name alone does not say which.
  package func function(_ syntax: FunctionNameSyntax) throws(SQLError) -> TableDescriptor? {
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
    var types: [String] = []
    for argument in arguments { types.append(try context.parameter("", argument).typeName) }
    found = found.filter { $0.function?.parameters.map(\.typeName) == types }
    guard let match = found.first else {
      let shown = types.joined(separator: ", ")
      throw SQLError(.undefinedFunction, "function \(names.joined(separator: "."))(\(shown)) does not exist")
    }
    return match
  }

  package func dropFunctions(
    _ names: [FunctionNameSyntax], ifExists: Bool, cascade: Bool
  ) async throws(SQLError) {
    try session.requireWritable("DROP FUNCTION")
    var ids: [TableID] = []
    for name in names {
      do throws(SQLError) {
        if let found = try function(name), !ids.contains(found.id) { ids.append(found.id) }
      } catch {
        guard ifExists, error.state == .undefinedFunction else { throw error }
        var types: [String] = []
        for argument in name.arguments ?? [] {
          types.append(try bindingContext().parameter("", argument).typeName)
        }
        try await skip("function \(name.name.name)(\(types.joined(separator: ", "))) does not exist")
      }
    }
    if !ids.isEmpty { try await drop(ids, cascade: cascade, by: "DROP FUNCTION") }
  }
}
