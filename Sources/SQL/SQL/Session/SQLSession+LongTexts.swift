import Executor
import Syntax
import Values

/// A long text is parsed and bound on the thread for queries.
extension SQLSession {
  static let shortTextBytesMax = 32 << 10

  /// Nil for a short text, which the session parses on its loop.
  func scriptIfLong(_ sql: String) async throws(SQLError) -> ParsedScript? {
    guard sql.utf8.count > Self.shortTextBytesMax else { return nil }
    return try await run { session throws(SQLError) in
      let script = try await session.queryLoop.compute { () throws(SQLError) in try SQLParser.parse(sql) }
      try await Pace.breathe()
      return script
    }
  }

  func statements(of script: ParsedScript, long sql: String) -> [Portal] {
    let comment = TraceComment(in: sql)
    return script.statements.map { written in
      let portal = Portal(statement: CachedStatement(written, text: sql), parameters: [], columns: nil)
      portal.comment = comment
      return portal
    }
  }

  /// Makes the first plan of a long statement, which `plan(of:)` then finds.
  func planIfLong(_ statement: CachedStatement) async throws(SQLError) {
    // The names of a query of the past mean something only once its transaction has begun.
    guard statement.statement.text.utf8.count > Self.shortTextBytesMax, statement.plan == nil, readTime == nil,
      statement.statement.readTime == nil
    else { return }
    try requireNotFailed(statement)
    let (data, began) = (transaction?.data, trace?.now)
    defer { trace?.planned(since: began) }
    try await statement.plan(
      on: queryLoop, in: bindingContext(), viewOf: data?.seesOwnCatalog == true ? data?.id : nil,
      settingsGeneration: planGeneration, clock: clock)
  }
}
