import Binder
import CatalogChanges
import Keys
import Operations
import Runtime
import Schema
import SessionState
import Syntax
import Values

/// Creates, renames and drops databases. None of this is part of a transaction block.
extension Definer {
  package func createDatabase(_ name: String, _ options: [OptionSyntax]) async throws(SQLError) {
    try session.requireWritable("CREATE DATABASE")
    try session.requireNoBlock("CREATE DATABASE")
    var record = TableDescriptor(.database(DatabaseDescriptor()), name: name)
    var owner = try role(.current)
    var (template, database): (String?, DatabaseDescriptor) = (nil, DatabaseDescriptor())
    try requireDistinct(options)
    for option in options {
      switch (option.name, option.value) {
      case ("owner", .text(let name)): owner = try role(.named(name))
      case ("template", .text(let name)) where !["template0", "template1", "default"].contains(name): template = name
      default: if try !apply(option, to: &database) { try check(option) }
      }
    }
    try requireMembership(of: owner)
    record.access.owner = owner.id
    try requireFree(databaseName: name)
    database.locale = try await locale(options, copying: template)
    database.dialect =
      template.map { facts.databaseObject($0, in: catalog).database?.dialect ?? .postgres15 }
      ?? session.dialectOfNewDatabases
    record.database = database
    record.tablespace = try tablespace(options, copying: template)
    if let template { return try await copy(template, as: record) }
    let prefix = DatabaseName(name: name).prefix
    // The second one says that it is there.
    for schema in [prefix + "public", prefix] {
      _ = try await dataPlane.cluster.change(
        .createObject(TableDescriptor(.schema, schema: "", name: schema)), deadline: executor.deadline)
    }
    _ = try await dataPlane.cluster.change(.createObject(record), deadline: executor.deadline)
  }

  private func tablespace(_ options: [OptionSyntax], copying template: String?) throws(SQLError) -> TableID {
    let inherited = template.map { facts.databaseObject($0, in: catalog).tablespace } ?? TablespaceDescriptor.clusterID
    guard let name = options.first(where: { $0.name == "tablespace" })?.text else { return inherited }
    let id = try catalog.tablespaceID(named: name)
    if id == inherited { return id }
    try rights.require(.create, on: shown(catalog.tablespaceObject(id)))
    guard template == nil else {
      throw .unsupported("another tablespace for the copy of a database", hint: "Move its tables with SET TABLESPACE.")
    }
    return id
  }

  private func locale(_ options: [OptionSyntax], copying template: String?) async throws(SQLError) -> DatabaseLocale {
    let inherited = template.flatMap { facts.databaseObject($0, in: catalog).database?.locale } ?? DatabaseLocale()
    let locale = try LocaleBuilder(options).locale(like: inherited)
    if let template, databaseNames.contains(template), locale.language != inherited.language {
      throw SQLError(
        .invalidParameterValue,
        "new collation (\(locale.collate)) is incompatible with the collation of the template database "
          + "(\(inherited.collate))",
        hint: "Use the same collation as in the template database, or use template0 as template.")
    }
    return locale
  }

  private func requireDistinct(_ options: [OptionSyntax]) throws(SQLError) {
    for (place, option) in options.enumerated()
    where options[..<place].contains(where: { $0.name == option.name && $0.value != option.value }) {
      throw SQLError(.syntaxError, "conflicting or redundant options", at: option.location)
    }
  }

  /// - Returns: false for an option that `ALTER DATABASE` cannot change.
  private func apply(_ option: OptionSyntax, to database: inout DatabaseDescriptor) throws(SQLError) -> Bool {
    func flag(_ standard: Bool) throws(SQLError) -> Bool {
      guard let text = option.text else { return standard }
      guard case .bool(let value)? = try? TextFormat.parse(text, as: .boolean, now: 0) else {
        throw SQLError(.syntaxError, "\(option.name) requires a Boolean value")
      }
      return value
    }
    switch option.name {
    case "connection_limit": database.connectionLimit = try option.connectionLimit
    case "is_template": database.isTemplate = try flag(false)
    case "allow_connections": database.allowsConnections = try flag(true)
    default: return false
    }
    return true
  }

  /// Unless a user has made a database of that name, `template1` is empty and stays so: no new database is a copy of it.
  func requireOwnDatabase(for syntax: StatementSyntax) throws(SQLError) {
    guard facts.database == DatabaseDescriptor.templateName, !databaseNames.contains(facts.database) else { return }
    switch syntax {
    case .access(.defaultPrivileges): break
    case .createDatabase, .dropDatabase, .tablespace, .access: return
    default: break
    }
    throw .unsupported("changing the database template1", hint: "Create a database with IS_TEMPLATE, and copy that.")
  }

  private func requireFree(databaseName name: String) throws(SQLError) {
    guard !databaseNames.contains(name) else { throw SQLError("42P04", "database \"\(name)\" already exists") }
    guard name.utf8.count <= 63, !name.contains(DatabaseName.mark) else {
      throw SQLError("42602", "invalid database name \"\(name)\"")
    }
  }

