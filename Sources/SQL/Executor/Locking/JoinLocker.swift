import Coding
import Expressions
import KeyValueLayer
import Keys
import Plan
import Planner
import Schema
import Values

/// Locks the rows of a query that no tablet can evaluate alone.
///
/// The query runs without locks on its snapshot, and yields each output row with the source row that it came from. Where a
/// locked row turns out to have changed, the query's expressions run over the new version and the rows that the old one was
/// joined to (`RowRecheck`).
final class JoinLocker: RowLocker {
  /// What the search leaves to each candidate's turn.
  private enum LeftOut {
    case nothing, output
    /// So that `WHERE pg_try_advisory_xact_lock(id) LIMIT 1` takes no lock behind its row.
    case outputAndConditionsWithEffects
  }

  private let executor: Executor
  private let locks: [JoinLock]
  private let beginning: SavepointMark?
  private let recheck: RowRecheck
  /// Yields the output, and behind it the `recheck.columnsRead` of the source.
  private let search: SelectPlan
  private let leftOut: LeftOut

  private var found: (any RowCursor)?
  /// The limit of the running search. A search without effects begins with one, as the planner then reads far fewer rows.
  private var searchLimit: Int?
  private var foundCount = 0
  /// How often the searches with a limit have yielded each row, and how often the running one has yet to skip it.
  private var (yielded, repeated): ([[UInt8]: Int], [[UInt8]: Int]) = ([:], [:])
  private let mayLimitSearch: Bool
  private static let searchLimitMax = 20_000

  init(_ plan: SelectPlan, _ executor: Executor) {
    let recheck = RowRecheck(plan)
    var search = recheck.search(sortedBy: plan.sort)
    var leftOut = LeftOut.nothing
    if plan.hasEffectsInOutputOnly {
      (search, leftOut) = (search.withoutOutput(keeping: recheck.outputCount), .outputAndConditionsWithEffects)
    } else if plan.mayStopEarly, let early = search.withoutEffects(keeping: recheck.outputCount) {
      var probe = early
      probe.limit = .constant(.int8(1), .int8)
      // PostgreSQL tests all rows, too, where it has to sort them.
      if plan.sort.isEmpty
        || probe.keepingKeysOrImproved(in: executor.catalog).plannedLate(in: executor.catalog, executor.evaluation)
          .isSortedBySource
      {
        (search, leftOut) = (early, .outputAndConditionsWithEffects)
      }
    }
    if leftOut == .nothing, !plan.sort.isEmpty, plan.hasEffectsBehindSort {
      (search, leftOut) = (search.withoutOutput(keeping: recheck.outputCount), .output)
    }
    self.executor = executor
    self.recheck = recheck
    self.search = search
    self.leftOut = leftOut
    (locks, beginning) = (plan.joinLocks, executor.beginning ?? executor.transaction?.mark())
    mayLimitSearch = plan.mayStopEarly && !search.isVolatile && search.innermostLocking == nil
  }

  func candidates(_ count: Int) async throws(SQLError) -> [LockCandidate]? {
    if found == nil { try await beginSearch(limit: mayLimitSearch ? 2 * count : nil) }
    guard let rows = try await found?.next() else {
      guard let searchLimit, foundCount == searchLimit else { return nil }
      try await beginSearch(limit: searchLimit < Self.searchLimitMax / 16 ? 16 * searchLimit : nil)
      return []
    }
    foundCount += rows.count
    var candidates: [LockCandidate] = []
    for row in rows where isNew(row) {
      candidates.append(LockCandidate(key: try key(of: locks[0], in: recheck.source(of: row)), row: row))
    }
    return candidates
  }

  private func beginSearch(limit: Int?) async throws(SQLError) {
    var plan = search
    plan.limit = limit.map { .constant(.int8(Int64($0)), .int8) }
    (searchLimit, foundCount, repeated) = (limit, 0, yielded)
    found = try await executor.open(plan.subqueries.isEmpty ? plan.keepingKeysOrImproved(in: executor.catalog) : plan)
  }

