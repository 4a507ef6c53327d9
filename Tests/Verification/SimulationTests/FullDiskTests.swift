import Keys
import Node
import Runtime
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("A full disk")
struct FullDiskTests {
  @Test("A leader without room hands over, and follows again when there is room", arguments: [1, 2, 3] as [UInt64])
  func handsOver(seed: UInt64) throws { try handOver(seed: seed, leaving: 100) }

  @Test("So does one whose log has room, and whose stores have not", arguments: [1, 2, 3] as [UInt64])
  func handsOverForStores(seed: UInt64) throws { try handOver(seed: seed, leaving: nil) }

  private func handOver(seed: UInt64, leaving bytes: Int?) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: seed)
    let full = try cluster.leaderOfTable()
    cluster.fillDisk(of: full, leaving: bytes)
    for key in Int64(1)...40 {
      try insert(key, at: full, of: cluster)
      cluster.world.advance(nanoseconds: 200_000_000)
    }
    #expect(try cluster.leaderOfTable() != full, "SEED=\(seed)")
    #expect(try cluster.run(on: full) { await $0.tablets.isDiskFull })
    #expect(try count(at: full, of: cluster) == 40, "SEED=\(seed)")
    cluster.emptyDisk(of: full)
    cluster.world.advance(nanoseconds: 5_000_000_000)
    try watch.settle()
    #expect(try !cluster.run(on: full) { await $0.tablets.isDiskFull })
    try watch.checkStores()
    #expect(try count(at: full, of: cluster) == 40, "SEED=\(seed)")
  }

  @Test("One full disk keeps nobody from changing the schema")
  func schemaChanges() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1)
    cluster.fillDisk(of: 3, leaving: 0)
    cluster.world.advance(nanoseconds: 5_000_000_000)
    try cluster.run(on: 1) { core in
      for statement in [
        "CREATE TABLE u (k int PRIMARY KEY, v int)", "INSERT INTO u VALUES (1, 1)", "CREATE INDEX ON u (v)",
      ] {
        _ = try await core.run(statement, timeout: "60s")
      }
    }
    cluster.emptyDisk(of: 3)
    cluster.world.advance(nanoseconds: 2_000_000_000)
    try watch.settle()
    let rows = try cluster.run(on: 3) { try await $0.run("SELECT k FROM u WHERE v = 1", timeout: "15s") }
    #expect("\(rows)" == "\([[Datum.int4(1)]])")
  }

  @Test("A new tablet's replica on a full disk gets its store when there is room")
  func newTablets() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1)
    cluster.fillDisk(of: 3, leaving: nil)
    _ = try cluster.run(on: 1) { core in
      try await core.run(
        "CREATE TABLE u (k int PRIMARY KEY) SPLIT AT VALUES ((2)); INSERT INTO u VALUES (1), (2)", timeout: "60s")
    }
    #expect(cluster.world.faults.probeCount("a new replica waits for room on the disk") > 0)
    // The node may start anew meanwhile.
    cluster.crash(3)
    try cluster.start(3)
    cluster.world.advance(nanoseconds: 2_000_000_000)
    cluster.emptyDisk(of: 3)
    cluster.world.advance(nanoseconds: 2_000_000_000)
    try watch.settle()
    // From here on the data is where node 3 has it.
    cluster.crash(1)
    let rows = try cluster.run(on: 3) { try await $0.run("SELECT count(*) FROM u", timeout: "60s") }
    #expect("\(rows)" == "\([[Datum.int8(2)]])")
    try cluster.start(1)
    try watch.settle()
    try watch.checkStores()
  }

  @Test("Stores that find no room when the node starts are opened when there is some")
  func existingTablets() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1)
    try insert(1, at: 1, of: cluster)
    cluster.crash(3)
    cluster.delayStores(of: 3)
    try cluster.start(3)
    try watch.settle()
    // From here on node 3 is needed.
    cluster.crash(1)
    try insert(2, at: 3, of: cluster)
    #expect(try count(at: 3, of: cluster) == 2)
    try cluster.start(1)
    try watch.settle()
    try watch.checkStores()
  }

  @Test("Where nobody else can lead, writes are refused until there is room", arguments: [1, 3])
  func refuses(size: Int) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1, size: size)
    try insert(1, at: 1, of: cluster)
    for node in cluster.members { cluster.fillDisk(of: node, leaving: 0) }
    cluster.world.advance(nanoseconds: 1_000_000_000)
    // The logs have room left that they reserved, and take what fits there. Then comes one that nobody can write down; what
    // becomes of it is not known before there is room.
    var key: Int64 = 2
    while (try? insert(key, at: 1, of: cluster)) != nil {
      key += 1
      try #require(key < 1000)
    }
    let acknowledged = Int(key) - 1
    cluster.world.advance(nanoseconds: 10_000_000_000)
    for key in key + 1...key + 4 {
      var state: SQLState?
      do throws(any Error) { try insert(key, at: 1, of: cluster) } catch { state = (error as? SQLError)?.state }
      #expect(state == .diskFull, "\(key): \(String(describing: state))")
    }
    for node in cluster.members { cluster.emptyDisk(of: node) }
    cluster.world.advance(nanoseconds: 2_000_000_000)
    try watch.settle()
    try insert(1000, at: 1, of: cluster)
    try watch.settle()
    try watch.checkStores()
    let rows = try count(at: 1, of: cluster)
    #expect(rows == acknowledged + 1 || rows == acknowledged + 2)
  }

  @Test(
    "Nodes start on full disks again and again, serve reads, and take writes when there is room", arguments: [1, 3])
  func starts(size: Int) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 2, size: size)
    for key in Int64(1)...20 { try insert(key, at: 1, of: cluster) }
    cluster.fillDisk(of: 1, leaving: 0)
    for _ in 1...4 {
      cluster.crash(1)
      try cluster.start(1)
      #expect(try waitForReads(at: 1, of: cluster) == 20)
      #expect(try cluster.run(on: 1) { await $0.tablets.isDiskFull && !$0.canStartAgain })
    }
    cluster.world.advance(nanoseconds: 5_000_000_000)
    #expect(try waitForReads(at: 1, of: cluster) == 20)
    var state: SQLState?
    do throws(any Error) { try insert(21, at: 1, of: cluster) } catch { state = (error as? SQLError)?.state }
    // Others lead where there are any.
    #expect(state == (size == 1 ? .diskFull : nil))
    cluster.emptyDisk(of: 1)
    cluster.world.advance(nanoseconds: 3_000_000_000)
    try watch.settle()
    #expect(try cluster.run(on: 1) { $0.canStartAgain })
    try insert(22, at: 1, of: cluster)
    try watch.settle()
    try watch.checkStores()
    #expect(try count(at: 1, of: cluster) == (size == 1 ? 21 : 22))
  }

  private func waitForReads(at node: Int, of cluster: SimulatedCluster) throws -> Int {
    try cluster.run(on: node) { core in
      while !core.readiness.isReady { await core.runtime.loops[0].sleep(nanoseconds: 50_000_000) }
      return try await PairTable("t", at: core).readAll().count
    }
  }

  @Test("Workloads stay correct while disks fill up")
  func workloads() async throws {
    let faults = FaultPlan(families: [.fullDisk, .crash], intervalNanoseconds: 600_000_000)
    try await Workloads.run(share: 3, seeds: 1...1, under: faults) { $0.mostlyHit("full disk hands over") }
  }

  private func insert(_ key: Int64, at node: Int, of cluster: SimulatedCluster) throws {
    try cluster.run(on: node) { core in
      _ = try await PairTable("t", at: core).insert([[.int8(key), .int8(key)]])
    }
  }

  private func count(at node: Int, of cluster: SimulatedCluster) throws -> Int {
    try cluster.run(on: node) { core in try await PairTable("t", at: core).readAll().count }
  }
}
