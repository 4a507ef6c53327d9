import Runtime
import SessionState
import Syntax
import Traces
import Values

/// Serves a session's requests, one at a time.
///
/// A request runs within the call of `begin` until it has to wait. The rest of its statement runs in a `StatementTask`. When that task
/// has ended, the loop goes on with the next statement of the request. An error fails the session's transaction.
final class RequestRun: @unchecked Sendable {
  // `@unchecked`: only the session's loop uses it.

  /// The statements of a simple query that have not begun.
  private(set) var laterStatements: ArraySlice<Portal> = []
  /// Set from a request's first wait until its end.
  private var pending: (request: SessionRequest, requester: Requester)?
  private var reply = SessionReply.sync
  private var statementCount = 0
  private var call: PortalRun?
  private var task: StatementTask?
  /// Only the first request of each statement waits for admission.
  private var isAdmitted = false
  /// It pays for all that the session's requests allocate. The first request opens it.
  private(set) var heap: HeapAccount?

  /// The portal whose statement runs.
  var portal: Portal? { call?.portal }

  /// - Returns: nil where the requester's `resume` gets the end.
  func begin(_ request: SessionRequest, for requester: Requester, in session: isolated SQLSession) -> SessionReply? {
    precondition(pending == nil && call == nil, "a request begins before the last one has ended")
    if heap == nil { heap = session.openHeapAccount() }
    return heap.charging { admit(request, requester, session) }
  }

  private func admit(_ request: SessionRequest, _ requester: Requester, _ session: isolated SQLSession) -> SessionReply?
  {
    if !isAdmitted, requester.needsAdmission, request.beginsStatement {
      guard session.isAdmittedNow else {
        awaitAdmission(of: request, requester, session)
        return nil
      }
      isAdmitted = true
    }
    do throws(SQLError) {
      return try proceed(request, requester, after: try start(request, requester, session), session)
    } catch {
      fail(request, requester, with: error, session)
      return nil
    }
  }

  // MARK: The requests

  private func start(_ request: SessionRequest, _ requester: Requester, _ session: isolated SQLSession)
    throws(SQLError) -> Wait?
  {
    switch request {
    case .query(let sql):
      isAdmitted = false
      reply = .query
      return try startQuery(sql, requester.sink, session)
    case .parse(let name, let sql, let types):
      reply = .parse
      return try StatementPreparation(of: sql, as: name, in: session).begin(parameterTypes: types, session)
    case .bind(let bind):
      reply = .bind
      return try PortalBinding.begin(bind, in: session)
    case .describeStatement(let name):
      return try Descriptions.describe(statement: name, in: session) { self.reply = .describeStatement($0) }
    case .describePortal(let name):
      reply = .describePortal(try Descriptions.columns(ofPortal: name, in: session))
      return nil
    case .execute(let name, let maxRows, let syncFollows):
      isAdmitted = false
      return try startExecute(name, maxRows: maxRows, syncFollows: syncFollows, requester, session)
    case .closeStatement(let name):
      reply = .close
      session.forget(statement: name)
      return nil
    case .closePortal(let name):
      reply = .close
      session.portals.close(name)
      return nil
    case .sync:
      isAdmitted = false
      reply = .sync
      session.nextTransactionTime = nil
      // A block goes on, and its portals with it.
      if session.transaction == nil { session.portals.drop() }
      return session.commitImplicitTransaction()
    case .functionCall(let call):
      isAdmitted = false
      reply = .functionCall(nil)
      return try FunctionCallRun.begin(call, in: session) { self.reply = .functionCall($0) }
    }
  }

  private func startQuery(_ sent: String, _ sink: any ResultSink, _ session: isolated SQLSession) throws(SQLError)
    -> Wait?
  {
    let sql = session.standardText(sent)
    session.portals.close("")
    session.messageCame(sql)
    if session.isReplicationCommand(sent) { return try session.runReplicationCommand(sent, sink: sink) }
    guard sql.utf8.count > ParsedScript.shortTextBytesMax else {
      queue(try session.texts.statements(of: sql, in: session), sink)
      return nil
    }
    return Wait { () throws(SQLError) in
      self.queue(session.statements(of: try await session.script(ofAnyLength: sql), long: sql), sink)
      return nil
    }
  }

  private func queue(_ statements: [Portal], _ sink: any ResultSink) {
    laterStatements = statements[...]
    statementCount = statements.count
    if statements.isEmpty { sink.emptyQuery() }
  }

  private func startExecute(
    _ name: String, maxRows: Int, syncFollows: Bool, _ requester: Requester, _ session: isolated SQLSession
  ) throws(SQLError) -> Wait? {
    guard let portal = session.portals[name] else {
      // A failure drops the portals of its transaction.
      throw session.transaction?.phase == .failed ? SQLSession.abortedTransaction : SQLSession.noPortal(name)
    }
    reply = .execute(.empty)
    if portal.statement.isEmpty { return nil }
    session.messageCame(portal.clientText)
    if portal.isDone { throw SQLError(.objectNotInPrerequisiteState, "portal \"\(name)\" cannot be run") }
    session.place = StatementPlace(isAlone: session.transaction == nil, isLast: syncFollows)
    return try beginCall(of: portal, execute: (name, maxRows > 0 ? maxRows : .max), requester, session)
  }

  // MARK: Statements

