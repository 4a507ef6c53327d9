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
}
