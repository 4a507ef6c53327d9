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

  package func write(to writer: inout ByteWriter) {
    writer.writeFixed(node.rawValue)
    writer.write(release)
    for number in [start, coreCount, connectionCount, residentBytes, memoryBytes, storeBytes, stallNanoseconds] {
      writer.writeVarint(number)
    }
    for bytes in [diskFreeBytes, diskBytes] { writer.writeOptional(bytes) { $0.writeVarint($1) } }
    lastMinute.write(to: &writer)
    writer.writeArray(links) { writer, link in
      writer.writeFixed(link.peer.rawValue)
      writer.write(link.isConnected)
      writer.writeOptional(link.roundTripNanoseconds) { $0.writeVarint($1) }
      writer.writeOptional(link.clockOffsetMicroseconds) { $0.writeSigned($1) }
    }
    writer.writeArray(backups) { $1.write(to: &$0) }
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    (node, release) = (NodeID(try reader.readFixed()), try reader.readString())
    (start, coreCount, connectionCount) = (try reader.readVarint(), try reader.readVarint(), try reader.readVarint())
    (residentBytes, memoryBytes) = (try reader.readVarint(), try reader.readVarint())
    (storeBytes, stallNanoseconds) = (try reader.readVarint(), try reader.readVarint())
    (diskFreeBytes, diskBytes) = (try reader.readOptionalVarint(), try reader.readOptionalVarint())
    lastMinute = try ActivityStep(from: &reader)
    links = try reader.readArray(minimumSize: 7) { reader throws(CodingError) in
      Link(
        peer: NodeID(try reader.readFixed()), isConnected: try reader.readBool(),
        roundTripNanoseconds: try reader.readOptionalVarint(),
        clockOffsetMicroseconds: try reader.readOptional { reader throws(CodingError) in try reader.readSigned() })
    }
    backups = try reader.readArray(minimumSize: 5) { reader throws(CodingError) in try BackupWork(from: &reader) }
  }
}

/// A job that a node coordinates.
package struct BackupWork: Hashable, Sendable {
  package enum Kind: String, Sendable { case backup, restore, branch }

  package var kind: Kind
  package var phase: String
  package var start: UInt64
  package var doneBytes: Int
  /// Nil where it is not known.
  package var totalBytes: Int?

  package init(kind: Kind, phase: String, start: UInt64, doneBytes: Int, totalBytes: Int?) {
    (self.kind, self.phase, self.start, self.doneBytes, self.totalBytes) = (kind, phase, start, doneBytes, totalBytes)
  }

  fileprivate func write(to writer: inout ByteWriter) {
    for text in [kind.rawValue, phase] { writer.write(text) }
    writer.writeVarint(start)
    writer.writeCount(doneBytes)
    writer.writeOptional(totalBytes) { $0.writeCount($1) }
  }

  fileprivate init(from reader: inout ByteReader) throws(CodingError) {
    guard let kind = Kind(rawValue: try reader.readString()) else { throw .malformed(what: "kind of job") }
    self.init(
      kind: kind, phase: try reader.readString(), start: try reader.readVarint(), doneBytes: try reader.readNarrow(),
      totalBytes: try reader.readOptionalVarint().map { Int(clamping: $0) })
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

  package func write(to writer: inout ByteWriter) {
    writer.writeFixed(node.rawValue)
    writer.writeVarint(time)
    for text in [level, message] { writer.write(text) }
    writer.writeArray(fields.sorted { $0.key < $1.key }) { writer, field in
      for text in [field.key, field.value] { writer.write(text) }
    }
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    (node, time) = (NodeID(try reader.readFixed()), try reader.readVarint())
    (level, message) = (try reader.readString(), try reader.readString())
    let pairs = try reader.readArray(minimumSize: 2) { reader throws(CodingError) in
      (try reader.readString(), try reader.readString())
    }
    fields = Dictionary(pairs) { first, _ in first }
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

  package func write(to writer: inout ByteWriter) {
    for rate in [scansPerSecond, rowsWrittenPerSecond] { writer.write(rate) }
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    (scansPerSecond, rowsWrittenPerSecond) = (try reader.readDouble(), try reader.readDouble())
  }
}

extension ByteReader {
  fileprivate mutating func readOptionalVarint() throws(CodingError) -> UInt64? {
    try readOptional { reader throws(CodingError) in try reader.readVarint() }
  }
}
