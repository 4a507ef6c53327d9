import Executor
import Expressions
import Plan
import Schema
import SessionState
import Values

// What needs no waiting: the messages around a statement, and the statement itself if it reads or writes a few rows whose tablet is led here. No
// task, no timer and no cancellation are needed for what is over before anything else can happen on this loop.

extension SQLSession {
  package nonisolated func bindAtOnce(
    portal: String, statement: String, parameters: [ArraySlice<UInt8>?], parameterFormats: [DataFormat],
    resultFormats: [DataFormat]
  ) -> Bool {
    assumeIsolated { session in
      guard session.dataPlane.catalogIsCurrent, session.prepared[statement]?.isLong != true else { return false }
      do throws(SQLError) {
        try session.makePortal(portal, of: statement, parameters, parameterFormats, resultFormats)
        return true
      } catch {
        return false
      }
    }
  }

  package nonisolated func describeAtOnce(portal name: String) -> [ResultColumn]?? {
    onOwnLoop(with: name) { session, name in
      guard let portal = session.portals[name], session.transaction?.phase != .failed else { return nil }
      return .some(portal.columns)
    }
  }

  package nonisolated func executeAtOnce(portal name: String, maxRows: Int, syncFollows: Bool) -> ImmediateResult? {
    assumeIsolated { session in
      guard maxRows == 0, !session.settings.clientEncoding.converts, let portal = session.portals[name],
        portal.rows == nil, !portal.isDone
      else { return nil }
      if session.declinedStatement.take() === portal.statement { return nil }
      return MeteredCall(of: portal, isLast: syncFollows, in: session).answer(in: session) {
        if let begun = session.beginBlock(portal) { return begun }
        guard session.transaction == nil ? syncFollows : session.transaction?.phase == .block else { return nil }
        return session.isReady(portal.statement) ? session.answer(portal) : nil
      }
    }
  }

  package nonisolated func queryAtOnce(_ sql: String) -> ImmediateResult? {
    onOwnLoop(with: sql) { session, sql in
      guard sql.utf8.count <= Self.shortTextBytesMax, !session.settings.clientEncoding.converts,
        session.settings.hasStandardStrings,
        session.transaction == nil || session.transaction?.phase == .block
      else { return nil }
      session.portals.close("")
      session.beginStatementTime()
      guard let statements = try? session.texts.statements(of: sql, in: session) else { return nil }
      if statements.count == 1, let portal = statements.first {
        let result = MeteredCall(of: portal, isLast: true, in: session).answer(in: session) {
          if let begun = session.beginBlock(portal) { return begun }
          guard session.isReady(portal.statement), (try? session.requireNotFailed(portal.statement)) != nil else {
            return nil
          }
          portal.columns = portal.statement.plan?.columns
          return session.answer(portal)
        }
        if let result {
          if session.transaction == nil { session.portals.drop() }
          return result
        }
      }
      session.declinedQuery = (sql, statements)
      return nil
    }
  }

  package nonisolated func syncAtOnce() -> Bool {
    onOwnLoop(with: ()) { session, _ in
      switch session.transaction?.phase {
      case nil:
        session.portals.drop()
        return true
      case .implicit: return session.endImplicitTransactionAtOnce()
      // A block goes on, and its portals with it.
      case .block, .failed: return true
      }
    }
  }

  package nonisolated func readyAtOnce() -> SessionReadiness? { onOwnLoop(with: ()) { session, _ in session.ready() } }

  package nonisolated func roundAtOnce(
    statement name: String, parameters: [ArraySlice<UInt8>?], parameterFormats: [DataFormat],
    resultFormats: [DataFormat]
  ) -> (result: ImmediateResult, readiness: SessionReadiness)? {
    assumeIsolated { session in
      // A row that cannot be converted would fail after its statement has run.
      guard !session.settings.clientEncoding.converts, let statement = session.prepared[name] else { return nil }
      let sentText = statement.lifted == nil ? nil : session.texts.unnamedText
      let call = MeteredCall(of: statement, sentText, session.prepared[commentOf: name], isLast: true, in: session)
      let result = call.answer(in: session) {
        session.transaction == nil
          ? try? session.lookUp(statement, name, parameters, parameterFormats, resultFormats)
          : try? session.answerInBlock(statement, name, parameters, parameterFormats, resultFormats)
      }
      return result.map { ($0, session.ready()) }
    }
  }

  private func answerInBlock(
    _ statement: CachedStatement, _ name: String, _ parameters: [ArraySlice<UInt8>?], _ parameterFormats: [DataFormat],
    _ resultFormats: [DataFormat]
  ) throws(SQLError) -> ImmediateResult? {
    guard transaction?.phase == .block, isReady(statement) else { return nil }
    let portal = try makePortal("", of: name, parameters, parameterFormats, resultFormats)
    let result = answer(portal)
    if result == nil { (declinedStatement, declinedBind) = (statement, (portal, parameters)) }
    return result
  }

  /// Whether the statement has a plan that may run at once, and the session may use it now.
  func isReady(_ statement: CachedStatement) -> Bool {
    guard statement.plan?.mayRunAtOnce == true, statement.statement.readTime == nil, readsThePresent,
      !settings.isHomeRegionOnly, settings.optimizes, transaction?.lockedNames.isEmpty != false
    else { return false }
    return isCurrent(statement)
  }

