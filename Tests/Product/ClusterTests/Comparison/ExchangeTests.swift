import PostgresClient
import Testing

extension ClusterTests {
  @Suite("A query over colocated tables")
  struct ExchangeTests {
    private static let tables = """
      CREATE TABLE flocks (tenant int, id int, kind int, PRIMARY KEY (tenant, id));
      CREATE TABLE flights (tenant int, id int, flock int, metres int, PRIMARY KEY (tenant, id));
      CREATE TABLE kinds (id int PRIMARY KEY, name text)
      """
    private static let distribution = """
      SELECT create_distributed_table('flocks', 'tenant', shard_count => 4);
      SELECT create_distributed_table(t::regclass, 'tenant', colocate_with => 'flocks') FROM unnest(ARRAY['flights']) t
      """
    private static let rows = [
      "CREATE INDEX ON flights (tenant, flock)",
      "INSERT INTO kinds SELECT i, 'kind ' || i FROM generate_series(0, 4) i",
      "INSERT INTO flocks SELECT i % 40, i, nullif(i % 7, 6) FROM generate_series(1, 1000) i",
      "INSERT INTO flights SELECT i % 40, i, nullif(i % 800, 3), i * 37 % 1009 FROM generate_series(1, 8000) i",
      "ANALYZE flocks, flights, kinds",
    ]
    private static let joined = "flocks f JOIN flights g ON g.tenant = f.tenant AND g.flock = f.id"
    private static let report = "SELECT kind, count(*), sum(metres) FROM \(joined) GROUP BY 1 ORDER BY 1"
    private static let divisible = [
      report,
      "SELECT count(DISTINCT metres), avg(metres), max(g.id) FROM \(joined)",
      "SELECT count(*), sum(metres) FROM \(joined) WHERE metres + kind < 0",
      "SELECT g.id FROM \(joined) ORDER BY metres + kind, g.id LIMIT 7 OFFSET 3",
      "SELECT name, count(*) FROM \(joined) LEFT JOIN kinds k ON k.id = kind GROUP BY 1 ORDER BY 1",
      "SELECT f.tenant, sum(metres) FROM \(joined) GROUP BY 1 HAVING sum(metres) > 100000 ORDER BY 1",
      "SELECT count(*) FROM flocks f WHERE NOT EXISTS (SELECT FROM flights WHERE tenant = f.tenant AND flock = f.id)",
      "SELECT count(*) FROM \(joined) WHERE metres > (SELECT avg(id) * 100 FROM kinds)",
      "SELECT string_agg(g.id::text, ',' ORDER BY g.id) FROM \(joined) WHERE metres < 5",
    ]
    /// Their rows meet across tenants, or they fail.
    private static let others = [
      "SELECT count(*), sum(metres) FROM flocks f JOIN flights g ON g.metres = f.id",
      "SELECT count(*), count(f.id) FROM flocks f FULL JOIN flights g ON g.tenant = f.tenant AND g.flock = f.id",
      "SELECT count(*) FROM kinds k LEFT JOIN flocks f ON f.kind = k.id + 3",
      "SELECT count(*) FROM flocks WHERE (tenant, id) NOT IN (SELECT tenant, flock FROM flights WHERE id < 900)",
      "SELECT g.tenant, count(*) FROM flocks f LEFT JOIN flights g ON g.tenant = f.tenant AND g.flock = f.id GROUP BY 1 ORDER BY 1",
      "SELECT sum(kind / metres) FROM \(joined)",
      "SELECT count(*) FROM \(joined) WHERE metres + kind > (SELECT id FROM kinds)",
    ]

    @Test("runs at the leaders of its ranges, and has PostgreSQL's answer")
    func sameAnswers() throws {
      let reference = try PostgresConnection(try [try ReferenceServer.running()].inDatabase("exchanges")[0])
      let apus = try PostgresConnection(try [try SharedCluster.running().targets[0]].inDatabase("exchanges")[0])
      for sql in [Self.tables] + Self.rows { try reference.execute(sql) }
      for sql in [Self.tables, Self.distribution] + Self.rows { try apus.execute(sql) }
      func compare(_ sql: String) { #expect(answer(to: sql, apus) == answer(to: sql, reference), "\(sql)") }

      // Each of the four ranges sends its seven partial groups at most, in place of 9,000 rows.
      let gather = try plan(of: Self.report, apus).drop { !$0.contains("Gather") }
      let sent = try #require(gather.first { $0.contains("Storage Rows Returned") }?.split(separator: " ").last)
      #expect(Int(sent).map((7...28).contains) == true, "\(gather.joined(separator: "\n"))")
      compare(Self.report)

      try apus.execute("SET force_parallel_mode = on")
      for sql in Self.divisible { #expect(try plan(of: sql, apus).contains { $0.contains("Gather") }, "\(sql)") }
      (Self.divisible + Self.others).forEach(compare)

      // No other node sees the transaction's rows, and the least memory does not hold a part's rows.
      for change in ["UPDATE flights SET metres = 0 WHERE id < 30", "SET LOCAL work_mem = '64kB'"] {
        for session in [reference, apus] { try session.execute("BEGIN; \(change)") }
        compare(Self.report)
        compare("SELECT g.* FROM \(Self.joined) ORDER BY g.id")
        for session in [reference, apus] { try session.execute("ROLLBACK") }
      }
    }

    private func plan(of sql: String, _ session: PostgresConnection) throws -> [String] {
      try session.execute("EXPLAIN ANALYZE \(sql)").rows.compactMap { $0[0] }
    }

    private func answer(to sql: String, _ session: PostgresConnection) -> [[String?]] {
      do throws(PostgresError) { return try session.execute(sql).rows } catch { return [[error.sqlState]] }
    }
  }
}
