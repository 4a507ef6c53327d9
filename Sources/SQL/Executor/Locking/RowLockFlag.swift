import Keys
import Operations
import Schema
import Synchronization
import Values

/// Tells a transaction whether one of its queries has locked a row. The query's result does not: an offset, a condition or an
/// aggregate may lie above the locks. It also tells such a query that the transaction has moved its rows to another region.
package final class RowLockFlag: Sendable {
  private let flag = Atomic(false)
  /// The writes by which rows have followed their parents.
  private let moves = Mutex<[(table: TableID, end: SavepointMark)]>([])

  package init() {}

  package var isSet: Bool { flag.load(ordering: .relaxed) }

  func set() { flag.store(true, ordering: .relaxed) }

  func noteMove(in table: TableID, before end: SavepointMark) { moves.withLock { $0.append((table, end)) } }

  /// The same rows. The first one sets the flag.
  /// - Parameter followers: the locked tables whose rows follow others. A lock would not find a row that has moved, so that gives 0A000.
  func watching(
    _ lockedRows: any Operator, of followers: [TableDescriptor], in transaction: any Transaction,
    since beginning: SavepointMark
  ) -> any Operator {
    AwaitedRows(rows: { () throws(SQLError) in
      let rows = try await lockedRows.nextRows()
      if rows != nil { self.set() }
      for table in followers {
        let later = self.moves.withLock { $0.filter { $0.table == table.id && $0.end > beginning } }
        guard later.contains(where: { !transaction.hasUndone(before: $0.end) }) else { continue }
        throw SQLError(
          .featureNotSupported, "rows of \"\(table.name)\" cannot move to another region while a query locks them",
          hint: "Read all rows of the query first.")
      }
      return rows
    })
  }
}
