import Expressions
import Runtime
import Values

extension TaskExecutor {
  /// Runs work on this executor, most often a thread for queries. The caller's cancellation reaches it there.
  ///
  /// The work has a task of its own. With a mere hop to an actor on this loop, optimized code ran parts of the work on
  /// the loop that the caller's task prefers.
  /// - Parameter isCheap: whether it stays where it is, as a switch of threads would cost more than the work.
  package func compute<T: Sendable>(
    unless isCheap: Bool = false, _ work: @escaping @Sendable () async throws(SQLError) -> T
  ) async throws(SQLError) -> T {
    if isCheap { return try await work() }
    let payer = HeapAccount.Payer.current
    let task = Task(executorPreference: self) { () -> Result<T, SQLError> in
      let charge = payer.chargeTask()
      defer { charge.keep() }
      do throws(SQLError) {
        return .success(try await work())
      } catch {
        return .failure(error)
      }
    }
    let result = await withTaskCancellationHandler {
      await task.value
    } onCancel: {
      task.cancel()
    }
    return try result.get()
  }
}

extension Loop {
  /// The value of an expression that reads no row; computed on this thread unless it is cheap.
  package func value(of expression: Expression, _ context: EvaluationContext) async throws(SQLError) -> Datum {
    try await compute(unless: expression.isCheap) { () throws(SQLError) in try expression.evaluate(row: [], context) }
  }
}
