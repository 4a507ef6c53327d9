import Runtime
import SessionState
import Traces
import Values

/// The task of one statement. A cancel request and the session's timeouts stop the statement by cancelling it.
struct StatementTask<Value: Sendable> {
  typealias Work = @Sendable (isolated SQLSession) async throws(SQLError) -> Value

  let task: Task<Result<Value, SQLError>, Never>
  private let number: UInt64
  private var transactionTimer: (any ScheduledWork)?

  /// Runs the work up to its first wait. The task inherits the caller's task-local values.
  /// - Parameter span: the parent of the spans that the work begins.
  init(isTimed: Bool = true, in span: TraceSpan?, of session: isolated SQLSession, _ work: @escaping Work) {
    let running = session.running
    let number = running.begin()
    if isTimed { session.startStatementTimer(for: number) }
    let task = session.startTask(in: span, work)
    running.started(number) { task.cancel() }
    self.task = task
    self.number = number
    guard isTimed, let left = session.transactionNanosecondsLeft else { return }
    transactionTimer = session.loop.schedule(after: left) { running.cancel(.transactionTimeout, number: number) }
  }

  /// - Parameter result: the value of `task`.
  func end(with result: Result<Value, SQLError>, in session: isolated SQLSession) throws(SQLError) -> Value {
    session.statementTimer.take()?.work.cancel()
    transactionTimer?.cancel()
    let reason = session.running.end(number)
    // Whatever a stopped statement says of its end, the client hears why it was stopped, unless it may have written.
    if let reason, case .failure(let error) = result, error.state == .queryCanceled { throw reason.error }
    return try result.get()
  }
}

extension SQLSession {
  fileprivate func startTask<Value>(in span: TraceSpan?, _ work: @escaping StatementTask<Value>.Work)
    -> Task<Result<Value, SQLError>, Never>
  {
    Task.immediate(executorPreference: loop) { () -> Result<Value, SQLError> in
      Task.reserveFrames()
      do throws(SQLError) {
        guard let span else { return .success(try await work(self)) }
        return .success(try await span.whileCurrent { () throws(SQLError) in try await work(self) })
      } catch {
        return .failure(self.shown(error))
      }
    }
  }
}
