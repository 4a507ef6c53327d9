import Executor
import Runtime
import Schema
import SessionState
import Syntax
import Values

/// Runs a machine to its end: on the session's loop, or on a thread for queries while it only computes.
extension RoutineMachine {
  /// Each is a fraction of a millisecond, unless the values are large.
  static let fuelOnLoop = 2_048
  private static let fuelOnThread = 16_384
  /// A pause of these takes a switch of threads, so it is rarer.
  static let fuelOfRepeatedCalls = 262_144
  private static let costOfSession = 64
  /// After so many pauses without a need of the session, a switch of threads costs less than the work.
  private static let pausesOnLoopMax = 4

  func run(_ frame: RoutineFrame, in session: isolated SQLSession) async throws(SQLError) {
    depthAround = session.routines.frames.count
    try push(frame)
    try await run(after: .success(.enter), in: session)
  }

  /// - Parameter first: why it has stopped on the caller's thread.
  /// - Parameter isInOwnTask: whether `CatchableCancel` runs it. It then ends with the first error, and its caller looks for a handler.
  func run(after first: Result<Stop, SQLError>, isInOwnTask: Bool = false, in session: isolated SQLSession)
    async throws(SQLError)
  {
    // It had no room for the first frame.
    if frames.isEmpty { _ = try first.get() }
    var (next, pauseCount): (Result<Stop, SQLError>?, Int) = (first, 0)
    while !frames.isEmpty {
      do throws(SQLError) {
        let stop = if let given = next.take() { try given.get() } else { try advance(in: session) }
        guard let frame = frames.last else { return }
        switch stop {
        case .finished: return
        case .leave:
          session.leave(frame)
          pop()
        case _ where catchesCancels && !isInOwnTask:
          try await CatchableCancel.run(in: session) { session throws(SQLError) in
            try await self.run(after: .success(stop), isInOwnTask: true, in: session)
          }
        case .pause where pauseCount < Self.pausesOnLoopMax:
          (pauseCount, session.routines.fuel) = (pauseCount + 1, Self.fuelOnLoop)
          try await Pace.yieldIfDue()
        case .pause, .costly:
          next = .success(try await session.queryLoop.compute { () throws(SQLError) in try await self.computeLong() })
        default:
          pauseCount = 0
          session.routines.fuel -= Self.costOfSession
          try enterFrames(session)
          if case .enter = stop { continue }
          try await Interpreter(frame: frame, machine: self).serve(stop, session)
        }
      } catch {
        if isInOwnTask { throw error }
        pauseCount = 0
        session.routines.fuel -= Self.costOfSession
        try await recover(from: error, session)
      }
    }
  }

  private func advance(in session: isolated SQLSession) throws(SQLError) -> Stop {
    (environment, mayComputeLong, fuel) = (session.routineEnvironment(), false, session.routines.fuel)
    defer { session.routines.fuel = fuel }
    return try advance()
  }

  private func computeLong() async throws(SQLError) -> Stop {
    mayComputeLong = true
    let wasCatching = catchesCancels
    while true {
      fuel = Self.fuelOnThread
      let stop = try advance()
      guard case .pause = stop, catchesCancels == wasCatching else { return stop }
      try await Pace.yieldIfDue()
    }
  }

  /// Catches up on the calls and the blocks with handlers that have begun since the session was last needed.
  private func enterFrames(_ session: isolated SQLSession) throws(SQLError) {
    for frame in frames[(frames.lastIndex { $0.entry != nil } ?? 0)...] {
      if frame.entry == nil { try session.enter(frame) }
      for place in frame.scopes.indices {
        guard case .protection(let block, nil) = frame.scopes[place] else { continue }
        frame.scopes[place] = .protection(block: block, savepoint: try session.makeSavepoint(""))
      }
    }
  }

  // MARK: - Errors

  /// Closes scopes and leaves frames, up to a handler that takes the error.
  /// - Throws: the error with its context, where there is none.
  private func recover(from given: SQLError, _ session: isolated SQLSession) async throws(SQLError) {
    var failure = given
    while let frame = frames.last {
      if let text = frame.routine.code.places[frame.position].statement { failure = failure.leaving(statement: text) }
      while let scope = frame.scopes.popLast() {
        switch scope {
        case .elements: break
        case .rows(let loop): session.close(loop)
        case .handler(let around): frame.handled = around
        case .protection(let block, let savepoint):
          defer { if let savepoint { session.release(savepoint: savepoint) } }
          // PostgreSQL has no such error, so no handler expects it.
          if failure.isSnapshotMiss { continue }
          // The whole statement is stopped, so no handler could go on.
          if failure.state == .queryCanceled || failure.state == .adminShutdown, Task.isCancelled { continue }
          // The error is that of the query of a loop around this block. PostgreSQL raises it between the loop's rounds.
          if session.routines.loopPortals.contains(where: \.hasFailedAhead) { continue }
          let (protection, state) = (frame.routine.code.protections[block], failure.state)
          guard let handler = protection.handlers.first(where: { $0.states.contains(where: state.belongs) }) else {
            continue
          }
          failure = session.shown(failure)
          do throws(SQLError) {
            if let savepoint { try await session.rollBack(toSavepoint: savepoint) }
            return frame.handle(failure, at: handler.start, in: protection.errorVariable)
          } catch { failure = error }
        }
      }
      if !frame.isRepeatingError { failure = failure.leaving(frame.location) }
      session.leave(frame)
      frames.removeLast()
    }
    throw failure
  }
}

extension RoutineFrame {
  /// - Parameter variable: `SQLSTATE`; `SQLERRM` follows it.
  fileprivate func handle(_ error: SQLError, at start: Int, in variable: Int) {
    declare(variable, TypedValue(.text(error.state.code), .text))
    declare(variable + 1, TypedValue(.text(error.message), .text))
    scopes.append(.handler(around: handled))
    handled = isRepeatingError ? error : error.leaving(location)
    (position, operands, assignments, isRepeatingError, hasPassedChecks) = (start, [], [], false, false)
    endFormula()
  }
}

extension SQLState {
  /// Whether a handler for a code, a class or `OTHERS` takes it.
  func belongs(to condition: String) -> Bool {
    if condition.isEmpty { return self != .queryCanceled && code != "P0004" }
    return code == condition || condition.hasSuffix("000") && code.hasPrefix(condition.prefix(2))
  }
}
