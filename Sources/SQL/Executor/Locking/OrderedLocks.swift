import Keys
import Operations
import Schema
import Values

/// A row that a query has found, and has not locked yet.
struct LockCandidate {
  /// In the first table that the query locks.
  var key: [UInt8]
  /// What its `RowLocker` has read of it.
  var row: Row = []
}

/// Finds the rows of a locking query in their order, and locks those that it is given.
protocol RowLocker: AnyObject {
  /// The next rows, perhaps none; nil at the end.
  /// - Parameter count: about how many are wanted.
  func candidates(_ count: Int) async throws(SQLError) -> [LockCandidate]?

  /// Locks at most `limit` rows. A row that has changed is evaluated again, and keeps its place in the order.
  /// - Parameter mayWait: false makes a row that is locked already an error (55P03).
  /// - Returns: the output of the rows that it could lock and that still pass, and how many of the candidates it has tried.
  func lock(_ candidates: [LockCandidate], limit: Int, mayWait: Bool) async throws(SQLError) -> (
    rows: [Row], triedCount: Int
  )
}

/// Locks a query's rows above its sort and below its limit, as PostgreSQL's `LockRows` does. So a query locks no row behind its
/// last one, and waits for rows in the order of ORDER BY.
final class OrderedLocks {
  /// Which candidates one request may name.
  enum Batching {
    /// Any: the request does not wait, or the query has no order.
    case any
    /// Those that follow each other in the key order of one tablet, as its leader takes locks in that order.
    /// With a transaction, any that are all free (`lockIfFree`).
    case ascending(TabletMap, (any Transaction)?)
    /// One: each row has locks in several tables.
    case single
    /// More than are wanted, of one tablet. Its leader takes the first free ones (`RowLocking.order`). Or the wanted ones, of any.
    case chosenByLeader(TabletMap)
  }

  private let locker: any RowLocker
  private let batching: Batching
  /// How many more rows its reader is sure to take. Behind these it locks one row at a time.
  private var wanted: Int
  private let cursor: LockingCursor.Link?
  private var waiting: ArraySlice<LockCandidate> = []
  private var isOver = false
  private var hasMetLock = false
  /// Candidates beyond the wanted ones, for rows that are skipped. It grows with each batch of them.
  private var spareCount = 15
  /// The most rows that one request locks.
  private static let batchCount = 1_000

  init(_ locker: any RowLocker, _ batching: Batching, wanted: Int, for cursor: LockingCursor.Link? = nil) {
    self.locker = locker
    self.batching = batching
    self.wanted = wanted
    self.cursor = cursor
  }

  var rows: any Operator { AwaitedRows(rows: lockNext) }

  /// - Precondition: no candidate waits.
  func findCandidates(_ count: Int = 16) async throws(SQLError) {
    let found = try await locker.candidates(count)
    waiting = (found ?? [])[...]
    isOver = found == nil
  }

  private func lockNext() async throws(SQLError) -> [Row]? {
    var (locked, isFirst): ([Row], Bool) = ([], true)
    let fetchCount = cursor?.fetchCount ?? .max
    while !isOver, locked.isEmpty || wanted > 0 && locked.count < min(fetchCount, Self.batchCount) {
      if !exchange(&isFirst, with: false) { try await Pace.yieldIfDue() }
      let limit = min(max(wanted, 1), fetchCount - locked.count, Self.batchCount)
      let count = min(limit + spareCount, Self.batchCount)
      if waiting.isEmpty { try await findCandidates(count) }
      let batch = nextBatch(limit: limit, count: count)
      if batch.count == waiting.count || batch.count == count { spareCount = min(spareCount * 4, Self.batchCount) }
      if batch.isEmpty { continue }
      let all = try await lockIfFree(waiting.prefix(limit), inPlaceOf: batch)
      let (rows, triedCount) =
        if let all { all } else { try await locker.lock(Array(batch), limit: min(limit, batch.count), mayWait: true) }
      waiting = waiting.dropFirst(triedCount)
      wanted -= min(wanted, rows.count)
      locked += rows
    }
    return locked.isEmpty ? nil : locked
  }

  /// The order of locks matters only to a query that waits. So one request takes them all, and gives them back if one is not free.
  /// - Returns: nil where the rows have to be locked in their order.
  private func lockIfFree(_ candidates: ArraySlice<LockCandidate>, inPlaceOf batch: ArraySlice<LockCandidate>)
    async throws(SQLError) -> (rows: [Row], triedCount: Int)?
  {
    // A failed attempt costs two round trips.
    guard case .ascending(_, let transaction?) = batching, !hasMetLock, candidates.count > batch.count + 1 else {
      return nil
    }
    let mark = transaction.mark()
    do throws(SQLError) {
      return try await locker.lock(Array(candidates), limit: candidates.count, mayWait: false)
    } catch {
      guard error.state == .lockNotAvailable || error.state == .programLimitExceeded else { throw error }
      hasMetLock = true
      try await transaction.rollback(to: mark)
      return nil
    }
  }

  private func nextBatch(limit: Int, count: Int) -> ArraySlice<LockCandidate> {
    guard let first = waiting.first else { return [] }
    switch batching {
    case .any: return waiting.prefix(limit)
    case .single: return waiting.prefix(1)
    case .chosenByLeader(let map):
      let range = map.part(with: first.key)?.range
      let neighbours = waiting.prefix(count).prefix { range?.contains($0.key) ?? true }
      return neighbours.count < limit ? waiting.prefix(limit) : neighbours
    case .ascending(let map, _):
      let range = map.part(with: first.key)?.range
      var last = first.key
      return waiting.prefix(limit).prefix { candidate in
        !KeyRange.isLess(candidate.key, exchange(&last, with: candidate.key))
          && (range?.contains(candidate.key) ?? true)
      }
    }
  }
}
