import Executor
import Expressions
import Keys
import Plan
import Runtime
import Schema
import SessionState
import Syntax
import Values

// The extended query protocol. An error in any of its messages fails the transaction, as one of a statement does.

extension SQLSession {
  package func parse(name: String, sql: String, parameterTypes: [UInt32]) async throws(SQLError) {
    let sql = standardText(sql)
    let comment = TraceComment(in: sql)
    do throws(SQLError) {
      try await parsePrepared(name: name, sql: comment?.text ?? sql, parameterTypes: parameterTypes)
      comment?.preparation = (clock.monotonicNanoseconds(), settings.traceParent)
      prepared[commentOf: name] = comment
    } catch {
      // A Bind that follows must not run the statement before.
      if name.isEmpty { close(statement: name) }
      await fail(with: error)
      throw comment?.located(error) ?? error
    }
  }

  private func parsePrepared(name: String, sql: String, parameterTypes: [UInt32]) async throws(SQLError) {
    if !name.isEmpty, prepared[name] != nil {
      throw SQLError(.duplicatePreparedStatement, "prepared statement \"\(name)\" already exists")
    }
    if name.isEmpty, parameterTypes.isEmpty, try texts.prepareLifted(sql, in: self) { return }
    var given: [SQLType] = []
    for oid in parameterTypes {
      if oid == 0 {
        given.append(.unknown)
      } else if let type = SQLType(oid: oid), type.representation != .none {
        given.append(type)
      } else if let domain = catalog.tables[TableID(oid)]?.domain {
        // A cast to the domain, or a column of it, applies its rules.
        given.append(domain.type)
      } else {
        throw .unsupported(
          "the parameter type with OID \(oid)", hint: "Send the parameter as text, without a type.")
      }
    }
    let statement: CachedStatement
    let long = try await scriptIfLong(sql)
    if long == nil, given.allSatisfy({ $0.kind == .unknown }), let known = try soleCachedStatement(of: sql) {
      // Unnamed statements of pgbench and its like come with the same text again and again.
      statement = known
    } else {
      let script = if let long { long } else { try SQLParser.parse(sql) }
      guard script.statements.count <= 1 else {
        throw SQLError(.syntaxError, "cannot insert multiple commands into a prepared statement")
      }
      let parsed =
        script.statements.first
        ?? ParsedScript.Statement(syntax: .unsupported("", hint: nil), text: "", parameterCount: 0)
      statement = CachedStatement(parsed, text: sql, given: given)
    }
    statement.isOfParse = true
    try requireNotFailed(statement)
    if !statement.isEmpty {
      try await requireCurrentCatalogInTask(for: statement)
      _ = try await plan(ofAnyLength: statement)
    }
    try store(statement, as: name)
  }

  private func soleCachedStatement(of sql: String) throws(SQLError) -> CachedStatement? {
    let statements = try texts.cachedStatements(of: sql, in: self)
    guard statements.count <= 1 else {
      throw SQLError(.syntaxError, "cannot insert multiple commands into a prepared statement")
    }
    return statements.first
  }

  func store(_ statement: CachedStatement, as name: String) throws(SQLError) {
    guard prepared[name] != nil || prepared.count < limits.preparedStatementsMax else {
      throw SQLError(
        .insufficientResources, "too many prepared statements (\(limits.preparedStatementsMax))",
        hint: "DEALLOCATE those that are not needed any more.")
    }
    try requireRoom(for: "The prepared statement", statement.sizeEstimate)
    statement.isPrepared = true
    statement.preparedAt = statementTime
    prepared[name] = statement
  }

  package func bind(
    portal: String, statement name: String, parameters: [ArraySlice<UInt8>?], parameterFormats: [DataFormat],
    resultFormats: [DataFormat]
  ) async throws(SQLError) {
    do throws(SQLError) {
      var long: StatementPlan?
      if let statement = prepared[name] {
        try await requireCurrentCatalogInTask(for: statement)
        long = try await planIfLong(statement)
      }
      try makePortal(portal, of: prepared[name], named: name, parameters, parameterFormats, resultFormats, long: long)
    } catch {
      await fail(with: error)
      throw prepared[commentOf: name]?.located(error) ?? error
    }
  }

