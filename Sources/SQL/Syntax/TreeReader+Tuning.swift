/// Statements that only tune PostgreSQL's planner or the order of its pages. They change no result.
extension TreeReader {
  /// Nil for any other statement.
  func tuning(_ tag: String, _ body: ParseNode) -> StatementSyntax? {
    let kind = body.peek("removeType") ?? body.peek("objtype") ?? body.peek("objectType") ?? body.peek("renameType")
    let isOfStatistics = kind?.string == "OBJECT_STATISTIC_EXT"
    let notice = "statistics objects are not kept: ANALYZE finds dependent columns by itself"
    switch tag {
    case "CreateStatsStmt": return .needless(command: "CREATE STATISTICS", notice: notice)
    case "AlterStatsStmt": return .needless(command: "ALTER STATISTICS", notice: notice)
    case "DropStmt" where isOfStatistics: return .needless(command: "DROP STATISTICS", notice: notice)
    case "CommentStmt" where isOfStatistics: return .needless(command: "COMMENT", notice: notice)
    case _ where isOfStatistics: return .needless(command: "ALTER STATISTICS", notice: notice)
    case "ClusterStmt": return .needless(command: "CLUSTER", notice: "rows stay in the order of their primary key")
    default: return nil
    }
  }
}
