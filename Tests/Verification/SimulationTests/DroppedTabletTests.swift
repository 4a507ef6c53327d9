import Backups
import Keys
import Logging
import MVCC
import Node
import Runtime
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("The tablets of a dropped table")
struct DroppedTabletTests {
  private let cluster = SimulatedCluster(seed: 6, size: 4)

  init() throws {
    cluster.tuneTablets = { $0.historyMicroseconds = 40_000_000 }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    try run("CREATE TABLESPACE here WITH (\(Self.rule(zones: [1, 2, 3])))")
    try run(
      """
      CREATE TABLE t (k int PRIMARY KEY) TABLESPACE here SPLIT AT VALUES ((5));
      CREATE TABLE p (k int PRIMARY KEY) PARTITION BY LIST (k);
      CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1) TABLESPACE here; CREATE TABLE p2 PARTITION OF p DEFAULT
      """)
    try run("INSERT INTO t VALUES (1), (7); INSERT INTO p VALUES (1), (7)")
  }

  private static func rule(zones: [Int]) -> String {
    let blocks = zones.map { #"{"cloud": "sim", "region": "r", "zone": "z\#($0)", "min_num_replicas": 1}"# }
    return #"replica_placement = '{"num_replicas": 3, "placement_blocks": [\#(blocks.joined(separator: ", "))]}'"#
  }

  private func run(_ sql: String, thenWait seconds: UInt64 = 3) throws {
    _ = try cluster.run(on: 2) { try await $0.run(sql, timeout: "9s") }
    cluster.world.advance(nanoseconds: seconds * 1_000_000_000)
  }

  private func droppedCount() throws -> Int {
    let catalog = try cluster.run(on: 2) { $0.catalog.current }
    return catalog.tablets.values.count { !catalog.isCurrent($0) }
  }

  /// Branches the cluster's own database, and counts the rows of the branch's `t` and `p`.
  private func branchRows(at time: HybridTime) throws -> [Int] {
    try cluster.run(on: 2) { core in
      var settings = BackupService.Settings()
      settings.copiedBytes = 0
      let service = BackupService(on: core, settings: settings, logger: Logger(label: "backups")) { _, _ in
        throw SQLError(.internalError, "a branch needs no destination")
      }
      _ = try await service.branch("before", from: nil, at: time, record: nil)
      var counts: [Int] = []
      for name in ["t", "p"] {
        let table = try #require(core.catalog.current.tables.values.filter { $0.name == name }.max { $0.id < $1.id })
        var (ranges, count) = ([table.wholeRange], 0)
        let now = try await core.gateway.timeForBackup()
        while !ranges.isEmpty {
          var entries = VersionRun.Entries(
            of: try await core.gateway.export(firstOf: &ranges, since: nil, at: now).bytes)
          while try entries.next() { count += 1 }
        }
        counts.append(count)
      }
      return counts
    }
  }

  @Test(
    "let a branch undo the change within the history window, and go after it",
    arguments: ["DROP TABLE t, p", "TRUNCATE t, p", "DROP TABLE p1", "ALTER TABLE t ALTER k TYPE text"])
  func undo(change: String) throws {
    let time = try cluster.run(on: 2) { try await $0.gateway.timeForBackup() }
    try run(change, thenWait: 20)
    #expect(try droppedCount() > 0)
    #expect(try branchRows(at: time) == [2, 2])
    cluster.world.advance(nanoseconds: 45_000_000_000)
    #expect(try droppedCount() == 0)
  }

  @Test("go when a rule comes to forbid a node", arguments: ["DROP TABLE t", "DROP TABLE p1", "DROP TABLE p"])
  func changedRule(change: String) throws {
    try run(change)
    #expect(try droppedCount() > 0)
    try run("ALTER TABLESPACE here SET (\(Self.rule(zones: [2, 3, 4])))")
    #expect(try droppedCount() == 0)
  }

  @Test("are each removed by their own loop, also those that a split has made")
  func ofSeveralLoops() throws {
    let cluster = SimulatedCluster(seed: 6)
    cluster.loops = { _ in 3 }
    cluster.tuneTablets = { $0.historyMicroseconds = 20_000_000 }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLE t (k int PRIMARY KEY) SPLIT AT VALUES ((5))")
    try session.run("ALTER TABLE t SPLIT AT VALUES ((10), (20))")
    try session.run("DROP TABLE t")
    cluster.advance(seconds: 45)
    #expect(try cluster.run(on: 1) { $0.catalog.current.tablets.values.allSatisfy { $0.parent == nil } })
    #expect(try cluster.run(on: 1) { $0.runtime.faults.probeCount("a discarded tablet's files stay behind") } == 0)
  }

  @Test("go when a node is drained")
  func drain() throws {
    try run("DROP TABLE t")
    #expect(try droppedCount() == 2)
    try run("SELECT apus_drain_node(3)", thenWait: 5)
    #expect(try droppedCount() == 0)
  }

  @Test("go when the disk of a node runs short")
  func shortDisk() throws {
    try run("DROP TABLE t")
    #expect(try droppedCount() == 2)
    cluster.fillDisk(of: 3, leaving: 100 << 20)
    cluster.world.advance(nanoseconds: 13_000_000_000)
    #expect(try droppedCount() == 0)
  }
}
