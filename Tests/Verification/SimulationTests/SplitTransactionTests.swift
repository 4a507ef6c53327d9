import Node
import Schema
import Simulation
import Tablet
import TestSupport
import Testing
import Values

@Suite("Open transactions at a split")
struct SplitTransactionTests {
  /// A table `a` in a shared tablet, with the keys 1 to 9 and an index.
  private struct Setup {
    let cluster: SimulatedCluster
    let watch: ClusterWatch
    let first: OpenSession
    let second: OpenSession

    init(seed: UInt64, spills: Bool = false) throws {
      (cluster, watch) = try SimulatedCluster.withTable(seed: seed) { tablets in
        let bytes = spills ? 1 : 64 << 20
        (tablets.spillBytes, tablets.crowdedSpillBytes, tablets.splitTicks) = (bytes, bytes, 5)
      }
      (first, second) = (try OpenSession(on: 1, of: cluster), try OpenSession(on: 2, of: cluster))
      try second.run("CREATE TABLE a (k bigint PRIMARY KEY, v bigint); CREATE INDEX ON a (v)")
      try second.run("INSERT INTO a SELECT generate_series(1, 9), 0")
    }

    func split(at key: Int = 5) throws { try second.run("ALTER TABLE a SPLIT AT VALUES ((\(key)))") }
    func hits(_ probe: String) -> UInt64 { cluster.world.faults.probeCount(probe) }
    var values: String { get throws { try second.run("SELECT v FROM a ORDER BY k") } }

    func check() throws {
      cluster.advance(seconds: 3)
      try watch.settle()
      try watch.checkStores()
    }
  }

  @Test(
    "commit on both sides, whichever request comes first after it",
    arguments: [
      ("", ""), ("SELECT v FROM a WHERE k = 9", "1"), ("SELECT count(*) FROM a WHERE v = 1", "3"),
      ("UPDATE a SET v = v WHERE k IN (1, 7) RETURNING v", "1 1"),
    ], [false, true])
  func commits(next: (sql: String, rows: String), spills: Bool) throws {
    let setup = try Setup(seed: 1, spills: spills)
    try setup.first.run("BEGIN; UPDATE a SET v = 1 WHERE k IN (1, 7, 9)")
    try setup.split()
    try setup.split(at: 8)
    #expect(
      setup.hits(spills ? "a split divides a transaction that has spilled" : "a split divides a transaction") >= 2)
    // Longer than a leader keeps a transaction without heartbeats.
    setup.cluster.advance(seconds: 6)
    #expect(try setup.values == "0 0 0 0 0 0 0 0 0")
    if !next.sql.isEmpty { #expect(try setup.first.run(next.sql) == next.rows) }
    try setup.first.run("COMMIT")
    #expect(try setup.values == "1 0 0 0 0 0 1 0 1")
    #expect(try setup.second.run("SELECT k FROM a WHERE v = 1 ORDER BY k") == "1 7 9")
    try setup.check()
  }

