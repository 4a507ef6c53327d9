import Keys
import Logging
import Operations
import PostgresWire
import Runtime
import Schema
import SessionRegistry
import SessionState
import Sessions
import Values

/// What the tasks of one worker share.
struct WorkerContext: Sendable {
  let object: TableDescriptor
  let own: SubscriptionDescriptor
  /// The session under whose name all of them commit.
  let worker: SessionStatus
  let sessions: WorkerSessions
  /// As the subscription's database sees the cluster.
  let dataPlane: any DataPlane
  let logger: Logger

  var runtime: Runtime { sessions.runtime }
  private var current: TableDescriptor { dataPlane.catalog.tables[object.id] ?? object }
  var name: String { current.plainName }

  /// Nil unless `apus import` has made the subscription.
  var importRecord: ImportRecord? { ImportRecord(comment: current.comments[.whole]) }

  func connect() async throws(SQLError) -> Publisher { try await Publisher(to: own.connection, as: name, runtime) }

  func progress(in session: LocalSession) -> ProgressRow {
    ProgressRow(of: object.id, revision: own.revision, for: worker, session)
  }

  func takeOwnersRole(in session: LocalSession) async throws(SQLError) {
    guard let owner = dataPlane.catalog.roleObject(object.access.owner), owner.role?.isSuperuser == true else {
      throw SQLError(.insufficientPrivilege, "the owner of the subscription is no superuser")
    }
    try await session.run("SET ROLE \(SQLText.quotedIdentifier(owner.name))")
  }
}

/// Opens a worker's sessions of this node.
struct WorkerSessions: Sendable {
  let subscription: TableDescriptor
  let factory: SQLSessionFactory
  let keys: CancelKeys
  let runtime: Runtime
  /// For `pg_terminate_backend` of any of them.
  let endWorker: @Sendable () -> Void

  /// - Parameter number: spreads the sessions over the event loops.
  func withSession(number: Int = 0, _ body: (LocalSession, SessionStatus) async throws(SQLError) -> Void)
    async throws(SQLError)
  {
    guard let key = keys.reserve(secret: UInt32(truncatingIfNeeded: runtime.random.next())) else {
      throw SQLError("53300", "the node has too many sessions")
    }
    defer { keys.release(key) }
    let name = "subscription \(subscription.plainName)"
    let session: any Session = try await factory.makeSession(
      for: .node, database: subscription.nameOfDatabase ?? DatabaseDescriptor.ownName,
      settings: LocalSession.settings.map { ($0.key, $0.value) } + [("application_name", name)],
      processID: key.processID, loop: runtime.loops[(Int(subscription.id.rawValue) + number) % runtime.loops.count])
    await session.attach(SessionClient(address: nil) { [endWorker] _ in endWorker() })
    var failure: SQLError?
    if let status = factory.registry.statuses.first(where: { $0.processID == key.processID }) {
      do throws(SQLError) { try await body(LocalSession(session), status) } catch { failure = error }
    }
    // This task may be cancelled, and the rollback has to reach the tablets.
    await runtime.spawn { await session.terminate() }.value
    if let failure { throw failure }
  }
}
