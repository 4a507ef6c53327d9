import Executor
import Operations
import Runtime
import Schema
import SessionState
import Values

/// Who takes the rows of a query.
enum RowsReader {
  /// Is expected to take all of them.
  case client
  /// A `FOR` loop of a function.
  case loop
  /// Of `DECLARE` or `OPEN`.
  case cursor
}

/// A statement with its parameters, and how far it has run. Lives on its session's loop.
final class Portal {
  let statement: CachedStatement
  /// In the order in which a session's portals were made.
  var number: UInt64 = 0
  /// Microseconds since 2000.
  var began: Int64 = 0
  let parameters: [Datum]
  /// The text that the parameters were lifted from.
  var sentText: String?
  var comment: TraceComment?
  /// Nil where these are small.
  var parameterMemory: MemoryShare?
  var columns: [ResultColumn]?
  var rows: PortalRows?
  /// Of a cursor, and of any portal that FETCH or MOVE has named.
  var scrolled: ScrolledRows?
  /// Of a cursor over the rows of a table.
  var current: CurrentRow?
  /// Whether its rows come of several reads that must be of one snapshot.
  var readsInSteps = false
  /// Whether its query has failed while `Portals.keepRows` read it for another statement.
  var hasFailedAhead = false
  /// `WITH HOLD`: it outlives its transaction, if that commits.
  var hold = Hold.none
  /// `BINARY`: the format of a `FETCH` in a simple query.
  var isBinary = false
  /// Without `rows`, it has failed or is about to have them.
  var isStarted = false
  /// It ran to its end and cannot run again.
  var isDone = false

  enum Hold {
    case none
    /// Its transaction has yet to commit.
    case wanted
    /// All of its rows are here.
    case held
  }

  init(statement: CachedStatement, parameters: [Datum], columns: [ResultColumn]?) {
    self.statement = statement
    self.parameters = parameters
    self.columns = columns
  }

  /// The text as the client sent it.
  var clientText: String { comment?.sent ?? sentText ?? statement.text }

  /// The rows of `FETCH FORWARD`.
  func next(_ count: Int) -> any Operator {
    var remaining = count
    return AwaitedRows(rows: { () throws(SQLError) in
      guard remaining > 0, let rows = try await self.take(remaining) else { return nil }
      remaining -= rows.count
      return rows
    })
  }

  /// At most `count` more rows, as the client sees them; nil at the end.
  func take(_ count: Int) async throws(SQLError) -> [Row]? {
    let taken = if let scrolled { try await scrolled.advance(count) } else { try await rows?.take(count) }
    let shown = shown(taken ?? [])
    return taken == nil ? nil : shown
  }

  /// Whether it is known to have no more rows.
  var isAtEnd: Bool { scrolled == nil && rows?.isAtEnd == true }

  /// The same without waiting, and with no rows at the end.
  /// - Returns: nil unless all rows are in memory.
  func takeListed(_ count: Int) -> [Row]? { scrolled == nil ? rows?.takeListed(count) : nil }
}

/// Rows that a portal has yet to send, in pieces as the client asks for them.
final class PortalRows {
  /// Nil where `waiting` has all rows that are left.
  private var cursor: (any Operator)?
  private var transaction: (any Transaction)?
  /// Gives the transaction the query's snapshot back. In `READ COMMITTED`, other statements take their own between two fetches.
  private var resumeQuery: (@Sendable () -> Void)?
  private var waiting: ArraySlice<Row> = []
  /// Of a `LockingCursor`, whose locks find out what has become of each row since the query's snapshot.
  private var history: (@Sendable () -> Void)?
  /// Set where such a cursor has locked its rows before their fetch: the place behind these locks, and what takes them again.
  private var earlyLocks: (mark: SavepointMark, take: (_ takenCount: Int) async throws(SQLError) -> Void)?
  /// Why it could not take them again. Each later fetch fails so.
  private var lostLocks: SQLError?
  private var isWhole = false
  private var hasFailed = false
  /// Whether its query is computing rows.
  private(set) var isFetching = false
  private(set) var takenCount = 0
  /// Nil where it has no rows to keep.
  let limits: ExecutionLimits?
  let tagName: CommandTag
  /// Where it is not the number of rows sent.
  let count: Int?

  /// - Parameters:
  ///   - limits: for rows that it has to keep.
  ///   - transaction: the one in which the query has just begun.
  init(
    cursor: any Operator, tagName: CommandTag, count: Int?, limits: ExecutionLimits?,
    in transaction: (any Transaction)? = nil
  ) {
    self.transaction = transaction
    let isLocking = cursor is LockingCursor
    resumeQuery = transaction?.suspendStatement(holdingHistory: isLocking)
    if isLocking { history = resumeQuery }
    self.cursor = cursor
    self.limits = limits
    self.tagName = tagName
    self.count = count
  }

