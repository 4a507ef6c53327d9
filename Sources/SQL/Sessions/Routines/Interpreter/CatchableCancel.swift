import Runtime
import SessionState
import Values

/// Lets a function catch `query_canceled` and go on. A cancelled task stays cancelled, so such code runs in a task of its own, and a
/// cancel request or `statement_timeout` ends only that one.
enum CatchableCancel {
  static func run(
    in session: isolated SQLSession, _ work: @escaping @Sendable (isolated SQLSession) async throws(SQLError) -> Void
  ) async throws(SQLError) {
    // Only the statement's own session has its timer, and gets its client's requests.
    if let remoteSession = session.remoteSession { throw remoteSession.decline() }
    let payer = HeapAccount.Payer.current
    // It begins when this call waits, so inner calls come later in `RunningStatement`.
    let task = Task(executorPreference: session.loop) { () -> SQLError? in
      let charge = payer.chargeTask()
      defer { charge.keep() }
      do throws(SQLError) { try await work(session) } catch { return error }
      return nil
    }
    session.running.beginCatching { task.cancel() }
    let failure = await withTaskCancellationHandler {
      await task.value
    } onCancel: {
      task.cancel()
    }
    if let reason = session.running.endCatching(hasStopped: failure?.state == .queryCanceled) { throw reason.error }
    if let failure { throw failure }
  }
}
