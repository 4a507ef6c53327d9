import Synchronization
import Values

/// Tells a transaction whether one of its queries has locked a row. The query's result does not: an offset, a condition or an
/// aggregate may lie above the locks.
package final class RowLockFlag: Sendable {
  private let flag = Atomic(false)

  package init() {}

  package var isSet: Bool { flag.load(ordering: .relaxed) }

  /// The same rows. The first one sets the flag.
  func watching(_ lockedRows: any RowCursor) -> any RowCursor { Cursor(lockedRows, owner: self) }

  private final class Cursor: RowCursor {
    private let rows: any RowCursor
    private let owner: RowLockFlag

    init(_ rows: any RowCursor, owner: RowLockFlag) {
      self.rows = rows
      self.owner = owner
    }

    func next() async throws(SQLError) -> [Row]? {
      let batch = try await rows.next()
      if batch != nil { owner.flag.store(true, ordering: .relaxed) }
      return batch
    }
  }
}
