import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Values

/// Finds the tables of the numbered databases, creates each at a superuser's first use, and checks a role's privileges on it.
final class Databases: Sendable {
  let known = KnownTables()
  private let plane: any DataPlane
  private let runtime: Runtime
  private let define: @Sendable (String) async throws -> Void
  private let creating = Mutex<Set<Int>>([])

  static let writePrivileges: Privileges = [.select, .insert, .update, .delete]

  init(_ plane: any DataPlane, runtime: Runtime, define: @escaping @Sendable (String) async throws -> Void) {
    (self.plane, self.runtime, self.define) = (plane, runtime, define)
  }

  /// Nil where the caller has to wait for the catalog, or for the table's creation.
  func tableAtOnce(_ database: Int, for role: RoleID, needing privileges: Privileges) throws -> KeyTable? {
    guard plane.catalogIsCurrent else { return nil }
    return try table(database, in: plane.catalog, for: role, needing: privileges)
  }

  func table(_ database: Int, for role: RoleID, needing privileges: Privileges) async throws -> KeyTable {
    while true {
      if let table = try tableAtOnce(database, for: role, needing: privileges) { return table }
      try await plane.requireCurrentCatalog(deadline: nil)
      let catalog = plane.catalog
      if let table = try table(database, in: catalog, for: role, needing: privileges) { return table }
      guard Self.rights(of: role, in: catalog).isSuperuser else { throw Self.absent(database) }
      guard !catalog.isStandby else {
        throw privileges == .select ? CommandError("the primary has not used database \(database) yet") : .readOnly
      }
      try await create(database)
    }
  }

  private func table(_ database: Int, in catalog: CatalogSnapshot, for role: RoleID, needing privileges: Privileges)
    throws -> KeyTable?
  {
    guard let table = try known.table(of: database, in: catalog) else { return nil }
    try require(privileges, on: table, of: role, in: catalog)
    guard privileges == .select || !catalog.isStandby else { throw CommandError.readOnly }
    return table
  }

  func require(_ privileges: Privileges, on table: KeyTable, of role: RoleID, in catalog: CatalogSnapshot) throws {
    if role == .superuser { return }
    let rights = Self.rights(of: role, in: catalog)
    let relation = table.relation
    guard let schema = catalog.schema(named: relation.schema), rights.has(.usage, on: schema) else {
      throw CommandError("permission denied for schema \(relation.schema)", code: "NOPERM")
    }
    guard rights.privileges(on: relation).isSuperset(of: privileges) else {
      throw CommandError("permission denied for table \(relation.schema).\(relation.name)", code: "NOPERM")
    }
  }

  /// For channels and scripts, which belong to no database. It creates none.
  func require(_ privileges: Privileges, onDatabase database: Int, of role: RoleID) throws {
    let catalog = plane.catalog
    if Self.rights(of: role, in: catalog).isSuperuser { return }
    guard try table(database, in: catalog, for: role, needing: privileges) != nil else { throw Self.absent(database) }
  }

  static func rights(of role: RoleID, in catalog: CatalogSnapshot) -> Rights {
    Rights(role, in: catalog, database: DatabaseDescriptor.ownName)
  }

  private static func absent(_ database: Int) -> CommandError {
    let deed = database == RedisLimits.functionDatabase ? "loaded a library" : "used database \(database)"
    return CommandError("permission denied: no superuser has \(deed) yet", code: "NOPERM")
  }

  /// Gives each database new, empty storage, in one change of the catalog.
  func empty(_ databases: Range<Int>, for role: RoleID) async throws {
    try await plane.requireCurrentCatalog(deadline: nil)
    let catalog = plane.catalog
    guard !catalog.isStandby else { throw CommandError.readOnly }
    var filled: [TableID] = []
    var hasRows = false
    for database in databases {
      guard let table = try known.table(of: database, in: catalog) else { continue }
      try require(.truncate, on: table, of: role, in: catalog)
      filled.append(table.relation.id)
      if hasRows { continue }
      let anyRow = TableRead(anyRowOf: table.relation, in: table.relation.wholeRange)
      hasRows = try await plane.read(anyRow, deadline: nil).next() != nil
    }
    if hasRows { _ = try await plane.change(.truncate(filled), deadline: nil) }
  }

  private func create(_ database: Int) async throws {
    guard creating.withLock({ $0.insert(database).inserted }) else {
      guard await runtime.sleep(nanoseconds: 10_000_000) else { throw CancellationError() }
      return
    }
    defer { _ = creating.withLock { $0.remove(database) } }
    do {
      try await define(DatabaseDefinition(of: database).text(hashingTags: database < RedisLimits.databaseCount))
    } catch let error as SQLError {
      // Another node may have created it at the same time.
      try await plane.requireCurrentCatalog(deadline: nil)
      if try known.table(of: database, in: plane.catalog) != nil { return }
      if error.state == .serializationFailure { throw error }
      // Whatever became of the definition, the client's command has not run.
      guard ["42", "0A"].contains(error.state.code.prefix(2)) else { throw SQLError(.cannotConnectNow, error.message) }
      let hint = error.state == "42P06" ? "; rename or drop that schema" : ""
      throw CommandError("database \(database) cannot be created: \(error.message)\(hint)")
    }
  }
}
