import Coding
import Keys
import Schema

/// How far a session has come with an index build or a `COPY`, for `pg_stat_progress_*`.
package struct WorkProgress: Hashable, Sendable {
  package enum Command: String, Sendable {
    case createIndex = "CREATE INDEX"
    case createIndexBesideWriters = "CREATE INDEX CONCURRENTLY"
    case copyFrom = "COPY FROM"
    case copyTo = "COPY TO"
  }

  /// Of an index build, by PostgreSQL's names.
  package enum Phase: String, Sendable {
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

  func write(to writer: inout ByteWriter) {
    for text in [command.rawValue, phase.rawValue] { writer.write(text) }
    for id in [table, index] { writer.writeVarint(UInt64(id.rawValue)) }
    for count in [rowsRead, rowsWritten, rowsExcluded, byteCount] { writer.writeCount(count) }
  }

  init(from reader: inout ByteReader) throws(CodingError) {
    guard let command = Command(rawValue: try reader.readString()), let phase = Phase(rawValue: try reader.readString())
    else { throw .malformed(what: "progress") }
    self.init(command, table: try reader.readTableID())
    (self.phase, index) = (phase, try reader.readTableID())
    (rowsRead, rowsWritten) = (try reader.readNarrow(), try reader.readNarrow())
    (rowsExcluded, byteCount) = (try reader.readNarrow(), try reader.readNarrow())
  }
}
