import Schema
import Values

// What needs no waiting: the messages around a query, and the query itself if it reads a few rows whose tablet is led here. No
// task, no timer and no cancellation are needed for what is over before anything else can happen on this loop.

extension SQLSession {
  package nonisolated func bindAtOnce(
    portal: String, statement: String, parameters: [ArraySlice<UInt8>?], parameterFormats: [DataFormat],
    resultFormats: [DataFormat]
  ) -> Bool {
    assumeIsolated { session in
      guard session.dataPlane.catalogIsCurrent else { return false }
      do throws(SQLError) {
        try session.makePortal(portal, of: statement, parameters, parameterFormats, resultFormats)
        return true
      } catch {
        return false
      }
    }
  }

  package nonisolated func describeAtOnce(portal name: String) -> [ResultColumn]?? {
    assumeIsolated { session in
      guard let portal = session.portals[name], session.transaction?.phase != .failed else { return nil }
      return .some(portal.columns)
    }
  }

  package nonisolated func executeAtOnce(portal name: String, maxRows: Int, syncFollows: Bool) -> ImmediateResult? {
    assumeIsolated { session in
      guard maxRows == 0, let portal = session.portals[name], portal.rows == nil, !portal.isDone else { return nil }
      return session.beginBlock(portal) ?? session.answer(portal, isLast: syncFollows)
    }
  }

  package nonisolated func syncAtOnce() -> Bool {
    assumeIsolated { session in
      switch session.transaction?.phase {
      case nil:
        session.dropPortals()
        return true
      case .implicit: return session.endImplicitTransactionAtOnce()
      // A block goes on, and its portals with it.
      case .block, .failed: return true
      }
    }
  }

  package nonisolated func readyAtOnce() -> SessionReadiness? { assumeIsolated { $0.ready() } }

  package nonisolated func lookUpAtOnce(
    statement name: String, parameters: [ArraySlice<UInt8>?], parameterFormats: [DataFormat],
    resultFormats: [DataFormat]
  ) -> ImmediateResult? {
    assumeIsolated { try? $0.lookUp(name, parameters, parameterFormats, resultFormats) }
  }

  private func lookUp(
    _ name: String, _ parameters: [ArraySlice<UInt8>?], _ parameterFormats: [DataFormat], _ resultFormats: [DataFormat]
  ) throws(SQLError) -> ImmediateResult? {
    guard transaction == nil, let statement = prepared[name], readsThePresent,
      case .lookup(let lookup)? = statement.briefPlan(
        catalogVersion: catalog.version, viewOf: nil, settingsGeneration: settings.generation),
      let plan = statement.plan
    else { return nil }
    try requireNotFailed(statement)
    messageCame(statement.text)
    let format = formatSettings
    let values = try plan.values(of: parameters, parameterFormats, named: name, format, now: statementTime)
    guard let columns = try plan.columns?.formatted(resultFormats), let read = try lookup.read(values),
      let rows = dataPlane.readAtOnce(read)
    else { return nil }
    counts.commits += 1
    activity.becameIdle(.idle, at: clock.wallMicroseconds(), counts)
    return ImmediateResult(rows: rows, columns: columns, settings: format, tag: rows.isEmpty ? "SELECT 0" : "SELECT 1")
  }

  private var readsThePresent: Bool {
    readTime == nil && settings.stalenessMilliseconds == 0 && dataPlane.catalogIsCurrent
  }

  /// Runs a plain `BEGIN` outside of a block.
  private func beginBlock(_ portal: Portal) -> ImmediateResult? {
    guard transaction == nil, !advisoryLocks.areLost, portal.statement.statement.readTime == nil,
      case .transaction(.begin(let tag, let options)) = portal.statement.statement.syntax, options.isEmpty
    else { return nil }
    messageCame(portal.statement.text)
    beginImplicitTransaction()
    transaction?.phase = .block
    portal.isDone = true
    return ImmediateResult(rows: [], columns: [], settings: formatSettings, tag: tag)
  }

  /// Runs a query of a few rows, alone or in a block.
  private func answer(_ portal: Portal, isLast: Bool) -> ImmediateResult? {
    guard transaction == nil ? isLast : transaction?.phase == .block, readsThePresent else { return nil }
    let data = transaction?.data
    guard
      let plan = portal.statement.briefPlan(
        catalogVersion: catalog.version, viewOf: data?.seesOwnCatalog == true ? data?.id : nil,
        settingsGeneration: settings.generation)
    else { return nil }
    do throws(SQLError) {
      messageCame(portal.statement.text)
      guard let found = try rows(of: plan, portal) else { return nil }
      if transaction != nil {
        transaction?.statementCount += 1
        // Another Execute of it has nothing left to yield.
        portal.rows = PortalRows(cursor: ListCursor([]), tagName: .select, count: nil, memory: nil)
      } else {
        counts.commits += 1
      }
      return ImmediateResult(
        rows: found, columns: portal.columns ?? [], settings: formatSettings,
        tag: CommandTag.select.tag(count: found.count))
    } catch {
      return nil
    }
  }

  private func rows(of plan: BriefPlan, _ portal: Portal) throws(SQLError) -> [Row]? {
    switch plan {
    case .lookup(let lookup):
      guard let read = try lookup.read(portal.parameters) else { return transaction == nil ? [] : nil }
      guard try beginReading() else { return nil }
      return if let data = transaction?.data { data.readAtOnce(read) } else { dataPlane.readAtOnce(read) }
    case .query(let plan):
      // What reads no table does not begin the transaction of a block.
      if transaction != nil, case .nothing = plan.source { return nil }
      // Above READ COMMITTED it has to be a transaction.
      guard transaction != nil || settings.currentCharacteristics.level.isolation == .readCommitted,
        try beginReading()
      else { return nil }
      var executor = executor(parameters: portal.parameters)
      executor.transaction = transaction?.data
      let found = executor.rowsAtOnce(plan)
      portal.isLong = found == nil
      return found
    }
  }

  /// Begins a statement of the block's transaction, if there is a block.
  /// - Returns: false where something has to be waited for.
  private func beginReading() throws(SQLError) -> Bool {
    guard transaction != nil else { return true }
    if transaction?.data == nil {
      // The first query of a block begins the transaction, and above READ COMMITTED waits for a snapshot.
      guard settings.currentCharacteristics.level.isolation == .readCommitted else { return false }
      try beginData()
      transaction?.hasQueried = true
    }
    // Other portals may have rows that have to be kept first (`keepOpenRows`), and a snapshot may have to be waited for.
    guard let data = transaction?.data, portals.count == 1, data.options.isolation == .readCommitted || data.hasSnapshot
    else { return false }
    data.beginStatement()
    return true
  }
}
