import Keys
import Plan
import Schema

/// No part of a statement sees what the statement itself changes: its reads leave out the transaction's later writes. A read that locks
/// cannot do that, so it comes before the first write.
extension StatementBinder {
  /// The tables of WITH that lock rows of a changed table, and then those that change data.
  func steps(before body: BoundStatement.Body) -> [CommonTable] {
    let parts = changes.compactMap { if case .change(let part) = $0.rows { part } else { nil } } + [body]
    var locking: [CommonTable] = []
    for (index, part) in parts.enumerated() {
      guard let table = part.changedTable else { continue }
      var queries = part.returning?.subqueries.map(\.query) ?? []
      for later in parts[(index + 1)...] {
        queries += later.subqueries.map(\.query) + (later.source.map { [$0] } ?? [])
      }
      for reader in queries.flatMap(\.commonTables) where !reader.varies && !locking.contains(where: { $0 === reader })
      {
        guard reader.queries.contains(where: { $0.locksRows(of: table.id) }) else { continue }
        reader.readFirst()
        locking.append(reader)
      }
    }
    return locking + changes
  }
}

extension SelectPlan {
  /// The tables of WITH that it reads, at any depth.
  fileprivate var commonTables: [CommonTable] {
    allQueries.compactMap { if case .common(let table) = $0.source { table } else { nil } }
  }

  /// Whether it locks rows of a table, other than by way of a table of WITH.
  fileprivate func locksRows(of table: TableID) -> Bool {
    if case .common = source { return subqueries.contains { $0.query.locksRows(of: table) } }
    if locking != nil, source.table == table { return true }
    return joinLocks.contains { $0.table.id == table } || inner.contains { $0.locksRows(of: table) }
  }
}
