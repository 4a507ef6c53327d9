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

  package func write(to writer: inout ByteWriter) {
    for histogram in [statements, commits, lockWaits] { histogram.write(to: &writer) }
    writer.writeVarint(errors)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    (statements, commits) = (try Histogram(from: &reader), try Histogram(from: &reader))
    (lockWaits, errors) = (try Histogram(from: &reader), try reader.readVarint())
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

  package func write(to writer: inout ByteWriter) {
    writer.writeFixed(node.rawValue)
    for number in [time, nanoseconds, processorNanoseconds, residentBytes, waitingCount] { writer.writeVarint(number) }
    writer.writeOptional(diskFreeBytes) { $0.writeVarint($1) }
    counts.write(to: &writer)
    syncs.write(to: &writer)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    (node, time, nanoseconds) = (NodeID(try reader.readFixed()), try reader.readVarint(), try reader.readVarint())
    (processorNanoseconds, residentBytes) = (try reader.readVarint(), try reader.readVarint())
    waitingCount = try reader.readVarint()
    diskFreeBytes = try reader.readOptional { reader throws(CodingError) in try reader.readVarint() }
    (counts, syncs) = (try ActivityCounts(from: &reader), try Histogram(from: &reader))
  }
}
