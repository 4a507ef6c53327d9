import Keys
import Schema
import Values

/// What a `ChangeStream` yields.
package enum StreamEvent: Sendable {
  case begin(CommittedTransaction)
  case change(Change, at: StreamPosition, in: CommittedTransaction)
  case commit(CommittedTransaction)
}

/// The net effect of a transaction on one row. `ChangedTable.Column.position` finds the values in the rows.
package enum Change: Sendable {
  case insert(ChangedTable, Row)
  case update(ChangedTable, old: Row, new: Row)
  case delete(ChangedTable, Row)
  case truncate([ChangedTable])
}

/// The commits of one microsecond, and their positions ("Positions" on the module's page).
package struct CommittedTransaction: Sendable {
  package let microseconds: UInt64
  /// Its changes take so many positions at most.
  let count: Int

  /// So many positions of a microsecond are its own changes', and as many are those of later, larger transactions.
  private static let share = 2_047

  package var commit: StreamPosition { StreamPosition(end.rawValue - 1) }
  package var end: StreamPosition { StreamPosition(after: HybridTime(microseconds: microseconds)) }

  /// Stands for PostgreSQL's transaction id, whose first three values are special.
  var number: UInt32 { UInt32(microseconds % 0xffff_fffd) + 3 }

  /// Of the change with this number, from 0.
  func position(of change: Int) -> StreamPosition {
    let fromEnd = count - 1 - change
    if fromEnd < Self.share { return StreamPosition(commit.rawValue - 1 - UInt64(fromEnd)) }
    let (earlier, rest) = (fromEnd - Self.share).quotientAndRemainder(dividingBy: Self.share)
    return StreamPosition(
      HybridTime(microseconds: microseconds - UInt64(earlier), logical: UInt64(Self.share - rest)).rawValue)
  }
}