  /// - Parameter long: what `planIfLong` has just returned.
  @discardableResult
  func makePortal(
    _ portal: String, of found: CachedStatement?, named name: String, _ parameters: [ArraySlice<UInt8>?],
    _ parameterFormats: [DataFormat],
    _ resultFormats: [DataFormat], long: StatementPlan? = nil
  ) throws(SQLError) -> Portal {
    let (statement, lifted) = try texts.preparedStatement(found, named: name, in: self)
    try requireNotFailed(statement)
    if !portal.isEmpty, portals[portal] != nil {
      throw SQLError(.duplicateCursor, "cursor \"\(portal)\" already exists")
    }
    try portals.requireRoom(for: portal)
    if statement.isEmpty {
      let empty = Portal(statement: statement, parameters: [], columns: nil)
      portals.add(empty, as: portal, at: statementTime)
      return empty
    }
    let plan = if let long { long } else { try plan(of: statement) }
    let values = try plan.values(
      of: parameters, parameterFormats, named: name, formatSettings, settings.clientEncoding, now: fixTransactionTime(),
      lifted: lifted?.values)
    let memory = try memory(for: parameters)
    let columns = try columns(of: statement, plan)?.formatted(resultFormats)
    let made = Portal(statement: statement, parameters: values, columns: columns)
    (made.parameterMemory, made.sentText, made.comment) = (memory, lifted?.sql, prepared[commentOf: name])
    portals.add(made, as: portal, at: statementTime)
    return made
  }

  /// - Returns: nil where they take little.
  private func memory(for parameters: [ArraySlice<UInt8>?]) throws(SQLError) -> MemoryShare? {
    let bytes = parameters.reduce(0) { $0 + ($1?.count ?? 0) }
    guard bytes > 64 << 10 else { return nil }
    let memory = MemoryShare(of: limits.execution.memory)
    guard memory.holds(bytes) else { throw .tooMuchMemory("The statement with its parameters", memory) }
    return memory
  }

  /// What a statement yields; FETCH yields what its cursor does, and EXECUTE what its prepared statement does.
  private func columns(of statement: CachedStatement, _ plan: StatementPlan) throws(SQLError) -> [ResultColumn]? {
    switch statement.statement.syntax {
    case .fetch(let fetch) where !fetch.isMove: return try portals[fetch.cursor]?.columns?.formatted([.text])
    case .execute(let name, _):
      guard let inner = prepared[name], !inner.isEmpty else { return nil }
      return try self.plan(of: inner).columns
    default: return plan.columns
    }
  }

  package func describe(statement name: String) async throws(SQLError) -> StatementDescription {
    do throws(SQLError) {
      if let statement = prepared[name] { try await requireCurrentCatalogInTask(for: statement) }
      let (statement, lifted) = try texts.preparedStatement(prepared[name], named: name, in: self)
      if statement.isEmpty { return StatementDescription(parameterTypes: [], columns: nil) }
      let plan = try await plan(ofAnyLength: statement)
      let columns = try columns(of: statement, plan)
      if columns != nil { try requireNotFailed(statement) }
      return StatementDescription(
        parameterTypes: lifted == nil ? plan.shownParameterTypes : [],
        columns: columns)
    } catch {
      await fail(with: error)
      throw prepared[commentOf: name]?.located(error) ?? error
    }
  }

  package func describe(portal name: String) async throws(SQLError) -> [ResultColumn]? {
    do throws(SQLError) {
      guard let portal = portals[name] else { throw Self.noPortal(name) }
      if portal.columns != nil { try requireNotFailed(portal.statement) }
      return portal.columns
    } catch {
      await fail(with: error)
      throw error
    }
  }