  /// - Parameter execute: nil for a statement of a simple query.
  private func beginCall(
    of portal: Portal, execute: (name: String, rowsMax: Int)?, _ requester: Requester, _ session: isolated SQLSession
  ) throws(SQLError) -> Wait? {
    let meter = MeteredCall(of: portal, isLast: session.place.isLast, for: requester, in: session)
    let sink = session.recording.willCall(portal, execute: execute, for: requester.sink, in: session)
    let run = PortalRun(portal, rowsMax: execute?.rowsMax, sink: sink, meter: meter)
    call = run
    do throws(SQLError) {
      return try meter.measuring { () throws(SQLError) in try run.begin(session) }
    } catch {
      throw session.shown(error)
    }
  }

  /// Runs the statements that are left, until one of them has to wait.
  private func proceed(
    _ request: SessionRequest, _ requester: Requester, after first: Wait?, _ session: isolated SQLSession
  ) throws(SQLError) -> SessionReply? {
    var wait = first
    while wait == nil {
      if let run = call.take() {
        run.meter?.end(of: run.portal, in: session, rows: run.rowCount)
        session.recording.note(.succeeded(run.outcome), in: session)
        if case .execute = reply { return .execute(run.outcome) }
      }
      guard case .query = reply else { return exchange(&reply, with: .sync) }
      if laterStatements.isEmpty {
        endQuery(session)
        return .query
      }
      let portal = laterStatements.removeFirst()
      session.place = StatementPlace(isAlone: statementCount == 1, isLast: laterStatements.isEmpty)
      wait = try beginCall(of: portal, execute: nil, requester, session)
    }
    if let wait { startTask(for: wait, request, requester, session) }
    return nil
  }

  private func endQuery(_ session: isolated SQLSession) {
    laterStatements = []
    session.nextTransactionTime = nil
  }

  // MARK: Waiting

  private func startTask(
    for wait: Wait, _ request: SessionRequest, _ requester: Requester, _ session: isolated SQLSession
  ) {
    pending = (request, requester)
    let ended: StatementTask.Ending = { session, failure in self.taskEnded(failure, session) }
    if let meter = call?.meter {
      task = meter.startTask(for: wait, in: session, then: ended)
    } else if case .query(let sql) = request {
      // A stream of changes has no end.
      task = StatementTask(for: wait, isTimed: !session.isReplicationCommand(sql), in: nil, of: session, then: ended)
    } else {
      let span = if case .sync = request { session.trace?.spanOfTransaction } else { TraceSpan?.none }
      task = StatementTask(for: wait, in: span, of: session, then: ended)
    }
  }

  private func taskEnded(_ failure: SQLError?, _ session: isolated SQLSession) {
    guard let (request, requester) = pending.take(), let task = task.take() else {
      preconditionFailure("a task ends without its request")
    }
    do throws(SQLError) {
      try task.end(with: failure, in: session)
      let reply = try heap.charging { () throws(SQLError) in try proceed(request, requester, after: nil, session) }
      if let reply { requester.resume(.success(reply)) }
    } catch {
      fail(request, requester, with: error, session)
    }
  }

  private func awaitAdmission(of request: SessionRequest, _ requester: Requester, _ session: isolated SQLSession) {
    pending = (request, requester)
    session.spawn { session in
      let refusal = await session.awaitAdmission(of: request)
      session.afterTask { session in
        self.pending = nil
        if let refusal { return self.fail(request, requester, with: refusal, session) }
        self.isAdmitted = true
        if let reply = self.begin(request, for: requester, in: session) { requester.resume(.success(reply)) }
      }
    }
  }

  // MARK: Errors

  /// Runs in the task of the statement that has failed, so its timeout and a cancel request also stop a replay.
  /// - Throws: what the client is to get.
  func recover(from error: SQLError, _ session: isolated SQLSession) async throws(SQLError) {
    guard call != nil || pending?.request == .sync else { throw error }
    let failed = call
    defer { call = call ?? failed }
    try await Replay.hide(error, in: session, activate: { call = $0 }) { portal throws(SQLError) in
      guard let failed, let portal else { return try await session.commitImplicitTransaction()?.finish() ?? () }
      let again = failed.repeated(with: portal)
      call = again
      try await again.begin(session)?.finish()
    }
  }

  /// The rollback gets a task of its own, as the statement's task may be cancelled.
  private func fail(
    _ request: SessionRequest, _ requester: Requester, with error: SQLError, _ session: isolated SQLSession
  ) {
    let located = comment(of: request, session)?.located(error) ?? error
    if let run = call.take() { run.meter?.end(of: run.portal, in: session, rows: 0, failure: error.state) }
    session.recording.note(.failed(error), in: session)
    if case .query = request { endQuery(session) }
    // A Bind that follows must not run the statement before.
    if case .parse("", _, _) = request { session.forget(statement: "") }
    pending = (request, requester)
    session.spawn { session in
      await session.fail(with: error)
      session.afterTask { _ in
        self.pending = nil
        requester.resume(.failure(located))
      }
    }
  }

  /// The session has cut this comment off the client's text, so the position of an error lacks it.
  private func comment(of request: SessionRequest, _ session: isolated SQLSession) -> TraceComment? {
    switch request {
    case .query(let sql), .parse(_, let sql, _): TraceComment(in: session.standardText(sql))
    case .bind(let bind): session.prepared[commentOf: bind.statement]
    case .describeStatement(let name): session.prepared[commentOf: name]
    case .execute(let name, _, _): (portal ?? session.portals[name])?.comment
    case .describePortal, .closeStatement, .closePortal, .sync, .functionCall: nil
    }
  }
}

extension SessionRequest {
  /// Whether it may be the first request of a statement.
  fileprivate var beginsStatement: Bool {
    switch self {
    case .query, .parse, .bind, .execute, .functionCall: true
    case .describeStatement, .describePortal, .closeStatement, .closePortal, .sync: false
    }
  }
}
