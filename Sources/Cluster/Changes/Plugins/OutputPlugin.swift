import Encodings
import Keys
import Schema
import SessionState
import Values

/// Writes the events of a stream in the format of one of PostgreSQL's output plugins.
protocol OutputPlugin {
  var selection: ChangeSelection { get }
  /// As a stream's `Order` has it.
  var wantsMessage: (@Sendable (String) -> Bool)? { get }
  /// Whether its messages are no text.
  var isBinary: Bool { get }

  /// - Returns: the messages of an event. All but the last only describe that one.
  mutating func messages(of event: StreamEvent) throws(SQLError) -> [[UInt8]]
}

enum OutputPlugins {
  /// - Throws: 58P01 for a name that is no plugin's.
  static func require(_ name: String) throws(SQLError) {
    guard ![ReplicationSlot.publishingPlugin, "wal2json", "test_decoding"].contains(name) else { return }
    throw SQLError(
      "58P01", "could not access file \"\(name)\": No such file or directory",
      hint: "The plugins are pgoutput, wal2json and test_decoding.")
  }

  static func make(_ name: String, _ options: [PluginOption], settings: Settings) throws(SQLError) -> any OutputPlugin {
    try require(name)
    if name == "wal2json" { return try JSONOutput(options, zone: settings.format.timeZone) }
    return name == "test_decoding"
      ? try TextOutput(options, zone: settings.format.timeZone)
      : try BinaryOutput(options, encoding: settings.clientEncoding, in: settings.dialect)
  }
}

struct PluginOption: Sendable {
  var name: String
  var value: String?

  /// Without a value it is on.
  func isOn() throws(SQLError) -> Bool {
    guard let value else { return true }
    guard case .bool(let isOn)? = try? TextFormat.parse(value, as: .boolean, now: 0) else { throw unreadable }
    return isOn
  }

  var unreadable: SQLError {
    SQLError(.invalidParameterValue, "could not parse value \"\(value ?? "")\" for parameter \"\(name)\"")
  }
  var unknown: SQLError { SQLError(.invalidParameterValue, "option \"\(name)\" = \"\(value ?? "(null)")\" is unknown") }
}

extension StreamEvent {
  var transaction: CommittedTransaction {
    switch self {
    case .begin(let transaction), .change(_, _, let transaction), .commit(let transaction): transaction
    }
  }

  var isHidden: Bool { if case .change = self { false } else { transaction.isHidden } }

  /// As in PostgreSQL, a transaction begins where its first change is.
  var position: StreamPosition {
    switch self {
    case .begin(let transaction): transaction.begin
    case .change(_, let position, _): position
    case .commit(let transaction): transaction.end
    }
  }
}

extension CommittedTransaction {
  /// Microseconds since 2000-01-01 UTC.
  var timestamp: Int64 { Int64(time.microseconds) - SystemTime.epochMicroseconds }

  func shownTime(in zone: TimeZoneRule) -> String {
    TextFormat.text(.timestampTZ(timestamp), as: .timestampTZ, settings: FormatSettings(timeZone: zone))
  }
}

extension TypeKind {
  /// Whether the text plugins write its values without quotes.
  var isPlainNumber: Bool { [.int2, .int4, .int8, .oid, .float4, .float8, .numeric].contains(self) }
}

extension [UInt8] {
  mutating func append(network value: some FixedWidthInteger) {
    Swift.withUnsafeBytes(of: value.bigEndian) { append(contentsOf: $0) }
  }
  mutating func append(kind: Unicode.Scalar) { append(UInt8(ascii: kind)) }
}
