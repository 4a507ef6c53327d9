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
  var pass: AdmissionPass?
  private let number: UInt64
  private var transactionTimer: (any ScheduledWork)?

  /// The task inherits the caller's task-local values.
  /// - Parameter span: the parent of the spans that the task begins.
  init(
    for wait: Wait, isTimed: Bool = true, in span: TraceSpan?, of session: isolated SQLSession,
    then ending: @escaping Ending
  ) {
    let running = session.running
    let number = running.begin()
    if isTimed { session.startStatementTimer(for: number) }
    let task = if let span { span.asCurrent { session.start(wait, ending) } } else { session.start(wait, ending) }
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
  fileprivate func start(_ wait: Wait, _ ending: @escaping StatementTask.Ending) -> Task<Void, Never> {
    Task.immediate(executorPreference: loop) {
      Task.reserveFrames()
      var failure: SQLError?
      do throws(SQLError) {
        var next: Wait? = wait
        while let wait = next { next = try await wait.run() }
      } catch {
        failure = self.shown(error)
      }
      self.afterTask { [failure] in ending($0, failure) }
    }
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
