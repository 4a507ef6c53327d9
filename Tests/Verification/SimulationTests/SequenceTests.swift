import Simulation
import Testing
import Values

@Suite("A sequence that a transaction sets to another value")
struct SequenceTests {
  @Test("counts from there at once, each time, and goes on where it was when the transaction is rolled back")
  func restart() throws {
    let cluster = SimulatedCluster(seed: 4)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let rows = try cluster.run(on: 1) { core in
      for statement in [
        "CREATE TABLE t (id serial PRIMARY KEY, v int)", "INSERT INTO t (v) VALUES (1), (2), (3)",
        "BEGIN; TRUNCATE t RESTART IDENTITY; INSERT INTO t (v) VALUES (4); ROLLBACK", "INSERT INTO t (v) VALUES (5)",
        """
        BEGIN; TRUNCATE t RESTART IDENTITY; INSERT INTO t (v) VALUES (6);
        TRUNCATE t RESTART IDENTITY; INSERT INTO t (v) VALUES (7); COMMIT
        """,
      ] { _ = try await core.run(statement, timeout: "20s") }
      return try await core.run("SELECT id, v FROM t", timeout: "20s")
    }
    #expect("\(rows)" == "\([[Datum.int4(1), .int4(7)]])")
  }

  @Test("gives nobody a value again who asks right after the rollback")
  func askedRightAfterRollback() throws {
    let cluster = SimulatedCluster(seed: 5)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let next = try cluster.run(on: 1) { core in
      _ = try await core.run("CREATE TABLE t (id serial PRIMARY KEY, v int)", timeout: "20s")
      _ = try await core.run("INSERT INTO t (v) VALUES (1), (2), (3)", timeout: "20s")
      return try await core.run(
        """
        BEGIN; TRUNCATE t RESTART IDENTITY; INSERT INTO t (v) VALUES (4); ROLLBACK;
        SELECT nextval('t_id_seq') > 3
        """, timeout: "20s")
    }
    #expect("\(next)" == "\([[Datum.bool(true)]])")
  }
}
