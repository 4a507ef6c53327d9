import Coding
import Keys
import Operations
import Schema
import SessionRegistry
import SessionState
import Values

/// What a statement has yielded at its home, and what it has done to the session there.
package struct StatementReport: Sendable {
  var failure: SQLError?
  var affectedCount = 0
  var countInWith = 0
  var rows: [Row] = []
  var notices: [(notice: SQLError, severity: NoticeSeverity)] = []
  var messages: [ChannelMessage] = []
  /// The last value of each sequence that it has used; that of `lastval` comes last.
  var sequenceValues: [(sequence: TableID, value: Int64)] = []
  /// Those of its functions.
  var rowsChanged: [TableID: RowChanges] = [:]
  var scans: [(scan: Scan, count: Int)] = []
  /// As `SessionTransaction.hasID`.
  var hasID = false
  /// For a replay of its transaction.
  var draws: [Draw] = []

  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 64, writesBinaryJSON: true)
    writer.writeOptional(failure) { $0.write($1) }
    writer.writeCount(affectedCount)
    writer.writeCount(countInWith)
    writer.write(rows)
    writer.writeArray(notices) { writer, given in
      writer.write(given.notice)
      writer.write(given.severity.rawValue)
    }
    writer.writeArray(messages) { $1.write(to: &$0) }
    writer.writeArray(sequenceValues) { writer, taken in
      writer.writeVarint(UInt64(taken.sequence.rawValue))
      writer.writeSigned(taken.value)
    }
    writer.writeByTable(rowsChanged) { writer, changes in
      writer.writeCount(changes.inserted)
      writer.writeCount(changes.updated)
      writer.writeCount(changes.deleted)
    }
    writer.writeArray(scans) { writer, counted in
      writer.writeVarint(UInt64(counted.scan.relation.rawValue))
      writer.write(counted.scan.isSequential)
      writer.writeCount(counted.count)
    }
    writer.write(hasID)
    if !draws.isEmpty { writer.writeArray(draws) { $1.write(to: &$0) } }
    return writer.bytes
  }
}

extension StatementReport {
  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    failure = try reader.readOptional { reader throws(CodingError) in try reader.readSQLError() }
    affectedCount = try reader.readNarrow()
    countInWith = try reader.readNarrow()
    rows = try reader.readRows()
    notices = try reader.readArray { reader throws(CodingError) in
      let notice = try reader.readSQLError()
      guard let severity = NoticeSeverity(rawValue: try reader.readString()) else { throw .malformed(what: "severity") }
      return (notice, severity)
    }
    messages = try reader.readArray { reader throws(CodingError) in try ChannelMessage(from: &reader) }
    sequenceValues = try reader.readArray { reader throws(CodingError) in
      (try reader.readTableID(), try reader.readSigned())
    }
    rowsChanged = try reader.readByTable { reader throws(CodingError) in
      var changes = RowChanges()
      changes.inserted = try reader.readNarrow()
      changes.updated = try reader.readNarrow()
      changes.deleted = try reader.readNarrow()
      return changes
    }
    scans = try reader.readArray { reader throws(CodingError) in
      (Scan(try reader.readTableID(), isSequential: try reader.readBool()), try reader.readNarrow())
    }
    hasID = try reader.readBool()
    if !reader.isAtEnd { draws = try reader.readArray { reader throws(CodingError) in try Draw(from: &reader) } }
  }
}
