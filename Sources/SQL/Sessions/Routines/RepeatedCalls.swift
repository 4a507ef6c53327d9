import Executor
import Plan
import SessionState
import Values

/// The calls that a statement makes of one function, row after row. They run on the statement's thread as far as they need no session.
final class RepeatedCalls {
  private var machine: RoutineMachine?

  /// Whether a call can begin without the session.
  func isReady(for site: CallSite) -> Bool { !site.routine.isEvicted && machine?.environment.isCurrent == true }

  /// - Precondition: `isReady`.
  /// - Returns: nil where the call has finished. Otherwise the session has to `finish` it.
  func begin(_ frame: RoutineFrame, for session: SQLSession) -> Result<RoutineMachine.Stop, SQLError>? {
    guard let machine else { return .success(.enter) }
    machine.mayComputeLong = session.queryLoop.isCurrent
    if !machine.mayComputeLong { machine.fuel = min(machine.fuel, RoutineMachine.fuelOnLoop) }
    do throws(SQLError) {
      let stop = try machine.push(frame) ? .enter : try machine.advance()
      guard case .finished = stop else { return .success(stop) }
      return nil
    } catch { return .failure(error) }
  }

  /// - Parameter stop: what `begin` has returned; nil for a call that has not begun.
  func finish(
    _ frame: RoutineFrame, after stop: Result<RoutineMachine.Stop, SQLError>?, in session: isolated SQLSession
  ) async throws(SQLError) {
    let machine = machine.take() ?? RoutineMachine(session.routineEnvironment())
    if let stop { try await machine.run(after: stop, in: session) } else { try await machine.run(frame, in: session) }
    machine.environment = session.routineEnvironment()
    machine.fuel = RoutineMachine.fuelOfRepeatedCalls
    self.machine = machine
  }
}

/// A function that a query calls for each row.
final class FunctionOfRows: RepeatedFunction, @unchecked Sendable {
  // `@unchecked`: each call has ended before the next one begins.

  private let session: SQLSession
  private let call: RoutineCall
  private let caller: CallingStatement
  private let sink: any ResultSink
  private let calls = RepeatedCalls()
  private var site: CallSite?
  /// A call that has stopped because it needs the session.
  private var begun: (frame: RoutineFrame, stop: Result<RoutineMachine.Stop, SQLError>)?

  init(_ call: RoutineCall, from caller: CallingStatement, in session: SQLSession, sink: any ResultSink) {
    (self.call, self.caller, self.sink) = (call, caller, sink)
    self.session = session
  }

  func value(for arguments: Row) async throws(SQLError) -> (value: Datum, isQuick: Bool) {
    if let site, calls.isReady(for: site) {
      if site.skips(arguments) { return (.null, true) }
      let frame = RoutineFrame(site, arguments, sink: sink)
      guard let stop = calls.begin(frame, for: session) else { return (frame.result ?? .null, true) }
      begun = (frame, stop)
    }
    return (try await value(for: arguments, in: session), false)
  }

  private func value(for arguments: Row, in session: isolated SQLSession) async throws(SQLError) -> Datum {
    if let (frame, stop) = begun.take() {
      try await calls.finish(frame, after: stop, in: session)
      return frame.result ?? .null
    }
    if call.function.isStrict, arguments.contains(where: \.isNull) { return .null }
    let frame = RoutineFrame(try session.site(of: call, from: caller), arguments, sink: sink)
    site = frame.site
    try await calls.finish(frame, after: nil, in: session)
    return frame.result ?? .null
  }
}
