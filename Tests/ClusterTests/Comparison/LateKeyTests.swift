import PostgresClient
import Testing

extension ClusterTests {
  @Test(
    "A primary key that comes after the load gives PostgreSQL's answers, and writes no row where the load was in its order",
    arguments: [
      ("SELECT 1", true), ("UPDATE late SET v = 'new' WHERE k % 3 = 0; DELETE FROM late WHERE k = 7", true),
      ("CREATE INDEX late_v ON late (v); DELETE FROM late WHERE v = '5'; DROP INDEX late_v", true),
      ("UPDATE late SET k = 9000 WHERE k = 7", false), ("INSERT INTO late VALUES (9000)", false),
      ("UPDATE late SET k = 8 WHERE k = 7", false), ("UPDATE late SET k = NULL WHERE k = 7", false),
      ("ALTER TABLE late ALTER k TYPE bigint", false), ("COPY", false),
    ])
  func lateKey(between: String, isInPlace: Bool) throws {
    let both = try Comparison()
    func load() throws {
      for connection in [both.ours, both.reference] {
        try connection.send("COPY late FROM STDIN")
        _ = try connection.nextResult(timeout: .seconds(60))
        try connection.sendCopy(Array((-100...3_500).map { "\($0)\t\($0)\n" }.joined().utf8))
        try connection.finishCopy()
        while try connection.nextResult(timeout: .seconds(60)) != nil {}
      }
    }
    func compare(_ statements: String...) throws {
      for statement in statements {
        let (ours, reference) = try both.ask(statement)
        #expect(ours == reference, "\(statement)")
      }
    }
    func logged() throws -> Double { try total("apus_log_bytes_total", SharedCluster.running()) }
    try both.prepare(["DROP TABLE IF EXISTS late", "CREATE TABLE late (k int, v text)"])
    try load()
    if between == "COPY" { try load() } else { try both.prepare([between]) }
    try compare("BEGIN", "ALTER TABLE late ADD PRIMARY KEY (k)", "DELETE FROM late WHERE k = 1", "ROLLBACK")
    let before = try logged()
    try compare("ALTER TABLE late ADD PRIMARY KEY (k)")
    if isInPlace { #expect(try logged() - before < 100_000) }
    try compare(
      "SELECT * FROM late WHERE k IN (-100, 1, 5, 6, 7, 9000) ORDER BY k, v", "INSERT INTO late VALUES (3)",
      "INSERT INTO late VALUES (7)", "ALTER TABLE late ADD w int", "UPDATE late SET k = -k WHERE k = 200 RETURNING *",
      "SELECT * FROM late WHERE k < 0 ORDER BY k, v LIMIT 3", "SELECT count(*), sum(k), count(w) FROM late")
  }
}
