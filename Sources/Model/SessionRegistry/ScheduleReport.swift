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
}

/// The reports of one node. `last` and `backlogRows` follow the whole list.
package struct ScheduleReports: Record, Sendable {
  package var all: [ScheduleReport]

  package init(_ all: [ScheduleReport]) { self.all = all }

  package static var blank: Self { Self([]) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    let blank = ScheduleReport(node: NodeID(0), kind: "", database: "", name: "")
    try coder.array(&all, blank: blank) { coder, report throws(CodingError) in
      try coder.fixed(&report.node)
      try coder.field(&report.kind)
      try coder.field(&report.database)
      try coder.field(&report.name)
      try coder.field(&report.schedule)
      try coder.field(&report.state)
      try coder.field(&report.error)
      try coder.field(&report.next)
      try coder.field(&report.deletedRows)
      try coder.field(&report.failures)
    }
    for place in all.indices {
      try coder.field(&all[place].last)
      try coder.field(&all[place].backlogRows)
    }
  }
}
