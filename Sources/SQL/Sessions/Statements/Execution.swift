import Executor
import Expressions
import Operations
import Plan

/// One run of a statement. Starting it gives it the values of its slots, its optimized plan and its transaction.
final class Execution {
  let bound: BoundStatement
  let statement: CachedStatement
  /// Enough for a statement that a leader runs. It may share its rows of `WITH` with other executions, so no operator may get it.
  var leaderExecutor: Executor
  private var hasOwnRows = false
  /// Set once the optimizer has run.
  private(set) var planned: PlannedStatement?

  init(bound: BoundStatement, statement: CachedStatement, executor: consuming Executor) {
    self.bound = bound
    self.statement = statement
    leaderExecutor = executor
  }

  var plan: PhysicalStatement {
    guard let planned else { preconditionFailure("a statement runs without a plan") }
    return planned.plan
  }

  var evaluation: EvaluationContext { leaderExecutor.evaluation }

  var executor: Executor {
    _read {
      takeOwnRows()
      yield leaderExecutor
    }
    _modify {
      takeOwnRows()
      yield &leaderExecutor
    }
  }

  private func takeOwnRows() {
    if !exchange(&hasOwnRows, with: true) { leaderExecutor.forgetCommonRows() }
  }

  /// Rows of `WITH` that were read before are of an older snapshot.
  func beginAttempt(in transaction: (any Transaction)?) {
    leaderExecutor.transaction = transaction
    hasOwnRows = false
  }

  @discardableResult
  func follow(_ planned: PlannedStatement) -> PlannedStatement {
    self.planned = planned
    return planned
  }

  /// Another run with the same values, which is not optimized yet.
  func anew(with bound: BoundStatement) -> Execution {
    Execution(bound: bound, statement: statement, executor: executor)
  }
}
