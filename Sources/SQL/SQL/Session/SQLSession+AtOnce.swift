import Executor
import Expressions
import Plan
import Schema
import SessionState
import Values

// What needs no waiting: a statement that reads or writes a few rows whose tablet is led here. No task, no timer and no cancellation are
// needed for what is over before anything else can happen on this loop.

extension SQLSession {
  package nonisolated func roundAtOnce(_ round: Round) -> RoundOutcome {
    onOwnLoop(with: round) { session, round in
      guard session.dataPlane.catalogIsCurrent, let statement = session.prepared[round.statement], !statement.isLong,
        let portal = try? session.makePortal(
          "", of: statement, named: round.statement, round.parameters, round.parameterFormats, round.resultFormats)
      else { return .unbound }
      return session.answer(portal, isLast: round.syncFollows).map(RoundOutcome.answered)
        ?? .bound(columns: portal.columns)
    }
  }

  package nonisolated func queryAtOnce(_ sql: String) -> ImmediateResult? {
    onOwnLoop(with: sql) { session, sql in
      guard sql.utf8.count <= Self.shortTextBytesMax, session.settings.hasStandardStrings,
        session.transaction == nil || session.transaction?.phase == .block
      else { return nil }
      session.portals.close("")
      session.beginStatementTime()
      guard let statements = try? session.texts.statements(of: sql, in: session) else { return nil }
      if statements.count == 1, let portal = statements.first, (try? session.requireNotFailed(portal.statement)) != nil
      {
        portal.columns = portal.statement.plan?.columns
        if let result = session.answer(portal, isLast: true) { return result }
      }
      session.declinedQuery = (sql, statements)
      return nil
    }
  }

  /// - Parameter isLast: whether the client's query or its Sync ends an implicit transaction behind this statement.
  private func answer(_ portal: Portal, isLast: Bool) -> ImmediateResult? {
    // A row that cannot be converted would fail after its statement has run.
    guard !settings.convertsText else { return nil }
    var result: ImmediateResult?
    if let tag = tagOfPlainBegin(portal.statement) {
      result = MeteredCall(of: portal, isLast: isLast, in: self).answer(in: self) { beginBlock(portal, tag: tag) }
    } else if transaction == nil ? isLast && portal.statement.plan?.writes == false : transaction?.phase == .block,
      isReady(portal.statement)
    {
      result = MeteredCall(of: portal, isLast: isLast, in: self).answer(in: self) { run(portal) }
    }
    guard result != nil, isLast else { return result }
    if transaction == nil { portals.drop() }
    result?.readiness = ready()
    return result
  }

  /// Whether the statement has a plan that may run at once, and the session may use it now.
  private func isReady(_ statement: CachedStatement) -> Bool {
    guard statement.plan?.mayRunAtOnce == true, statement.statement.readTime == nil, readsThePresent,
      !settings.isHomeRegionOnly, settings.optimizes, transaction?.lockedNames.isEmpty != false
    else { return false }
    return isCurrent(statement)
  }

  private var readsThePresent: Bool {
    readTime == nil && settings.stalenessMilliseconds == 0 && dataPlane.catalogIsCurrent
  }

  /// Nil for any other statement than a `BEGIN` without options, outside of a transaction.
  private func tagOfPlainBegin(_ statement: CachedStatement) -> String? {
    guard statement.kind == .transaction, transaction == nil, statement.statement.readTime == nil,
      case .transaction(.begin(let tag, let options)) = statement.statement.syntax, options.isEmpty
    else { return nil }
    return tag
  }

  private func beginBlock(_ portal: Portal, tag: String) -> ImmediateResult {
    messageCame(portal.clientText)
    beginImplicitTransaction()
    transaction?.openBlock()
    portal.isDone = true
    return ImmediateResult(rows: [], columns: nil, settings: formatSettings, tag: tag)
  }

  /// Runs a query of a few rows, alone or in a block, or a block's write of a few.
  private func run(_ portal: Portal) -> ImmediateResult? {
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
        counts.commits += 1
        nextTransactionTime = nil
      }
      return ImmediateResult(
        rows: found, columns: portal.columns, settings: context.settings,
        tag: CommandTag.select.tag(count: found.count))
    } catch {
      return nil
    }
  }

  private func attempt(_ plan: WritePlan, _ portal: Portal, _ context: EvaluationContext) throws(SQLError)
    -> ImmediateResult?
  {
    guard let transaction, !settings.isReadOnly else { return nil }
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
    if portal.columns == nil {
      portal.isDone = true
    } else {
      portal.rows = PortalRows(cursor: ListedRows([]), tagName: plan.tag, count: nil, limits: nil)
    }
    if plan.tag != .select {
      transaction.rowsChanged.change(plan.table.id, default: RowChanges()) {
        $0.add(result.affectedCount, by: plan.tag)
      }
    }
    return ImmediateResult(
      rows: result.returned, columns: portal.columns, settings: context.settings,
      tag: plan.tag.tag(count: result.affectedCount))
  }

  private func rows(of query: LeaderQuery, _ context: EvaluationContext) throws(SQLError) -> [Row]? {
    guard let attempt = query.attempt(context, in: catalog),
      // What reads no table does not begin the transaction of a block.
      transaction == nil || attempt.tablet != nil, try beginStatement(),
      let rows = query.runAtOnce(attempt, by: dataPlane, in: transaction?.data)
    else { return nil }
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
