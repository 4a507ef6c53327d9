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
  /// When the last run or pass began.
  package var last: Int?
  package var deletedRows: Int?
  /// The expired rows that a pass has found and not deleted.
  package var backlogRows: Int?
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

  /// `last` and `backlogRows` follow the whole list.
  package static func write(_ reports: [ScheduleReport], to writer: inout ByteWriter) {
    writer.writeArray(reports) { $1.write(to: &$0) }
    for report in reports {
      for number in [report.last, report.backlogRows] { writer.writeOptional(number) { $0.writeCount($1) } }
    }
  }

  package static func readAll(from reader: inout ByteReader) throws(CodingError) -> [ScheduleReport] {
    var reports = try reader.readArray { reader throws(CodingError) in try ScheduleReport(from: &reader) }
    for place in reports.indices {
      reports[place].last = try reader.readOptional { reader throws(CodingError) in try reader.readNarrow() }
      reports[place].backlogRows = try reader.readOptional { reader throws(CodingError) in try reader.readNarrow() }
    }
    return reports
  }

  private func write(to writer: inout ByteWriter) {
    writer.writeFixed(node.rawValue)
    for text in [kind, database, name, schedule, state, error] { writer.write(text) }
    for number in [next, deletedRows] { writer.writeOptional(number) { $0.writeCount($1) } }
    writer.writeCount(failures)
  }

  private init(from reader: inout ByteReader) throws(CodingError) {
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
