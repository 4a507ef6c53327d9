import Foundation
import LiveWorkloads
import PostgresClient
import Testing

@Suite("History stays for slots and branches", .serialized)
struct KeptHistoryTests {
  private static let rule =
    #"(replica_placement = '{"num_replicas": 1, "placement_blocks": [{"cloud": "local", "region": "local", "zone": "*", "min_num_replicas": 1}]}')"#

  private func withNode(
    _ environment: [String: String] = [:], _ test: (LocalCluster, PostgresConnection) throws -> Void
  ) throws {
    var cluster = try SharedCluster.scratch("history")
    cluster.nodes = 1
    cluster.environment = environment
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    try test(cluster, try PostgresConnection(cluster.targets[0]))
  }

  @Test("A slot outlasts its tablespace and history_hold_max")
  func slot() throws {
    try withNode(["APUS_HISTORY_HOLD_MAX": "1"]) { _, client in
      for sql in [
        "CREATE TABLESPACE spare WITH \(Self.rule)", "CREATE TABLE t (k int PRIMARY KEY) TABLESPACE spare",
        "SELECT pg_create_logical_replication_slot('s', 'test_decoding')", "INSERT INTO t VALUES (1)", "DROP TABLE t",
        "DROP TABLESPACE spare", "SELECT pg_sleep(4)",
      ] {
        try client.execute(sql)
      }
      let changes = try client.execute(
        "SELECT data FROM pg_logical_slot_get_changes('s', NULL, NULL) WHERE data ~ '^table'")
      #expect(changes.rows == [["table public.t: INSERT: k[integer]:1"]])
    }
  }

  @Test("A drain says that it waits for a slot to read the rows of a dropped table")
  func drain() throws {
    try withNode { _, client in
      for sql in [
        "CREATE TABLESPACE spare WITH \(Self.rule)", "CREATE TABLE t (k int PRIMARY KEY) TABLESPACE spare",
        "SELECT pg_create_logical_replication_slot('s', 'test_decoding')", "INSERT INTO t VALUES (1)", "DROP TABLE t",
        "SELECT apus_drain_node(1)",
      ] {
        try client.execute(sql)
      }
      let reasons = try #require(try client.execute("SELECT drain_waits_for FROM sys.nodes").rows[0][0])
      #expect(reasons.contains("only rows of dropped tables, kept until replication slots have read them"))
    }
  }

  @Test("A branch of confined tables leaves the history of the cluster")
  func branch() throws {
    try withNode { cluster, client in
      func branch(_ name: String, _ options: String...) throws {
        let made = try Program.run(
          cluster.binary.path, ["branch", "create", name, "--from", "apus", "--port", "\(cluster.sqlPort)"] + options)
        #expect(made.status == 0, "\(made.text)")
      }
      try client.execute("ALTER TABLESPACE pg_default SET \(Self.rule)")
      let tables = (1...16).map { "t\($0)" }
      for table in tables {
        try client.execute(
          "CREATE TABLE \(table) (k int) PARTITION BY LIST (k); CREATE TABLE \(table)_all PARTITION OF \(table) DEFAULT"
        )
      }
      func awaitErasure() throws {
        try Wait.until("the audit passes", seconds: 120) { try cluster.apus("placement", "audit").status == 0 }
      }
      try awaitErasure()
      let moment = try #require(try client.execute("SELECT now()::text").rows[0][0])
      try branch("trial")
      // A branch gives its tables their statistics one after the other. Between regions, that takes about so long.
      var target = cluster.targets[0]
      target.database = "trial"
      let trial = try PostgresConnection(target)
      for table in tables { try trial.execute("ANALYZE \(table); SELECT pg_sleep(0.15)") }
      try awaitErasure()
      try branch("earlier", "--time", moment)
    }
  }
}
