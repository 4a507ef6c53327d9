import PostgresClient
import TestSupport
import Testing

extension ClusterTests {
  @Suite("Writes by key with parameters")
  struct PointWriteTests {
    private static let statements = [
      "INSERT INTO pointed VALUES ($1, $2, $2, 0) RETURNING g", "INSERT INTO pointed (k, v) VALUES ($1, $2)",
      "UPDATE pointed SET v = $2 WHERE k = $1 RETURNING *", "UPDATE pointed SET u = $2 WHERE k = $1",
      "UPDATE pointed SET w = w + $2 WHERE k = $1 AND v > 1", "UPDATE pointed SET k = $2 WHERE k = $1",
      "UPDATE pointed SET v = 6 / v WHERE k IN ($1, $2)", "DELETE FROM pointed WHERE k = $1 AND w <> $2 RETURNING u",
      "SELECT k, v FROM pointed WHERE v IN ($1, $2) ORDER BY k",
      "SELECT u, w FROM pointed WHERE u IN ($1, $2) ORDER BY u",
    ]

    @Test("give an index the new spelling of an equal value", arguments: 0..<3)
    func equalValue(node: Int) throws {
      let both = try Comparison(node: node)
      defer { try? both.prepare(["DROP TABLE spelled"]) }
      try both.prepare([
        "CREATE TABLE spelled (k int PRIMARY KEY, v numeric, w int)", "CREATE INDEX ON spelled (v) INCLUDE (w)",
        "INSERT INTO spelled VALUES (1, 1.0, 0)", "UPDATE spelled SET v = 1.000 WHERE k = 1",
      ])
      let answers = try both.ask("SELECT v, w FROM spelled WHERE v = 1")
      #expect(answers.ours == answers.reference)
    }

    @Test("do in a block what PostgreSQL does, to rows and indexes, through every node", arguments: Seed.sample(1))
    func inBlocks(seed: Seed) throws {
      var random = seed
      for node in 0..<3 {
        let both = try Comparison(node: node)
        try both.prepare([
          """
          CREATE TABLE pointed (
            k int PRIMARY KEY, v int, u int, w int DEFAULT 1 CHECK (w < 9), g int GENERATED ALWAYS AS (v + 1) STORED)
          """, "CREATE INDEX ON pointed (v)", "CREATE UNIQUE INDEX ON pointed (u) INCLUDE (w)", "BEGIN", "SAVEPOINT s",
        ])
        defer { try? both.prepare(["ROLLBACK", "DROP TABLE pointed"]) }
        for step in 1...600 {
          let sql = Self.statements.randomElement(using: &random)!
          let values = (0..<2).map { _ in String(Int.random(in: 0..<7, using: &random)) }
          let answers = try both.ask(sql, values)
          try #require(answers.ours == answers.reference, "\(seed), node \(node): \(sql) \(values)")
          if answers.ours.error != nil { try both.prepare(["ROLLBACK TO s"]) }
          if step.isMultiple(of: 7) { try both.prepare(["COMMIT", "BEGIN", "SAVEPOINT s"]) }
        }
      }
    }
  }
}
