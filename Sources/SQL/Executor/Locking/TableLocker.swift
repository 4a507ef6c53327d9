import Expressions
import Keys
import Operations
import Plan
import Schema
import Values

/// Locks the first rows of a query that a tablet can evaluate alone. The gateway reads only keys. The leader tests the newest
/// version of each row that it locks, and computes the output from it.
final class TableLocker: RowLocker {
  private let executor: Executor
  private let table: TableDescriptor
  private let locking: RowLocking
  private let filter: Expression?
  /// The query's output, and behind it the primary key.
  private let output: [Expression]
  private let keys: LockCandidates
  /// Whether it takes more candidates than are wanted (`RowLocking.order`).
  let leaderChooses: Bool
  /// A row whose sort key has changed may be a candidate twice.
  private var taken: Set<[UInt8]> = []

  /// Nil where no row can match.
  init?(_ locked: LockedScan, _ executor: Executor) async throws(SQLError) {
    let table = locked.scan.access.table
    let locking = locked.locking
    let filter = locked.scan.filter?.foldConstants(executor.evaluation)
    if filter?.isNeverTrue == true { return nil }
    // A lock must find the rows that the search has found, to notice one that was replaced since.
    if locking.policy != .skipLocked { try await executor.transaction?.takeSnapshot(for: .statement) }
    let output =
      locked.scan.output.expressions.map { $0.foldConstants(executor.evaluation) }
      + table.keyPositions.map { Expression.column($0, table.columns[$0].type) }
    let pipeline = RowPipeline(filter: filter, output: .rows(projection: output, limit: nil))
    let leaderChooses = locking.policy == .skipLocked && pipeline.isCheap
    guard let keys = try await executor.lockCandidates(of: locked, pipeline, mayIncludeOthers: leaderChooses)
    else { return nil }
    self.executor = executor
    self.table = table
    self.locking = locking
    self.filter = filter
    self.output = output
    self.keys = keys
    self.leaderChooses = leaderChooses
  }

  func candidates(_ count: Int) async throws(SQLError) -> [LockCandidate]? {
    try await keys(count)?.compactMap { taken.contains($0) ? nil : LockCandidate(key: $0) }
  }

  func lock(_ candidates: [LockCandidate], limit: Int, mayWait: Bool) async throws(SQLError) -> (
    rows: [Row], triedCount: Int
  ) {
    let keys = candidates.map(\.key)
    let batches = try await lockNewest(keys, limit: limit, mayWait: mayWait)
    var found: [[UInt8]: Row] = [:]
    while let rows = try await batches.next() {
      for row in rows { found[try table.documentKey(keyValues: Array(row.suffix(table.keyPositions.count)))] = row }
    }
    taken.formUnion(found.keys)
    // A leader that chooses stops at the limit.
    let last = found.count < limit ? nil : keys.lastIndex { found[$0] != nil }
    return (keys.compactMap { found[$0]?.dropLast(table.keyPositions.count) }, last.map { $0 + 1 } ?? keys.count)
  }

  /// In READ COMMITTED the rows may be newer than the snapshot that found them. `SKIP LOCKED` looks for them anew, so that a queue's
  /// workers pass the jobs that others have taken since.
  private func lockNewest(_ keys: [[UInt8]], limit: Int, mayWait: Bool) async throws(SQLError) -> any RowBatches {
    let resume = locking.policy == .skipLocked ? executor.transaction?.suspendStatement(holdingHistory: false) : nil
    defer { resume?() }
    if resume != nil { executor.transaction?.beginStatement(reading: nil) }
    var locking = locking
    if !mayWait { locking.policy = .noWait }
    let isChosen =
      leaderChooses && executor.catalog.map.part(with: keys[0]).map { keys.allSatisfy($0.range.contains) } ?? true
    if isChosen || keys.count > limit { locking.order = keys }
    let pipeline = RowPipeline(
      filter: filter, output: .rows(projection: output, limit: locking.order.isEmpty ? nil : limit))
    let read = executor.tableRead(table, .points(keys.sorted(by: KeyRange.isLess)), pipeline, direction: nil)
    return try await executor.read(read, locking: locking)
  }
}
