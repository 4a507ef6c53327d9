import Coding
import Histograms
import Keys

/// What the live nodes have measured of themselves, for the views of schema `sys`. A node that does not answer is left out.
package protocol MonitorPlane: Sendable {
  func reports() async -> [NodeReport]

  /// The lengths of the steps in which nodes keep their history, in seconds.
  var stepLengths: [UInt64] { get }
  func history(stepSeconds: UInt64) async -> [ActivityStep]

  func events() async -> [NodeEvent]

  func queues() async -> [QueueReport]

  func schedules() async -> [ScheduleReport]

  /// Of the relations that sessions have used lately.
  func load() async -> [TableID: RelationLoad]

  /// As `DataPlane.relationSizes`, but some seconds old.
  func relationSizes() async -> [TableID: UInt64]
}

/// The state of a node. Times are microseconds since the Unix epoch.
package struct NodeReport: Hashable, Sendable {
  /// To another node.
  package struct Link: Hashable, Sendable {
    package var peer: NodeID
    package var isConnected: Bool
    package var roundTripNanoseconds: UInt64?
    /// The peer's clock minus this node's.
    package var clockOffsetMicroseconds: Int64?

    package init(peer: NodeID, isConnected: Bool, roundTripNanoseconds: UInt64?, clockOffsetMicroseconds: Int64?) {
      (self.peer, self.isConnected) = (peer, isConnected)
      (self.roundTripNanoseconds, self.clockOffsetMicroseconds) = (roundTripNanoseconds, clockOffsetMicroseconds)
    }
  }

  package var node: NodeID
  package var release = ""
  package var start: UInt64 = 0
  package var coreCount: UInt64 = 0
  package var connectionCount: UInt64 = 0
  package var residentBytes: UInt64 = 0
  package var memoryBytes: UInt64 = 0
  package var storeBytes: UInt64 = 0
  /// Nil where the file system does not tell.
  package var diskFreeBytes: UInt64?
  package var diskBytes: UInt64?
  /// How long the log has waited for its current sync.
  package var stallNanoseconds: UInt64 = 0
  package var lastMinute = ActivityStep()
  package var links: [Link] = []
  package var backups: [BackupWork] = []

  package init(node: NodeID) { self.node = node }
}

/// A job that a node coordinates.
package struct BackupWork: Hashable, Sendable {
  package enum Kind: String, Coded, Sendable { case backup, restore, branch }

  package var kind: Kind
  package var phase: String
  package var start: UInt64
  package var doneBytes: Int
  /// Nil where it is not known.
  package var totalBytes: Int?

  package init(kind: Kind, phase: String, start: UInt64, doneBytes: Int, totalBytes: Int?) {
    (self.kind, self.phase, self.start, self.doneBytes, self.totalBytes) = (kind, phase, start, doneBytes, totalBytes)
  }
}

/// A line of a node's log.
package struct NodeEvent: Hashable, Sendable {
  package var node: NodeID
  package var time: UInt64
  package var level: String
  package var message: String
  /// By name.
  package var fields: [String: String]

  package init(node: NodeID, time: UInt64, level: String, message: String, fields: [String: String]) {
    (self.node, self.time, self.level, self.message, self.fields) = (node, time, level, message, fields)
  }
}

/// How much sessions use a table or an index.
package struct RelationLoad: Hashable, Sendable {
  package var scansPerSecond = 0.0
  package var rowsWrittenPerSecond = 0.0

  package init() {}

  package static func + (one: Self, other: Self) -> Self {
    var sum = one
    sum.scansPerSecond += other.scansPerSecond
    sum.rowsWrittenPerSecond += other.rowsWrittenPerSecond
    return sum
  }
}

extension NodeReport: Record {
  package static var blank: Self { Self(node: NodeID(0)) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&node)
    try coder.field(&release)
    try coder.field(&start)
    try coder.field(&coreCount)
    try coder.field(&connectionCount)
    try coder.field(&residentBytes)
    try coder.field(&memoryBytes)
    try coder.field(&storeBytes)
    try coder.field(&stallNanoseconds)
    try coder.field(&diskFreeBytes)
    try coder.field(&diskBytes)
    try coder.field(&lastMinute)
    try coder.field(&links, minimumSize: 7)
    try coder.field(&backups, minimumSize: 5)
  }
}

extension NodeReport.Link: Record {
  package static var blank: Self {
    Self(peer: NodeID(0), isConnected: false, roundTripNanoseconds: nil, clockOffsetMicroseconds: nil)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&peer)
    try coder.field(&isConnected)
    try coder.field(&roundTripNanoseconds)
    try coder.field(&clockOffsetMicroseconds)
  }
}

extension BackupWork: Record {
  package static var blank: Self { Self(kind: .backup, phase: "", start: 0, doneBytes: 0, totalBytes: nil) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&kind)
    try coder.field(&phase)
    try coder.field(&start)
    try coder.field(&doneBytes)
    try coder.optional(&totalBytes, blank: 0) { coder, total throws(CodingError) in try coder.clamped(&total) }
  }
}

extension NodeEvent: Record {
  package static var blank: Self { Self(node: NodeID(0), time: 0, level: "", message: "", fields: [:]) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&node)
    try coder.field(&time)
    try coder.field(&level)
    try coder.field(&message)
    try coder.field(&fields)
  }
}

extension RelationLoad: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&scansPerSecond)
    try coder.field(&rowsWrittenPerSecond)
  }
}
