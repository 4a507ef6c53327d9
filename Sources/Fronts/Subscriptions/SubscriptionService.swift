import Keys
import Logging
import Node
import Operations
import PostgresWire
import Runtime
import Schema
import SessionState
import Sessions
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
    /// Since when no node has listed the session of a worker.
    var missedSince: [TableID: UInt64] = [:]
  }

  private let node: NodeCore
  private let logger: Logger
  private let planes = DatabasePlanes()
  private let state = Mutex(State())

  private static let intervalNanoseconds: UInt64 = 500_000_000
  /// A node that is busy with copies may be late with the list of its sessions, and a new worker would begin them all again.
  private static let copyGraceNanoseconds: UInt64 = 15_000_000_000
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
    return all.flatMap { object -> [String] in
      guard let own = object.subscription, own.isEnabled || own.disablesOnError else { return [] }
      let subject = "subscription \(object.plainName)" + (object.nameOfDatabase.map { " of database \($0)" } ?? "")
      let error = state.withLock { $0.refusals[object.id] } ?? progress?[object.id]?.error
      let failure = error.map { "\(subject) \(own.isEnabled ? "fails" : "is disabled"): \($0)" }
      return [failure, progress?[object.id]?.warning.map { "\(subject): \($0)" }].compactMap(\.self)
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
    let missed = state.withLock { exchange(&$0.missedSince, with: [:]) }
    let candidates = await supervised().filter { $0.subscription?.isEnabled == true && running[$0.id] == nil }
    guard !candidates.isEmpty, let progress = try? await SubscriptionProgress.read(from: node.gateway) else { return }
    // A worker stays where it is when the leader changes, so that a long copy goes on.
    let others = await node.gateway.otherSessions()
    for object in candidates where progress[object.id]?.worker(among: others) == nil {
      guard let own = object.subscription else { continue }
      let now = runtime.clock.monotonicNanoseconds()
      let since = missed[object.id] ?? now
      if let last = progress[object.id], mayStillCopy(last, of: own, others), now - since < Self.copyGraceNanoseconds {
        state.withLock { $0.missedSince[object.id] = since }
        continue
      }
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

  /// Whether tables are left, and the last worker's node has not been heard.
  private func mayStillCopy(_ progress: SubscriptionProgress, of own: SubscriptionDescriptor, _ heard: [SessionStatus])
    -> Bool
  {
    guard case .int4(let worker) = progress[.worker] else { return false }
    return own.tables.contains { $0.isCopied && progress.copies[$0.number] == nil }
      && !heard.contains { ProcessID.node(of: $0.processID) == ProcessID.node(of: worker) }
  }

  private func work(
    on object: TableDescriptor, _ own: SubscriptionDescriptor, _ sessions: SQLSessionFactory, _ keys: CancelKeys
  ) async {
    let sessions = WorkerSessions(subscription: object, factory: sessions, keys: keys, runtime: runtime) { [self] in
      state.withLock { $0.workers[object.id]?.task }?.cancel()
    }
    let plane: any DataPlane =
      object.nameOfDatabase.map { planes.plane(of: DatabaseName(name: $0), node.gateway) } ?? node.gateway
    do throws(SQLError) {
      try await sessions.withSession { session, status in
        state.withLock { $0.refusals[object.id] = nil }
        let context = WorkerContext(
          object: object, own: own, worker: status, sessions: sessions, dataPlane: plane, logger: logger)
        await Worker(context, in: session).run()
      }
    } catch { state.withLock { $0.refusals[object.id] = error.message } }
  }
}
