import Keys
import Mutants
import Operations
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// A transaction that has met an error which a replay can hide, for the log.
package struct ReplayReport: Sendable {
  package var outcome: ReplayOutcome
  /// The message of the error.
  package var cause: String
  package var statementCount: Int
  package var processID: Int32
  package var applicationName: String
}

/// Runs the recorded statements of a `READ COMMITTED` transaction again, in a new one ("Replay" in the module's pages).
///
/// The new transaction is an ordinary one. If it gives the same answers, the client cannot tell it from the first, and goes on in it.
struct Replay {
  /// Makes a call the session's running one.
  typealias Activation = (PortalRun?) -> Void

  private let start: Recording.Start
  private let steps: [Recording.Step]
  private let draws: [Draw]
  /// The session as the error has left it.
  private let lost: SessionTransaction
  private let portals: [(name: String, portal: Portal)]
  /// The numbers of the portals that the failed call has closed.
  private let closed: [UInt64]
  private let nextPortalNumber: UInt64
  private let settings: Settings
  private let reported: ReportedSettings
  private let place: StatementPlace
  private let statementTime: Int64
  private let client: (any ResultSink)?
  private let keepsTableLocks: Bool

  /// Of all replays for one statement of the client.
  private static let attemptsMax = 5

  // MARK: After an error

  /// Hides the error of a client's statement if it can.
  /// - Parameter proceed: runs that statement again, with the portal that it has by then.
  static func hide(
    _ first: SQLError, in session: isolated SQLSession, activate: Activation,
    then proceed: (Portal?) async throws(SQLError) -> Void
  ) async throws(SQLError) {
    let recording = session.recording
    var error = first
    var attemptsLeft = attemptsMax
    while true {
      guard recording.expects(error) else { throw error }
      if session.settings.currentCharacteristics.level.isolation > .readCommitted || recording.obstacle == .isolation {
        guard error.cause == .lostLocks else { throw error }
        recording.stop(.isolation)
      }
      recording.admitReplay(in: session)
      if attemptsLeft == 0 { recording.stop(.interrupted) }
      guard let replay = Replay(of: session, after: error) else {
        throw report(recording.obstacle ?? .sideEffect, of: error, statementCount: 0, session)
      }
      let outcome = await replay.run(session, attemptsLeft: &attemptsLeft, activate)
      let final = report(outcome, of: error, statementCount: replay.steps.count, session)
      guard outcome == .replayed else {
        await replay.giveUp(with: final, session)
        throw Task.isCancelled ? RunningStatement.Reason.userRequest.error : final
      }
      do throws(SQLError) { return try await proceed(replay.finish(session)) } catch let next { error = next }
    }
  }

  /// - Returns: the error, with the reason why the client gets it.
  private static func report(
    _ outcome: ReplayOutcome, of error: SQLError, statementCount: Int, _ session: isolated SQLSession
  ) -> SQLError {
    session.registry.replays.withLock { $0[outcome, default: 0] += 1 }
    session.limits.logReplay?(
      ReplayReport(
        outcome: outcome, cause: error.message, statementCount: statementCount, processID: session.facts.processID,
        applicationName: session.settings.applicationName))
    guard let reason = outcome.reason else { return error }
    var explained = error
    explained.detail =
      (error.detail.map { $0 + " " } ?? "") + "Apus could not replay the transaction, because \(reason)."
    return explained
  }

  private init?(of session: isolated SQLSession, after error: SQLError) {
    let recording = session.recording
    guard let start = recording.start, let transaction = session.transaction else { return nil }
    self.start = start
    steps = recording.steps
    draws = recording.draws.all
    lost = transaction
    portals = session.portals.all
    closed = recording.running == nil ? [] : session.portals.takeAbandoned()
    nextPortalNumber = recording.running?.nextPortalNumber ?? session.portals.nextNumber
    settings = session.settings
    reported = session.reported
    place = session.place
    statementTime = session.statementTime
    client = recording.sink.client
    keepsTableLocks = !error.givesWayToMigration
  }

  // MARK: The second run

  private func run(_ session: isolated SQLSession, attemptsLeft: inout Int, _ activate: Activation) async
    -> ReplayOutcome
  {
    session.recording.isReplaying = true
    session.recording.sink.client = nil
    defer {
      activate(nil)
      session.recording.isReplaying = false
      session.recording.sink.client = client
      session.reported = reported
      session.place = place
      session.statementTime = statementTime
    }
    while attemptsLeft > 0, !Task.isCancelled {
      attemptsLeft -= 1
      await rewind(session)
      let outcome = await runSteps(session, activate)
      if outcome != .interrupted { return outcome }
    }
    return .interrupted
  }

  /// Takes the session back to the transaction's start. Its advisory locks stay, since no leader has lost these.
  private func rewind(_ session: isolated SQLSession) async {
    closePortals(session)
    if !keepsTableLocks { session.activity.tableLocks.release() }
    await session.transaction?.takeData()?.rollback()
    session.settings.rewind(to: lost.settingsBefore)
    session.settings.beginTransaction()
    session.transaction = SessionTransaction(again: lost)
    if let chained = lost.chained { session.settings.setCharacteristics(chained) }
    session.seededRandom = start.seededRandom
    session.routines.unnamedPortalCount = start.unnamedPortalCount
    session.sequenceValues.rewind()
  }

