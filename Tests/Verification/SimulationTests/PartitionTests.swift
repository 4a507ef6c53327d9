import Node
import Simulation
import Testing
import Values

@Suite("Partitions")
struct PartitionTests {
  @Test("have all their rows where some of them share a tablet and others between them do not")
  func interleaved() throws {
    let cluster = SimulatedCluster(seed: 3)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    func run(_ sql: String) throws -> String {
      try "\(cluster.run(on: 2) { try await $0.run(sql, timeout: "20s") })"
    }
    func ints(_ values: Int64...) -> String { "\([values.map { Datum.int8($0) }])" }
    for statement in [
      "CREATE TABLESPACE own WITH (survive = 'zone')",
      "CREATE TABLE t (k int, r text, v int, PRIMARY KEY (k, r), UNIQUE (v, r)) PARTITION BY LIST (r)",
      "CREATE TABLE a PARTITION OF t FOR VALUES IN ('a')",
      "CREATE TABLE b PARTITION OF t FOR VALUES IN ('b') TABLESPACE own",
      "CREATE TABLE c PARTITION OF t FOR VALUES IN ('c')",
      "INSERT INTO t SELECT i, r, i FROM generate_series(1, 50) i, unnest(ARRAY['a', 'b', 'c']) r",
      "UPDATE t SET v = v + 100",
      "DELETE FROM t WHERE k = 50",
    ] { _ = try run(statement) }
    #expect(try run("SELECT count(*), sum(v) FROM t") == ints(147, 3 * (49 * 100 + 49 * 25)))
    for partition in ["a", "b", "c"] {
      #expect(try run("SELECT count(*) FROM \(partition)") == ints(49))
      #expect(try run("SELECT count(*) FROM t WHERE v = 107 AND r = '\(partition)'") == ints(1))
    }
    // A snapshot of all of them, whose reads are noted for the commit.
    let statements =
      "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM t; UPDATE t SET v = 0 WHERE k = 1; COMMIT"
    #expect(try run(statements) == ints(147))
    #expect(try run("SELECT count(*) FROM t WHERE v = 0") == ints(3))
  }

  @Test("are not missed by an older snapshot when they are dropped with their tablets")
  func dropped() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 2)
    try cluster.run(on: 1) { core in
      for statement in [
        "CREATE TABLESPACE own WITH (survive = 'zone', regions = 'r')",
        "CREATE TABLE p (k int PRIMARY KEY) PARTITION BY LIST (k)", "CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)",
        "CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2) TABLESPACE own", "INSERT INTO p VALUES (1), (2)",
      ] { _ = try await core.run(statement, timeout: "60s") }
      let reader = try await core.openSession(timeout: "60s")
      #expect(
        try await reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SAVEPOINT s; SELECT * FROM p; ROLLBACK TO s").count
          == 2)
      _ = try await core.run("DROP TABLE p2", timeout: "60s")
      do throws(SQLError) {
        let rows = try await reader.run("SELECT * FROM p")
        Issue.record("\(rows.count) rows, and no error")
      } catch {
        #expect(error.state == .serializationFailure)
      }
    }
  }
}
