import Values

extension SQLError {
  /// The function of PostgreSQL's source that raises this error, where programs decide by its name. Drivers such as asyncpg, pgjdbc
  /// and postgres.js prepare a statement again only if the error names one of these.
  var routine: String? {
    switch cause {
    case .changedResult: "RevalidateCachedQuery"
    case .unknownStatement: "FetchPreparedStatement"
    case .assignedType: "transformAssignedExpr"
    default: nil
    }
  }
}
