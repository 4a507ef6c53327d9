import Node
import Schema
import Sessions
import Values

/// The statements of a session's transaction on a table of pairs.
struct TransactionOfPairs {
  let table: String
  let session: any Session

  @discardableResult
  func run(_ sql: String) async throws(SQLError) -> [Row] { try await session.run(sql) }

  /// - Parameter locking: a clause such as `FOR SHARE`.
  func read(_ key: Int64, locking: String = "") async throws(SQLError) -> Int64? {
    try await run("SELECT v FROM \(table) WHERE k = \(key) \(locking)").first.flatMap { PairTable.integer($0[0]) }
  }

  func readAll() async throws(SQLError) -> [Row] { try await run("SELECT k, v FROM \(table)") }

  func add(_ amount: Int64, to key: Int64) async throws(SQLError) {
    try await run("UPDATE \(table) SET v = v + \(amount) WHERE k = \(key)")
  }

  func set(_ key: Int64, to value: Int64) async throws(SQLError) {
    try await run("UPDATE \(table) SET v = \(value) WHERE k = \(key)")
  }
}

extension PairTable {
  /// Runs statements in a transaction and commits it, or rolls it back and throws.
  func inTransaction(
    _ isolation: IsolationLevel, _ body: (TransactionOfPairs) async throws(SQLError) -> Void
  ) async throws(SQLError) {
    let level =
      switch isolation {
      case .readCommitted: "READ COMMITTED"
      case .repeatableRead: "REPEATABLE READ"
      case .serializable: "SERIALIZABLE"
      }
    let transaction = TransactionOfPairs(table: table.name, session: try await core.openSession(timeout: Self.timeout))
    do throws(SQLError) {
      try await transaction.run("BEGIN ISOLATION LEVEL \(level)")
      try await body(transaction)
      try await transaction.run("COMMIT")
    } catch {
      await transaction.session.terminate()
      throw error
    }
  }
}
