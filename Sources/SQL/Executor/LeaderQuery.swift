import Expressions
import Keys
import Plan
import Planner
import Schema
import Synchronization
import Values

/// Runs the executions of one statement at their tablet's leader, where they have few rows.
///
/// The first execution makes the plan. A failed attempt costs a few milliseconds at most, and the gateway runs the query
/// instead. After each further failure in a row, twice as many executions make no attempt, and the next one plans anew.
package final class LeaderQuery: Sendable {
  private struct State {
    var program: LeaderProgram?
    var failureCount = 0
    var skipsLeft = 0
  }

  private let statement: StatementPlan
  private let isCounted: Bool
  private let state = Mutex(State())
  /// Whether an execution needs no value from its session.
  package let isComplete: Bool

  /// Nil for a statement that is no query.
  /// - Parameter isCounted: for EXPLAIN ANALYZE (`LeaderTree.isCounted`).
  package init?(_ statement: StatementPlan, isCounted: Bool = false) {
    guard case .select = statement.body, !statement.writes else { return nil }
    (self.statement, self.isCounted) = (statement, isCounted)
    isComplete = !statement.hasSessionSlots
  }

  /// One execution that may go to a leader.
  package struct Attempt: Sendable {
    package let program: LeaderProgram
    package let context: EvaluationContext
    /// Nil where it reads no table.
    package let tablet: TabletID?
  }

  /// - Parameter catalog: the one that the statement was bound for.
  package func attempt(_ given: EvaluationContext, in catalog: CatalogSnapshot) -> Attempt? {
    let (known, isSkipped) = state.withLock { state in
      guard state.skipsLeft > 0 else { return (state.program, false) }
      state.skipsLeft -= 1
      return (nil, true)
    }
    guard !isSkipped, let program = known ?? plan(given, in: catalog) else { return nil }
    if let context = program.context(for: given) {
      let tablet = program.tablet(in: catalog, context)
      if tablet != nil || program.relations.isEmpty {
        return Attempt(program: program, context: context, tablet: tablet)
      }
    }
    fail()
    return nil
  }

  private func plan(_ context: EvaluationContext, in catalog: CatalogSnapshot) -> LeaderProgram? {
    guard let planned = LeaderPlanner.tree(for: statement, in: catalog, context) else {
      state.withLock { $0.skipsLeft = .max }
      return nil
    }
    var tree = planned
    tree?.isCounted = isCounted
    let program = tree.flatMap { try? LeaderProgram($0) }
    state.withLock { $0.program = program }
    if program == nil { fail() }
    return program
  }

  private func fail() {
    state.withLock { state in
      state.failureCount += 1
      state.skipsLeft = (1 << min(state.failureCount, 9)) - 1
      if state.failureCount > 2 { state.program = nil }
    }
  }

  /// - Returns: nil where the leader is elsewhere or has to wait, and where the gateway has to run the query.
  package func rowsAtOnce(_ attempt: Attempt, by plane: any DataPlane, in transaction: (any Transaction)?) -> [Row]? {
    guard let tablet = attempt.tablet else {
      return rows(of: (try? attempt.program.rows(over: NoRows(), attempt.context)).map { .rows($0) } ?? .failed)
    }
    let read = LeaderRead(attempt.program, attempt.context, in: tablet)
    guard let transaction else { return rows(of: plane.runAtOnce(read)) }
    return attempt.program.isTooNew(for: transaction) ? nil : rows(of: transaction.runAtOnce(read))
  }

  /// - Returns: nil where the gateway has to run the query.
  package func rows(
    _ attempt: Attempt, by plane: any DataPlane, in transaction: (any Transaction)?, deadline: Deadline?,
    meter: ReadMeter? = nil
  ) async throws(SQLError) -> [Row]? {
    guard let tablet = attempt.tablet else { return rowsAtOnce(attempt, by: plane, in: transaction) }
    var read = LeaderRead(attempt.program, attempt.context, in: tablet)
    read.meter = meter
    guard let transaction else { return rows(of: try await plane.run(read, deadline: deadline)) }
    return attempt.program.isTooNew(for: transaction)
      ? nil : rows(of: try await transaction.run(read, deadline: deadline))
  }

  private func rows(of outcome: LeaderOutcome) -> [Row]? {
    switch outcome {
    case .rows(let rows):
      state.withLock { $0.failureCount = 0 }
      return rows
    case .failed: fail()
    case .waits, .declined: break
    }
    return nil
  }
}
