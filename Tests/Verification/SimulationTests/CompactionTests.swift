import Keys
import Node
import Runtime
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("Garbage in stores")
struct CompactionTests {
  /// Written in all: 300 versions of each of ten rows. What is younger than the history, and as much again as makes a
  /// compaction worth it, may be there.
  @Test("A table that is overwritten again and again stays small", arguments: [1, 2, 3] as [UInt64])
  func staysSmall(seed: UInt64) throws {
    let (cluster, watch) = try begin(seed: seed)
    try cluster.run(on: 1) { core in
      let rows = (0..<10).map { [Datum.int8($0), .int8(0)] }
      _ = try await PairTable("t", at: core).insert(rows)
    }
    for round in 1...10 {
      try cluster.run(on: 1) { core in
        let session = try await core.openSession(timeout: "4s")
        for _ in 0..<30 {
          _ = try await session.run("UPDATE t SET v = v + 1")
          await core.runtime.loops[0].sleep(nanoseconds: 100_000_000)
        }
      }
      if round == 5 {
        // Whoever starts again remembers what may be gone.
        cluster.crash(2, .powerCut)
        try cluster.start(2)
      }
    }
    try check(cluster, watch, versionsMax: 1000)
  }

  @Test("Rows that were deleted leave nothing behind")
  func forgetsTombstones() throws {
    let (cluster, watch) = try begin(seed: 4)
    try churn(cluster, seconds: 20)
    try check(cluster, watch, versionsMax: 600)
  }

  @Test("A queue's history is rewritten at most twice in a window")
  func rewritesSeldom() throws {
    let (cluster, watch) = try begin(seed: 4, historyMicroseconds: 20_000_000)
    try churn(cluster, seconds: 60)
    try check(cluster, watch, versionsMax: 2800)
    #expect(cluster.world.faults.probeCount("store compacted") <= 6 * cluster.size)
  }

  /// Writes 80 versions a second, and leaves no row.
  private func churn(_ cluster: SimulatedCluster, seconds: Int64) throws {
    for round in 0..<2 * seconds {
      try cluster.run(on: 1) { core in
        let table = try PairTable("t", at: core)
        let rows = (0..<20).map { [Datum.int8(1000 * round + $0), .int8(round)] }
        _ = try await table.insert(rows)
        _ = try await table.delete()
        await core.runtime.loops[0].sleep(nanoseconds: 500_000_000)
      }
    }
  }

  @Test(
    "Deleted rows go from a tablet that gets no more writes; after a restart a scan finds them",
    arguments: [false, true])
  func idleTablet(restarts: Bool) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 5) { tablets in
      tablets.historyMicroseconds = 20_000_000
      tablets.garbageBytesMin = 1 << 10
    }
    try OpenSession(on: 1, of: cluster).run("INSERT INTO t SELECT g, g FROM generate_series(1, 300) g; DELETE FROM t")
    if restarts {
      cluster.advance(seconds: 1)
      for node in cluster.members {
        try cluster.run(on: node) { core in for host in core.tablets.hosts { await host.flushLargest() } }
        cluster.crash(node, .kill)
      }
      try cluster.startAll()
      try watch.settle()
      #expect(try OpenSession(on: 1, of: cluster).run("SELECT count(*) FROM t") == "0")
    }
    let nodes = restarts ? [try cluster.leaderOfTable()] : cluster.members
    cluster.advance(seconds: 40)
    for node in nodes {
      let count = try cluster.run(on: node) { core in
        let tablet = try PairTable("t", at: core).tablets[0]
        return try await core.tablets.host(of: tablet).versions(of: tablet).count
      }
      #expect(count < 30, "node \(node)")
    }
    try watch.checkStores()
  }

  @Test("The rows of dropped tables go from every part of a shared tablet that has split")
  func droppedTables() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 3, size: 1) { settings in
      (settings.historyMicroseconds, settings.garbageBytesMin, settings.dropTicks) = (2_000_000, 1 << 10, 10)
    }
    let session = try OpenSession(on: 1, of: cluster)
    for name in ["a", "b", "c", "d"] {
      try session.run("CREATE TABLE \(name) (k bigint PRIMARY KEY, v bigint)")
      try session.run(
        "INSERT INTO \(name) SELECT g, g FROM generate_series(1, \(["a", "d"].contains(name) ? 200 : 1)) g")
    }
    try cluster.run(on: 1) { core in
      let table = try PairTable("c", at: core)
      _ = try await core.gateway.change(
        .splitTablet(table.tablets[0], .plan(key: table.table.wholeRange.lower)), deadline: nil)
    }
    cluster.advance(seconds: 15)
    try watch.settle()
    try session.run("DROP TABLE a, d")
    cluster.advance(seconds: 15)
    let counts = try cluster.run(on: 1) { core in
      var counts: [TabletID: Int] = [:]
      for tablet in try ["b", "c"].map({ try PairTable($0, at: core).tablets[0] }) {
        counts[tablet] = try await core.tablets.host(of: tablet).versions(of: tablet).count
      }
      return counts
    }
    #expect(counts.count == 2 && counts.values.allSatisfy { $0 < 20 }, "\(counts)")
  }

  private func begin(seed: UInt64, historyMicroseconds: UInt64 = 2_000_000) throws -> (SimulatedCluster, ClusterWatch) {
    try SimulatedCluster.withTable(seed: seed) { tablets in
      tablets.historyMicroseconds = historyMicroseconds
      tablets.garbageBytesMin = 1 << 10
    }
  }

  private func check(_ cluster: SimulatedCluster, _ watch: ClusterWatch, versionsMax: Int) throws {
    try watch.settle()
    try watch.checkStores()
    for node in cluster.members {
      let count = try cluster.run(on: node) { core in
        let tablet = try PairTable("t", at: core).tablets[0]
        return try await core.tablets.host(of: tablet).versions(of: tablet).count
      }
      #expect(count < versionsMax, "node \(node), SEED=\(cluster.seed)")
    }
    #expect(cluster.world.faults.probeCount("store compacted") > 0)
  }
}