  /// Rows that tie may come in another order in each search.
  private func isNew(_ row: Row) -> Bool {
    if searchLimit == nil, repeated.isEmpty { return true }
    var writer = ByteWriter()
    for value in row { writer.write(value) }
    if let count = repeated[writer.bytes] {
      repeated[writer.bytes] = count > 1 ? count - 1 : nil
      return false
    }
    if searchLimit != nil { yielded[writer.bytes, default: 0] += 1 }
    return true
  }

  private struct Pending {
    var output: Row
    var source: Row
    /// The offsets of the tables whose rows are newer than the snapshot.
    var changed: Set<Int> = []
  }

  func lock(_ candidates: [LockCandidate], limit: Int) async throws(SQLError) -> (rows: [Row], triedCount: Int) {
    var rows: [Pending] = []
    for candidate in candidates {
      var row = Pending(
        output: Array(candidate.row.prefix(recheck.outputCount)), source: recheck.source(of: candidate.row))
      if leftOut != .nothing {
        let isTested = leftOut == .output
        guard let output = try await recheck.output(of: row.source, changed: [], isTested: isTested, executor) else {
          continue
        }
        row.output = output
      }
      rows.append(row)
    }
    for lock in locks where !rows.isEmpty { rows = try await self.lock(rows, lock) }
    var locked: [Row] = []
    for row in rows {
      if row.changed.isEmpty {
        locked.append(row.output)
      } else if let output = try await recheck.output(of: row.source, changed: row.changed, executor) {
        locked.append(output)
      }
    }
    return (locked, candidates.count)
  }

  /// - Returns: the rows with the newest version of the table's part; none where that is deleted or skipped, or the
  ///   statement has changed it.
  private func lock(_ rows: [Pending], _ lock: JoinLock) async throws(SQLError) -> [Pending] {
    let table = lock.table
    let keys = try rows.map { row throws(SQLError) in try key(of: lock, in: row.source) }
    let columns = table.types.enumerated().map { Expression.column($0.offset, $0.element) }
    let read = executor.tableRead(
      table, .points(Set(keys).sorted(by: KeyRange.isLess)),
      RowPipeline(filter: nil, output: .rows(projection: columns, limit: nil)), direction: nil)
    var locking = lock.locking
    locking.tellsVersionsSince = beginning
    var newest: [[UInt8]: LockedRow] = [:]
    for answer in try await executor.read(read, locking: locking).all() {
      let locked = LockedRow(answer, of: table)
      newest[try table.documentKey(for: locked.row)] = locked
    }
    return zip(rows, keys).compactMap { given, key in
      guard let locked = newest[key], locked.version != .own else { return nil }
      var row = given
      // A lock on the key alone minds no update that has kept the values.
      let found = row.source[lock.columns]
      if locking.strength == .keyShare ? !locked.row.isIdentical(to: Array(found)) : !locked.isStill(found) {
        row.source.replaceSubrange(lock.columns, with: locked.row)
        row.changed.insert(lock.offset)
      }
      return row
    }
  }

  private func key(of lock: JoinLock, in source: Row) throws(SQLError) -> [UInt8] {
    try lock.table.documentKey(for: Array(source[lock.columns]))
  }
}

extension SelectPlan {
  /// The same rows and those that conditions with effects would reject, with NULL in the output columns that do not sort.
  /// - Parameter outputCount: the columns behind these stay.
  /// - Returns: nil where no condition has an effect.
  fileprivate func withoutEffects(keeping outputCount: Int) -> SelectPlan? {
    let conditions = filter?.conjuncts ?? []
    let plain = conditions.filter { condition in
      !condition.isVolatile
        && subqueries.asked(by: condition.columnsUsed).allSatisfy { number in
          let subquery = subqueries[number]
          return !subquery.isOrderedCall && !subquery.query.isVolatile && subquery.query.innermostLocking == nil
        }
    }
    if plain.count == conditions.count { return nil }
    var plan = self
    plan.filter = .conjunction(plain)
    return plan.withoutOutput(keeping: outputCount)
  }

  fileprivate func withoutOutput(keeping outputCount: Int) -> SelectPlan {
    var plan = self
    for place in 0..<outputCount where !sort.contains(where: { $0.column == place }) {
      plan.shape.projection[place] = .constant(.null, shape.projection[place].type)
    }
    return plan.withoutUnaskedSubqueries
  }
}
