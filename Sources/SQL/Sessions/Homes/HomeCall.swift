import Executor
import Expressions
import Keys
import Operations
import Plan
import Routing
import Schema
import SessionRegistry
import SessionState
import Syntax
import Values

/// Sends a client's statement to the node that leads its rows ("Homes" in the module's pages).
struct HomeCall {
  /// What triggers commonly record about their client. Only the last one changes.
  static let askedFacts: [SessionFact] = [.clientAddress, .clientPort, .query]

  private static let bytesMax = 1 << 20

  private let execution: Execution
  private let planned: PlannedStatement
  private let table: TableID
  private let tablet: TabletID

  /// Nil where the statement has no home.
  init?(_ execution: Execution, in session: isolated SQLSession) {
    guard session.routines.frames.isEmpty, session.remoteSession == nil, !session.recording.isReplaying,
      let planned = execution.planned,
      let key = planned.homeKey, let tablet = key.tablet(in: session.catalog, execution.evaluation),
      !planned.shape.fitsLeaderWrite || key.takesValues(from: tablet, in: session.catalog)
        || key.needsRecording && session.recording.draws.isRecording
    else { return nil }
    self.execution = execution
    self.planned = planned
    self.tablet = tablet
    table = key.table
  }

  func place(in session: isolated SQLSession) -> HomePlace {
    if session.dataPlane.leads(tablet) { return .here }
    let statement = execution.statement
    let portal = session.runningPortal
    var ties: SessionTies = []
    func note(_ tie: SessionTies, if holds: Bool) { if holds { ties.insert(tie) } }
    let isSent = portal != nil && (portal?.statement === statement || statement.isOfSQL)
    note(.otherAuthor, if: !isSent || session.place.isPart || session.facts.author != .client)
    note(.largeInput, if: statement.statement.text.utf8.count > StatementCache.textBytesMax)
    note(.largeInput, if: execution.evaluation.parameters.sizeEstimate > Self.bytesMax)
    note(.temporaryTables, if: session.temporarySchema != nil)
    note(.seed, if: session.seededRandom != nil)
    note(.readOnly, if: session.settings.isReadOnly)
    note(.openPortals, if: session.portals.contains { $0 !== portal && !$0.isDone })
    note(
      .constraintModes,
      if: session.transaction?.deferred.map { $0.events.hasModes || $0.events.scattered.isLoose } == true)
    note(.ownStatistics, if: session.transaction?.statistics != nil)
    // A function among its slots may have changed the settings under which it was bound.
    note(.formerSettings, if: statement.settingsGeneration != session.planGeneration || statement.keepsOldLiterals)
    return .elsewhere(ties)
  }

  /// - Returns: nil, with nothing done, where the home declines.
  func run(in session: isolated SQLSession, sink: any ResultSink) async throws(SQLError) -> StatementReport? {
    let isAlone =
      session.runsAlone && session.transaction?.channels.isEmpty == true && session.transaction?.deferred == nil
    let key = HomeRecords.Key(statement: execution.statement.normalized.id, table: table, isAlone: isAlone)
    guard let draws = session.sharedPlans.homes.draws(of: key) else { return nil }
    var statement = HomeStatement(
      sent(by: session).encoded(), changing: table, in: tablet,
      catalogVersion: execution.statement.catalogVersion)
    statement.mayCommit = isAlone
    statement.draws = draws
    let data = try await session.beginWrites {
      [planned, catalog = session.catalog, values = execution.evaluation] in
      planned.keys(in: catalog, values)
    }
    let mark = data.mark()
    let outcome: HomeOutcome
    do throws(SQLError) { outcome = try await data.ship(statement) } catch {
      // A function may have a handler for the deadlock, and meets it again here.
      guard error.state == .deadlockDetected, execution.bound.runsRoutines else { throw error }
      try await data.rollback(to: mark)
      return nil
    }
    session.sharedPlans.homes.note(outcome, of: key)
    guard case .answered(let answer) = outcome else { return nil }
    if answer.isCommitted { session.transaction?.takeData() }
    guard let report = try? StatementReport(decoding: answer.bytes) else {
      throw SQLError(
        answer.isCommitted ? .statementCompletionUnknown : .internalError, "the answer of another node cannot be read")
    }
    try await apply(report, to: session, sink: sink)
    return report
  }

  private func sent(by session: isolated SQLSession) -> SentStatement {
    let profile =
      session.profile.flatMap { $0.changeCount == session.settings.changeCount ? $0 : nil }
      ?? SessionProfile(session.facts, session.settings)
    session.profile = profile
    let form = execution.statement.form ?? StatementForm.encoded(execution.statement, execution.bound)
    execution.statement.form = form
    var sent = SentStatement(
      login: profile.login, ownSettings: profile.ownSettings, form: form,
      parameters: execution.evaluation.parameters,
      characteristics: session.settings.currentCharacteristics, transactionTime: session.transaction?.startTime ?? 0,
      statementTime: session.statementTime)
    if execution.bound.runsRoutines, session.runningPortal?.clientText.utf8.count ?? 0 <= StatementCache.textBytesMax {
      if session.clientFacts.isEmpty { session.clientFacts = Self.askedFacts.dropLast().map { session.value(of: $0) } }
      sent.facts = session.clientFacts + [session.value(of: .query)]
    }
    return sent
  }

  private func apply(_ report: StatementReport, to session: isolated SQLSession, sink: any ResultSink)
    async throws(SQLError)
  {
    for taken in report.sequenceValues { session.sequenceValues.took(taken.value, of: taken.sequence) }
    session.recording.draws.add(report.draws)
    for (scan, count) in report.scans {
      session.registry.scans.count(scan, times: count, by: session.facts.processID, in: session.catalog)
    }
    if report.hasID { session.transaction?.noteShownID() }
    for (notice, severity) in report.notices { try await sink.notice(notice, severity: severity) }
    if let failure = report.failure { throw failure }
    for message in report.messages { try session.notify(channel: message.channel, payload: message.payload) }
    for (table, changes) in report.rowsChanged {
      session.transaction?.rowsChanged.change(table, default: RowChanges()) { $0 += changes }
    }
  }
}
