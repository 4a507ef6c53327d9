import Executor
import Plan

/// One run of a statement. Starting it gives it the values of its slots, its optimized plan and its transaction.
final class Execution {
  var plan: StatementPlan
  let statement: CachedStatement
  var executor: Executor
  /// Set once the optimizer has run. `plan` is its plan then.
  private(set) var planned: PlannedStatement?

  init(plan: StatementPlan, statement: CachedStatement, executor: Executor) {
    self.plan = plan
    self.statement = statement
    self.executor = executor
  }

  @discardableResult
  func follow(_ planned: PlannedStatement) -> PlannedStatement {
    plan = planned.plan
    self.planned = planned
    return planned
  }

  /// Another run with the same values, which is not optimized yet.
  func anew(with plan: StatementPlan) -> Execution { Execution(plan: plan, statement: statement, executor: executor) }
}
