import BackupFiles
import Coding
import Keys
import Node
import Schema
import Values

/// What a standby asks of its source. Clusters go by their lineage.
struct SourceRequest: Sendable {
  enum Question: Sendable {
    /// Answers an `Introduction`.
    case introduce
    /// Has the source hold history for the standby from now on.
    case register
    /// Gives up the history before a time, and answers the `Window` that begins there; nil for the first copy.
    case window(since: HybridTime?)
    /// Answers the catalog's definitions, as a `VersionRun`.
    case catalog(at: HybridTime)
    /// Answers `Rows`: those as of a time, or what has changed since another one.
    case rows([KeyRange], since: HybridTime?, at: HybridTime)
    /// Ends the source's writes, and answers a `Stop`.
    case stop
  }

  var standby: UInt64
  /// Nil for any cluster.
  var source: UInt64?
  var question: Question
  /// A time that the source has recorded in its timeline for this standby.
  var recordedTime: HybridTime?

  /// Begins each request. The JSON of a command begins otherwise.
  static let version: UInt8 = 1

  var encoded: [UInt8] {
    var writer = ByteWriter()
    writer.write(Self.version)
    writer.writeFixed(standby)
    writer.writeOptional(source) { $0.writeFixed($1) }
    switch question {
    case .introduce: writer.write(UInt8(1))
    case .register: writer.write(UInt8(2))
    case .window(let since):
      writer.write(UInt8(3))
      writer.writeOptional(since) { $0.writeFixed($1.rawValue) }
    case .catalog(let time):
      writer.write(UInt8(4))
      writer.writeFixed(time.rawValue)
    case .rows(let ranges, let since, let time):
      writer.write(UInt8(5))
      writer.writeArray(ranges) { $0.write($1) }
      writer.writeOptional(since) { $0.writeFixed($1.rawValue) }
      writer.writeFixed(time.rawValue)
    case .stop: writer.write(UInt8(6))
    }
    if let recordedTime { writer.writeFixed(recordedTime.rawValue) }
    return writer.bytes
  }
}

extension SourceRequest {
  init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    func time() throws(CodingError) -> HybridTime { HybridTime(rawValue: try reader.readFixed()) }
    func optionalTime() throws(CodingError) -> HybridTime? { try reader.readBool() ? try time() : nil }
    guard try reader.readByte() == Self.version else { throw .malformed(what: "version of a standby's request") }
    standby = try reader.readFixed()
    source = try reader.readBool() ? try reader.readFixed() as UInt64 : nil
    switch try reader.readByte() {
    case 1: question = .introduce
    case 2: question = .register
    case 3: question = .window(since: try optionalTime())
    case 4: question = .catalog(at: try time())
    case 5: question = .rows(try reader.read([KeyRange].self).merged, since: try optionalTime(), at: try time())
    case 6: question = .stop
    default: throw .malformed(what: "request of a standby")
    }
    if !reader.isAtEnd { recordedTime = try time() }
  }
}

/// An answer in which the source names its cluster version.
protocol VersionedAnswer {
  var clusterVersion: UInt32 { get }
}

extension VersionedAnswer {
  /// - Throws: 55000 where the standby or its source has to be upgraded first.
  func requireFollowable(by standby: NodeCore) throws(SQLError) {
    guard clusterVersion <= standby.clusterVersion else {
      throw .refusal(
        "the source has a later cluster version than the standby", hint: "Upgrade the standby, and finalize that.")
    }
    guard clusterVersion >= ClusterVersion.oldest else {
      throw .refusal(
        "the source is at cluster version \(clusterVersion), which this release does not follow",
        hint: "Stop all nodes of the source, and start them with this release.")
    }
  }
}

/// JSON. Times are raw hybrid times.
struct Introduction: Codable, Sendable, VersionedAnswer {
  var lineage: UInt64
  var clusterVersion: UInt32
  var isStandby: Bool
  var time: UInt64
  var takeover: Takeover?
}

/// JSON. The source has no write after this time.
struct Stop: Codable, Sendable, Equatable {
  /// Tells this stop from the source's other ones.
  var id: UInt64
  var time: UInt64
  /// The greatest id of an object that the source has allocated.
  var lastID: UInt32
}

/// Where a promoted cluster has left its source. The catalog stores it, as JSON.
struct Takeover: Codable, Sendable, Equatable {
  var source: UInt64
  /// The source's state at its time is this cluster's at its own.
  var sourceTime: UInt64
  var ownTime: UInt64
  /// Nil for a failover.
  var stop: Stop?
}

/// An interval of the source's time. It ends after every commit that a client was told of.
struct Window: Sendable, VersionedAnswer {
  var end: HybridTime
  var clusterVersion: UInt32
  /// The greatest id of an object that the source has allocated.
  var lastID: UInt32
  /// The versions of the catalog's definitions in it, as a `VersionRun`; or all definitions as of its end.
  var catalog: [UInt8]
  var isCatalogWhole: Bool
}

extension Window: Record {
  static var blank: Self { Self(end: .zero, clusterVersion: 0, lastID: 0, catalog: [], isCatalogWhole: false) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&end)
    try coder.fixed(&clusterVersion)
    try coder.fixed(&lastID)
    try coder.field(&catalog)
    try coder.field(&isCatalogWhole)
    // The source's timeline has the window's end. Standbys of the last release read this.
    var mark = true
    if !coder.isReading { try coder.field(&mark) }
  }
}

/// The net effect of an interval on the beginning of some ranges. Both runs are `VersionRun`s with one entry for each key.
struct Rows: Sendable {
  var written: [UInt8] = []
  /// With a row that each key had: the key of an index entry may depend on its values (`Rekeyer`).
  var deleted: [UInt8] = []
  /// The first key that it does not cover; nil at the end.
  var resume: [UInt8]?
}

extension Rows: Record {
  static var blank: Self { Self() }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&written)
    try coder.field(&deleted)
    try coder.field(&resume)
  }
}
