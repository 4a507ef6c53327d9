import Executor
import Expressions
import Keys
import Mutants
import Plan
import Schema
import SessionState
import Values

// A statement with a `WritePlan` becomes one request without waiting. The session then attempts it within the client's message,
// or sends it and waits.
extension SQLSession {
  func step(of plan: WritePlan, _ evaluation: EvaluationContext) -> Result<WritePlan.Step, SQLError> {
    Result { () throws(SQLError) in
      try plan.step(evaluation) { sequence, count in
        let values = dataPlane.cachedValues(of: sequence, count: count, in: transaction?.data?.id)
        if let last = values?.last, Rule.defaultsSetLastValue.holds { sequenceValues.took(last, of: sequence) }
        return values
      }
    }
  }

  /// False where the transaction's snapshot is too old for the plan. The executor then says so.
  func mayUse(_ plan: WritePlan, in data: (any Transaction)?) -> Bool {
    guard let data, data.options.isolation > .readCommitted else { return true }
    return plan.isReadable(at: data.id.start)
  }

  /// Carries out an execution by its statement's `WritePlan`.
  /// - Returns: nil, with nothing done, where there is none, or it does not fit this execution.
  func send(_ execution: Execution) async throws(SQLError) -> WriteOutcome? {
    guard let plan = execution.statement.writePlan, execution.statement.plan === execution.plan,
      mayUse(plan, in: execution.executor.transaction)
    else { return nil }
    let begun = runningPortal?.begunWrite.take().flatMap { $0.plan === plan ? $0.step : nil }
    switch try (begun ?? step(of: plan, execution.executor.evaluation)).get() {
    case .waits: return nil
    case .nothing: return WriteOutcome(.none)
    case .send(let write) where plan.tag == .select:
      return try await execution.executor.runAtLeader(write, of: plan).map(WriteOutcome.init)
    case .send(let write): return try await execution.executor.send(write, of: plan)
    }
  }
}
