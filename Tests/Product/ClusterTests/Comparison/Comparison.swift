import PostgresClient

/// A session of the tests' cluster and one of PostgreSQL, which are asked the same.
struct Comparison {
  /// What a client gets to see of a statement's end.
  enum Answer: Equatable, CustomStringConvertible {
    case done(rows: [[String?]], tag: String)
    case failed(sqlState: String)

    var description: String {
      switch self {
      case .done(let rows, let tag):
        (rows.map { $0.map { $0 ?? "∅" }.joined(separator: "|") } + [tag]).joined(separator: "\n")
      case .failed(let state): "ERROR \(state)"
      }
    }
    var error: String? { if case .failed(let state) = self { state } else { nil } }
  }

  let ours: PostgresConnection
  let reference: PostgresConnection

  /// - Parameter server: nil for the PostgreSQL 15.
  init(node: Int = 0, database: String? = nil, with server: PostgresConnection.Target? = nil) throws {
    var targets = (ours: try SharedCluster.running().targets[node], reference: try server ?? ReferenceServer.running())
    if let database {
      (targets.ours.parameters["dbname"], targets.reference.parameters["dbname"]) = (database, database)
    }
    ours = try PostgresConnection(targets.ours)
    reference = try PostgresConnection(targets.reference, timeoutSeconds: 20)
  }

  /// For what both have to do alike, and without an error.
  func prepare(_ statements: [String]) throws {
    for statement in statements {
      try ours.execute(statement)
      try reference.execute(statement)
    }
  }

  func ask(_ sql: String, _ parameters: [String?] = []) throws -> (ours: Answer, reference: Answer) {
    (try Self.answer(of: ours, to: sql, parameters), try Self.answer(of: reference, to: sql, parameters))
  }

  /// - Throws: what ends the connection.
  private static func answer(of connection: PostgresConnection, to sql: String, _ parameters: [String?]) throws
    -> Answer
  {
    do throws(PostgresError) {
      let result =
        try parameters.isEmpty
        ? connection.execute(sql, timeout: .seconds(30)) : connection.execute(sql, parameters, timeout: .seconds(30))
      return .done(rows: result.rows, tag: result.commandTag)
    } catch {
      guard let state = error.sqlState, connection.isUsable else { throw error }
      return .failed(sqlState: state)
    }
  }
}
