import Coding
import Histograms
import Keys

/// What sessions did in a span of time.
package struct ActivityCounts: Hashable, Sendable {
  package var statements = Histogram()
  package var commits = Histogram()
  package var lockWaits = Histogram()
  package var errors: UInt64 = 0

  package init() {}

  package static func + (one: Self, other: Self) -> Self {
    var sum = one
    (sum.statements, sum.commits) = (one.statements + other.statements, one.commits + other.commits)
    (sum.lockWaits, sum.errors) = (one.lockWaits + other.lockWaits, one.errors &+ other.errors)
    return sum
  }

  package static func - (later: Self, earlier: Self) -> Self {
    var rest = later
    (rest.statements, rest.commits) = (later.statements - earlier.statements, later.commits - earlier.commits)
    (rest.lockWaits, rest.errors) = (later.lockWaits - earlier.lockWaits, later.errors &- earlier.errors)
    return rest
  }
}

/// What one node did in a span of time.
package struct ActivityStep: Hashable, Sendable {
  package var node = NodeID(0)
  /// When it began, in seconds since the Unix epoch.
  package var time: UInt64 = 0
  /// How much of it the node has measured.
  package var nanoseconds: UInt64 = 0
  package var counts = ActivityCounts()
  /// Of the write-ahead log.
  package var syncs = Histogram()
  package var processorNanoseconds: UInt64 = 0
  /// These two are the most that a sample has found.
  package var residentBytes: UInt64 = 0
  package var waitingCount: UInt64 = 0
  /// At its end.
  package var diskFreeBytes: UInt64?

  package init() {}

  package mutating func extend(by later: ActivityStep) {
    nanoseconds &+= later.nanoseconds
    (counts, syncs) = (counts + later.counts, syncs + later.syncs)
    processorNanoseconds &+= later.processorNanoseconds
    (residentBytes, diskFreeBytes) = (max(residentBytes, later.residentBytes), later.diskFreeBytes)
    waitingCount = max(waitingCount, later.waitingCount)
  }
}

extension ActivityCounts: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&statements)
    try coder.field(&commits)
    try coder.field(&lockWaits)
    try coder.field(&errors)
  }
}

extension ActivityStep: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&node)
    try coder.field(&time)
    try coder.field(&nanoseconds)
    try coder.field(&processorNanoseconds)
    try coder.field(&residentBytes)
    try coder.field(&waitingCount)
    try coder.field(&diskFreeBytes)
    try coder.field(&counts)
    try coder.field(&syncs)
  }
}
