import PostgresClient

/// Apus and PostgreSQL, each with an empty schema of the same name, for statements that both have to answer alike.
struct Trial {
  /// What the two servers said.
  struct Answers: CustomStringConvertible {
    var ours: String
    var reference: String

    var differ: Bool { !ours.utf8.elementsEqual(reference.utf8) }
    var errors: [String?] { [ours, reference].map { $0.hasPrefix("ERROR") ? $0 : nil } }
    var description: String { "PostgreSQL: \(reference.prefix(400))\nApus: \(ours.prefix(400))" }
  }

  let servers: Comparison
  private let schema: String

  init(schema: String, database: String? = nil, with server: PostgresConnection.Target? = nil) throws {
    servers = try Comparison(database: database, with: server)
    self.schema = schema
    try execute(["SET search_path = \(schema)", "SET client_min_messages = error", "SET TimeZone = 'UTC'"])
  }

  func execute(_ statements: [String]) throws { try servers.prepare(statements) }

  /// Empties the schema, and runs statements that must not fail.
  func begin(with statements: [String]) throws {
    end()
    try execute(["CREATE SCHEMA \(schema)"] + statements)
  }

  func end() { try? execute(["ROLLBACK", "DROP SCHEMA IF EXISTS \(schema) CASCADE"]) }

  func ask(_ query: RandomQuery.Query) -> Answers {
    Answers(ours: Self.answer(servers.ours, query), reference: Self.answer(servers.reference, query))
  }

  /// Asks, and takes back what the query has changed.
  func askAndUndo(_ query: RandomQuery.Query, isInBlock: Bool) throws -> Answers {
    if !isInBlock, query.then.isEmpty { return ask(query) }
    try execute([isInBlock ? "SAVEPOINT undone" : "BEGIN"])
    let answers = ask(query)
    try execute([isInBlock ? "ROLLBACK TO undone; RELEASE undone" : "ROLLBACK"])
    return answers
  }

  /// Names and types of the columns, the rows (as a multiset where their order is open) and the tag; or the SQLSTATE.
  private static func answer(_ connection: PostgresConnection, _ query: RandomQuery.Query) -> String {
    do throws(PostgresError) {
      var lines: [String] = []
      for (number, text) in ([query.text] + query.then).enumerated() {
        let result = try connection.execute(text, number == 0 ? query.parameters.map { Optional($0) } : [])
        // Each server numbers the types of its users by itself.
        // The types of users and of extensions have other OIDs in each server.
        lines.append(result.columns.map { "\($0.name):\(min($0.type, 14_000))" }.joined(separator: "|"))
        let rows = result.rows.map { $0.map { $0 ?? "NULL" }.joined(separator: "|") }
        lines += (query.isOrdered ? rows : rows.sorted()) + [result.commandTag]
      }
      return lines.joined(separator: "\n")
    } catch {
      return "ERROR \(error.sqlState ?? error.message)"
    }
  }
}
