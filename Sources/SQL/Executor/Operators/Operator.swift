import Expressions
import Operations
import Schema
import Values

/// One node of a plan while it runs. It never waits itself: it tells its caller what to wait for.
protocol Operator: AnyObject {
  /// After `wait`, the caller does that work and calls again. After `end`, every call yields `end`.
  func next() throws(SQLError) -> Step

  /// Ends its work at a node, after it or another operator of its tree has thrown.
  func progress() throws(SQLError) -> Progress
}

enum Step {
  /// At least one.
  case rows([Row])
  case end
  /// A remote tablet, a lock, a file, or the other tasks of the thread.
  case wait(() async throws(SQLError) -> Void)
}

/// Starts the operator of a compiled node.
typealias Opener = @Sendable (Run, EvaluationContext, Demand) throws(SQLError) -> any Operator

/// How many rows the caller of an operator wants.
struct Demand {
  /// It takes no more than these; nil for all.
  var bound: Int?
  /// It will probably stop after these.
  var expected: Int?

  static let all = Demand()

  static func first(_ count: Int) -> Demand { Demand(bound: count, expected: count) }

  /// For the input of an operator that may drop rows.
  var unbounded: Demand { Demand(bound: nil, expected: expected) }

  /// What is left when so many rows are there.
  func after(_ count: Int) -> Demand { Demand(bound: bound.map { max(0, $0 - count) }, expected: expected) }
}

/// What the operators of one execution share.
final class Run {
  /// Set at a leader, where no operator waits.
  let tablet: (any LeaderRows)?
  /// Set at the gateway.
  let executor: Executor?
  var counters: ExecutionCounters?
  /// What is left of the leader's budget, in rows.
  private(set) var workLeft = Int.max
  /// Set where many short executions share the run. Otherwise an operator at the gateway yields for each batch.
  var rowsBetweenYields = 0
  private var rowsSinceYield = 0
  /// What one row costs: more than 1 where expressions read long values beside it.
  private var rowCost = 1
  private let context: EvaluationContext
  /// The `workLeft` at which the clock is read again, and its first reading.
  private var nextCheck = 0
  private var start: Int64?

  /// A leader's event loop also drives consensus. This much takes a few milliseconds.
  private static let leaderWorkMax = 6_000
  private static let bytesPerRow = 512

  /// Rows that come from the disk take much longer. The clock is read after this much work, and limits the run in microseconds.
  private static let workBetweenChecks = 128
  private static let leaderMicrosecondsMax: Int64 = 50_000

  /// - Parameter context: has the clock.
  init(at tablet: any LeaderRows, _ context: EvaluationContext) {
    (self.tablet, self.context, executor, workLeft) = (tablet, context, nil, Self.leaderWorkMax)
    nextCheck = workLeft - Self.workBetweenChecks
  }

  init(_ executor: Executor) {
    (tablet, context, self.executor, counters) = (nil, executor.evaluation, executor, executor.counters)
  }

  /// - Throws: 54000 beyond the budget. No client sees it: the gateway goes on with the query.
  func charge(_ work: Int) throws(SQLError) {
    workLeft -= work
    guard workLeft < nextCheck else { return }
    let now = context.clock()
    guard workLeft >= 0, now &- (start ?? now) < Self.leaderMicrosecondsMax else {
      throw SQLError(.programLimitExceeded, "the query is too long for its leader")
    }
    (start, nextCheck) = (start ?? now, max(0, workLeft - Self.workBetweenChecks))
  }

  func charge(for row: Row) throws(SQLError) { try charge(rowCost + row.sizeEstimate / Self.bytesPerRow) }

  /// Counts the rows of a batch, and says whether the operator has to let other tasks run.
  func isDueToYield(rows count: Int) -> Bool {
    rowsSinceYield += count
    guard tablet == nil, rowsSinceYield >= rowsBetweenYields else { return false }
    rowsSinceYield = 0
    return true
  }

  /// Expressions may work through all of this value for each later row.
  func weigh(bytes: Int) { rowCost += bytes / Self.bytesPerRow }
}

/// Runs operators to their next rows, and does the waiting for them.
final class Driver: RowCursor {
  private let root: any Operator

  init(_ root: any Operator) { self.root = root }

  func next() async throws(SQLError) -> [Row]? {
    while true {
      switch try root.next() {
      case .rows(let rows): return rows
      case .end: return nil
      case .wait(let work): try await work()
      }
    }
  }
}

extension Operator {
  /// The next rows at a leader; nil at the end.
  func nextWithoutWaiting() throws(SQLError) -> [Row]? {
    switch try next() {
    case .rows(let rows): return rows
    case .end: return nil
    case .wait: throw SQLError(.internalError, "an operator waits at a leader")
    }
  }

  /// At least so many of its rows at a leader, if it has them; all for nil.
  func firstWithoutWaiting(_ count: Int?) throws(SQLError) -> [Row] {
    guard var all = try nextWithoutWaiting() else { return [] }
    while all.count < count ?? .max, let rows = try nextWithoutWaiting() { all += rows }
    return all
  }
}

/// Rows that are there already.
final class ListedRows: Operator {
  private var rows: [Row]

  init(_ rows: [Row]) { self.rows = rows }

  func next() -> Step {
    defer { rows = [] }
    return rows.isEmpty ? .end : .rows(rows)
  }

  func progress() -> Progress { Progress(rows: rows, isOver: true) }
}

/// The rows of a cursor, which is opened when the first of them are wanted.
final class AwaitedRows: Operator {
  private let open: () async throws(SQLError) -> any RowCursor
  private var cursor: (any RowCursor)?
  private var ready: [Row]?
  private var isOver = false

  init(_ open: @escaping () async throws(SQLError) -> any RowCursor) { self.open = open }

  convenience init(_ cursor: any RowCursor) { self.init { cursor } }

  func next() -> Step {
    if let rows = ready.take() { return .rows(rows) }
    return isOver ? .end : .wait(fetch)
  }

  func progress() throws(SQLError) -> Progress { throw SQLError(.internalError, "an operator waits at a leader") }

  private func fetch() async throws(SQLError) {
    if cursor == nil { cursor = try await open() }
    ready = try await cursor?.next()
    isOver = ready == nil
  }
}
