import Foundation
import PostgresClient
import Testing

extension ClusterTests {
  @Suite("Clients")
  struct ClientStatementTests {
    /// `APUS_REWRITE_SCRIPTS=1` writes the names of those that differ now to the standard output, with both answers.
    @Test("get PostgreSQL's answers to what they send", arguments: ClientStatements.clients)
    func answers(to client: String) throws {
      let known = try ClientStatements.known()
      let found = try ClientStatements(of: client).differences()
      if ProcessInfo.processInfo.environment["APUS_REWRITE_SCRIPTS"] != nil {
        for item in found {
          print("== \(item.name)\n\(item.statement)\n-- Apus\n\(item.said)\n-- PostgreSQL\n\(item.expected)\n")
        }
        return
      }
      for item in found where !known.contains(item.name) {
        Issue.record("\(item.name):\n\(item.statement)\nApus:\n\(item.said)\nPostgreSQL:\n\(item.expected)")
      }
    }

    @Test("Nine of ten statements get PostgreSQL's answers")
    func share() throws {
      let count = try ClientStatements.clients.reduce(0) { $0 + (try ClientStatements(of: $1).count) }
      #expect(try ClientStatements.known().count * 10 <= count)
    }
  }
}
