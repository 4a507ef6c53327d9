import Expressions
import Plan
import Schema
import Synchronization
import Values

/// WITH that changes data.
extension Executor {
  var sharesSnapshot: Bool { commonRows.outermost.sharesSnapshot.withLock { $0 } }

  /// Makes the changes of WITH, each once, and keeps what they return for the rest of the statement, and what others of its
  /// tables have to read before.
  package func run(
    _ changes: [CommonTable], before main: StatementPlan.Body, random: () -> UInt64
  ) async throws(SQLError) {
    let searchCount = changes.reduce(main.looksForRows ? 1 : 0) { $0 + $1.searchCount }
    if searchCount > 1 {
      try await transaction?.takeSnapshot()
      commonRows.outermost.sharesSnapshot.withLock { $0 = true }
    }
    for (place, table) in changes.enumerated() {
      guard case .change(let body, let returned) = table.rows else {
        try await complete(table)
        continue
      }
      if case .joinedWrite(let plan) = body, plan.isShared {
        let found = try await find(plan)
        let isRead = table.references > 0
        let own = commonRows.outermost.sharedWrites.withLock { $0.add(found, isRead: isRead) }
        commonRows[table] = .memory(try await rows(try self.outcome(of: own).returned, through: returned))
        continue
      }
      let later = changes[(place + 1)...].compactMap { if case .change(let body, _) = $0.rows { body } else { nil } }
      // A change takes a newer snapshot where it has to look again.
      let resume = transaction?.suspendStatement()
      let outcome = try await change(body, of: table, before: later + [main], random: random)
      resume?()
      commonRows[table] = .memory(try await rows(outcome.returned, through: returned))
    }
    if !main.isShared { try await makeSharedWrites() }
  }

  /// What RETURNING gives for the rows that a change yielded.
  package func rows(_ rows: [Row], through returned: ReturnedQuery?) async throws(SQLError) -> [Row] {
    guard let returned, !rows.isEmpty else { return rows }
    commonRows[returned.rows] = .memory(rows)
    return try await all(of: try await open(returned.query), "RETURNING")
  }
}

extension CommonTable {
  /// How many of its statements and queries look for rows of tables.
  fileprivate var searchCount: Int {
    guard case .change(let body, let returned) = rows else { return queries.filter(\.readsTable).count }
    let own: Int = body.looksForRows ? 1 : 0
    return returned?.query.readsTable == true ? own + 1 : own
  }
}

extension StatementPlan.Body {
  fileprivate var looksForRows: Bool {
    switch self {
    case .select(let query): return query.readsTable
    case .insert(let plan):
      if case .query(let query, _) = plan.source, query.readsTable { return true }
      return plan.subqueries.readTables
    case .update, .delete, .joinedWrite: return true
    case .explain, .routine, .utility: return false
    }
  }
}