  @Test(
    "keep their locks, savepoints and waiters, also through a leadership transfer", arguments: 1...2, [false, true])
  func locksAndSavepoints(seed: UInt64, spills: Bool) throws {
    let setup = try Setup(seed: seed, spills: spills)
    try setup.first.run("BEGIN; SELECT FROM a WHERE k = 6 FOR SHARE; UPDATE a SET v = 1 WHERE k IN (2, 7)")
    try setup.first.run("SAVEPOINT s; UPDATE a SET v = 2 WHERE k IN (3, 7, 8)")
    let waiters = try ["BEGIN; UPDATE a SET v = v + 10 WHERE k = 7; COMMIT", "UPDATE a SET v = v + 10 WHERE k = 2"].map
    {
      try OpenSession(on: 3, of: setup.cluster).start($0)
    }
    setup.cluster.advance(seconds: 1)
    try setup.split()
    for node in setup.cluster.members {
      setup.cluster.handOver(from: node)
      setup.cluster.advance(seconds: 2)
    }
    func isLocked(_ key: Int) -> Bool {
      do {
        try setup.second.run("SELECT FROM a WHERE k = \(key) FOR UPDATE NOWAIT")
        return false
      } catch {
        #expect((error as? SQLError)?.state == .lockNotAvailable)
        return true
      }
    }
    #expect((1...9).filter(isLocked) == [2, 3, 6, 7, 8])
    try setup.first.run("ROLLBACK TO s")
    if !spills { #expect((1...9).filter(isLocked) == [2, 6, 7]) }
    try setup.first.run("COMMIT")
    for waiter in waiters { _ = try waiter() }
    #expect(try setup.values == "0 11 0 0 0 0 11 0 0")
    try setup.check()
  }

  @Test("leave no lock and no intent when they roll back", arguments: [false, true])
  func rollsBack(spills: Bool) throws {
    let setup = try Setup(seed: 3, spills: spills)
    try setup.first.run("BEGIN; UPDATE a SET v = 1")
    try setup.split()
    try setup.first.run("ROLLBACK")
    #expect(try setup.second.run("SELECT v FROM a WHERE k IN (1, 9) FOR UPDATE NOWAIT") == "0 0")
    try setup.check()
  }

  @Test("have their serializable reads validated where the rows are now", arguments: [1, 9], [false, true])
  func serializable(written: Int, conflicts: Bool) throws {
    let setup = try Setup(seed: 4)
    try setup.second.run("DROP INDEX a_v_idx")
    try setup.first.run("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT FROM a WHERE k BETWEEN 3 AND 7")
    try setup.first.run("UPDATE a SET v = 1 WHERE k = \(written)")
    try setup.split()
    try setup.second.run("UPDATE a SET v = 2 WHERE k = \(conflicts ? 7 : 8)")
    if conflicts {
      let error = #expect(throws: SQLError.self) { try setup.first.run("COMMIT") }
      #expect(error?.state == .serializationFailure)
    } else {
      try setup.first.run("COMMIT")
    }
    #expect(try setup.second.run("SELECT count(*) FROM a WHERE v = 1") == (conflicts ? "0" : "1"))
  }

  @Test("do not hold up SET TABLESPACE, and writers go on meanwhile", arguments: [false, true])
  func besideSetTablespace(writesMovedTable: Bool) throws {
    let setup = try Setup(seed: 5)
    try setup.second.run("CREATE TABLE b (k bigint PRIMARY KEY); CREATE TABLE c (k bigint PRIMARY KEY)")
    try setup.second.run("CREATE TABLESPACE other WITH (survive = 'zone')")
    try setup.first.run("BEGIN; UPDATE a SET v = 1; INSERT INTO c VALUES (0)")
    if writesMovedTable { try setup.first.run("INSERT INTO b VALUES (0)") }
    try setup.second.run("ALTER TABLE b SET TABLESPACE other")
    for key in 1...50 {
      let began = setup.cluster.world.nowNanoseconds
      try setup.second.run("INSERT INTO c VALUES (\(key))")
      #expect(setup.cluster.world.nowNanoseconds - began < 1_000_000_000)
      setup.cluster.world.advance(nanoseconds: 100_000_000)
    }
    let isOnItsOwn = try setup.cluster.run(on: 2) { core in
      try PairTable("b", at: core).tablets.allSatisfy { core.catalog.current.tablets[$0]?.table != nil }
    }
    #expect(isOnItsOwn)
    try setup.first.run("COMMIT")
    #expect(try setup.second.run("SELECT count(*) FROM c; SELECT count(*) FROM a WHERE v = 1") == "51 9")
    #expect(try setup.second.run("SELECT count(*) FROM b") == (writesMovedTable ? "1" : "0"))
    try setup.check()
  }

  @Test("commit on both sides or on neither where a node crashes during it", arguments: 0..<12 as Range<UInt64>)
  func crash(step: UInt64) throws {
    let setup = try Setup(seed: step + 1, spills: step % 2 == 0)
    let victim = Int(step % 3) + 1
    let session = try OpenSession(on: victim % 3 + 1, of: setup.cluster)
    try session.run("BEGIN; UPDATE a SET v = v + 1")
    _ = try setup.second.start("ALTER TABLE a SPLIT AT VALUES ((5))")
    let world = setup.cluster.world
    try #require(world.run(until: { setup.hits("a tablet is cut in two") > 0 }, limitNanoseconds: 60_000_000_000))
    world.advance(nanoseconds: step * step * 500_000)
    setup.cluster.crash(victim, .powerCut)
    try setup.cluster.start(victim)
    var expected = "9"
    do {
      try session.run("COMMIT")
    } catch let error as SQLError {
      #expect(error.state == .serializationFailure, "SEED=\(step + 1)")
      expected = "0"
    }
    #expect(try session.run("SELECT count(*) FROM a WHERE v = 1") == expected, "SEED=\(step + 1)")
    setup.cluster.advance(seconds: 10)
    try setup.check()
  }

  /// The first answer of the transaction is lost, the split takes its write to the new tablet, and the old one forgets it.
  @Test("run a statement once whose answer was lost with the old tablet's leader", arguments: 1...3)
  func lostAnswer(seed: UInt64) throws {
    let setup = try Setup(seed: seed)
    let cluster = setup.cluster
    try setup.second.run("INSERT INTO t VALUES (9, 0)")
    let leader = try cluster.leaderOfTable()
    let (gateway, other) = (leader % 3 + 1, (leader + 1) % 3 + 1)
    let session = try OpenSession(on: gateway, of: cluster)
    try session.run("SELECT FROM t; BEGIN")
    cluster.world.network.cut(from: leader, to: gateway)
    let update = try session.start("UPDATE t SET v = v + 1 WHERE k = 9")
    cluster.world.advance(nanoseconds: 50_000_000)
    _ = try OpenSession(on: other, of: cluster).start("ALTER TABLE t SPLIT AT VALUES ((5))")
    cluster.world.run(until: { setup.hits("a split divides a transaction") > 0 }, limitNanoseconds: 1_000_000_000)
    cluster.world.advance(nanoseconds: 50_000_000)
    cluster.crash(leader, .kill)
    var expected = "1"
    do {
      _ = try update()
      try session.run("COMMIT")
    } catch let error as SQLError {
      #expect(error.state == .serializationFailure, "SEED=\(seed)")
      expected = "0"
    }
    #expect(try OpenSession(on: other, of: cluster).run("SELECT v FROM t") == expected, "SEED=\(seed)")
  }

  @Test("keep every promise of transactions, beside crashes and leadership transfers")
  func underFaults() async throws {
    let faults = FaultPlan(
      families: [.split, .split, .split, .split, .handOver, .crash, .stepCrash], intervalNanoseconds: 100_000_000)
    let workloads: [WorkloadKind] = [.multiKey, .append, .predicate, .lock, .bank, .counterTransactions]
    let reports = try await onAllCores(Array(102...113 as ClosedRange<UInt64>)) { seed in
      var settings = SimulationRun.Settings(workload: workloads[Int(seed) % workloads.count])
      settings.faults = faults
      return try SimulationRun.run(seed: seed, settings: settings)
    }
    for probe in [
      "a split divides a transaction", "a split divides a transaction that has spilled",
      "a gateway learns of a split of its transaction", "a commit meets a split",
    ] { #expect(reports.hits(probe) > 0, "no seed hit \"\(probe)\"") }
  }
}