  private func lookUp(
    _ statement: CachedStatement, _ name: String, _ parameters: [ArraySlice<UInt8>?], _ parameterFormats: [DataFormat],
    _ resultFormats: [DataFormat]
  ) throws(SQLError) -> ImmediateResult? {
    guard statement.lifted == nil, let plan = statement.plan, !plan.writes, isReady(statement) else { return nil }
    try requireNotFailed(statement)
    messageCame(prepared[commentOf: name]?.sent ?? statement.text)
    let format = formatSettings
    let values = try plan.values(
      of: parameters, parameterFormats, named: name, format, settings.clientEncoding, now: statementTime)
    let columns = try plan.columns?.formatted(resultFormats)
    let context = evaluation(parameters: values)
    guard let query = quickPlan(plan, of: statement, context)?.leaderQuery,
      let attempt = query.attempt(context, in: catalog),
      let rows = rows(of: attempt, of: query)
    else {
      declinedStatement = statement
      return nil
    }
    countCommitWithoutTransaction()
    return ImmediateResult(
      rows: rows, columns: columns, settings: format, tag: CommandTag.select.tag(count: rows.count))
  }

  private func countCommitWithoutTransaction() {
    counts.commits += 1
    nextTransactionTime = nil
  }

  private var readsThePresent: Bool {
    readTime == nil && settings.stalenessMilliseconds == 0 && dataPlane.catalogIsCurrent
  }

  /// Runs a plain `BEGIN` outside of a block.
  private func beginBlock(_ portal: Portal) -> ImmediateResult? {
    guard transaction == nil, !advisoryLocks.areLost, portal.statement.statement.readTime == nil,
      case .transaction(.begin(let tag, let options)) = portal.statement.statement.syntax, options.isEmpty
    else { return nil }
    messageCame(portal.clientText)
    beginImplicitTransaction()
    transaction?.openBlock()
    portal.isDone = true
    return ImmediateResult(rows: [], columns: nil, settings: formatSettings, tag: tag)
  }

  /// Runs a query of a few rows, alone or in a block, or a block's write of a few.
  private func answer(_ portal: Portal) -> ImmediateResult? {
    do throws(SQLError) {
      messageCame(portal.clientText)
      let context = evaluation(parameters: portal.parameters)
      guard let bound = portal.statement.plan, let planned = quickPlan(bound, of: portal.statement, context) else {
        return nil
      }
      if let write = planned.writePlan { return try attempt(write, portal, context) }
      guard let query = planned.leaderQuery, let found = try rows(of: query, context) else { return nil }
      if transaction != nil {
        transaction?.noteStatement()
        // Another Execute of it has nothing left to yield.
        portal.rows = PortalRows(cursor: ListedRows([]), tagName: .select, count: nil, limits: nil)
      } else {
        countCommitWithoutTransaction()
      }
      return ImmediateResult(
        rows: found, columns: portal.columns, settings: formatSettings,
        tag: CommandTag.select.tag(count: found.count))
    } catch {
      return nil
    }
  }

  private func attempt(_ plan: WritePlan, _ portal: Portal, _ context: EvaluationContext) throws(SQLError)
    -> ImmediateResult?
  {
    guard let transaction, !settings.isReadOnly, portal.begunWrite == nil else { return nil }
    try requireNotFailed(portal.statement)
    guard try beginStatement(), let data = transaction.data, plan.fits(data) else { return nil }
    let step = step(of: plan, context)
    guard case .success(.send(let write)) = step, write.standsAlone(in: catalog), let result = data.attempt(write)
    else {
      portal.begunWrite = (plan, step)
      return nil
    }
    if let scan = plan.scan { count(scan) }
    transaction.noteQuery()
    transaction.noteAttemptToWrite()
    if result.affectedCount == 0, let whole = portal.statement.plan {
      transaction.noteWrite(of: result.returned.count, by: whole)
    }
    transaction.noteStatement()
    if plan.tag == .select {
      portal.rows = PortalRows(cursor: ListedRows([]), tagName: .select, count: nil, limits: nil)
    } else {
      portal.isDone = true
      transaction.rowsChanged[plan.table.id, default: RowChanges()].add(result.affectedCount, by: plan.tag)
    }
    return ImmediateResult(
      rows: result.returned, columns: portal.columns, settings: formatSettings,
      tag: plan.tag.tag(count: result.affectedCount))
  }

  private func rows(of query: LeaderQuery, _ context: EvaluationContext) throws(SQLError) -> [Row]? {
    guard let attempt = query.attempt(context, in: catalog),
      // What reads no table does not begin the transaction of a block.
      transaction == nil || attempt.tablet != nil, try beginStatement()
    else { return nil }
    return rows(of: attempt, of: query)
  }

  private func rows(of attempt: LeaderQuery.Attempt, of query: LeaderQuery) -> [Row]? {
    guard let rows = query.runAtOnce(attempt, by: dataPlane, in: transaction?.data) else { return nil }
    for scan in query.program.scans { count(scan) }
    return rows
  }

  /// Begins a statement of the block's transaction, if there is a block.
  /// - Returns: false where something has to be waited for.
  private func beginStatement() throws(SQLError) -> Bool {
    guard transaction != nil else { return true }
    if transaction?.data == nil {
      // The first query of a block begins the transaction, and above READ COMMITTED waits for a snapshot.
      guard settings.currentCharacteristics.level.isolation == .readCommitted else { return false }
      try beginData()
      transaction?.noteQuery()
    }
    // Other portals may have rows that have to be kept first (`Portals.keepRows`), and a snapshot may have to be waited for.
    guard let data = transaction?.data, !portals.hasRows,
      data.options.isolation == .readCommitted || data.hasSnapshot
    else { return false }
    data.beginStatement()
    return true
  }
}

extension StatementPlan {
  /// Whether it is a query or a write that needs no value from its session.
  fileprivate var mayRunAtOnce: Bool {
    switch body {
    case .select: !hasSessionSlots && changes.isEmpty
    case .insert, .change: slots.isEmpty && changes.isEmpty && !runsRoutines
    case .explain, .routine, .utility: false
    }
  }
}
