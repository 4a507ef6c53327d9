import Backups
import Logging
import Node
import Schema
import Sessions
import Simulation
import Tablet
import Testing
import Values

@Suite("A commit over several tablets")
struct OneRoundCommitTests {
  private let cluster: SimulatedCluster
  private let watch: ClusterWatch
  private let first: OpenSession
  private let second: OpenSession

  /// A table `a` with the keys 1 to 3, each in a tablet of its own.
  init() throws {
    (cluster, watch) = try SimulatedCluster.withTable(seed: 1) { $0 = TabletSettings() }
    (first, second) = (try OpenSession(on: 1, of: cluster), try OpenSession(on: 2, of: cluster))
    try first.run("CREATE TABLE a (k bigint, v bigint, PRIMARY KEY (k ASC)) SPLIT AT VALUES ((2), (3))")
    try first.run("INSERT INTO a SELECT generate_series(1, 3), 0")
    try watch.settle()
  }

  private func always(_ point: String) { cluster.world.faults.set(point, probability: 0.999) }
  private func hits(_ probe: String) -> UInt64 { cluster.world.faults.probeCount(probe) }

  private func check() throws {
    cluster.advance(seconds: 5)
    try watch.settle()
    try watch.checkStores()
  }

  /// The lines of EXPLAIN ANALYZE that count round trips.
  private func roundTrips(of sql: String) throws -> [String] {
    let rows = try cluster.run(on: 1) { try await $0.run("EXPLAIN ANALYZE \(sql)", timeout: "0") }
    return rows.map { TextFormat.text($0[0], as: .text) }.filter { $0.contains("Round Trips") && $0.first != " " }
  }

  @Test("takes one round trip, which EXPLAIN ANALYZE counts with those of triggers")
  func counted() throws {
    #expect(try roundTrips(of: "INSERT INTO a VALUES (0, 0)") == ["Storage Round Trips: 1"])
    #expect(
      try roundTrips(of: "INSERT INTO a VALUES (-1, 0), (4, 0)") == ["Storage Round Trips: 2", "Commit Round Trips: 1"])
    try first.run(
      """
      CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE a SET v = v + 1 WHERE k = 2; RETURN NULL; END $$;
      CREATE TRIGGER f AFTER INSERT ON a FOR EACH ROW EXECUTE FUNCTION f()
      """)
    #expect(try roundTrips(of: "INSERT INTO a VALUES (5, 0)") == ["Storage Round Trips: 3", "Commit Round Trips: 1"])
    always("commit in two rounds")
    #expect(try roundTrips(of: "INSERT INTO a VALUES (6, 0)") == ["Storage Round Trips: 4", "Commit Round Trips: 2"])
    #expect(try second.run("SELECT v FROM a WHERE k = 2") == "2")
  }

  @Test("stays where its gateway dies behind the answer, and the leaders with it", arguments: [false, true])
  func acknowledged(losesPower: Bool) throws {
    always("a gateway dies between commit and resolution")
    try first.run("UPDATE a SET v = 1")
    if losesPower {
      for node in cluster.members { cluster.crash(node, .powerCut) }
      try cluster.startAll()
      try watch.settle()
    }
    #expect(try OpenSession(on: 3, of: cluster).run("SELECT v FROM a ORDER BY k") == "1 1 1")
    #expect(hits("an anchor finds that all have prepared") >= 1)
    try check()
  }

  @Test("leaves nothing where its gateway dies before the last prepare")
  func incomplete() throws {
    always("hold back the last binding prepare")
    always("a gateway dies between prepare and commit")
    // The first tablet has most to write, and is the anchor.
    let error = #expect(throws: SQLError.self) {
      try first.run("BEGIN; UPDATE a SET v = 1; INSERT INTO a VALUES (0, 1); COMMIT")
    }
    #expect(error?.state == .statementCompletionUnknown)
    #expect(try second.run("SELECT v FROM a ORDER BY k") == "0 0 0")
    try check()
  }

  @Test("is in a salvage of replicas that have only its prepares")
  func salvaged() throws {
    always("a gateway dies between commit and resolution")
    try first.run("UPDATE a SET v = 1")
    cluster.world.advance(nanoseconds: 100_000_000)
    cluster.crash(3, .kill)
    let salvage = try cluster.salvage(3)
    let recovered = SimulatedCluster(seed: 9, size: 1)
    try recovered.startAll()
    try ClusterWatch(recovered).settle()
    try recovered.run(on: 1) { core in
      let service = BackupService(on: core, settings: BackupService.Settings(), logger: Logger(label: "backups")) {
        _, _ in
        throw SQLError(.internalError, "a salvage needs no destination")
      }
      _ = try await service.restore(salvage)
    }
    #expect(try OpenSession(on: 1, of: recovered).run("SELECT v FROM a ORDER BY k") == "1 1 1")
  }

  @Test("of listed keys neither locks nor changes a row that comes while it waits")
  func absentKeys() throws {
    try first.run("BEGIN; UPDATE a SET v = 1 WHERE k = 1")
    let waiting = try second.start("UPDATE a SET v = v + 10 WHERE k IN (1, 2, 4)")
    cluster.advance(seconds: 1)
    try first.run("INSERT INTO a VALUES (4, 0); COMMIT")
    _ = try waiting()
    #expect(try second.run("SELECT v FROM a ORDER BY k") == "11 10 0 0")
    #expect(hits("a deadlock is broken") == 0)
  }
}
