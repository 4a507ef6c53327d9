import Keys
import Operations
import Runtime
import Schema
import SessionState
import Sessions
import Values

/// Runs each statement of the console in a read-only session of its own, as the visitor's role.
struct VisitorSessions: Sendable {
  private var factory: SQLSessionFactory
  private let processID: Int32
  private let loop: any Loop
  private let databases: @Sendable () -> [String]

  /// These override what is stored for the role or the database.
  private static let settings = [
    ("statement_timeout", "20s"), ("default_transaction_read_only", "on"),
    ("default_transaction_isolation", "read committed"), ("client_encoding", "UTF8"),
    ("standard_conforming_strings", "on"), ("apus.read_staleness", "0"),
  ]

  init(_ factory: SQLSessionFactory, node: NodeID, loop: any Loop, databases: @escaping @Sendable () -> [String]) {
    (self.factory, self.loop, self.databases) = (factory, loop, databases)
    self.factory.makesObservers = true
    // No client has the number 0 of a node.
    processID = Int32(truncatingIfNeeded: node.rawValue) << ProcessID.connectionBits
  }

  /// Reads views of schema `sys`.
  /// - Parameter database: nil for the first one that lets the visitor in.
  func read(_ sql: String, _ values: [String], in database: String?, for visitor: Visitor) async throws(SQLError)
    -> ConsoleRows
  {
    // No function or operator of a user may stand in for a built-in one.
    let settings = [("search_path", "pg_catalog")]
    var refusal: SQLError?
    for name in database.map({ [$0] }) ?? databases() {
      let session: any Session
      do throws(SQLError) {
        session = try await open(name, settings: settings, for: visitor)
      } catch {
        refusal = refusal ?? error
        continue
      }
      return try await Self.run(sql, values, in: session)
    }
    throw refusal ?? SQLError(.invalidCatalogName, "there is no database")
  }

  func open(_ database: String, settings: [(String, String)], for visitor: Visitor) async throws(SQLError)
    -> any Session
  {
    if let obstacle = visitor.obstacle(database) { throw SQLError("28000", obstacle) }
    return try await factory.makeSession(
      for: .client(visitor.role), database: database, settings: Self.settings + settings, processID: processID,
      loop: loop)
  }

  /// Runs one statement, and ends the session. The extended protocol refuses a text with several.
  /// - Parameters:
  ///   - values: further parameters are NULL.
  ///   - types: the OIDs of the first parameters' types; 0 where the statement decides.
  static func run(_ sql: String, _ values: [String], types: [UInt32] = [], in session: any Session)
    async throws(SQLError) -> ConsoleRows
  {
    let sink = RowSink()
    do throws(SQLError) {
      try await session.parse(name: "console", sql: sql, parameterTypes: types)
      let description = try await session.describe(statement: "console")
      let parameters = description.parameterTypes.indices.map { $0 < values.count ? ArraySlice(values[$0].utf8) : nil }
      try await session.bind(
        portal: "", statement: "console", parameters: parameters, parameterFormats: [], resultFormats: [])
      _ = try await session.execute(portal: "", maxRows: 0, syncFollows: true, sink: sink)
      await session.terminate()
      return ConsoleRows(columns: description.columns ?? [], rows: sink.rows)
    } catch {
      await session.terminate()
      throw error
    }
  }
}
