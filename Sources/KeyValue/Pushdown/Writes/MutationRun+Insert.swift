import MVCC
import Schema
import Values

extension MutationRun {
  /// Inserts rows in order. Each sees the rows before it, so the same key twice in one mutation is taken, too.
  /// - Parameter skipsTaken: whether a row whose key is taken is left out. Otherwise it is error 23505.
  mutating func insert(_ rows: [Row], skipsTaken: Bool, firstKey: [UInt8]?) throws(MVCCError) {
    var lookup = try reader.documentCursor(
      forNewRows: rows.count, from: firstKey, before: target.bounds.last?.upper ?? [])
    for row in rows {
      // The rules come before the key, as in PostgreSQL: a bad row fails even where it would be skipped.
      try Self.checking { () throws(SQLError) in try rules.check(row, checkContext, in: target.catalog) }
      let key = if rows.count == 1, let firstKey { firstKey } else { try target.key(of: row) }
      var isTaken = pending[key] != nil
      if !isTaken { isTaken = try (rows.count == 1 ? storedRow(at: key) : storedRow(at: key, by: &lookup)) != nil }
      if !isTaken {
        try put(row, at: key, replacing: nil)
      } else if !skipsTaken {
        throw .statement(table.uniqueViolation(by: row, target.catalog.labeling()))
      }
    }
  }
}
