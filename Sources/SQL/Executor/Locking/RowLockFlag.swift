import Synchronization
import Values

/// Tells a transaction whether one of its queries has locked a row. The query's result does not: an offset, a condition or an
/// aggregate may lie above the locks.
package final class RowLockFlag: Sendable {
  private let flag = Atomic(false)

  package init() {}

  package var isSet: Bool { flag.load(ordering: .relaxed) }

  func set() { flag.store(true, ordering: .relaxed) }

  /// The same rows. The first one sets the flag.
  func watching(_ lockedRows: any Operator) -> any Operator {
    AwaitedRows(rows: { () throws(SQLError) in
      let rows = try await lockedRows.nextRows()
      if rows != nil { self.set() }
      return rows
    })
  }
}
