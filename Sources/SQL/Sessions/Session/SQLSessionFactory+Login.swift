import Definitions
import Keys
import Operations
import Schema
import SessionState
import Values

/// What roles and databases say about a new session. The client has proved its name before.
extension SQLSessionFactory {
  /// - Throws: 28000 for a role that may not log in, 42501 without `CONNECT`, 53300 at a connection limit.
  func admit(_ facts: inout SessionFacts, as object: TableDescriptor, _ dataPlane: any DataPlane) async throws(SQLError)
  {
    let catalog = dataPlane.catalog
    let database = facts.databaseObject(in: catalog)
    guard database.database?.allowsConnections != false else {
      throw SQLError(
        .objectNotInPrerequisiteState, "database \"\(facts.database)\" is not currently accepting connections")
    }
    facts.locale = database.database?.locale ?? DatabaseLocale()
    facts.dialect = database.database?.dialect ?? .postgres15
    let role = object.role ?? RoleDescriptor()
    // The owners of many tables cannot log in.
    if facts.expiringTable != nil { return }
    guard role.canLogin || facts.servesBearers else {
      throw SQLError("28000", "role \"\(facts.user)\" is not permitted to log in")
    }
    if role.isSuperuser { return }
    guard facts.rights(of: object.id, in: catalog).has(.connect, on: database) else {
      throw SQLError(
        .insufficientPrivilege, "permission denied for database \"\(facts.database)\"",
        detail: "User does not have CONNECT privilege.")
    }
    let databaseLimit = database.database?.connectionLimit ?? -1
    if role.connectionLimit < 0, databaseLimit < 0 { return }
    // The limits are the cluster's. As in PostgreSQL, logins at the same moment may miscount.
    let sessions = await dataPlane.otherSessions() + registry.statuses
    if role.connectionLimit >= 0, sessions.count(where: { catalog.role(of: $0) == object.id }) >= role.connectionLimit {
      throw SQLError("53300", "too many connections for role \"\(facts.user)\"")
    }
    let others = sessions.count { [facts] in facts.record(ofDatabase: $0.database) == database.name }
    if databaseLimit >= 0, others >= databaseLimit {
      throw SQLError("53300", "too many connections for database \"\(facts.database)\"")
    }
  }

  /// The settings of the database, of the role, of the role in the database, and of the client: the later ones count.
  func settings(
    of facts: SessionFacts, given: [(name: String, value: String)], limits: SessionLimits, in catalog: CatalogSnapshot
  ) throws(SQLError) -> Settings {
    let rights = facts.rights(of: facts.loginRole, in: catalog)
    var settings = Settings(
      user: facts.user, role: facts.loginRole, isSuperuser: rights.isSuperuser, connectionsMax: limits.connectionsMax)
    settings.start(in: facts.locale)
    settings.start(in: facts.dialect)
    if limits.logMinDurationMilliseconds >= 0 {
      try settings.start("log_min_duration_statement", "\(limits.logMinDurationMilliseconds)")
    }
    func start(_ name: String, _ value: String) throws(SQLError) {
      guard name.lowercased() == "role" else { return try settings.start(name, value) }
      let role = try facts.role(named: value, in: catalog)
      guard rights.maySet(role: role) else { throw .denied("permission denied to set role \"\(value)\"") }
      settings.start(role: facts.chosen(role, in: catalog))
    }
    let ofDatabase = facts.databaseObject(in: catalog).database?.settings ?? []
    let stored =
      ofDatabase.filter { $0.role == .everyone } + rights.attributes.settings
      + ofDatabase.filter { $0.role == rights.role }
    // One that was valid when it was stored, and is no longer, keeps no client out.
    for setting in stored { try? start(setting.name, setting.value) }
    for (name, value) in given {
      // The node's own sessions choose the replication role for any login: a subscriber's is `replica`, and the others' `origin`.
      let isNodes = name == "session_replication_role" && (value == "origin" || facts.isSubscriber)
      if !isNodes { try rights.requireMaySet(name) }
      try start(name, value)
    }
    return settings
  }
}
