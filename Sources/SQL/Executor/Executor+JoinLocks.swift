import Expressions
import Keys
import Plan
import Schema
import Values

extension Executor {
  /// How often a statement looks again because rows had changed before it could lock them.
  private static let attemptsMax = 100
  private static let spareCandidates = 32

  /// The rows of a query, with those of some of its relations locked.
  ///
  /// A tablet alone cannot test the condition of a join again. So where a row is not what the query saw when its lock is
  /// there, the whole query runs again on a newer snapshot, and keeps the locks that it has.
  /// - Parameter target: the table whose columns come first, if later runs must not add rows of it.
  func openLocked(_ bound: SelectPlan, keepingRowsOf target: TableDescriptor? = nil) async throws(SQLError)
    -> any RowCursor
  {
    guard let transaction else { throw SQLError(.internalError, "row locks without a transaction") }
    let clause = RowLimit(of: bound.subqueries.contains(where: \.runsFirst) ? try await resolved(bound) : bound)
    let slice = try Slice(clause, evaluation)
    let (limit, offset) = (slice.limit, slice.offset)
    guard case .plain(let output) = bound.shape else { throw SQLError(.internalError, "locks of grouped rows") }
    var plan = bound
    plan.joinLocks = []
    plan.visibleCount = output.count
    // Rows that are skipped make room for others, so it reads further candidates, and many more if these are too few.
    let skips = bound.joinLocks.contains { $0.locking.policy == .skipLocked }
    let wanted =
      skips ? limit.map { $0.addingReportingOverflow(offset) }.map { $0.overflow ? .max : $0.partialValue } : nil
    var candidatesMax = wanted.flatMap { $0 > Int32.max || bound.isVolatile ? nil : $0 + Self.spareCandidates }
    // The query runs its functions again with each attempt.
    let mark = plan.subqueries.contains { $0.routineCall != nil } ? transaction.mark() : nil
    var earlier: [Row]?
    for _ in 0..<Self.attemptsMax {
      if skips { (plan.limit, plan.offset) = (candidatesMax.map { .constant(.int8(Int64($0)), .int8) }, nil) }
      var rows = try await all(of: try await open(plan), "A query that locks rows")
      if let target {
        if let earlier { rows = try target.rows(rows, withKeysOf: earlier) }
        earlier = rows
      }
      if let locked = try await lock(rows, bound.joinLocks, wanted: wanted) {
        if rows.count == candidatesMax, locked.count != wanted {
          candidatesMax = 16 * rows.count
          continue
        }
        let cursor = ListCursor(locked)
        return slicing(
          cursor, offset: skips ? offset : 0, limit: skips ? limit : nil, visibleCount: bound.visibleCount)
      }
      if let mark { try await transaction.rollback(to: mark) }
      transaction.beginStatement()
    }
    throw SQLError(
      .serializationFailure, "could not serialize access due to concurrent update",
      hint: "Run the transaction again.")
  }

  /// - Parameter wanted: how many are enough; nil for all.
  /// - Returns: nil where a row is another one by now.
  private func lock(_ rows: [Row], _ locks: [JoinLock], wanted: Int?) async throws(SQLError) -> [Row]? {
    guard let wanted else { return try await lockAll(rows, locks) }
    var locked: [Row] = []
    var next = 0
    while locked.count < wanted, next < rows.count {
      let end = min(rows.count, next + wanted - locked.count)
      guard let some = try await lockAll(Array(rows[next..<end]), locks) else { return nil }
      locked += some
      next = end
    }
    return locked
  }

  func lockAll(_ rows: [Row], _ locks: [JoinLock]) async throws(SQLError) -> [Row]? {
    var left = rows
    for lock in locks where !left.isEmpty {
      let table = lock.table
      let range = lock.offset..<lock.offset + table.columns.count
      var seen: [[UInt8]: Row] = [:]
      var keys: [[UInt8]] = []
      for row in left {
        let own = Array(row[range])
        if lock.isOfMerge, own[table.keyPositions[0]].isNull { continue }
        let key = try table.documentKey(for: own)
        keys.append(key)
        guard seen.updateValue(own, forKey: key) != nil, lock.isOfMerge else { continue }
        throw SQLError(
          .cardinalityViolation, "MERGE command cannot affect row a second time",
          hint: "Ensure that not more than one source row matches any one target row.")
      }
      if seen.isEmpty { continue }
      let projection = table.columns.enumerated().map { Expression.column($0.offset, $0.element.type) }
      let read = TableRead(
        table: table.id, schemaVersion: table.version,
        selection: .points(seen.keys.sorted(by: KeyRange.isLess)),
        pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)), isOrdered: false)
      var found: Set<[UInt8]> = []
      let batches = try await self.read(read, locking: lock.locking)
      while let batch = try await batches.next() {
        for row in batch {
          let key = try table.documentKey(for: row)
          guard let old = seen[key], old.isSame(as: row) else { return nil }
          found.insert(key)
        }
      }
      if found.count == seen.count { continue }
      // Gone since, or somebody else's.
      guard lock.locking.policy == .skipLocked else { return nil }
      left = zip(left, keys).filter { found.contains($0.1) }.map(\.0)
    }
    return left
  }
}

extension TableDescriptor {
  /// Each row begins with the table's columns.
  fileprivate func rows(_ rows: [Row], withKeysOf others: [Row]) throws(SQLError) -> [Row] {
    var (keys, kept): (Set<[UInt8]>, [Row]) = ([], [])
    for row in others { keys.insert(try documentKey(for: Array(row.prefix(columns.count)))) }
    for row in rows where keys.contains(try documentKey(for: Array(row.prefix(columns.count)))) { kept.append(row) }
    return kept
  }
}

extension Row {
  /// Whether all values are held alike.
  fileprivate func isSame(as other: Row) -> Bool {
    count == other.count
      && zip(self, other).allSatisfy { $0.isNull ? $1.isNull : !$1.isNull && Datum.compare($0, $1) == 0 }
  }
}
