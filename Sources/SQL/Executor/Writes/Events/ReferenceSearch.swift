import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// Finds and locks the rows that refer to keys which the transaction has taken away.
///
/// No further row can come to refer to such a key. But one that does can get another primary key or index entry at any moment, without
/// a look at the referenced key, and a lock then finds its old place empty. So only a read at one time, without locks, says which
/// rows there are. Where the locks find fewer, the search begins again.
struct ReferenceSearch {
  let rows: ReferencingRows
  let child: TableDescriptor
  let keyValues: KeyValueTransaction

  private var transaction: any Transaction { keyValues.base }

  /// - Returns: these columns of the rows.
  func lock(columns: [Int], limit: Int?) async throws(SQLError) -> [Row] {
    while true {
      let keys = try await currentKeys(limit: limit)
      if keys.isEmpty { return [] }
      let read = keyValues.current(child.read(columns, of: .points(keys), where: rows.condition))
      let mark = keyValues.mark()
      do throws(SQLError) {
        let locked = try await transaction.read(
          read, seeing: .newest(), locking: ReferencedKeys.locking, deadline: keyValues.deadline
        ).all()
        if locked.count == keys.count { return locked }
      } catch {
        // The leader has seen a row move during the wait. Above `READ COMMITTED` that is an error in PostgreSQL, too.
        guard transaction.options.isolation == .readCommitted, error.isConflictOverRow else { throw error }
        try await keyValues.rollback(to: mark)
      }
    }
  }

  /// The sorted keys of the rows, as they are committed now.
  private func currentKeys(limit: Int?) async throws(SQLError) -> [[UInt8]] {
    switch try rows.path(in: transaction.catalog) {
    case .ranges(let ranges): return try await keys(in: .ranges(ranges), limit: limit, at: nil)
    case .index(let entries, _):
      // Mostly there is no entry, and one request says so.
      var first = entries
      first.rowLimit = 1
      if try await read(first, at: nil).all().isEmpty { return [] }
      let stored = rows.scope(in: child, transaction.catalog)
      let time = try await transaction.takeSnapshot(for: .newestRows((entries.selection.asRanges + stored).merged)).time
      let batches = try await read(entries, at: time)
      var found: [[UInt8]] = []
      // The index may begin with some of the key's columns only.
      while found.count < limit ?? .max, let batch = try await batches.next() {
        found += try await keys(in: .points(try child.documentKeys(batch).sortedOnce), limit: limit, at: time)
      }
      return found.sortedOnce
    }
  }

  private func keys(in selection: KeySelection, limit: Int?, at time: HybridTime?) async throws(SQLError) -> [[UInt8]] {
    let search = child.read(child.keyPositions, of: selection, where: rows.condition, limit: limit)
    return try child.documentKeys(try await read(search, at: time).all()).sortedOnce
  }

  private func read(_ read: TableRead, at time: HybridTime?) async throws(SQLError) -> any RowBatches {
    try await transaction.read(
      keyValues.current(read), seeing: .newest(at: time), locking: nil, deadline: keyValues.deadline)
  }
}
