import Coding
import Keys
import Schema

/// How far a session has come with an index build or a `COPY`, for `pg_stat_progress_*`.
package struct WorkProgress: Hashable, Sendable {
  package enum Command: String, Coded, Sendable {
    case createIndex = "CREATE INDEX"
    case createIndexBesideWriters = "CREATE INDEX CONCURRENTLY"
    case copyFrom = "COPY FROM"
    case copyTo = "COPY TO"
  }

  /// Of an index build, by PostgreSQL's names.
  package enum Phase: String, Coded, Sendable {
    case waiting = "waiting for writers before build"
    case scanning = "building index: scanning table"
    case loading = "building index: loading tuples in tree"
    case finishing = "waiting for readers before marking valid"
  }

  package var command: Command
  /// 0 where there is none: the table of a query, the index of a primary key.
  package var table: TableID
  package var index = TableID(0)
  package var phase = Phase.waiting
  package var rowsRead = 0
  package var rowsWritten = 0
  package var rowsExcluded = 0
  package var byteCount = 0

  package init(_ command: Command, table: TableID) {
    self.command = command
    self.table = table
  }

}

extension WorkProgress: Record {
  package static var blank: Self { Self(.createIndex, table: TableID(0)) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&command)
    try coder.field(&phase)
    try coder.field(&table)
    try coder.field(&index)
    try coder.field(&rowsRead)
    try coder.field(&rowsWritten)
    try coder.field(&rowsExcluded)
    try coder.field(&byteCount)
  }
}
