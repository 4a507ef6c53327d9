import Runtime
import Synchronization

/// Shares a node's event loops and query threads among its databases.
package final class Scheduler: Sendable {
  package static let standardQueueLengthMax = 1_000

  /// How many statements of one database may wait on this node.
  package let queueLengthMax: Int
  package let threads: QueryThreads
  private let gates: [AdmissionGate]
  private let accounts = Mutex<[WorkSource: WorkAccount]>([:])

  package init(_ runtime: Runtime, queueLengthMax: Int = standardQueueLengthMax) {
    self.queueLengthMax = queueLengthMax
    threads = QueryThreads(runtime)
    gates = runtime.loops.map { AdmissionGate(on: $0, clock: runtime.clock) }
  }

  /// The queue of a source on the caller's loop, which has to be one of the node's event loops.
  package func queue(of source: WorkSource, on loop: any Loop) -> AdmissionQueue {
    guard let gate = gates.first(where: { $0.loop === loop }) else { preconditionFailure("not a loop of this node") }
    if let queue = gate.queues[source] { return queue }
    let queue = AdmissionQueue(
      at: gate, account: account(of: source), lengthMax: queueLengthMax,
      kind: source.queueKind)
    gate.queues[source] = queue
    return queue
  }

  /// A serial executor on the query threads. Its time counts for this source.
  package func makeQueryLoop(for source: WorkSource) -> QueryLoop {
    QueryLoop(on: threads, lanes: account(of: source).lanes)
  }

  /// Returns when background work may take its next step. From any task.
  package func awaitBackgroundTurn() async {
    let loop = gates[0].loop
    await withUnsafeContinuation { (done: UnsafeContinuation<Void, Never>) in
      loop.execute {
        let queue = self.queue(of: .background, on: loop)
        if queue.admitsAtOnce(.continuing) { return done.resume() }
        queue.enqueue(.continuing) { _ in done.resume() }
      }
    }
  }

  /// Of the sources that have used this node, in no order.
  package var counts: [WorkSource: QueueCounts] { accounts.withLock { $0 }.mapValues(\.counts) }

  private func account(of source: WorkSource) -> WorkAccount {
    accounts.withLock { accounts in
      if let account = accounts[source] { return account }
      let account = WorkAccount(threads: threads)
      accounts[source] = account
      return account
    }
  }
}

extension WorkSource {
  fileprivate var queueKind: AdmissionQueue.Kind {
    switch self {
    case .sql(let database): .foreground(DatabaseTag(of: database))
    case .peers(let tag): .foreground(tag)
    case .redis(let database): .foreground(DatabaseTag(ofRedis: database))
    case .background: .background
    }
  }
}
