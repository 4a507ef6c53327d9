import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

extension Definer {
  /// All extensions without a script are trusted: `CREATE` on the database is enough.
  func createExtension(_ name: String, _ options: [OptionSyntax], ifNotExists: Bool) async throws(SQLError) {
    let isCron = name == Extension.cron.name
    let changes = try schemaChanges("CREATE EXTENSION", isOneStep: Extension.named(name)?.hasScript != true)
    if name == Extension.language.name || catalog.installed(extension: name) != nil {
      let existing = "extension \"\(name)\" already exists"
      guard ifNotExists else { throw SQLError(.duplicateObject, existing) }
      return try await skip(existing, .duplicateObject)
    }
    guard let known = Extension.named(name) else {
      throw SQLError(
        .featureNotSupported, "extension \"\(name)\" is not available",
        hint: "pg_available_extensions lists those that are.")
    }
    try rights.require(.create, on: shown(facts.databaseObject(in: catalog)))
    var given = isCron ? "pg_catalog" : nil
    for option in options {
      switch (option.name, option.value) {
      case ("schema", .text(let schema)): given = schema
      case ("new_version", .text(let version)): try known.require(version: version)
      case ("cascade", _): break
      default: throw .unsupported("the option \(option.name) of an extension", at: option.location)
      }
    }
    var object = TableDescriptor(
      .installedExtension(name), schema: try schema(named: given, for: known),
      name: TableDescriptor.objectName(ofExtension: name))
    object.comments[.whole] = known.comment
    if known.hasScript { try rights.requireSuperuser(to: "create extension \"\(name)\"") }
    let cascades = options.contains { $0.name == "cascade" }
    let base = try await schema(ofRequired: known.required, orCreateIn: cascades ? object.schema : nil)
    if isCron { try await run(script: CronScript.text) }
    try await changes.change(.createObject(object))
    let own = SQLText.identifier(object.schema)
    if name == Extension.postgis.name { try await run(script: MapScripts.postgis(in: own)) }
    if let base { try await run(script: MapScripts.earthDistance(in: own, cubeIn: SQLText.identifier(base))) }
    guard known.isOfPages else { return }
    let message = "extension \"\(name)\" is kept for dumps, and its functions are refused: Apus has no pages"
    try await notice(SQLError("00000", message), .notice)
  }

  /// The schema of the extension that another one needs; nil where it needs none.
  private func schema(ofRequired name: String?, orCreateIn schema: String?) async throws(SQLError) -> String? {
    guard let name else { return nil }
    if let installed = catalog.installed(extension: name) { return installed.schema }
    guard let schema else {
      throw SQLError(
        .undefinedObject, "required extension \"\(name)\" is not installed",
        hint: "Use CREATE EXTENSION ... CASCADE to install required extensions too.")
    }
    try await notice(SQLError("00000", "installing required extension \"\(name)\""), .notice)
    try await session.runPart("CREATE EXTENSION \(name) SCHEMA \(SQLText.identifier(schema))")
    return schema
  }

  /// No name in a script can lead to an object of a user.
  private func run(script: String) async throws(SQLError) {
    let path = try settings.value("search_path")
    try await session.runPart("SELECT pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', true)")
    for part in try SQLParser.parse(script).statements { try await session.runPart(part.text) }
    try await session.runPart("SELECT set_config('search_path', \(SQLText.dollarQuoted(path, tag: "p")), true)")
  }

  /// - Parameter name: nil for the first schema of the search path.
  func schema(named name: String?, for known: Extension) throws(SQLError) -> String {
    if let fixed = known.schema {
      guard name ?? fixed == fixed else {
        throw SQLError(.featureNotSupported, "extension \"\(known.name)\" must be installed in schema \"\(fixed)\"")
      }
      return fixed
    }
    if name == "pg_catalog" { return "pg_catalog" }
    let schema = try TableBuilder.targetSchema(RelationSyntax(schema: name, name: known.name), bindingContext())
    for entry in TypeCatalog.all where known.oids.contains(entry.oid) {
      guard catalog.relation(schema: schema, name: entry.internalName) == nil else {
        throw SQLError(.duplicateObject, "type \"\(entry.internalName)\" already exists")
      }
    }
    return schema
  }

  /// `ALTER EXTENSION … UPDATE`.
  func noticeNewest(_ known: Extension, asked version: String?) async throws(SQLError) {
    try known.require(version: version ?? known.version)
    let message = "version \"\(known.version)\" of extension \"\(known.name)\" is already installed"
    try await notice(SQLError("00000", message), .notice)
  }

  /// `plpgsql` has no record.
  func changeLanguageExtension(_ change: TypeDefinitionSyntax.Change) async throws(SQLError) {
    switch change {
    // Older dumps have it.
    case .comment: try await notice(SQLError("00000", "the comment on extension \"plpgsql\" stays as it is"), .notice)
    case .update(let version): try await noticeNewest(.language, asked: version)
    case .move, .rename: throw SQLError(.featureNotSupported, "extension \"plpgsql\" does not support SET SCHEMA")
    }
  }
}

extension Extension {
  fileprivate func require(version asked: String) throws(SQLError) {
    guard asked != version else { return }
    throw SQLError(
      .invalidParameterValue,
      "extension \"\(name)\" has no installation script nor update path for version \"\(asked)\"",
      hint: "Only version \(version) is available.")
  }
}