  /// Renames the schema that stands for the database. The catalog's leader renames all others with it.
  func renameDatabase(_ name: String, to newName: String) async throws(SQLError) {
    try rights.requireOwnership(of: shown(try database(named: name)))
    guard rights.attributes.createsDatabases else { throw .denied("permission denied to rename database") }
    try requireFree(databaseName: newName)
    if ["template0", "template1"].contains(newName) {
      throw SQLError("42P04", "database \"\(newName)\" already exists")
    }
    guard name != facts.database else { throw SQLError(.featureNotSupported, "current database cannot be renamed") }
    guard !facts.clusterDatabases.contains(name) else {
      throw .unsupported("renaming the database \"\(name)\"", hint: "It is the cluster's own.")
    }
    try session.requireNoBlock("ALTER DATABASE RENAME")
    try await DatabaseSessions(of: name, by: self).requireNone()
    guard var schema = dataPlane.cluster.catalog.schema(named: DatabaseName(name: name).prefix) else {
      throw SQLError(.invalidCatalogName, "database \"\(name)\" does not exist")
    }
    schema.name = DatabaseName(name: newName).prefix
    _ = try await dataPlane.cluster.change(.redefine(schema), deadline: executor.deadline)
  }

  /// Unlike PostgreSQL's, the template may be in use.
  private func copy(_ template: String, as record: TableDescriptor) async throws(SQLError) {
    guard databaseNames.contains(template) else {
      throw SQLError(.invalidCatalogName, "template database \"\(template)\" does not exist")
    }
    let source = try database(named: template)
    guard source.database?.isTemplate == true || rights.owns(source) else {
      throw SQLError(.insufficientPrivilege, "permission denied to copy database \"\(template)\"")
    }
    let isOwn = facts.clusterDatabases.contains(template)
    try await session.backups().copy(isOwn ? nil : DatabaseName(name: template), as: record)
  }

  /// The record of a database after `ALTER DATABASE`.
  func altered(database name: String, _ options: [OptionSyntax]) throws(SQLError) -> TableDescriptor {
    var record = try database(named: name)
    try rights.requireOwnership(of: shown(record))
    var database = record.database ?? DatabaseDescriptor()
    try requireDistinct(options)
    for option in options {
      guard try apply(option, to: &database) else {
        throw .unsupported("changing \(option.name.uppercased()) of a database", at: option.location)
      }
    }
    if !database.allowsConnections {
      guard record.name != facts.record(ofDatabase: facts.database) else {
        throw SQLError(.invalidParameterValue, "cannot disallow connections for current database")
      }
      guard !facts.clusterDatabases.contains(name) else {
        throw .unsupported("closing the database \"\(name)\"", hint: "It is the cluster's own. Revoke CONNECT.")
      }
    }
    record.database = database
    return record
  }

  private func check(_ option: OptionSyntax) throws(SQLError) {
    let text = option.text?.lowercased()
    let isKnown =
      switch option.name {
      case "template", "owner", "tablespace": true
      case "encoding": ["utf8", "utf-8", "unicode", "6", nil].contains(text)
      // Both make the same database.
      case "strategy": ["wal_log", "file_copy", nil].contains(text)
      default: LocaleBuilder.optionNames.contains(option.name)
      }
    guard isKnown else {
      throw .unsupported(
        "\(option.name.uppercased().replacing("_", with: " ")) \(text ?? "") of a database",
        hint: option.name == "encoding" ? "Databases are in UTF-8." : "Leave it out.")
    }
  }

  /// Of all databases that one can connect to.
  package var databaseNames: [String] { dataPlane.cluster.databaseNames(besides: facts.clusterDatabases) }

  package func dropDatabase(
    _ name: String, ifExists: Bool, isForced: Bool
  ) async throws(SQLError) {
    try session.requireWritable("DROP DATABASE")
    try session.requireNoBlock("DROP DATABASE")
    guard name != facts.database else {
      throw SQLError("55006", "cannot drop the currently open database")
    }
    let database = DatabaseName(name: name)
    let catalog = dataPlane.cluster.catalog
    guard let record = catalog.schema(named: database.prefix) else {
      guard !facts.clusterDatabases.contains(name) else {
        throw .unsupported("dropping the database \"\(name)\"", hint: "It is the cluster's own. Drop its schemas.")
      }
      let missing = "database \"\(name)\" does not exist"
      guard ifExists else { throw SQLError(.invalidCatalogName, missing) }
      return try await skip(missing)
    }
    guard catalog.databaseObject(named: name).database?.isTemplate != true else {
      throw SQLError(.wrongObjectType, "cannot drop a template database")
    }
    try requireNoSlots(in: name)
    let sessions = DatabaseSessions(of: name, by: self)
    if isForced { try await sessions.terminate() } else { try await sessions.requireNone() }
    guard dataPlane.cluster.catalog.schema(named: database.prefix)?.id == record.id else { throw .staleChange }
    func parts() -> [TableID] {
      let catalog = dataPlane.cluster.catalog
      let schemas = catalog.tables.objects(.schema).filter {
        $0.name.utf8.starts(with: database.prefix.utf8) && $0.id != record.id
      }
      let access = catalog.tables[catalog.databaseObject(named: name).id]
      let extensions = catalog.objects(in: database.outer("pg_catalog"))
      return (schemas + extensions + [access].compactMap { $0 }).map(\.id).sorted()
    }
    while true {
      let (version, dropped) = (dataPlane.cluster.catalog.version, parts())
      do throws(SQLError) {
        _ = try await dataPlane.cluster.change(
          .dropObjects([record.id] + dropped, cascade: true), deadline: executor.deadline)
        return
      } catch  where error.state == .undefinedTable {
        // A session that ends drops its temporary schema.
        try await dataPlane.cluster.awaitCatalog(after: version, on: session.loop)
        guard dataPlane.cluster.catalog.tables[record.id] != nil else {
          return try await dropDatabase(name, ifExists: ifExists, isForced: isForced)
        }
      }
    }
  }
}
