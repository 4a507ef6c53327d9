import Keys

/// A transaction's wait for a change of a table that holds nothing which the transaction needs. Such a wait only keeps an order, so it
/// never causes a deadlock: the transaction leaves the queue instead, as PostgreSQL reorders the waiters of a lock.
struct QueuePlace: Sendable {
  private var place: (ahead: TransactionID, since: UInt64)?
  /// From then on the transaction queues behind no change.
  private(set) var hasLeft = false

  /// PostgreSQL's `deadlock_timeout`.
  private static let blockingNanosecondsMax: UInt64 = 1_000_000_000

  mutating func wait(behind other: TransactionID?, now: UInt64) {
    if other != place?.ahead { place = other.map { ($0, now) } }
  }

  /// Whether it has only just begun to queue. It then starts no search for deadlocks: the one ahead may still be reported as waiting for
  /// it, and in a real cycle the others' searches make it leave.
  func isFresh(now: UInt64) -> Bool { place.map { now <= $0.since + Self.blockingNanosecondsMax } ?? false }

  /// Some transactions wait for this one, each for the next. It leaves the queue at once if the one ahead is among them, and else
  /// after a second: a cycle may pass another queue, where the search ends too.
  /// - Returns: whether the search for deadlocks ends here.
  mutating func stops(probeAlong path: [TransactionID], now: UInt64) -> Bool {
    guard let place else { return false }
    if path.contains(place.ahead) || now > place.since + Self.blockingNanosecondsMax { hasLeft = true }
    return true
  }
}
