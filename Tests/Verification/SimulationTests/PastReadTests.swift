import Keys
import Node
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("Reads that may be a little old")
struct PastReadTests {
  @Test("come from the nearest replica, and miss nothing that was committed before their time", arguments: 1...4)
  func nearest(seed: UInt64) throws {
    let cluster = SimulatedCluster(seed: seed)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    func run(_ sql: String, on node: Int) throws -> [Row] {
      try cluster.run(on: node) { try await $0.run(sql, timeout: "60s") }
    }
    _ = try run("CREATE TABLE t (k int PRIMARY KEY, v text UNIQUE)", on: 1)
    for round in 0..<10 {
      _ = try run("INSERT INTO t VALUES (\(round), '\(round)')", on: round % 3 + 1)
      for _ in 0..<20 {
        cluster.world.advance(nanoseconds: 100_000_000)
        try watch.look()
      }
      // The first reads make the followers ask for closed times.
      for _ in 0..<2 {
        for node in cluster.members {
          let rows = try run("SET apus.read_staleness = '1s'; SELECT count(*) FROM t", on: node)
          #expect("\(rows)" == "\([[Datum.int8(Int64(round + 1))]])", "round \(round), node \(node), SEED=\(seed)")
        }
        cluster.world.advance(nanoseconds: 500_000_000)
      }
    }
    let probes = cluster.world.faults.probeCounts
    #expect(probes.contains { $0.name == "a follower serves a read" && $0.count > 10 }, "SEED=\(seed)")
    // What was written in between counts for statements that write.
    let rows = try run(
      "SET apus.read_staleness = '1s'; INSERT INTO t VALUES (100, 'x'); SELECT max(k) FROM t", on: 2)
    #expect("\(rows)" == "\([[Datum.int4(100)]])")
  }

  @Test("miss nothing at a follower that has just restarted, and is still behind", arguments: 1...3)
  func afterRestart(seed: UInt64) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: seed) { $0.copyBytesPerSecond = 2_000 }
    let leader = try cluster.leaderOfTable()
    let (follower, writer) = (leader % 3 + 1, try OpenSession(on: leader, of: cluster))
    let count = "SET apus.read_staleness = '1s'; SELECT count(*) FROM t"
    cluster.advance(seconds: 2)
    #expect(try OpenSession(on: follower, of: cluster).run(count) == "0")
    cluster.crash(follower)
    for key in 1...100 { try writer.run("INSERT INTO t VALUES (\(key), 0)") }
    cluster.advance(seconds: 2)
    try cluster.start(follower)
    let reader = try OpenSession(on: follower, of: cluster)
    let served = cluster.world.faults.probeCount("a follower serves a read")
    for _ in 0..<600 where cluster.world.faults.probeCount("a follower serves a read") == served {
      #expect(try reader.run(count) == "100", "SEED=\(seed)")
      cluster.world.advance(nanoseconds: 50_000_000)
    }
    #expect(cluster.world.faults.probeCount("a follower serves a read") > served)
  }

  @Test("are left to the leader by a follower whose catalog has a split before its log does")
  func splitInCatalog() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 2)
    try cluster.run(on: try cluster.leaderOfTable() % 3 + 1) { core in
      let (table, catalog) = (try PairTable("t", at: core), core.catalog.current)
      let id = table.tablets[0]
      let request = ReadRequest(
        tablet: id, read: table.tableRead(of: .ranges([table.table.wholeRange])), time: core.clock.now(), resume: nil,
        maxRows: 10, maxBytes: 1_000, transaction: nil)
      func isServed() async -> Bool {
        if case .done = await core.tablets.host(of: id).readPast(request) { true } else { false }
      }
      while await !isServed() { await core.runtime.sleep(nanoseconds: 100_000_000) }
      var tablets = catalog.tablets
      tablets[id]?.upper = try table.table.documentKey(keyValues: [.int8(1)])
      core.catalog.replace(
        with: CatalogSnapshot(
          version: catalog.version + 1, tables: catalog.tables, tablets: tablets, nodes: catalog.nodes))
      #expect(await !isServed())
    }
  }

  @Test("find tables that were dropped since, and go without those that came since")
  func droppedTable() throws {
    let cluster = SimulatedCluster(seed: 9)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    func count(_ sql: String) throws -> [Row] { try cluster.run(on: 2) { try await $0.run(sql, timeout: "20s") } }
    _ = try count("CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
    cluster.world.advance(nanoseconds: 3_000_000_000)
    _ = try count("DROP TABLE t")
    let past = "SELECT count(*) FROM t AS OF SYSTEM TIME '-2s'"
    #expect("\(try count(past))" == "\([[Datum.int8(2)]])")
    _ = try count("CREATE TABLE t (k int PRIMARY KEY)")
    #expect("\(try count(past))" == "\([[Datum.int8(2)]])")
    #expect("\(try count("SET apus.read_staleness = '2s'; SELECT count(*) FROM t"))" == "\([[Datum.int8(0)]])")
  }
}
