import Backups
import Keys
import Logging
import Node
import Runtime
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("A salvage of one node")
struct SalvageTests {
  /// Each writes rows outside of the transaction that publishes them.
  enum BulkWork: CaseIterable {
    case rewrite, uniqueIndex, concurrentIndex, load, branch

    var makesTable: Bool { self == .load || self == .branch }

    /// - Returns: what waits for its end.
    func start(in cluster: SimulatedCluster) throws -> () throws -> Void {
      let task = try cluster.run(on: 1) { core in
        Task(executorPreference: core.runtime.loops[0]) { try await run(on: core) }
      }
      return { try cluster.run(on: 1) { _ in try await task.value } }
    }

    private func run(on core: NodeCore) async throws {
      let sql: String
      switch self {
      case .rewrite: sql = "ALTER TABLE t ALTER v TYPE numeric USING v + 0.5"
      case .uniqueIndex: sql = "CREATE UNIQUE INDEX ON t (v)"
      case .concurrentIndex: sql = "CREATE INDEX CONCURRENTLY ON t (v)"
      case .load: sql = "CREATE TABLE u AS SELECT * FROM t"
      case .branch:
        _ = try await service(on: core).branch("b", from: nil, at: nil, record: nil)
        return
      }
      _ = try await core.run(sql, timeout: "0")
    }
  }

  @Test("pairs no definition with a replica that lacks its rows", arguments: BulkWork.allCases, [false, true])
  func besideBulkWork(work: BulkWork, lags: Bool) throws {
    let (cluster, watch) = try Self.cluster()
    let session = try OpenSession(on: 1, of: cluster)
    if lags {
      // Node 3 misses so much that it needs checkpoints. It is lost while it has the catalog's log, and is still copying the rest.
      cluster.crash(3, .kill)
      for _ in 0..<12 {
        for _ in 0..<3 { try session.run("UPDATE t SET v = k") }
        try session.run("INSERT INTO filler SELECT repeat('x', 4000)")
        cluster.world.advance(nanoseconds: 200_000_000)
      }
    }
    try work.start(in: cluster)()
    if lags {
      cluster.tuneTablets = { $0.copyBytesPerSecond = 1 }
      try cluster.start(3)
      let version = try cluster.run(on: 1) { $0.catalog.current.version }
      try cluster.run(on: 3) { await $0.catalogReplica.reached(version) }
    } else {
      try watch.settle()
    }
    cluster.crash(3, .kill)
    let salvage = try cluster.salvage(3)
    #expect((salvage.report.time < salvage.report.newest) == lags)
    let count = try Self.count(after: work, in: salvage)
    #expect(count == "60" || count == nil && lags && work.makesTable)
  }

  @Test("has bulk work whole or not at all, if the node is lost during it", arguments: BulkWork.allCases)
  func duringBulkWork(work: BulkWork) throws {
    // The first run measures the work.
    var duration: UInt64?
    for third in [3, 1, 2] as [UInt64] {
      let (cluster, _) = try Self.cluster()
      let began = cluster.world.nowNanoseconds
      let end = try work.start(in: cluster)
      if let duration { cluster.world.advance(nanoseconds: duration * third / 3) } else { try end() }
      duration = duration ?? cluster.world.nowNanoseconds - began
      cluster.crash(3, .powerCut)
      let count = try Self.count(after: work, in: try cluster.salvage(3))
      #expect(count == "60" || count == nil && work.makesTable, "after \(third) thirds")
    }
  }

  private static func cluster() throws -> (SimulatedCluster, ClusterWatch) {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1) { settings in
      // The first piece of a checkpoint never waits, so it has to be a small part.
      (settings.logTailBytes, settings.chunkBytes) = (24 << 10, 256)
    }
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLE filler (v text)")
    try session.run("INSERT INTO t SELECT g, g FROM generate_series(1, 60) g")
    try watch.settle()
    return (cluster, watch)
  }

  private static func service(on core: NodeCore) -> BackupService {
    BackupService(on: core, settings: BackupService.Settings(), logger: Logger(label: "backups")) { _, _ in
      throw SQLError(.internalError, "a salvage and a branch need no destination")
    }
  }

  /// Makes a new cluster of the salvage, and counts the rows that the work has written.
  /// - Returns: nil where their table or database is not there.
  private static func count(after work: BulkWork, in salvage: Salvage) throws -> String? {
    #expect(salvage.report.losses == [])
    let recovered = SimulatedCluster(seed: 9, size: 1)
    try recovered.startAll()
    try ClusterWatch(recovered).settle()
    let findings = try recovered.run(on: 1) { core in
      _ = try await service(on: core).restore(salvage)
      return try await core.gateway.inconsistencies(of: try PairTable("t", at: core).table.id, deadline: nil)
    }
    #expect(findings == [])
    do {
      let session = try OpenSession(on: 1, of: recovered, database: work == .branch ? "b" : "apus")
      return try session.run("SELECT count(*) FROM \(work == .load ? "u" : "t") WHERE v BETWEEN 1 AND 61")
    } catch let error as SQLError where [.undefinedTable, SQLState(code: "3D000")].contains(error.state) {
      return nil
    }
  }
}
