import Node
import Runtime
import SessionState
import Sessions
import Values

/// Lets clients in only once the node knows the cluster: before, it would deny tables that exist.
struct GatedSessions: SessionFactory {
  var core: NodeCore
  var inner: any SessionFactory

  func requireReady() async throws(SQLError) {
    let readiness = core.readiness
    if readiness.isReady { return }
    let absentees = await core.absentees().map { ": \($0)" } ?? ""
    throw SQLError(.cannotConnectNow, "the database system is starting up", detail: "\(readiness.reason)\(absentees).")
  }

  func makeSession(
    for principal: Principal, database: String, settings: [(name: String, value: String)], processID: Int32,
    loop: any Loop
  ) async throws(SQLError) -> any Session {
    try await requireReady()
    return try await inner.makeSession(
      for: principal, database: database, settings: settings, processID: processID, loop: loop)
  }
}
