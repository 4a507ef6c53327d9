import PostgresClient
import Testing

extension ClusterTests {
  @Suite("A sequence that clients of all nodes use")
  final class SequenceOrderTests {
    private let sessions: [PostgresConnection]

    init() throws {
      sessions = try SharedCluster.running().targets.map { try PostgresConnection($0) }
      try sessions[0].execute(
        """
        CREATE SCHEMA so; CREATE TABLE so.posts (id bigserial PRIMARY KEY, n bigint); CREATE SEQUENCE so.s;
        CREATE FUNCTION so.former() RETURNS bigint LANGUAGE plpgsql AS $$
          DECLARE n bigint := currval('so.s'); BEGIN PERFORM nextval('so.s'); RETURN n; END $$
        """)
    }

    deinit { _ = try? sessions[0].execute("DROP SCHEMA so CASCADE") }

    private func numbers(_ sql: String, in session: PostgresConnection) throws -> [Int] {
      try session.execute(sql).rows.joined().compactMap { $0.flatMap { Int($0) } }
    }

    @Test(
      "gives a later statement greater values",
      arguments: [
        "INSERT INTO so.posts DEFAULT VALUES RETURNING id", "SELECT nextval('so.s') FROM generate_series(1, 150)",
        "INSERT INTO so.posts (n) SELECT nextval('so.s') FROM generate_series(1, 150) RETURNING n",
        "INSERT INTO so.posts (n) SELECT nextval('so.posts_id_seq') FROM generate_series(1, 70) RETURNING n, id",
      ])
    func ascends(sql: String) throws {
      let values = try (sessions + sessions).flatMap { try numbers(sql, in: $0) }
      #expect(zip(values, values.dropFirst()).allSatisfy(<))
    }

    @Test(
      "takes few round trips for many calls of nextval",
      arguments: [
        "SELECT max(n) FROM (SELECT nextval('so.s') FROM generate_series(1, 500)) drawn (n)",
        "INSERT INTO so.posts (n) SELECT nextval('so.s') FROM generate_series(1, 500)",
      ])
    func batches(statement: String) throws {
      let sql = "EXPLAIN (ANALYZE, FORMAT JSON) \(statement)"
      var most = 0
      for session in sessions {
        let plan = try #require(try session.execute(sql).rows[0][0])
        most = max(most, plan.firstMatch(of: /"Storage Round Trips": (\d+)/).flatMap { Int($0.1) } ?? 0)
        #expect(try numbers("SELECT currval('so.s') - last_value FROM so.s", in: session) == [0])
      }
      #expect((1..<50).contains(most))
    }

    @Test("shows a statement that restarts the currval with which it began")
    func restart() throws {
      let session = sessions[0]
      let other = try PostgresConnection(session.target)
      try session.execute("INSERT INTO so.posts DEFAULT VALUES; SELECT nextval('so.s')")
      try session.execute("SET default_transaction_isolation = 'repeatable read'")
      try other.execute("BEGIN; UPDATE so.posts SET n = 0")
      try session.send("UPDATE so.posts SET n = so.former() RETURNING n")
      try Wait.until("the first attempt has taken a value") {
        try numbers("SELECT last_value FROM so.s", in: other) == [2]
      }
      try other.execute("COMMIT")
      #expect(try session.lastResult(nil).rows == [["1"]])
    }
  }
}
