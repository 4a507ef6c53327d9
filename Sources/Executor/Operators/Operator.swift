import Expressions
import Schema
import Values

/// One node of a plan while it runs. It never waits itself: it tells its caller what to wait for.
protocol Operator: AnyObject {
  /// After `wait`, the caller does that work and calls again. After `end`, every call yields `end`.
  func next() throws(SQLError) -> Step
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
  /// What one row costs: more than 1 where it is compared with the elements of long arrays.
  private var rowCost = 1

  /// A leader's event loop also drives consensus. This much takes a few milliseconds.
  private static let leaderWorkMax = 6_000
  private static let bytesPerRow = 512

  init(at tablet: any LeaderRows) { (self.tablet, executor, workLeft) = (tablet, nil, Self.leaderWorkMax) }

  init(_ executor: Executor) { (tablet, self.executor, counters) = (nil, executor, executor.counters) }

  /// - Throws: 54000 beyond the budget. No client sees it: the gateway runs the query then.
  func charge(_ work: Int) throws(SQLError) {
    workLeft -= work
    if workLeft < 0 { throw SQLError(.programLimitExceeded, "the query is too long for its leader") }
  }

  func charge(for row: Row) throws(SQLError) { try charge(rowCost + row.sizeEstimate / Self.bytesPerRow) }

  /// Each later row may be compared with all elements of this value.
  func compares(with value: Datum) {
    if case .array(let array) = value { rowCost += array.elements.count / 32 }
  }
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

  private func fetch() async throws(SQLError) {
    if cursor == nil { cursor = try await open() }
    ready = try await cursor?.next()
    isOver = ready == nil
  }
}
