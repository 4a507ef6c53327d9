import Plan
import SessionState
import Syntax
import Values

/// The answers to Describe messages.
enum Descriptions {
  static func describe(
    statement name: String, in session: isolated SQLSession, to reply: @escaping (StatementDescription) -> Void
  ) throws(SQLError) -> Wait? {
    guard let found = session.prepared[name] else { throw SQLSession.noStatement(name) }
    guard session.mustWait(toPlan: found) else {
      reply(try description(of: found, named: name, as: nil, session))
      return nil
    }
    return Wait { () throws(SQLError) in
      reply(try description(of: found, named: name, as: try await session.awaitPlan(of: found), session))
      return nil
    }
  }

  private static func description(
    of found: CachedStatement, named name: String, as long: BoundStatement?, _ session: isolated SQLSession
  ) throws(SQLError) -> StatementDescription {
    let (statement, lifted) = try session.texts.preparedStatement(found, named: name, in: session)
    if statement.isEmpty { return StatementDescription(parameterTypes: [], columns: nil) }
    let plan = if let long { long } else { try session.plan(of: statement) }
    let columns = try columns(of: statement, plan, in: session)
    if columns != nil { try session.requireNotFailed(statement) }
    return StatementDescription(parameterTypes: lifted == nil ? plan.shownParameterTypes : [], columns: columns)
  }

  static func columns(ofPortal name: String, in session: isolated SQLSession) throws(SQLError) -> [ResultColumn]? {
    guard let portal = session.portals[name] else { throw SQLSession.noPortal(name) }
    if portal.columns != nil, session.transaction?.phase == .failed { try session.requireNotFailed(portal.statement) }
    return portal.columns
  }

  /// FETCH has the columns of its cursor, and EXECUTE those of its prepared statement.
  static func columns(of statement: CachedStatement, _ plan: BoundStatement, in session: isolated SQLSession)
    throws(SQLError) -> [ResultColumn]?
  {
    if statement.updatesSettings(as: plan) { return nil }
    guard statement.kind == .other else { return plan.columns }
    switch statement.statement.syntax {
    case .fetch(let fetch) where !fetch.isMove: return try session.portals[fetch.cursor]?.columns?.formatted([.text])
    case .execute(let name, _):
      guard let inner = session.prepared[name], !inner.isEmpty else { return nil }
      return try session.plan(of: inner).columns
    default: return plan.columns
    }
  }
}

extension CachedStatement {
  /// Whether it is an `UPDATE pg_settings`, which runs as a query. As in PostgreSQL, only a simple query gets its rows.
  func updatesSettings(as plan: BoundStatement) -> Bool {
    if case .update = statement.syntax, case .select = plan.body { true } else { false }
  }
}
