import Expressions
import Keys
import Plan
import Schema
import Values

extension Executor {
  /// A query that locks no more rows than LIMIT lets through: the rows come unlocked and in their order, and of those as
  /// many as are still wanted are locked at a time. This is PostgreSQL's plan too (LockRows below Limit, above Sort), and
  /// with SKIP LOCKED it is what gives each worker of a queue a row of its own.
  ///
  /// As in PostgreSQL, a row that changed between the sort and the lock keeps its old place in the order.
  func openLockingFirst(_ plan: SelectPlan) async throws(SQLError) -> (any RowCursor)? {
    guard case .plain(let projection) = plan.shape, let locking = plan.locking else { return nil }
    let limit = try count(plan.limit, "LIMIT") ?? .max
    let table: TableDescriptor
    switch plan.source {
    case .table(let source, _): table = source
    case .index(let path): table = path.table
    case .indexOnly, .nothing, .view, .functions, .values, .subquery, .joined, .setOperation, .common: return nil
    }
    let offset = try count(plan.offset, "OFFSET") ?? 0
    let filter = plan.filter?.foldConstants(evaluation)
    guard limit > 0, !(filter?.isNeverTrue ?? false) else { return ListCursor([]) }
    let output = projection.map { $0.foldConstants(evaluation) }
    let keyColumns = table.primaryKey.columns.map { Expression.column($0.column, table.columns[$0.column].type) }
    let pipeline = RowPipeline(filter: filter, output: .rows(projection: output + keyColumns, limit: nil))
    let (sum, isOverflow) = limit.addingReportingOverflow(offset)
    let wanted = isOverflow ? .max : sum
    let locksInOrder =
      locking.policy == .skipLocked && pipeline.isCheap && catalog.clusterVersion >= ClusterVersion.orderedLocks
    guard let candidates = try await lockCandidates(of: plan, in: table, pipeline, mayIncludeOthers: locksInOrder)
    else {
      return ListCursor([])
    }
    let locked = LockingCursor(
      candidates, wanted: wanted, table: table, keyOffset: output.count, tablets: locksInOrder ? catalog : nil
    ) { keys, limit throws(SQLError) in
      // In READ COMMITTED the newest versions are locked, and tested again: they may be newer than the snapshot that
      // found them, which a queue's workers would otherwise fail on whenever another one took a row.
      let resume = self.transaction?.suspendStatement()
      defer { resume?() }
      self.transaction?.beginStatement()
      var (pipeline, locking) = (pipeline, locking)
      if locksInOrder {
        (pipeline.output, locking.order) = (.rows(projection: output + keyColumns, limit: limit), keys)
      }
      let read = self.tableRead(table, .points(keys.sorted(by: KeyRange.isLess)), pipeline, direction: nil)
      return try await self.read(read, locking: locking)
    }
    return slicing(locked, offset: offset, limit: limit, visibleCount: plan.visibleCount)
  }
}

/// Locks rows in the order in which they come, until it has as many as are wanted.
final class LockingCursor: RowCursor {
  /// Locks at most `limit` of the rows.
  typealias Lock = (_ keys: [[UInt8]], _ limit: Int) async throws(SQLError) -> any RowBatches

  private let candidates: LockCandidates
  private var wanted: Int
  private let table: TableDescriptor
  /// Where the key's columns begin in the rows.
  private let keyOffset: Int
  /// Set where leaders choose among more rows than are wanted (`RowLocking.order`).
  private let tablets: CatalogSnapshot?
  private let lock: Lock
  private var waiting: ArraySlice<[UInt8]> = []
  /// A row whose sort key has changed may be a candidate twice.
  private var taken: Set<[UInt8]> = []
  /// Candidates beyond the wanted ones, for rows that are skipped. It grows with each batch of them.
  private var spareCount = 15
  /// The most rows that one request locks.
  private static let batchCount = 1_000

  init(
    _ candidates: @escaping LockCandidates, wanted: Int, table: TableDescriptor, keyOffset: Int,
    tablets: CatalogSnapshot?, lock: @escaping Lock
  ) {
    self.candidates = candidates
    self.wanted = wanted
    self.table = table
    self.keyOffset = keyOffset
    self.tablets = tablets
    self.lock = lock
  }

  func next() async throws(SQLError) -> [Row]? {
    var isFirst = true
    while wanted > 0 {
      if !exchange(&isFirst, with: false) { try await Pace.breathe() }
      let count = min(min(wanted, Self.batchCount) + spareCount, Self.batchCount)
      if waiting.isEmpty {
        guard let keys = try await candidates(count) else { break }
        waiting = keys.filter { !taken.contains($0) }[...]
      }
      guard let first = waiting.first else {
        spareCount = min(spareCount * 4, Self.batchCount)
        continue
      }
      var batch = waiting.prefix(tablets == nil ? min(wanted, count) : count)
      if let map = tablets?.map, let part = map.part(with: first) { batch = batch.prefix(while: part.range.contains) }
      waiting = waiting.dropFirst(batch.count)
      if waiting.isEmpty || batch.count == count { spareCount = min(spareCount * 4, Self.batchCount) }
      let locked = try await self.locked(Array(batch))
      wanted -= locked.count
      if !locked.isEmpty { return locked }
    }
    return nil
  }

  /// Those of the rows that could be locked and are still what was asked for, as they are now.
  private func locked(_ keys: [[UInt8]]) async throws(SQLError) -> [Row] {
    let batches = try await lock(keys, min(wanted, keys.count))
    var found: [[UInt8]: Row] = [:]
    while let rows = try await batches.next() {
      for row in rows { found[try key(of: row)] = row }
    }
    taken.formUnion(found.keys)
    return keys.compactMap { found[$0] }
  }

  private func key(of row: Row) throws(SQLError) -> [UInt8] {
    try table.documentKey(keyValues: Array(row[keyOffset...]))
  }
}
