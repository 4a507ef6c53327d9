import Schema
import Tablet
import Values

/// Exclusion constraints. A writer takes their locks before it writes entries, so the holder of a lock meets no entry of a waiting writer.
extension DependentWrites {
  /// Takes the locks that changed rows need, or leaves the rows to a deferred constraint.
  /// - Returns: the rows to be checked once their entries are written.
  func lockExclusions(for changes: [RowChange], of table: TableDescriptor) async throws(SQLError) -> [(
    Exclusion, [Row]
  )] {
    var locked: [(Exclusion, [Row])] = []
    for index in table.indexes where index.isExclusion && index.state.addsEntries {
      let used = Array(index.columnsUsed(of: table))
      let rows: [Row] = changes.compactMap { change in
        guard let new = change.new, change.old?.isEqual(to: new, at: used) != true else { return nil }
        return new
      }
      if rows.isEmpty { continue }
      if carrier.defersDuplicates(in: index, of: table.id) {
        let keys = try rows.map { row throws(SQLError) in try table.documentKey(for: row) }
        try carrier.deferDuplicates(among: keys, in: index.relation, of: table.id)
      } else {
        let exclusion = try Exclusion(index, of: table, in: catalog)
        try await lock(rows, for: exclusion)
        locked.append((exclusion, rows))
      }
    }
    return locked
  }

  /// Checks a deferred constraint for the rows that are still at these keys.
  func check(_ index: IndexDescriptor, of table: TableDescriptor, at keys: Set<[UInt8]>) async throws(SQLError) {
    let exclusion = try Exclusion(index, of: table, in: catalog)
    let rows = try await exclusion.rows(
      at: keys.filter { table.holds($0) }, reading: newestRows)
    try await lock(rows, for: exclusion)
    try await exclusion.check(rows, reading: newestRows)
  }

  func newestRows(_ read: TableRead) async throws(SQLError) -> [Row] {
    try await rows(of: read, locking: Exclusion.locking)
  }

  private func lock(_ rows: [Row], for exclusion: Exclusion) async throws(SQLError) {
    for mutation in try exclusion.locks(for: rows) { _ = try await carrier.mutateAlone(mutation, deadline: deadline) }
  }
}
