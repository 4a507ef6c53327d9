import PostgresClient
import Testing

extension Comparison {
  /// - Returns: the SQLSTATE of each side's error; nil where it has loaded the lines.
  func copy(_ lines: [String], into table: String) throws -> [String?] {
    try [ours, reference].map { connection in
      try connection.send("COPY \(table) FROM STDIN")
      _ = try connection.nextResult(timeout: .seconds(60))
      try connection.sendCopy(Array((lines.joined(separator: "\n") + "\n").utf8))
      try connection.finishCopy()
      var failure: String?
      while true {
        do throws(PostgresError) {
          guard try connection.nextResult(timeout: .seconds(60)) != nil else { return failure }
        } catch {
          guard let state = error.sqlState, connection.isUsable else { throw error }
          failure = state
        }
      }
    }
  }

  fileprivate func compare(_ statements: String...) throws {
    for statement in statements {
      let (ours, reference) = try ask(statement)
      #expect(ours == reference, "\(statement)")
    }
  }
}

extension ClusterTests {
  /// In no order, with a long beginning in common.
  private static var bulkLines: [String] {
    (0..<7_001).map { "a long beginning \($0 * 1_733 % 7_001)\t\($0 % 5 == 0 ? "\\N" : "\($0)")\t\($0 % 3)" }
  }

  @Test(
    "A load into an empty table gives PostgreSQL's answers, with its indexes and foreign keys",
    arguments: [
      ("last\t7777\t0", nil), ("a long beginning 5\t7777\t0", "23505"), ("last\t1\t0", "23505"),
      ("last\t7777\t3", "23503"), ("last\t-1\t0", "23514"), ("last\tx\t0", "22P02"),
    ] as [(String, String?)])
  func bulkLoad(lastLine: String, failure: String?) throws {
    let both = try Comparison()
    try both.prepare([
      "DROP TABLE IF EXISTS bulk_child, bulk, bulk_parent", "CREATE TABLE bulk_parent (p int PRIMARY KEY)",
      "INSERT INTO bulk_parent VALUES (0), (1), (2)",
      "CREATE TABLE bulk (k text PRIMARY KEY, u int UNIQUE CHECK (u >= 0), p int REFERENCES bulk_parent)",
      "CREATE INDEX ON bulk (p DESC, lower(k)) WHERE u > 10", "CREATE TABLE bulk_child (k text REFERENCES bulk)",
      "SET work_mem = '64kB'",
    ])
    #expect(try both.copy(Self.bulkLines + [lastLine], into: "bulk") == [failure, failure])
    try both.compare(
      "SELECT count(*), sum(u), min(k), max(k) FROM bulk", "SELECT k FROM bulk WHERE u = 4001",
      "SELECT count(*) FROM bulk WHERE p = 1 AND u > 10", "INSERT INTO bulk VALUES ('new', 7, 0)",
      "INSERT INTO bulk_child SELECT k FROM bulk", "DELETE FROM bulk WHERE u = 7", "DELETE FROM bulk_child",
      "DELETE FROM bulk WHERE u IS NULL", "SELECT count(*) FROM bulk WHERE u IS NULL", "DELETE FROM bulk_parent")
  }

  @Test("Loads, keys and indexes in a transaction are undone with their savepoints")
  func bulkInTransaction() throws {
    let both = try Comparison()
    try both.prepare(["DROP TABLE IF EXISTS late", "BEGIN", "CREATE TABLE late (k text, u int, p int)", "SAVEPOINT s"])
    #expect(try both.copy(Self.bulkLines, into: "late") == [nil, nil])
    try both.compare("SELECT count(*) FROM late", "ROLLBACK TO s", "SELECT count(*) FROM late")
    #expect(try both.copy(Self.bulkLines, into: "late") == [nil, nil])
    try both.compare(
      "UPDATE late SET u = -u WHERE p = 1", "SAVEPOINT t", "ALTER TABLE late ADD PRIMARY KEY (p)", "ROLLBACK TO t",
      "ALTER TABLE late ADD PRIMARY KEY (u)", "ROLLBACK TO t", "CREATE UNIQUE INDEX ON late (p)", "ROLLBACK TO t",
      "ALTER TABLE late ADD PRIMARY KEY (k)", "ALTER TABLE late ADD UNIQUE (u)", "DELETE FROM late WHERE u = -4",
      "COMMIT", "SELECT * FROM late WHERE u BETWEEN -9 AND 9 ORDER BY u", "SELECT * FROM late ORDER BY k DESC LIMIT 3",
      "INSERT INTO late VALUES ('a long beginning 5')", "INSERT INTO late VALUES ('new', 3)")
  }
}
