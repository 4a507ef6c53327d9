import Executor
import Plan
import SessionState
import Syntax
import Values

/// A long text is parsed and bound on the thread for queries.
extension SQLSession {
  /// How often a changed catalog may outdate a plan that the thread is making. Then the session binds on its loop, where that cannot happen.
  private static let bindingsMax = 4

  func script(ofAnyLength sql: String) async throws(SQLError) -> ParsedScript {
    guard sql.utf8.count > ParsedScript.shortTextBytesMax else { return try SQLParser.parse(sql, in: facts.dialect) }
    let script = try await queryLoop.compute { [dialect = facts.dialect] () throws(SQLError) in
      try SQLParser.parse(sql, in: dialect)
    }
    try await Pace.yieldIfDue()
    return script
  }

  func statements(of script: ParsedScript, long sql: String) -> [Portal] {
    let comment = TraceComment(in: sql)
    return script.statements.map { written in
      let portal = Portal(statement: CachedStatement(written, text: sql), parameters: [], columns: nil)
      portal.comment = comment
      return portal
    }
  }

  func plan(ofAnyLength statement: CachedStatement) async throws(SQLError) -> BoundStatement {
    if let long = try await planIfLong(statement) { long } else { try plan(of: statement) }
  }

  /// A new plan for a long statement that has no current one. It holds until the caller waits for anything.
  func planIfLong(_ statement: CachedStatement) async throws(SQLError) -> BoundStatement? {
    guard needsThread(toBind: statement) else { return nil }
    let began = trace?.now
    defer { trace?.planned(since: began) }
    for _ in 0..<Self.bindingsMax {
      let data = transaction?.data
      var context = bindingContext()
      context.now = transaction?.startTime ?? statementTime
      try await statement.bind(
        on: queryLoop, in: context, by: basisRecorder,
        viewOf: data?.hasOwnCatalog(by: .changesOrSnapshot) == true ? data?.id : nil,
        settingsGeneration: planGeneration, clock: clock)
      carryOver(statement)
      if statement.isOf(catalog.version, planGeneration) { return statement.plan }
    }
    return nil
  }

  func needsThread(toBind statement: CachedStatement) -> Bool {
    // The names of a query of the past mean something only once its transaction has begun.
    statement.isLong && statement.lifted == nil && readTime == nil && statement.statement.readTime == nil
      && transaction?.phase != .failed && !isCurrent(statement)
  }
}
