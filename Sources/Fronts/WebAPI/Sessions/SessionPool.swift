import DequeModule
import Keys
import PostgresWire
import Runtime
import Schema
import SessionRegistry
import SessionState
import Sessions
import Values

/// The sessions that the requests on one event loop take turns with. A session is that of the caller's own role, so no statement
/// can become another role. Call its methods in a task of that loop.
final class SessionPool: @unchecked Sendable {
  // `@unchecked`: only its loop uses it.

  /// Requests with the same key may share a session.
  struct Key: Hashable {
    enum Use: Hashable {
      case rest(schema: Int, isReadOnly: Bool, timeZone: String?, ofFunction: [RoutineTraits.Setting])
      case sql(database: [UInt8], options: [UInt8], hasToken: Bool)
      /// For the tables of one owner.
      case rowTests(owner: RoleID)
    }

    var role: RoleID
    var use: Use
  }

  let loop: any Loop
  private let services: APIServices
  /// The last one used is the last.
  private var idle: [PooledSession] = []
  private var busyCount = 0
  private var waiting: Deque<UnsafeContinuation<Void, Never>> = []
  private var watch = CatalogWatch()
  /// Counts the changes of roles and databases. A session has read its settings and its right to connect when it began.
  private var generation = 0
  private var isSweeping = false
  private var isStopped = false

  private static let idleNanoseconds: UInt64 = 10_000_000_000

  init(on loop: any Loop, _ services: APIServices) {
    self.loop = loop
    self.services = services
  }

  /// The caller has to give it back.
  func take(_ use: Key.Use, for caller: APICaller, from peer: Peer?, _ cancellation: Cancellation)
    async throws(SQLError)
    -> PooledSession
  {
    if busyCount < Limits.sessions {
      busyCount += 1
    } else {
      guard waiting.count < Limits.waitingRequests else {
        throw SQLError(.insufficientResources, "too many requests wait for a session", hint: "Try again later.")
      }
      await withUnsafeContinuation { waiting.append($0) }
    }
    do throws(SQLError) {
      guard !cancellation.isCancelled, !isStopped else { throw RunningStatement.Reason.userRequest.error }
      let pooled = try await session(for: Key(role: caller.roleID, use: use), of: caller.role)
      await pooled.serve(caller, from: peer, cancellation)
      return pooled
    } catch {
      release()
      throw error
    }
  }

  func giveBack(_ pooled: PooledSession) async {
    if pooled.endUse(), pooled.generation == generation, !isStopped {
      pooled.idleSince = services.now
      idle.append(pooled)
      sweepLater()
    } else {
      await pooled.end()
    }
    release()
  }

  /// Passes a place on to the next request that waits.
  private func release() {
    if let next = waiting.popFirst() { next.resume() } else { busyCount -= 1 }
  }

  func stop() async {
    isStopped = true
    await endIdle { _ in true }
    while busyCount > 0 { await loop.sleep(nanoseconds: 10_000_000) }
  }

  private func session(for key: Key, of role: String) async throws(SQLError) -> PooledSession {
    if watch.sees(changeIn: services.node.gateway.catalog, where: { $0.role != nil || $0.database != nil }) {
      generation += 1
      await endIdle { _ in true }
    }
    if let place = idle.lastIndex(where: { $0.key == key && !$0.isEnded }) { return idle.remove(at: place) }
    if idle.count + busyCount > Limits.sessions, !idle.isEmpty { await idle.removeFirst().end() }
    return try await PooledSession(for: key, of: role, generation: generation, on: loop, services)
  }

  private func endIdle(where isOver: (PooledSession) -> Bool) async {
    let over = idle.filter(isOver)
    idle.removeAll { pooled in over.contains { $0 === pooled } }
    for pooled in over { await pooled.end() }
  }

  private func sweepLater() {
    guard !exchange(&isSweeping, with: true) else { return }
    loop.spawn { [self] in
      while !idle.isEmpty, await loop.sleep(nanoseconds: 1_000_000_000) {
        await endIdle { $0.isEnded || $0.idleSince + Self.idleNanoseconds < services.now }
      }
      isSweeping = false
    }
  }
}
