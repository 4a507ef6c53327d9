import Plan
import Runtime
import SessionState
import Values

/// One Bind message.
enum PortalBinding {
  /// Parameters of more bytes count against the session's memory.
  private static let uncountedBytesMax = 64 << 10

  static func begin(_ bind: BindRequest, in session: isolated SQLSession) throws(SQLError) -> Wait? {
    guard let statement = session.prepared[bind.statement] else { throw SQLSession.noStatement(bind.statement) }
    guard session.mustWait(toPlan: statement) else {
      try addPortal(bind, of: statement, as: nil, session)
      return nil
    }
    return Wait { () throws(SQLError) in
      try addPortal(bind, of: statement, as: try await session.awaitPlan(of: statement), session)
      return nil
    }
  }

  private static func addPortal(
    _ bind: BindRequest, of found: CachedStatement, as long: BoundStatement?, _ session: isolated SQLSession
  ) throws(SQLError) {
    let (statement, lifted) = try session.texts.preparedStatement(found, named: bind.statement, in: session)
    try session.requireNotFailed(statement)
    if !bind.portal.isEmpty, session.portals[bind.portal] != nil {
      throw SQLError(.duplicateCursor, "cursor \"\(bind.portal)\" already exists")
    }
    try session.portals.requireRoom(for: bind.portal)
    if statement.isEmpty {
      let empty = Portal(statement: statement, parameters: [], columns: nil)
      return session.portals.add(empty, as: bind.portal, at: session.statementTime)
    }
    let catalog = session.catalog
    let plan = if let long { long } else { try session.plan(of: statement, at: catalog.version) }
    let values = try plan.values(
      of: bind.parameters, bind.parameterFormats, named: bind.statement, session.format(in: catalog).value,
      session.settings.clientEncoding, now: session.fixTransactionTime(), lifted: lifted?.values)
    let memory = try memory(for: bind.parameters, session)
    let columns = try Descriptions.columns(of: statement, plan, in: session)?.formatted(bind.resultFormats)
    let portal = Portal(statement: statement, parameters: values, columns: columns)
    portal.parameterMemory = memory
    portal.sentText = lifted?.sql
    portal.comment = session.prepared[commentOf: bind.statement]
    session.portals.add(portal, as: bind.portal, at: session.statementTime)
  }

  private static func memory(for parameters: [ArraySlice<UInt8>?], _ session: isolated SQLSession) throws(SQLError)
    -> MemoryShare?
  {
    let bytes = parameters.reduce(0) { $0 + ($1?.count ?? 0) }
    guard bytes > uncountedBytesMax else { return nil }
    let memory = MemoryShare(of: session.limits.execution.memory)
    guard memory.holds(bytes) else { throw .tooMuchMemory("The statement with its parameters", memory) }
    return memory
  }
}
