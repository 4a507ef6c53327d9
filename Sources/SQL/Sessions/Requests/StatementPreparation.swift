import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// One Parse message.
struct StatementPreparation {
  private let name: String
  /// Without the comment.
  private let sql: String
  private let comment: TraceComment?

  init(of sent: String, as name: String, in session: isolated SQLSession) {
    let standard = session.standardText(sent)
    self.name = name
    comment = TraceComment(in: standard)
    sql = comment?.text ?? standard
  }

  func begin(parameterTypes: [UInt32], _ session: isolated SQLSession) throws(SQLError) -> Wait? {
    if !name.isEmpty, session.prepared[name] != nil {
      throw SQLError(.duplicatePreparedStatement, "prepared statement \"\(name)\" already exists")
    }
    if name.isEmpty, parameterTypes.isEmpty, try session.texts.prepareLifted(sql, in: session) {
      keepComment(session)
      return nil
    }
    let given = try parameterTypes.map { oid throws(SQLError) in try Self.type(of: oid, session) }
    if sql.utf8.count > ParsedScript.shortTextBytesMax {
      return Wait { () throws(SQLError) in
        try prepare(try statement(of: try await session.script(ofAnyLength: sql), given), session)
      }
    }
    // The unnamed statements of some drivers come with the same text again and again.
    if given.allSatisfy({ $0.kind == .unknown }),
      let known = try Self.sole(of: try session.texts.cachedStatements(of: sql, in: session))
    {
      return try prepare(known, session)
    }
    return try prepare(try statement(of: try SQLParser.parse(sql, in: session.facts.dialect), given), session)
  }

  private static func type(of oid: UInt32, _ session: isolated SQLSession) throws(SQLError) -> SQLType {
    if oid == 0 { return .unknown }
    if let type = SQLType(oid: oid), type.representation != .none { return type }
    // A cast to the domain, or a column of it, applies its rules.
    if let domain = session.catalog.tables[TableID(oid)]?.domain { return domain.type }
    throw .unsupported("the parameter type with OID \(oid)", hint: "Send the parameter as text, without a type.")
  }

  private static func sole<Statement>(of statements: [Statement]) throws(SQLError) -> Statement? {
    guard statements.count <= 1 else {
      throw SQLError(.syntaxError, "cannot insert multiple commands into a prepared statement")
    }
    return statements.first
  }

  private func statement(of script: ParsedScript, _ given: [SQLType]) throws(SQLError) -> CachedStatement {
    let parsed =
      try Self.sole(of: script.statements)
      ?? ParsedScript.Statement(syntax: .unsupported("", hint: nil), text: "", parameterCount: 0)
    return CachedStatement(parsed, text: sql, given: given)
  }

  private func prepare(_ statement: CachedStatement, _ session: isolated SQLSession) throws(SQLError) -> Wait? {
    statement.isOfParse = true
    try session.requireNotFailed(statement)
    guard session.mustWait(toPlan: statement) else {
      try store(statement, as: nil, session)
      return nil
    }
    return Wait { () throws(SQLError) in
      try store(statement, as: try await session.awaitPlan(of: statement), session)
      return nil
    }
  }

  private func store(_ statement: CachedStatement, as long: BoundStatement?, _ session: isolated SQLSession)
    throws(SQLError)
  {
    if long == nil, !statement.isEmpty { _ = try session.plan(of: statement) }
    try session.store(statement, as: name)
    keepComment(session)
  }

  private func keepComment(_ session: isolated SQLSession) {
    comment?.preparation = (session.clock.monotonicNanoseconds(), session.settings.traceParent)
    session.prepared[commentOf: name] = comment
  }
}

extension SQLSession {
  func store(_ statement: CachedStatement, as name: String) throws(SQLError) {
    guard prepared[name] != nil || prepared.count < limits.preparedStatementsMax else {
      throw SQLError(
        .insufficientResources, "too many prepared statements (\(limits.preparedStatementsMax))",
        hint: "DEALLOCATE those that are not needed any more.")
    }
    try requireRoom(for: "The prepared statement", statement.sizeEstimate)
    statement.isPrepared = true
    if !name.isEmpty { statement.isNamed = true }
    statement.preparedAt = statementTime
    prepared[name] = statement
  }

  func forget(statement name: String) {
    if !name.isEmpty { recording.noteRemoval() }
    prepared[name] = nil
    giveBackMemory()
  }
}
