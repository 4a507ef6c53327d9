import Keys
import Schema
import Values

/// Roles as one session sees them.
extension SessionFacts {
  /// The name of the catalog's record of a database.
  package func record(ofDatabase name: String) -> String {
    clusterDatabases.contains(name) ? DatabaseDescriptor.ownName : name
  }

  package func rights(of role: RoleID, in catalog: CatalogSnapshot) -> Rights {
    var rights = Rights(role, in: catalog, database: record(ofDatabase: database))
    if role == loginRole { rights.codeAuthor = ownerOfGivenRows }
    return rights
  }

  /// The record of the session's database, or of another one.
  package func databaseObject(_ name: String? = nil, in catalog: CatalogSnapshot) -> TableDescriptor {
    catalog.databaseObject(named: record(ofDatabase: name ?? database))
  }

  /// - Throws: 42704 where there is none.
  package func role(named name: String, in catalog: CatalogSnapshot) throws(SQLError) -> RoleID {
    if let role = catalog.roleObject(named: name) { return role.id }
    throw SQLError(.undefinedObject, "role \"\(name)\" does not exist")
  }

  /// Nil for a role that was dropped.
  package func name(of role: RoleID, in catalog: CatalogSnapshot) -> String? { catalog.roleObject(role)?.name }

  /// As `pg_get_userbyid` has it.
  package func shownName(of role: RoleID, in catalog: CatalogSnapshot) -> String {
    name(of: role, in: catalog) ?? "unknown (OID=\(role.rawValue))"
  }
}

/// What a function has in the place of its session's role and search path.
package struct FunctionContext: Hashable, Sendable {
  /// Of `SECURITY DEFINER`.
  package var role: RoleID?
  package var searchPath: [String]?
  /// Whether the function must leave the session as it has found it. `CodeRoles` sets this.
  package var isRestricted = false

  package init(role: RoleID? = nil, searchPath: [String]? = nil) {
    self.role = role
    self.searchPath = searchPath
  }
}

extension Rights {
  /// The schemas of a search path that the role may look into.
  package func usable(_ path: [String], in catalog: CatalogSnapshot) -> [String] {
    if isSuperuser { return path }
    return path.filter { name in
      // A name with the mark of databases would reach into another database, or among the shared objects.
      if name.utf8.contains(0x1f) { return false }
      return TemporarySchema.processID(of: name) != nil
        || catalog.schema(named: name).map { has(.usage, on: $0) } ?? true
    }
  }

  /// All roles may read the system's relations, but for those with password verifiers or with the work of other sessions.
  package func allowsReading(systemRelation name: String, in schema: String) -> Bool {
    switch (schema, name) {
    case ("pg_catalog", "pg_authid"), ("pg_catalog", "pg_shadow"), ("sys", "subscriptions"): isSuperuser
    case ("pg_catalog", "pg_largeobject"): isSuperuser
    case ("sys", "transactions"), ("sys", "history_holds"): hasPrivileges(of: .readAllStats)
    case ("sys", _) where Self.monitoringViews.contains(name): hasPrivileges(of: .readAllStats)
    default: true
    }
  }

  private static let monitoringViews: Set = [
    "node_metrics", "node_links", "queues", "schedules", "activity_history", "events", "databases", "table_sizes",
    "table_load",
    "statements",
    "sessions", "jobs", "slots",
  ]

  /// Of a relation that the role may read.
  package func allowsReading(column: String, ofSystemRelation name: String) -> Bool {
    name != "pg_subscription" || column != "subconninfo" || isSuperuser
  }
}
