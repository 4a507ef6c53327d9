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
  /// Each with a query that fails or answers otherwise where the definition has come back without its rows.
  private static let bulkWork = [
    ("ALTER TABLE t ALTER v TYPE numeric USING v + 0.5", "SELECT count(*) FROM t"),
    ("CREATE UNIQUE INDEX ON t (v)", "SELECT count(*) FROM t WHERE v BETWEEN 1 AND 60"),
    ("CREATE INDEX CONCURRENTLY ON t (v)", "SELECT count(*) FROM t WHERE v BETWEEN 1 AND 60"),
  ]

  @Test("pairs no definition with a replica that lacks its rows", arguments: bulkWork.indices, [false, true])
  func besideBulkWork(work: Int, lags: Bool) throws {
    let (statement, query) = Self.bulkWork[work]
    let (cluster, watch) = try SimulatedCluster.withTable(seed: UInt64(work) + 1) { settings in
      // The first piece of a checkpoint never waits, so it has to be a small part.
      (settings.logTailBytes, settings.chunkBytes) = (24 << 10, 256)
    }
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLE filler (v text)")
    try session.run("INSERT INTO t SELECT g, g FROM generate_series(1, 60) g")
    try watch.settle()
    if lags {
      // Node 3 misses so much that it needs checkpoints. It is lost while it has the catalog's log, and is still copying the rest.
      cluster.crash(3, .kill)
      for _ in 0..<12 {
        for _ in 0..<3 { try session.run("UPDATE t SET v = k") }
        try session.run("INSERT INTO filler SELECT repeat('x', 4000)")
        cluster.world.advance(nanoseconds: 200_000_000)
      }
    }
    try session.run(statement)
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
    #expect(salvage.report.losses == [])
    #expect((salvage.report.time < salvage.report.newest) == lags)

    let recovered = SimulatedCluster(seed: 9, size: 1)
    try recovered.startAll()
    try ClusterWatch(recovered).settle()
    let findings = try recovered.run(on: 1) { core in
      let service = BackupService(on: core, settings: BackupService.Settings(), logger: Logger(label: "backups")) {
        _, _ in throw SQLError(.internalError, "a salvage needs no destination")
      }
      _ = try await service.restore(salvage)
      return try await core.gateway.inconsistencies(of: try PairTable("t", at: core).table.id, deadline: nil)
    }
    #expect(findings == [])
    #expect(try OpenSession(on: 1, of: recovered).run(query) == "60")
  }
}
