import Runtime
import Scheduling
import SessionState
import Traces
import Values

/// The task in which a statement waits. A cancel request and the session's timeouts stop the statement by cancelling it.
struct StatementTask {
  /// Runs on the session's loop, outside of the task. It has to call `end`.
  typealias Ending = @Sendable (isolated SQLSession, _ failure: SQLError?) -> Void

  /// That of the requests which the task sends to other nodes.
  private let pass: AdmissionPass?
  private let number: UInt64
  private var transactionTimer: (any ScheduledWork)?

  /// The task inherits the caller's task-local values.
  /// - Parameter span: the parent of the spans that the task begins.
  init(
    for wait: Wait, isTimed: Bool = true, with pass: AdmissionPass? = nil, in span: TraceSpan?,
    of session: isolated SQLSession, then ending: @escaping Ending
  ) {
    self.pass = pass
    let running = session.running
    let number = running.begin()
    if isTimed { session.startStatementTimer(for: number) }
    let task =
      if let span { span.asCurrent { session.start(wait, pass, ending) } } else { session.start(wait, pass, ending) }
    running.started(number) { task.cancel() }
    self.number = number
    guard isTimed, let left = session.transactionNanosecondsLeft else { return }
    transactionTimer = session.loop.schedule(after: left) { running.cancel(.transactionTimeout, number: number) }
  }

  func end(with failure: SQLError?, in session: isolated SQLSession) throws(SQLError) {
    // Tasks that the statement has started may outlive it.
    pass?.endRefusals()
    session.statementTimer.take()?.work.cancel()
    transactionTimer?.cancel()
    let reason = session.running.end(number)
    guard let failure else { return }
    // The client hears why its statement was stopped, unless that has another error, as it may have written.
    throw failure.state == .queryCanceled ? reason?.error ?? failure : failure
  }
}

extension SQLSession {
  fileprivate func start(_ wait: Wait, _ pass: AdmissionPass?, _ ending: @escaping StatementTask.Ending) -> Task<
    Void, Never
  > {
    Task.immediate(executorPreference: loop) {
      Task.reserveFrames()
      let statement = HeapAccount.Statement(of: self.requests.heap)
      // Within a task, binding a value allocates nothing.
      var failure = await AdmissionPass.$current.withValue(pass) { () -> SQLError? in
        do throws(SQLError) { try await wait.finish() } catch { return await self.failure(after: error) }
        return nil
      }
      if statement.end(), failure?.state == .queryCanceled { failure = .largestClient }
      self.afterTask { [failure] in ending($0, failure) }
    }
  }

  /// - Returns: nil where a replay has hidden the error.
  private func failure(after error: SQLError) async -> SQLError? {
    do throws(SQLError) { try await requests.recover(from: error, self) } catch { return shown(error) }
    return nil
  }

  /// Starts a task that no cancel request and no timeout stops.
  func spawn(_ work: @escaping @Sendable (isolated SQLSession) async -> Void) {
    loop.spawn { await work(self) }
  }

  /// Goes on in the next job of the loop, free of the calling task's cancellation and task-local values.
  func afterTask(_ work: @escaping @Sendable (isolated SQLSession) -> Void) {
    loop.execute { self.onOwnLoop(with: work) { session, work in work(session) } }
  }
}
