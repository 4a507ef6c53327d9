import Expressions
import Plan
import Runtime
import Values

/// `WITH RECURSIVE`: yields the rows of the first query, and then runs the recursive term over the new rows of each step, until a step
/// has none. It runs few steps ahead of its caller, so a LIMIT ends a recursion that has no end of its own.
final class RecursionOperator: Operator {
  struct Compiled: Sendable {
    let working: KeptTable
    let isAll: Bool
    let types: [TypeKind]
    let first: Opener
    let term: Opener
  }

  private let plan: Compiled
  private let run: Run
  private let context: EvaluationContext
  /// Whether it may join the rows of several steps. The operators above work better on batches.
  private let runsAhead: Bool
  /// Nil at the end.
  private var step: (any Operator)?
  private var rowsOfStep: RowKeeper
  private var rowsOfLastStep = KeptRows.memory([])
  private var yieldedCount = 0
  /// The rows of the next batch. They stay while a step waits, so that a loop above can look up their partners together.
  private var made: [Row] = []
  private var madeBytes = 0
  /// What comes behind the rows that it has yielded last.
  private var held: Result<Step, SQLError>?
  /// The rows that UNION has met.
  private var known: Set<GroupKey> = []
  private var knownBytes = 0
  private let knownMemory: MemoryShare?

  private static let batchRowsMin = 8
  private static let batchRowsMax = 1_024
  private static let batchBytesMax = 1 << 20
  /// What opening the recursive term counts as, in rows.
  private static let stepCost = 4

  init(_ plan: Compiled, _ run: Run, _ context: EvaluationContext, _ demand: Demand) throws(SQLError) {
    self.plan = plan
    self.run = run
    self.context = context
    runsAhead = demand.expected == nil && run.executor?.calls == nil
    rowsOfStep = RowKeeper("WITH RECURSIVE \(plan.working.name)", run.limits ?? ExecutionLimits())
    knownMemory = plan.isAll ? nil : run.limits?.share()
    step = try plan.first(run, context, .all)
  }

  func next() throws(SQLError) -> Step {
    // A loop may have advanced another run of this recursion meanwhile.
    run.setWorkingRows(rowsOfLastStep, of: plan.working)
    let wanted = runsAhead ? min(yieldedCount + Self.batchRowsMin, Self.batchRowsMax) : 1
    gathering: while made.count < wanted, madeBytes < Self.batchBytesMax {
      let result = held.take() ?? Result { () throws(SQLError) in try advance() }
      switch result {
      case .success(.rows(let rows)):
        for row in rows { madeBytes += row.sizeEstimate }
        made += rows
      case .success(.end) where !made.isEmpty: break gathering
      case .success(let step): return step
      case .failure(let error):
        guard error.isOfValues, !made.isEmpty else { throw error }
        held = result
        break gathering
      }
    }
    yieldedCount += made.count
    madeBytes = 0
    return .rows(exchange(&made, with: []))
  }

  /// The next rows of a step, or why there are none.
  private func advance() throws(SQLError) -> Step {
    while let step {
      if run.takesPause() { return .pause }
      switch try step.next() {
      case .rows(let all):
        for row in all { try run.charge(for: row) }
        let rows = plan.isAll ? all : try unknownRows(of: all)
        if rows.isEmpty { continue }
        if rowsOfStep.add(rows) { return .rows(rows) }
        return .wait { [weak self] () throws(SQLError) in
          try await self?.rowsOfStep.spill()
          self?.held = .success(.rows(rows))
        }
      case .end:
        guard let rows = rowsOfStep.inMemory else {
          return .wait { [weak self] () throws(SQLError) in
            if let self { try beginStep(over: await rowsOfStep.finish()) }
          }
        }
        try beginStep(over: .memory(rows))
      case let other: return other
      }
    }
    return .end
  }

  private func beginStep(over rows: KeptRows) throws(SQLError) {
    step = nil
    rowsOfStep.removeAll()
    rowsOfLastStep = rows
    if rows.isEmpty { return }
    try run.charge(Self.stepCost)
    step = try plan.term(run.step(reading: rows, as: plan.working), context, .all)
  }

  private func unknownRows(of rows: [Row]) throws(SQLError) -> [Row] {
    let new = rows.filter { known.insert(GroupKey(zip($0, plan.types).map { $0.groupable(as: $1) })).inserted }
    for row in new { knownBytes += row.sizeEstimate }
    if let knownMemory, !knownMemory.holds(knownBytes) {
      throw .tooMuchMemory("WITH RECURSIVE \(plan.working.name)", knownMemory)
    }
    return new
  }
}