  /// Rows that are all there need no snapshot.
  init(_ listed: ListedRows, tagName: CommandTag, count: Int?) {
    if case .rows(let rows) = listed.next() { waiting = rows[...] }
    limits = nil
    self.tagName = tagName
    self.count = count
  }

  fileprivate var isAtEnd: Bool { cursor == nil && waiting.isEmpty }

  /// Fetches all that is left, so that nothing that happens from now on can show in it.
  /// What `work_mem` does not hold goes to files.
  /// - Parameter defersErrors: whether the error of a row waits for the fetch of that row.
  func keepAll(defersErrors: Bool = false) async throws(SQLError) {
    guard !isWhole, let limits else { return }
    let kept = GrowingRows("A cursor", limits)
    var failure: SQLError?
    let lockAgain = (cursor as? LockingCursor)?.keepLockedRows()
    do throws(SQLError) {
      while let rows = try await next(.max) { try await kept.append(rows) }
    } catch {
      hasFailed = !defersErrors || !error.isOfValues || locksAtFetch
      if hasFailed { throw error }
      failure = error
    }
    if let lockAgain, kept.count > 0, let transaction {
      let before = takenCount + waiting.count
      earlyLocks = (transaction.mark(), { taken throws(SQLError) in try await lockAgain(max(0, taken - before)) })
    }
    var position = 0
    cursor = AwaitedRows(rows: { () throws(SQLError) in
      if position == kept.count, let failure { throw failure }
      guard position < kept.count else { return nil }
      let rows = try await kept.rows(from: position)
      position += rows.count
      return rows
    })
    isWhole = true
    guard earlyLocks == nil else { return }
    transaction = nil
    resumeQuery = nil
    history = nil
  }

  var locksAtFetch: Bool { cursor is LockingCursor }

  /// Has a `LockingCursor` find all rows that are left.
  func keepCandidates() async throws(SQLError) {
    guard let locking = cursor as? LockingCursor, !locking.hasKeptCandidates, !hasFailed else { return }
    try await runQuery { () throws(SQLError) in try await locking.keepCandidates() }
  }

  /// Locks the kept rows again, if a rollback to a savepoint has freed them.
  func restoreLocks() async throws(SQLError) {
    guard let (mark, take) = earlyLocks, let transaction, transaction.hasUndone(before: mark) else { return }
    earlyLocks = nil
    do throws(SQLError) {
      try await runQuery { () throws(SQLError) in try await take(takenCount) }
      earlyLocks = (transaction.mark(), take)
    } catch {
      lostLocks = error
      // In READ COMMITTED a changed row concerns only the cursor.
      guard error.state == .serializationFailure, !error.isRaised, transaction.options.isolation == .readCommitted
      else { throw error }
    }
  }

  /// At most `count` rows; nil at the end.
  func take(_ count: Int) async throws(SQLError) -> [Row]? {
    try await restoreLocks()
    if let lostLocks { throw lostLocks }
    if waiting.isEmpty {
      guard let rows = try await next(count) else { return nil }
      waiting = rows[...]
    }
    return takeWaiting(count)
  }

  fileprivate func takeListed(_ count: Int) -> [Row]? { cursor == nil ? takeWaiting(count) : nil }

  private func takeWaiting(_ count: Int) -> [Row] {
    if waiting.isEmpty { return [] }
    let taken = Array(waiting.prefix(count))
    waiting = taken.count == waiting.count ? [] : waiting.dropFirst(taken.count)
    takenCount += taken.count
    return taken
  }

  /// - Parameter count: how many rows the client has asked for. More may come.
  private func next(_ count: Int) async throws(SQLError) -> [Row]? {
    try await runQuery { () throws(SQLError) in
      (cursor as? LockingCursor)?.willFetch(count)
      (cursor as? LazyCursor)?.willFetch(count)
      return try await cursor?.nextRows()
    }
  }

  /// After an error, which a savepoint may outlive, the cursor could skip rows.
  private func runQuery<Result>(_ work: () async throws(SQLError) -> Result) async throws(SQLError) -> Result {
    if hasFailed { throw SQLError(.objectNotInPrerequisiteState, "the cursor has failed, and cannot be run") }
    if isFetching {
      throw SQLError(.objectNotInPrerequisiteState, "a cursor cannot be read by a function that it calls")
    }
    isFetching = true
    let resumeCaller = transaction?.suspendStatement(holdingHistory: false)
    resumeQuery?()
    defer {
      resumeQuery = transaction?.suspendStatement(holdingHistory: false)
      resumeCaller?()
      isFetching = false
    }
    do {
      return try await work()
    } catch {
      hasFailed = true
      throw error
    }
  }
}

extension CachedStatement {
  /// An empty query string.
  var isEmpty: Bool {
    if case .unsupported("", _) = statement.syntax { true } else { false }
  }
}
