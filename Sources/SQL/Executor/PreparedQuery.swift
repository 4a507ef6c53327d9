import Expressions
import Keys
import Plan
import Planner
import Schema
import Synchronization
import Values

/// The tree of one statement's query of few rows, and where its executions run: at the node that leads their tablets, or else at the gateway.
///
/// The first execution makes the tree. A failed attempt at a node costs a few milliseconds at most. After each further failure in a row,
/// twice as many executions make no attempt, and the next one plans anew.
package final class PreparedQuery: Sendable {
  private struct State {
    var program: LeaderProgram?
    var failureCount = 0
    var skipsLeft = 0
    /// Whether the next attempt plans anew.
    var isDoubted = false
  }

  private let statement: StatementPlan
  private let isCounted: Bool
  private let state = Mutex(State())
  /// Whether an execution needs no value from its session.
  package let isComplete: Bool

  /// Nil for a statement that is no query.
  /// - Parameter isCounted: for EXPLAIN ANALYZE (`QueryTree.isCounted`).
  package init?(_ statement: StatementPlan, isCounted: Bool = false) {
    guard case .select = statement.body, !statement.writes else { return nil }
    (self.statement, self.isCounted) = (statement, isCounted)
    isComplete = !statement.hasSessionSlots
  }

  /// One execution of the tree.
  package struct Attempt: Sendable {
    package let program: LeaderProgram
    package let context: EvaluationContext
    /// Nil where it reads no table, and at the gateway.
    package let tablet: TabletID?

    fileprivate func read(in tablet: TabletID) -> LeaderRead {
      var read = LeaderRead(program, context, in: tablet)
      read.readsOtherTablets = program.tree.readsSeveralTablets
      return read
    }
  }

  /// - Parameter catalog: the one that the statement was bound for.
  package func attempt(_ given: EvaluationContext, in catalog: CatalogSnapshot) -> Attempt? {
    let (known, isSkipped) = state.withLock { state in
      guard state.skipsLeft > 0 else { return (state.isDoubted ? nil : state.program, false) }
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

  /// The tree for an execution that no node has run.
  /// - Returns: nil where that execution has to be planned with its values.
  package func atGateway(_ executor: Executor) -> Attempt? {
    guard let program = state.withLock({ $0.program }), executor.transaction?.options.readTime == nil,
      executor.transaction.map(program.isTooNew) != true,
      program.tree.suits(executor.evaluation, of: statement, in: executor.catalog),
      let context = program.context(for: executor.evaluation)
    else { return nil }
    return Attempt(program: program, context: context, tablet: nil)
  }

  private func plan(_ context: EvaluationContext, in catalog: CatalogSnapshot) -> LeaderProgram? {
    guard let planned = TreePlanner.tree(for: statement, in: catalog, context) else {
      state.withLock { $0.skipsLeft = .max }
      return nil
    }
    var tree = planned
    tree?.isCounted = isCounted
    let program = tree.flatMap { try? LeaderProgram($0) }
    state.withLock { ($0.program, $0.isDoubted) = (program, false) }
    if program == nil { fail() }
    return program
  }

  private func fail() {
    state.withLock { state in
      state.failureCount += 1
      state.skipsLeft = (1 << min(state.failureCount, 9)) - 1
      state.isDoubted = state.failureCount > 2
    }
  }

  /// - Returns: nil where the leader is elsewhere or has to wait, and where the gateway has to run the query.
  package func rowsAtOnce(_ attempt: Attempt, by plane: any DataPlane, in transaction: (any Transaction)?) -> [Row]? {
    guard let tablet = attempt.tablet else {
      return rows(of: (try? attempt.program.rows(over: NoRows(), attempt.context)).map { .rows($0) } ?? .failed)
    }
    let read = attempt.read(in: tablet)
    guard let transaction else { return rows(of: plane.runAtOnce(read)) }
    return attempt.program.isTooNew(for: transaction) ? nil : rows(of: transaction.runAtOnce(read))
  }

  /// - Returns: nil where the gateway has to run the query.
  package func rows(
    _ attempt: Attempt, by plane: any DataPlane, in transaction: (any Transaction)?, deadline: Deadline?,
    meter: ReadMeter? = nil
  ) async throws(SQLError) -> [Row]? {
    guard let tablet = attempt.tablet else { return rowsAtOnce(attempt, by: plane, in: transaction) }
    var read = attempt.read(in: tablet)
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

extension Executor {
  /// The rows of a statement's query at the gateway: by its tree, if that suits this execution.
  func open(_ plan: SelectPlan, preparedAs query: PreparedQuery?) async throws(SQLError) -> any RowCursor {
    guard let tree = query?.atGateway(self) else { return try await open(plan) }
    if plan.readsInSteps { try await transaction?.takeSnapshot() }
    return try with(parameters: tree.context.parameters).run(tree.program.tree.root)
  }
}