  package func execute(
    portal name: String, maxRows: Int, syncFollows: Bool, sink: any ResultSink
  ) async throws(SQLError) -> ExecuteOutcome {
    let portal = portals[name]
    do throws(SQLError) {
      guard let portal else {
        // A failure drops the portals of its transaction.
        throw transaction?.phase == .failed ? Self.abortedTransaction : Self.noPortal(name)
      }
      if portal.statement.isEmpty { return .empty }
      messageCame(portal.clientText)
      if portal.isDone {
        throw SQLError(
          .objectNotInPrerequisiteState, "portal \"\(name)\" cannot be run")
      }
      place = StatementPlace(isAlone: transaction == nil, isLast: syncFollows)
      current = .portal(portal)
      defer { current = nil }
      func rows(_ outcome: ExecuteOutcome) -> Int {
        if case .complete(let tag) = outcome { CommandTag.count(in: tag) } else { maxRows }
      }
      let call = MeteredCall(of: portal, isLast: syncFollows, in: self)
      return try await call.run(in: self, rows: rows) { session throws(SQLError) in
        try await session.execute(maxRows: maxRows, sink: sink)
      }
    } catch {
      await fail(with: error)
      throw portal?.comment?.located(error) ?? error
    }
  }

  private func execute(maxRows: Int, sink: any ResultSink) async throws(SQLError) -> ExecuteOutcome {
    guard case .portal(let portal) = current else { throw SQLError(.internalError, "no portal to run") }
    try requireNotFailed(portal.statement)
    if portal.rows == nil, let tag = try await start(portal, sink: sink) { return .complete(tag: tag) }
    guard let rows = portal.rows else { throw SQLError(.internalError, "a portal without rows") }
    // FETCH moves its cursor all the way, however few of its rows the client asks for.
    if maxRows > 0, rows.tagName == .fetch { try await rows.keepAll() }
    let limit = maxRows > 0 ? maxRows : .max
    var sent = 0
    while sent < limit {
      guard let batch = try await portal.take(limit - sent) else {
        return .complete(tag: rows.tagName.tag(count: rows.takenCount == sent ? rows.count ?? sent : sent))
      }
      sent += batch.count
      try await sink.rows(batch, columns: portal.columns ?? [], settings: formatSettings)
    }
    return .suspended
  }

  /// Executes the portal's statement up to its first rows. A statement that writes runs to its end.
  /// - Returns: the command tag of a statement that yields no rows.
  func start(_ portal: Portal, sink: any ResultSink) async throws(SQLError) -> String? {
    portal.isStarted = true
    if !dataPlane.catalogIsCurrent { try await requireCurrentCatalog(for: portal.statement) }
    let long = portal.statement.isLong ? try await planIfLong(portal.statement) : nil
    var execution = try begin(portal.statement, as: long, parameters: portal.parameters)
    if portal.sentText != nil,
      !mayUseLiftedPlans || !isCurrent(portal.statement)
    {
      execution = try await SessionTexts.replanned(execution, of: portal, in: self)
    }
    switch try await StatementRun.start(execution, in: self, sink: sink) {
    case .command(let tag):
      portal.isDone = true
      return tag
    case .rows(let cursor, let columns, let tagName, let count):
      // Rows that are all there need no snapshot.
      let reader = cursor is ListedRows ? nil : transaction?.data
      portal.rows = PortalRows(
        cursor: cursor, tagName: tagName, count: count, limits: execution.executor.limits, in: reader)
      portal.readsInSteps = execution.statement.readsInSteps
      if portal.columns == nil { portal.columns = columns }
      return nil
    }
  }

  package func close(statement name: String) {
    prepared[name] = nil
    giveBackMemory()
  }
  package func close(portal name: String) { portals.close(name) }

  package func sync() async throws(SQLError) {
    nextTransactionTime = nil
    // A block goes on, and its portals with it.
    guard transaction?.phase ?? .implicit == .implicit else { return }
    do throws(SQLError) {
      if transaction?.data == nil {
        try await commitTransaction()
      } else {
        try await run(in: trace?.spanOfTransaction) { session throws(SQLError) in
          try await session.commitImplicitTransaction()
        }
      }
      portals.drop()
    } catch {
      await fail(with: error)
      throw error
    }
  }
}
