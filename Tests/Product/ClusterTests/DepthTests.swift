import PostgresClient
import Testing

extension ClusterTests {
  /// However a statement gets deep, it has an answer or an error, and its node goes on.
  @Suite("Deep statements")
  struct DepthTests {
    private static func text(_ before: String, _ open: String, _ middle: String, _ close: String, _ count: Int)
      -> String
    {
      before + String(repeating: open, count: count) + middle + String(repeating: close, count: count)
    }

    /// The SQLSTATE, or nil for an answer.
    private func state(of sql: String, _ connection: PostgresConnection) throws -> String? {
      do throws(PostgresError) {
        try connection.execute(sql)
        return nil
      } catch {
        guard let state = error.sqlState, connection.isUsable else { throw error }
        return state
      }
    }

    private func connect() throws -> PostgresConnection {
      try PostgresConnection(try SharedCluster.running().targets[0])
    }

    @Test("Recursive forms of the grammar are refused")
    func grammar() throws {
      let connection = try connect()
      let forms: [(String, String, String, String, Int)] = [
        ("SELECT ", "", "true", " between false and true isnull", 190_000),
        ("SELECT ", "", "1", " isnull", 400_000),
        ("SELECT ", "", "true", " = case when true then true end isnull", 20_000),
        ("SELECT ", "", "(a)", ".b[1]", 20_000), ("SELECT 1 FROM a", "", "", " CROSS JOIN a", 20_000),
        ("SELECT 1 FROM a", "", "", ", a", 20_000), ("SELECT", "", "", " UNION SELECT EXCEPT SELECT", 20_000),
        ("SELECT 1 GROUP BY ", "GROUPING SETS (", "1", ")", 2_000),
        ("", "WITH w AS (", "DELETE FROM t", ") DELETE FROM t", 1_000), ("SELECT ", "NOT ", "true", "", 20_000),
        ("", "WITH w AS (UPDATE t SET (a, b) = (", "SELECT 1, 2", ")) SELECT 1, 2", 40),
      ]
      for (before, open, middle, close, count) in forms {
        let state = try state(of: Self.text(before, open, middle, close, count), connection)
        #expect(state == "54001" || state == "54000", "\(open)…\(close)")
      }
      let row = "(" + Array(repeating: "1", count: 20_000).joined(separator: ", ") + ")"
      #expect(try state(of: "SELECT \(row) < \(row)", connection) == "54011")
      let union = Array(repeating: "SELECT 1", count: 3_000).joined(separator: " UNION ALL ")
      #expect(try connection.execute("SELECT count(*) FROM (\(union)) u").rows == [["3000"]])
    }

    @Test("Tables of WITH, views and functions add up")
    func layers() throws {
      let connection = try connect()
      try connection.execute("CREATE SCHEMA depth; SET search_path = depth")
      defer { _ = try? connection.execute("DROP SCHEMA depth CASCADE") }
      func chain(_ count: Int, _ value: String) -> String {
        let tables = (1...count).map { "c\($0) AS (SELECT \(value) AS a FROM c\($0 - 1))" }
        return "WITH c0 AS (SELECT 0 AS a), \(tables.joined(separator: ", ")) SELECT * FROM c\(count) WHERE a >= 0"
      }
      #expect(try connection.execute(chain(300, "a + 1")).rows == [["300"]])
      #expect(try state(of: chain(3_000, "a"), connection) == "54001")

      // Put into each other, these expressions would be too deep, or too large.
      let long = Self.text("", "", "a", " + 1", 150)
      try connection.execute("CREATE VIEW v0 AS SELECT g AS a, g AS b FROM generate_series(0, 0) g")
      for level in 1...20 {
        try connection.execute("CREATE VIEW v\(level) AS SELECT \(long) AS a, b + b AS b FROM v\(level - 1)")
      }
      #expect(try connection.execute("SELECT * FROM v20 WHERE a > b").rows == [["3000", "0"]])

      // Each view is bound without the ones that will be below it.
      for level in 0...14 { try connection.execute("CREATE VIEW u\(level) AS SELECT 1 AS a") }
      for level in 0..<14 {
        let query = Self.text("", "SELECT a FROM (", "SELECT a FROM u\(level + 1)", ") s", 200)
        try connection.execute("CREATE OR REPLACE VIEW u\(level) AS \(query)")
      }
      #expect(try connection.execute("TABLE u13").rows == [["1"]])
      #expect(try state(of: "TABLE u0", connection) == "54001")

      try connection.execute("CREATE FUNCTION f(a int) RETURNS int LANGUAGE sql RETURN \(long)")
      #expect(try state(of: Self.text("SELECT ", "f(", "1", ")", 300), connection) == "54001")
    }
  }
}
