import Keys
import Logging
import Node
import Operations
import PostgresWire
import Runtime
import SQL
import Schema
import SessionState
import Synchronization
import Tablet
import Transactions
import Values

/// A node's part in subscriptions. The catalog's leader starts a worker for each enabled one that has none on any live node.
package final class SubscriptionService: PublisherPlane {
  private struct Running: Sendable {
    var revision: Int64
    var owner: RoleID
    var task: Task<Void, Never>
  }

  private struct State {
    var supervisor: Task<Void, Never>?
    var workers: [TableID: Running] = [:]
    /// Why a worker has got no session.
    var refusals: [TableID: String] = [:]
  }

  private let node: NodeCore
  private let logger: Logger
  private let planes = DatabasePlanes()
  private let state = Mutex(State())

  private static let intervalNanoseconds: UInt64 = 500_000_000
  private var runtime: Runtime { node.runtime }

  package init(on node: NodeCore, logger: Logger) { (self.node, self.logger) = (node, logger) }

  package func requireValid(connection: String) throws(SQLError) { _ = try PublisherLink.target(of: connection) }

  package func connect(to connection: String, as name: String) async throws(SQLError) -> any PublisherConnection {
    try await Publisher(to: connection, as: name, runtime)
  }

  /// - Parameter keys: gives each worker's session its process id.
  package func start(_ factory: SQLSessionFactory, _ keys: CancelKeys) {
    var sessions = factory
    sessions.makesSubscribers = true
    let supervisor = runtime.spawn { [self, sessions] in
      while await runtime.sleep(nanoseconds: runtime.loops[0].delay(every: Self.intervalNanoseconds)) {
        await supervise(sessions, keys)
      }
    }
    state.withLock { $0.supervisor = supervisor }
  }

  package func stop() async {
    let tasks = state.withLock { [$0.supervisor.take()].compactMap(\.self) + $0.workers.values.map(\.task) }
    for task in tasks { task.cancel() }
    for task in tasks.dropFirst() { await task.value }
  }

  /// What the operator has to mend. Only the catalog's leader says it.
  package func alarms() async -> [String] {
    let (all, gateway) = (await supervised(), node.gateway)
    if all.isEmpty { return [] }
    let progress = try? await runtime.loops[0].withDeadline(nanoseconds: Self.intervalNanoseconds) {
      try await SubscriptionProgress.read(from: gateway)
    }
    return all.compactMap { object in
      guard let own = object.subscription, own.isEnabled || own.disablesOnError,
        let error = state.withLock({ $0.refusals[object.id] }) ?? progress?[object.id]?.error
      else { return nil }
      let database = object.nameOfDatabase.map { " of database \($0)" } ?? ""
      return "subscription \(object.plainName)\(database) \(own.isEnabled ? "fails" : "is disabled"): \(error)"
    }
  }

  /// Those of all databases, at the catalog's leader.
  private func supervised() async -> [TableDescriptor] {
    let all = node.gateway.catalog.tables.objects(.subscription)
    guard !all.isEmpty, await node.tablets.host(of: .catalog).isServing(.catalog) else { return [] }
    return all
  }

  private func supervise(_ sessions: SQLSessionFactory, _ keys: CancelKeys) async {
    let running = state.withLock(\.workers)
    for (id, worker) in running {
      let object = node.gateway.catalog.tables[id]
      if object?.subscription?.revision != worker.revision || object?.access.owner != worker.owner {
        worker.task.cancel()
      }
    }
    let candidates = await supervised().filter { $0.subscription?.isEnabled == true && running[$0.id] == nil }
    guard !candidates.isEmpty, let progress = try? await SubscriptionProgress.read(from: node.gateway) else { return }
    // A worker stays where it is when the leader changes, so that a long copy goes on.
    let others = await node.gateway.otherSessions()
    for object in candidates where progress[object.id]?.worker(among: others) == nil {
      guard let own = object.subscription else { continue }
      state.withLock { state in
        guard state.supervisor != nil else { return }
        // Sorting changes into batches is work for a thread of queries.
        let task = runtime.spawn(on: runtime.queries.last) { [self] in
          await work(on: object, own, sessions, keys)
          self.state.withLock { $0.workers[object.id] = nil }
        }
        state.workers[object.id] = Running(revision: own.revision, owner: object.access.owner, task: task)
      }
    }
  }

  private func work(
    on object: TableDescriptor, _ own: SubscriptionDescriptor, _ sessions: SQLSessionFactory, _ keys: CancelKeys
  ) async {
    guard let key = keys.reserve(secret: UInt32(truncatingIfNeeded: runtime.random.next())) else { return }
    defer { keys.release(key) }
    let settings = LocalSession.settings.merging(["application_name": "subscription \(object.plainName)"]) { $1 }
    let session: any Session
    do throws(SQLError) {
      session = try await sessions.makeSession(
        user: "apus", database: object.nameOfDatabase ?? DatabaseDescriptor.ownName,
        settings: settings.map { ($0.key, $0.value) }, processID: key.processID,
        loop: runtime.loops[Int(object.id.rawValue) % runtime.loops.count])
      state.withLock { $0.refusals[object.id] = nil }
    } catch {
      return state.withLock { $0.refusals[object.id] = error.message }
    }
    await session.attach(
      SessionClient(address: nil) { [self] _ in state.withLock { $0.workers[object.id]?.task }?.cancel() })
    if let status = sessions.registry.statuses.first(where: { $0.processID == key.processID }) {
      let plane: any DataPlane =
        object.nameOfDatabase.map { planes.plane(of: DatabaseName(name: $0), node.gateway) } ?? node.gateway
      await Worker(of: object, own, in: LocalSession(session), as: status, plane, runtime, logger).run()
    }
    // This task may be cancelled, and the rollback has to reach the tablets.
    await runtime.spawn { await session.terminate() }.value
  }
}