  private func closePortals(_ session: isolated SQLSession) {
    session.portals.closeAll { $0.hold == .held && $0.number < start.nextPortalNumber }
  }

  private func runSteps(_ session: isolated SQLSession, _ activate: Activation) async -> ReplayOutcome {
    var firstDraw = 0
    for step in steps {
      let own = draws[firstDraw..<step.drawCount]
      firstDraw = step.drawCount
      guard let call = step.call, !step.ending.dependsOnTiming else {
        for draw in own { if case .sequence(let id) = draw.source { session.sequenceValues.took(draw.value, of: id) } }
        await session.fail()
        continue
      }
      let repeated = own.filter { isStillOwn($0, session) }
      session.recording.draws.repeat(repeated[...])
      session.recording.sink.repeat(input: step.shown.input)
      let ending = await run(call, session, activate)
      let shown = session.recording.sink.take()
      if case .failed(let error) = ending, ending != step.ending, ending.dependsOnTiming || error.callsForReplay {
        return .interrupted
      }
      guard ending == step.ending, shown.hasColumns(of: step.shown), session.recording.isFit(session),
        shown.digest == step.shown.digest || !Rule.replaysCompareDigests.holds
      else { return .changedAnswer }
      // The step itself has restarted a sequence, whose new counter knows nothing of the repeated values.
      guard repeated.allSatisfy({ isStillOwn($0, session) }) else { return .sideEffect }
      if case .failed = ending { await session.fail() }
    }
    return session.recording.isFit(session) ? .replayed : .changedAnswer
  }

  /// A sequence that has got a new counter since may hand the value out again.
  private func isStillOwn(_ draw: Draw, _ session: isolated SQLSession) -> Bool {
    guard case .sequence(let id) = draw.source else { return true }
    return start.catalog.tables[id].map { $0.storage == session.catalog.tables[id]?.storage } ?? false
  }

  private func run(_ call: Recording.Call, _ session: isolated SQLSession, _ activate: Activation) async
    -> Recording.Ending
  {
    session.portals.nextNumber = call.nextPortalNumber
    // A later write would first fetch the rest of their rows, and so call their functions.
    session.portals.closeAll { !call.abandoned.contains($0.number) }
    // No statement may commit before all answers are compared.
    session.place = StatementPlace(isAlone: call.isAlone, isLast: false)
    session.statementTime = call.time
    do throws(SQLError) {
      let portal = try self.portal(for: call, session)
      session.show(portal.clientText)
      let run = PortalRun(portal, rowsMax: call.execute?.rowsMax, sink: session.recording.sink, meter: nil)
      run.isRepeated = true
      activate(run)
      try await run.begin(session)?.finish()
      return .succeeded(run.outcome)
    } catch {
      return .failed(session.shown(error))
    }
  }

  private func portal(for call: Recording.Call, _ session: isolated SQLSession) throws(SQLError) -> Portal {
    if call.continues, let name = call.execute?.name {
      guard let open = session.portals[name], open.number == call.portalNumber else { throw SQLSession.noPortal(name) }
      return open
    }
    let portal = Portal(statement: call.statement, parameters: call.parameters, columns: call.execute?.columns)
    portal.sentText = call.sentText
    portal.number = call.portalNumber
    portal.began = call.time
    if let name = call.execute?.name { session.portals.restore(portal, as: name) }
    return portal
  }

  // MARK: The end

  /// Gives the session what the client has done to it besides running statements.
  /// - Returns: the portal of the statement that has failed; nil for the commit of a Sync.
  private func finish(_ session: isolated SQLSession) throws(SQLError) -> Portal? {
    let recording = session.recording
    recording.draws.begin(after: draws.prefix(steps.last?.drawCount ?? 0))
    session.transaction?.takeLockCounts(ofSavepointsOf: lost, withTables: keepsTableLocks)
    session.portals.nextNumber = nextPortalNumber
    let open = Set(portals.map(\.portal.number) + closed)
    session.portals.closeAll { open.contains($0.number) }
    for (name, portal) in portals where !portal.isStarted && portal.rows == nil {
      session.portals.restore(portal, as: name)
    }
    guard let call = recording.running else { return nil }
    let portal = try portal(for: call, session)
    session.show(portal.clientText)
    recording.sink.repeat(input: call.input)
    return portal
  }

  /// Leaves the session with its first transaction, which can only be rolled back.
  private func giveUp(with error: SQLError, _ session: isolated SQLSession) async {
    closePortals(session)
    session.recording.end()
    await session.transaction?.takeData()?.rollback()
    lost.lose(with: error)
    session.transaction = lost
    session.settings.restore(settings)
    session.portals.nextNumber = max(session.portals.nextNumber, nextPortalNumber)
  }
}
