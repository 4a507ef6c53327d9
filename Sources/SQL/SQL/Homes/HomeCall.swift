import Executor
import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The rule that sends a client's statement to the node that leads its rows ("Homes" in the module's pages).
enum HomeCall {
  /// What triggers commonly record about their client. Only the last one changes.
  static let askedFacts: [SessionFact] = [.clientAddress, .clientPort, .query]

  private static let bytesMax = 1 << 20

  /// - Returns: nil, with nothing done, where the session has to run the statement.
  static func run(_ execution: Execution, of session: isolated SQLSession, sink: any ResultSink) async throws(SQLError)
    -> StatementReport?
  {
    guard let planned = execution.planned, let home = planned.homeKey, let tablet = tablet(of: execution, session)
    else { return nil }
    guard !session.dataPlane.leads(tablet) else {
      RoundTripMeter.current?.noteHome()
      return nil
    }
    let isAlone =
      session.runsAlone && session.transaction?.channels.isEmpty == true && session.transaction?.deferred == nil
    let key = HomeRecords.Key(statement: execution.statement.normalized.id, table: home.table, isAlone: isAlone)
    guard mayLeave(execution, session), let draws = session.sharedPlans.homes.draws(of: key) else { return nil }
    var statement = HomeStatement(
      sent(execution, by: session).encoded(), changing: home.table, in: tablet,
      catalogVersion: execution.statement.catalogVersion)
    statement.mayCommit = isAlone
    statement.draws = draws
    let data = try await session.beginWrites { [catalog = session.catalog, values = execution.executor.evaluation] in
      planned.keys(in: catalog, values)
    }
    let mark = data.mark()
    let outcome: HomeOutcome
    do throws(SQLError) { outcome = try await data.run(statement) } catch {
      // A function may have a handler for the deadlock, and meets it again here.
      guard error.state == .deadlockDetected, execution.plan.runsRoutines else { throw error }
      try await data.rollback(to: mark)
      return nil
    }
    session.sharedPlans.homes.note(outcome, of: key)
    guard case .answered(let answer) = outcome else { return nil }
    if answer.isCommitted { session.transaction?.data = nil }
    guard let report = try? StatementReport(decoding: answer.bytes) else {
      throw SQLError(
        answer.isCommitted ? .statementCompletionUnknown : .internalError, "the answer of another node cannot be read")
    }
    try await apply(report, to: session, sink: sink)
    return report
  }

  /// Whether the statement's rows are led by the node on which it runs.
  static func isAtHome(_ execution: Execution, _ session: isolated SQLSession) -> Bool {
    session.standIn != nil || tablet(of: execution, session).map(session.dataPlane.leads) == true
  }

  private static func tablet(of execution: Execution, _ session: isolated SQLSession) -> TabletID? {
    guard session.routines.frames.isEmpty, session.standIn == nil else { return nil }
    return execution.planned?.homeKey?.tablet(in: session.catalog, execution.executor.evaluation)
  }

  /// Whether its text is all of the statement, and the session has nothing that the statement could meet and a stand-in lacks.
  private static func mayLeave(_ execution: Execution, _ session: isolated SQLSession) -> Bool {
    let statement = execution.statement
    guard let transaction = session.transaction, let portal = session.runningPortal else { return false }
    return (portal.statement === statement || statement.isOfSQL) && !session.place.isPart
      && statement.statement.text.utf8.count <= StatementCache.textBytesMax
      && execution.executor.evaluation.parameters.sizeEstimate <= bytesMax
      && session.temporarySchema == nil && session.seededRandom == nil && session.facts.author == .client
      && !session.settings.isReadOnly && session.readTime == nil
      && session.portals.allSatisfy { $0.value === portal || $0.value.isDone }
      && transaction.deferred?.events.hasModes != true && transaction.statistics == nil
      // A function among its slots may have changed the settings under which it was bound.
      && statement.settingsGeneration == session.planGeneration && !statement.keepsOldLiterals
  }

  private static func sent(_ execution: Execution, by session: isolated SQLSession) -> SentStatement {
    let profile =
      session.profile.flatMap { $0.changeCount == session.settings.changeCount ? $0 : nil }
      ?? SessionProfile(session.facts, session.settings)
    session.profile = profile
    let form = execution.statement.form ?? StatementForm.encoded(execution.statement, execution.plan)
    execution.statement.form = form
    var sent = SentStatement(
      login: profile.login, ownSettings: profile.ownSettings, form: form,
      parameters: execution.executor.evaluation.parameters,
      characteristics: session.settings.currentCharacteristics, transactionTime: session.transaction?.startTime ?? 0,
      statementTime: session.statementTime)
    if execution.plan.runsRoutines, session.runningPortal?.clientText.utf8.count ?? 0 <= StatementCache.textBytesMax {
      if session.clientFacts.isEmpty { session.clientFacts = askedFacts.dropLast().map { session.value(of: $0) } }
      sent.facts = session.clientFacts + [session.value(of: .query)]
    }
    return sent
  }

  private static func apply(_ report: StatementReport, to session: isolated SQLSession, sink: any ResultSink)
    async throws(SQLError)
  {
    for taken in report.sequenceValues { session.sequenceValues.took(taken.value, of: taken.sequence) }
    for (scan, count) in report.scans {
      session.registry.scans.count(scan, times: count, by: session.facts.processID, in: session.catalog)
    }
    if report.hasID { session.transaction?.hasShownID = true }
    for (notice, severity) in report.notices { try await sink.notice(notice, severity: severity) }
    if let failure = report.failure { throw failure }
    for message in report.messages { try session.notify(channel: message.channel, payload: message.payload) }
    for (table, changes) in report.rowsChanged {
      session.transaction?.rowsChanged[table, default: RowChanges()] += changes
    }
  }
}
