import Coding
import Keys

/// A job, or the expiry of a table's rows, as the node that runs it sees it: a row of `sys.schedules`.
package struct ScheduleReport: Sendable {
  package var node: NodeID
  /// `job` or `expiry`.
  package var kind: String
  package var database: String
  package var name: String
  package var schedule = ""
  /// `waiting`, `running`, `paused` or `off`.
  package var state = ""
  /// Seconds since the Unix epoch.
  package var next: Int?
  package var deletedRows: Int?
  /// In a row.
  package var failures = 0
  /// Empty unless the last run has failed.
  package var error = ""

  package init(node: NodeID, kind: String, database: String, name: String) {
    self.node = node
    self.kind = kind
    self.database = database
    self.name = name
  }

  package static let alarmingFailures = 3

  package var keepsFailing: Bool { failures >= Self.alarmingFailures && state != "paused" && state != "off" }

  package func write(to writer: inout ByteWriter) {
    writer.writeFixed(node.rawValue)
    for text in [kind, database, name, schedule, state, error] { writer.write(text) }
    for number in [next, deletedRows] { writer.writeOptional(number) { $0.writeCount($1) } }
    writer.writeCount(failures)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    self.init(
      node: NodeID(try reader.readFixed()), kind: try reader.readString(), database: try reader.readString(),
      name: try reader.readString())
    schedule = try reader.readString()
    state = try reader.readString()
    error = try reader.readString()
    next = try reader.readOptional { reader throws(CodingError) in try reader.readNarrow() }
    deletedRows = try reader.readOptional { reader throws(CodingError) in try reader.readNarrow() }
    failures = try reader.readNarrow()
  }
}
