import Node
import Runtime
import Simulation
import Tablet
import TestSupport
import Testing

@Suite("While one in ten messages between nodes comes twice")
struct RepeatedMessageTests {
  @Test("no old value comes back, although stores are compacted after each transaction", arguments: Seed.numbers(2))
  func compacted(seed: UInt64) throws {
    let cluster = SimulatedCluster(seed: seed)
    cluster.repeatsOneIn = 10
    cluster.tuneTablets = { tablets in
      (tablets.historyMicroseconds, tablets.tabletMemtableBytesMax) = (1_000_000, 0)
      (tablets.garbageBytesMin, tablets.garbageShareMax) = (1, 0)
    }
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    try cluster.run(on: 1) { core in
      for name in ["t", "u"] {
        _ = try await core.gateway.change(
          .createTable(Pairs.table(name, tablets: 1), ifNotExists: false), deadline: nil)
      }
    }
    try OpenSession(on: 1, of: cluster).run("INSERT INTO t VALUES (0, 0), (1, 0)")
    let rounds = 40
    for round in 1...rounds {
      let session = try OpenSession(on: round % 3 + 1, of: cluster)
      try session.run("UPDATE t SET v = v + 1 WHERE k = 0")
      try session.run(
        "BEGIN; UPDATE t SET v = v + 1 WHERE k = 1; DELETE FROM u; INSERT INTO u VALUES (\(round), 0); COMMIT")
      cluster.advance(seconds: 1)
      try watch.look()
      #expect(try session.run("SELECT v FROM t; SELECT k FROM u") == "\(round) \(round) \(round)", "SEED=\(seed)")
      // The copies that are under way meet a new leader, which has only its store and its log.
      if round % 8 == 0 {
        let leader = try cluster.leaderOfTable()
        cluster.crash(leader, .powerCut)
        try cluster.start(leader)
        try watch.settle()
      }
    }
    cluster.advance(seconds: 15)
    try watch.settle()
    try watch.checkStores()
    let rows = try OpenSession(on: 1, of: cluster).run("SELECT v FROM t; SELECT k FROM u")
    #expect(rows == "\(rounds) \(rounds) \(rounds)", "SEED=\(seed)")
    #expect(cluster.world.faults.probeCount("a request is repeated") >= rounds)
    #expect(cluster.world.faults.probeCount("store compacted") >= rounds * cluster.size)
  }

  @Test("workloads stay correct under the faults of their seeds")
  func workloads() async throws {
    let reports = try await onAllCores(Workloads.share(1)) { workload in
      var settings = SimulationRun.Settings(workload: workload)
      settings.repeatsOneIn = 10
      do { return try SimulationRun.run(seed: 1, settings: settings) } catch {
        throw Workloads.Failure(workload: workload, cause: error)
      }
    }
    #expect(reports.allSatisfy { $0.probes["a request is repeated"] != nil })
  }
}
