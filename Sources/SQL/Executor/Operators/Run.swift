import Expressions
import Operations
import Plan
import Values

/// What the operators of one execution share, and what keeps them from holding up their thread.
final class Run {
  /// Set at a leader, where no operator waits.
  let tablet: (any LeaderRows)?
  /// Set at the gateway.
  let executor: Executor?
  let counters: ExecutionCounters?
  /// Nil at a leader, whose budget bounds the rows.
  let limits: ExecutionLimits?
  private(set) lazy var lookups = Lookups()
  private(set) lazy var loopTables = LoopTables()
  /// The document keys that a `nearest` operator proposes to the scan below it.
  var proposedKeys: [[UInt8]] = []
  /// The slots into which a scan at a leader unpacks stored rows. The next scan uses them again.
  var storedRow: Row = []
  /// In rows: what is left of a leader's budget, or at the gateway until the next pause.
  private(set) var workLeft: Int
  /// At a leader: the rows of the last step of each recursion.
  private var workingRows: [ObjectIdentifier: KeptRows] = [:]
  /// What one row costs: more than 1 where expressions read long values beside it.
  private var rowCost = 1
  /// That of the executor. Reading it there would copy the executor for each row.
  private var budget: RowBudget?
  private let context: EvaluationContext
  /// The `workLeft` below which a leader reads the clock again, and its first reading. The gateway checks each charge.
  private var nextCheck = Int.max
  private var start: Int64?

  /// A leader's event loop also drives consensus. This much takes a few milliseconds.
  private static let leaderWorkMax = 6_000
  private static let workBetweenPauses = 2_000
  private static let bytesPerRow = 512

  /// Rows that come from the disk take much longer. A leader reads the clock after this much work, and limits the run in microseconds.
  private static let workBetweenChecks = 128
  private static let leaderMicrosecondsMax: Int64 = 50_000

  /// - Parameter context: has the clock.
  init(at tablet: any LeaderRows, _ context: EvaluationContext, counters: ExecutionCounters?) {
    self.tablet = tablet
    self.context = context
    self.counters = counters
    executor = nil
    limits = nil
    workLeft = Self.leaderWorkMax
    nextCheck = workLeft - Self.workBetweenChecks
  }

  init(_ executor: Executor) {
    self.executor = executor
    tablet = nil
    limits = executor.limits
    budget = executor.budget
    context = executor.evaluation
    counters = executor.counters
    workLeft = Self.workBetweenPauses
  }

  /// For a query inside of an expression. It reads no table, and has no files.
  init(_ context: EvaluationContext) {
    self.context = context
    tablet = nil
    executor = nil
    counters = nil
    limits = ExecutionLimits()
    workLeft = Self.workBetweenPauses
  }

  /// For a part of the tree that reads with another executor.
  func part(_ change: (inout Executor) -> Void) -> Run {
    guard var own = executor else { return self }
    change(&own)
    let part = Run(own)
    part.lookups = lookups
    part.loopTables = loopTables
    part.proposedKeys = proposedKeys
    return part
  }

  /// The rows of a table of WITH, if all of them are there.
  func rows(of table: KeptTable) -> KeptRows? { executor?.commonRows[table] ?? workingRows[ObjectIdentifier(table)] }

  /// At a leader, where all steps of a recursion share one run with its budget.
  func setWorkingRows(_ rows: KeptRows, of working: KeptTable) {
    if executor == nil { workingRows[ObjectIdentifier(working)] = rows }
  }

  /// For one step of a recursion. The tables of WITH inside its term get new rows, too.
  func step(reading rows: KeptRows, as working: KeptTable) -> Run {
    setWorkingRows(rows, of: working)
    return part { executor in
      executor.commonRows = CommonRows(around: executor.commonRows)
      executor.commonRows[working] = rows
    }
  }

  /// The gateway's executor, with the parameters of an operator.
  func executor(_ context: EvaluationContext) throws(SQLError) -> Executor {
    guard var own = executor else { throw SQLError(.internalError, "an operator of the gateway at a leader") }
    own.evaluation = context
    return own
  }

  /// - Throws: 54000 beyond a leader's budget. No client sees it: the gateway runs the query then.
  @inline(__always)
  func charge(_ work: Int) throws(SQLError) {
    workLeft -= work
    if workLeft < nextCheck { try check(after: work) }
  }

  private func check(after work: Int) throws(SQLError) {
    guard tablet != nil else {
      // The pause moves the query from the session's loop to a query thread.
      if budget?.runsOut(with: work) == true { workLeft = -1 }
      return
    }
    let now = context.clock()
    guard workLeft >= 0, now &- (start ?? now) < Self.leaderMicrosecondsMax else {
      throw SQLError(.programLimitExceeded, "the query is too long for its leader")
    }
    start = start ?? now
    nextCheck = max(0, workLeft - Self.workBetweenChecks)
  }

  /// - Returns: the row's size in bytes.
  @discardableResult
  func charge(for row: Row) throws(SQLError) -> Int {
    let size = row.sizeEstimate
    try charge(rowOf: size)
    return size
  }

  func charge(rowOf bytes: Int) throws(SQLError) { try charge(rowCost + bytes / Self.bytesPerRow) }

  /// Whether the operator has to yield `Step.pause` now.
  func takesPause() -> Bool {
    guard tablet == nil, workLeft < 0 else { return false }
    workLeft = Self.workBetweenPauses
    return true
  }

  /// Expressions may work through all of this value for each later row.
  func weigh(bytes: Int) { if tablet != nil { rowCost += bytes / Self.bytesPerRow } }
}
