import Runtime
import SessionState
import Sessions
import Values

extension SQLSessionFactory {
  /// Runs statements of the node itself, in a session of their own, and drops what they yield.
  func runAsSuperuser(_ sql: String, on loop: any Loop) async throws(SQLError) {
    // No function that a user has put into `public` may stand in for a built-in one.
    let settings = [
      ("search_path", "pg_catalog"), ("statement_timeout", "60s"), ("default_transaction_read_only", "off"),
    ]
    let session = try await makeSession(
      for: .node, database: "apus", settings: settings, processID: 0, loop: loop)
    var failure: SQLError?
    do throws(SQLError) { try await session.simpleQuery(sql, sink: RowSink()) } catch { failure = error }
    await session.terminate()
    if let failure { throw failure }
  }
}
