import Synchronization

/// What the queues of one source have counted on a node.
package struct QueueCounts: Hashable, Sendable {
  /// For admission, now.
  package var waiting = 0
  /// For a query thread, now.
  package var waitingForThread = 0
  /// Since the node's start.
  package var refused = 0
  /// The sum of all waits for admission that have ended.
  package var waitedNanoseconds: UInt64 = 0

  package init() {}
}

/// What the loops of a node share of one source.
final class WorkAccount: Sendable {
  let waiting = Atomic(0)
  let refused = Atomic(0)
  let waitedNanoseconds = Atomic<UInt64>(0)
  let lanes = QueryLoop.Lanes(short: ThreadLane(), long: ThreadLane())
  private let threads: QueryThreads

  init(threads: QueryThreads) { self.threads = threads }

  /// Long queries do not count: they would keep new statements out for as long as they run.
  var crowdsThreads: Bool { threads.isCrowded(lanes.short) }

  var counts: QueueCounts {
    var counts = QueueCounts()
    counts.waiting = waiting.load(ordering: .relaxed)
    counts.waitingForThread = lanes.short.count + lanes.long.count
    counts.refused = refused.load(ordering: .relaxed)
    counts.waitedNanoseconds = waitedNanoseconds.load(ordering: .relaxed)
    return counts
  }
}
