import Keys
import Schema
import SessionState
import Syntax
import Values

/// What a session needs to read as of an earlier time, beside the rights on objects that `PastRights` judges.
extension SQLSession {
  /// Begins the transaction before a statement is bound that may read as of an earlier time. Names then mean what they meant at that
  /// time, so a dropped table can be read, and the binder asks for the rights of both times.
  func beginReadOfPast(for syntax: StatementSyntax) throws(SQLError) {
    switch syntax {
    case .select, .explain, .declareCursor, .copy: try beginReadOfPast()
    default: if transaction?.importedSnapshot != nil, !syntax.isFreeOfSnapshots { try beginReadOfPast() }
    }
  }

  /// - Throws: 3D000 where the database's name stood for another one at that time, or for none. Dropped relations carry only that name.
  func beginReadOfPast() throws(SQLError) {
    try beginData()
    guard let past = catalog.past, let database = databasePlane?.database,
      let own = dataPlane.cluster.catalog.schema(named: database.prefix),
      past.catalog.tables[own.id]?.name.utf8.elementsEqual(own.name.utf8) != true
    else { return }
    throw SQLError(
      "3D000", "database \"\(database.name)\" did not exist at the time of the read",
      hint: "Read as of a time after it was created or renamed.")
  }

  /// - Throws: 42501 unless the session could have connected, and taken on this role, at the time as of which it reads.
  func requireAccessToPast(as role: RoleID) throws(SQLError) {
    guard let login = facts.rights(of: facts.loginRole, in: catalog).past else { return }
    let database = facts.databaseObject(in: catalog)
    // A database has no record until its first change.
    let former = login.past.catalog.databaseObject(named: database.name)
    guard login.then.has(.connect, on: former) || !login.now.has(.connect, on: database) else {
      throw SQLError(
        .insufficientPrivilege, "permission denied for database \"\(facts.database)\"",
        detail: "User did not have CONNECT privilege at the time of the read.")
    }
    // The session also runs as the owners of functions, whose roles it could never set.
    guard login.then.maySet(role: role) || !login.now.maySet(role: role) else {
      throw SQLError(
        .insufficientPrivilege, "permission denied to read as role \"\(facts.shownName(of: role, in: catalog))\"",
        detail: "User could not set that role at the time of the read.")
    }
  }
}
