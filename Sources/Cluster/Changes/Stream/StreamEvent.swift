import Keys
import Schema
import Sessions
import Values

/// What a `ChangeStream` yields.
package enum StreamEvent: Sendable {
  case begin(CommittedTransaction)
  case change(Change, at: StreamPosition, in: CommittedTransaction)
  case commit(CommittedTransaction)
}

/// One step of a transaction. `ChangedTable.Column.position` finds the values in the rows.
package enum Change: Sendable {
  case insert(ChangedTable, Row)
  case update(ChangedTable, old: Row, new: Row)
  case delete(ChangedTable, Row)
  case truncate([ChangedTable])
  case message(LogicalMessage)
}

package struct CommittedTransaction: Sendable {
  /// Where its first change is.
  let begin: StreamPosition
  package let commit: StreamPosition
  /// PostgreSQL's transaction id: the lower half of `txid_current()`.
  package let number: UInt32
  /// Whether it only carries a message that belongs to no transaction. Plugins send neither its beginning nor its commit.
  let isHidden: Bool

  package var end: StreamPosition { StreamPosition(commit.rawValue + 1) }
  package var time: HybridTime { HybridTime(rawValue: commit.rawValue) }
}
