import Executor
import Expressions
import Operations
import Optimizer
import Plan
import Runtime
import Schema
import SessionState
import Values

/// Finds or makes the plan of a bound statement for the values of one execution.
extension SQLSession {
  /// Whether the statement reads at a snapshot that is older than an index. Its plan is then neither taken from the cache nor kept.
  private var avoidsIndexes: Bool { routines.frames.last?.newerIndexes.isEmpty == false }

  private func planningContext(of statement: CachedStatement) -> PlanningContext {
    let readsPast =
      readTime != nil || settings.stalenessMilliseconds > 0
      || transaction?.data?.options.readTime != nil
    var context = PlanningContext(
      catalog: transaction?.statistics?.applied(to: catalog) ?? catalog, settings: settings.planning,
      optimizes: settings.optimizes, readsPast: readsPast)
    if avoidsIndexes, let frame = routines.frames.last {
      context.catalog = context.catalog.avoiding(frame.newerIndexes)
    }
    context.node = ProcessID.node(of: facts.processID)
    context.isOfCursor = statement.reader == .cursor
    return context
  }

  /// A long statement is planned on a query thread.
  func planned(_ bound: BoundStatement, of statement: CachedStatement, _ evaluation: EvaluationContext)
    async throws(SQLError)
    -> PlannedStatement
  {
    if let quick = quickPlan(bound, of: statement, evaluation) { return quick }
    let (made, planned) = try await queryLoop.compute { [context = planningContext(of: statement), clock] in
      Self.plan(bound, evaluation, in: context, clock)
    }
    if !avoidsIndexes { statement.keep(planned, for: made, of: bound) }
    return planned
  }

  /// Nil where the statement has no plan for these values, and is too long to get one on the session's loop.
  func quickPlan(_ bound: BoundStatement, of statement: CachedStatement, _ evaluation: EvaluationContext)
    -> PlannedStatement?
  {
    let context = planningContext(of: statement)
    statement.forgetPlans(unlessOf: transaction?.statistics)
    if !avoidsIndexes, let known = statement.planned(bound, evaluation, in: context) { return known }
    guard bound.isQuickToPlan, evaluation.hasSmallParameters else { return nil }
    let (made, planned) = Self.plan(bound, evaluation, in: context, clock)
    if !avoidsIndexes { statement.keep(planned, for: made, of: bound) }
    return planned
  }

  private static func plan(
    _ bound: BoundStatement, _ evaluation: EvaluationContext, in context: PlanningContext, _ clock: any Clock
  )
    -> (NewPlan, PlannedStatement)
  {
    let start = clock.monotonicNanoseconds()
    let made = NewPlan(of: bound, evaluation, in: context, isGeneric: bound.explainsGenericPlan)
    return (
      made,
      PlannedStatement(
        made.statement, of: bound, near: made.near, in: context, nanoseconds: clock.monotonicNanoseconds() &- start)
    )
  }
}
