import Values

extension SQLError {
  /// The function of PostgreSQL's source that raises this error, where programs decide by its name. Drivers such as asyncpg, pgjdbc
  /// and postgres.js prepare a statement again only if the error names one of these.
  var routine: String? {
    switch state.code {
    case "0A000" where message == Self.changedResult.message: "RevalidateCachedQuery"
    case "26000" where message.hasPrefix("prepared statement "): "FetchPreparedStatement"
    case "42804" where message.hasPrefix("column ") && message.contains(" but expression is of type "):
      "transformAssignedExpr"
    default: nil
    }
  }
}
