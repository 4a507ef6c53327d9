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
      let key = if rows.count == 1, let firstKey { firstKey } else { try key(of: row) }
      var isTaken = pending[key] != nil
      if !isTaken { isTaken = try (rows.count == 1 ? storedRow(at: key) : storedRow(at: key, by: &lookup)) != nil }
      if !isTaken {
        try put(row, at: key, replacing: nil)
      } else if !skipsTaken {
        throw .statement(table.uniqueViolation(by: row, target.catalog.labeling()))
      }
    }
  }

  /// Writes rows, whatever is at their keys.
  mutating func replace(_ rows: [Row], firstKey: [UInt8]?) throws(MVCCError) {
    if rows.count == 1, let firstKey { return try put(rows[0], at: firstKey, replacing: nil) }
    for row in rows { try put(row, at: try key(of: row), replacing: nil) }
  }

  func key(of row: Row) throws(MVCCError) -> [UInt8] {
    let key = try Self.checking { () throws(SQLError) in try table.documentKey(for: row) }
    guard target.bounds.contains(key) else { throw .wrongTablet }
    return key
  }
}
