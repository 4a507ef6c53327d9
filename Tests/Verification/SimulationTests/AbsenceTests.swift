import Keys
import Node
import Operations
import Runtime
import Simulation
import Tablet
import Testing
import Values

@Suite("A node that was away")
struct AbsenceTests {
  /// A cluster with one table, whose entries leave memory with each flush.
  private struct Scene {
    let cluster: SimulatedCluster
    let watch: ClusterWatch
    let leader: Int
    var rowCount: Int64 = 0

    var followers: [Int] { cluster.members.filter { $0 != leader } }
    var checkpointCount: UInt64 { count("checkpoint installed") }

    init(seed: UInt64, tablets: Int = 1, tune: @escaping (inout TabletSettings) -> Void = { _ in }) throws {
      let made = try SimulatedCluster.withTable(seed: seed) { settings in
        settings.logTailBytes = 0
        settings.backlogNanoseconds = 900_000_000_000
        settings.backlogBytesMin = 1 << 20
        tune(&settings)
      }
      cluster = made.0
      watch = made.1
      try cluster.run(on: 1) { core in
        let table = Pairs.table("u", tablets: tablets)
        _ = try await core.gateway.change(.createTable(table, ifNotExists: false), deadline: nil)
      }
      try watch.settle()
      leader = try cluster.leaderOfTable()
    }

    func count(_ probe: String) -> UInt64 { cluster.world.faults.probeCount(probe) }

    mutating func write(on node: Int, into table: String = "t", batches: Int = 8) throws {
      for _ in 0..<batches {
        let rows = (rowCount..<rowCount + 100).map { [Datum.int8($0), .int8($0)] }
        rowCount += 100
        try cluster.run(on: node) { core in
          _ = try await PairTable(table, at: core).insert(rows)
        }
        cluster.world.advance(nanoseconds: 300_000_000)
      }
    }

    func backlogBytes(on node: Int) throws -> Int { try cluster.run(on: node) { await $0.tablets.backlogBytes } }

    func backlogFiles(on node: Int) throws -> [String] {
      try cluster.run(on: node) { core in
        let files = core.runtime.files
        let tablets = "\(core.configuration.dataDirectory)/tablets"
        return try files.list(tablets).flatMap { try files.list("\(tablets)/\($0)") }.filter { $0.hasPrefix("backlog") }
      }
    }

    /// Waits until all replicas have the same rows.
    func settle() throws {
      try watch.settle()
      try watch.checkStores()
    }
  }

  @Test("gets only the entries that it has missed, and then the others delete them", arguments: 1...4)
  func follower(seed: UInt64) throws {
    var scene = try Scene(seed: seed)
    let away = scene.followers[0]
    try scene.write(on: scene.leader, batches: 2)
    let checkpoints = scene.checkpointCount
    scene.cluster.crash(away, .powerCut)
    try scene.write(on: scene.leader)
    #expect(try !scene.backlogFiles(on: scene.leader).isEmpty)
    try scene.cluster.start(away)
    try scene.settle()
    #expect(scene.checkpointCount == checkpoints && scene.count("a follower catches up from a backlog") > 0)
    scene.cluster.advance(seconds: 2)
    for node in scene.cluster.members { #expect(try scene.backlogFiles(on: node) == [], "node \(node)") }
  }

  @Test("gets them for more tablets than are served at a time")
  func manyTablets() throws {
    var scene = try Scene(seed: 1, tablets: 24) { $0.tabletMemtableBytesMax = 1 }
    try scene.write(on: 1, into: "u", batches: 3)
    try scene.settle()
    let checkpoints = scene.checkpointCount
    scene.cluster.crash(3, .kill)
    try scene.write(on: 1, into: "u", batches: 4)
    try scene.cluster.start(3)
    try scene.settle()
    #expect(scene.checkpointCount == checkpoints && scene.count("a follower catches up from a backlog") >= 24)
  }

  @Test("gets them from the next leader, where the first one is lost meanwhile", arguments: 1...3)
  func nextLeader(seed: UInt64) throws {
    var scene = try Scene(seed: seed)
    let away = scene.followers[0]
    try scene.write(on: scene.leader, batches: 2)
    try scene.settle()
    let checkpoints = scene.checkpointCount
    scene.cluster.crash(away, .kill)
    scene.cluster.advance(seconds: 4)
    try scene.write(on: scene.leader)
    scene.cluster.crash(scene.leader, .kill)
    try scene.cluster.start(away)
    try scene.write(on: scene.followers[1], batches: 1)
    #expect(scene.checkpointCount == checkpoints && scene.count("a follower gets entries from a file") > 0)
    try scene.cluster.start(scene.leader)
    try scene.settle()
  }

  @Test("gets them from a follower that has never noticed the absence", arguments: [false, true])
  func unnoticed(followerRestarts: Bool) throws {
    var scene = try Scene(seed: 1) { $0.logTailBytes = followerRestarts ? 1 << 20 : 0 }
    let away = scene.followers[0]
    let heir = scene.followers[1]
    try scene.write(on: scene.leader, batches: 2)
    try scene.settle()
    let checkpoints = scene.checkpointCount
    scene.cluster.world.network.partition([[away], [scene.leader, heir]])
    try scene.write(on: scene.leader, batches: 3)
    for node in [away, scene.leader] { scene.cluster.crash(node, .powerCut) }
    if followerRestarts {
      scene.cluster.crash(heir, .powerCut)
      try scene.cluster.start(heir)
    }
    scene.cluster.world.network.heal()
    try scene.cluster.start(away)
    try scene.write(on: heir, batches: 1)
    #expect(scene.checkpointCount == checkpoints && scene.count("a follower gets entries from a file") > 0)
  }

  @Test("replaces with them the entries that it had appended as a leader without a majority", arguments: 1...3)
  func deposedLeader(seed: UInt64) throws {
    var scene = try Scene(seed: seed)
    try scene.write(on: scene.leader, batches: 2)
    let checkpoints = scene.checkpointCount
    let core = try #require(scene.cluster.registry.core(of: scene.leader))
    scene.cluster.world.network.partition([[scene.leader], scene.followers])
    for key in Int64(1)...6 {
      core.runtime.loops[0].spawn {
        _ = try? await PairTable("t", at: core).insert([[.int8(-key), .int8(0)]])
      }
      scene.cluster.world.advance(nanoseconds: 20_000_000)
    }
    scene.cluster.crash(scene.leader, .kill)
    scene.cluster.advance(seconds: 5)
    try scene.write(on: scene.followers[0], batches: 12)
    scene.cluster.world.network.heal()
    try scene.cluster.start(scene.leader)
    try scene.settle()
    #expect(scene.checkpointCount == checkpoints && scene.count("a follower gets entries from a file") > 0)
    let session = try OpenSession(on: scene.leader, of: scene.cluster)
    #expect(try session.run("SELECT count(*), min(k) FROM t") == "\(scene.rowCount) 0")
  }

  @Test("gets them although the other nodes have restarted meanwhile", arguments: [UInt64(1), 2], [false, true])
  func restartedPeers(seed: UInt64, keepsTails: Bool) throws {
    var scene = try Scene(seed: seed) { $0.logTailBytes = keepsTails ? 1 << 20 : 0 }
    let away = scene.followers[0]
    try scene.write(on: scene.leader, batches: 2)
    try scene.settle()
    let checkpoints = scene.checkpointCount
    scene.cluster.crash(away, .kill)
    scene.cluster.advance(seconds: 4)
    // The second time, they have never been connected to the node.
    for _ in 0..<2 {
      try scene.write(on: scene.leader, batches: 3)
      for node in [scene.leader, scene.followers[1]] { scene.cluster.crash(node, .powerCut) }
      for node in [scene.leader, scene.followers[1]] { try scene.cluster.start(node) }
      scene.cluster.advance(seconds: 8)
    }
    try scene.cluster.start(away)
    try scene.settle()
    #expect(scene.checkpointCount == checkpoints && scene.count("a backlog outlives a restart") >= 4)
  }

  @Test(
    "makes its own replica of a tablet that was split off meanwhile, and gets the entries of both", arguments: 1...2)
  func split(seed: UInt64) throws {
    var scene = try Scene(seed: seed)
    let session = try OpenSession(on: 1, of: scene.cluster)
    try session.run("CREATE TABLE s (k int PRIMARY KEY)")
    try scene.settle()
    let checkpoints = scene.checkpointCount
    scene.cluster.crash(3, .kill)
    scene.cluster.advance(seconds: 4)
    for round in 0..<4 {
      try session.run("INSERT INTO s SELECT 4 * g + \(round) FROM generate_series(1, 100) g")
      if round == 1 { try session.run("ALTER TABLE s SPLIT AT VALUES ((200))") }
      scene.cluster.advance(seconds: 1)
    }
    try scene.write(on: 1, batches: 1)
    for node in 1...2 { scene.cluster.crash(node, .powerCut) }
    try scene.cluster.startAll()
    try scene.settle()
    #expect(scene.checkpointCount == checkpoints && scene.count("a tablet is cut in two") >= 3)
  }

  @Test("counts for every majority once it says that it is ready", arguments: [false, true])
  func rollingRestart(losesStores: Bool) throws {
    var scene = try Scene(seed: 1, tablets: 6)
    let cluster = scene.cluster
    func replicas(on node: Int) throws -> [ReplicaStatus] { try cluster.run(on: node) { await $0.tablets.status() } }
    try scene.write(on: 1, into: "u", batches: 2)
    try scene.settle()
    let checkpoints = scene.checkpointCount
    for node in cluster.members {
      let other = node % 3 + 1
      cluster.crash(node, .kill)
      if losesStores { cluster.lose(.stores, of: node) }
      try scene.write(on: other, into: "u", batches: 2)
      let committed = try replicas(on: other)
      try cluster.start(node)
      let core = try #require(cluster.registry.core(of: node))
      let starting = StartingReplicas(of: core)
      try #require(
        cluster.world.run(until: { core.readiness.isReady && starting.check.isOK }, limitNanoseconds: 60_000_000_000))
      let own = try replicas(on: node)
      for tablet in committed {
        let applied = own.first { $0.tablet == tablet.tablet }?.appliedIndex ?? 0
        #expect(applied >= tablet.commitIndex, "\(tablet.tablet) on node \(node)")
      }
    }
    try scene.settle()
    #expect((scene.checkpointCount == checkpoints) || losesStores)
  }

  @Test("gets a checkpoint after too long a time, and the others keep nothing more for it")
  func tooLong() throws {
    var scene = try Scene(seed: 1) { $0.backlogNanoseconds = 10_000_000_000 }
    let away = scene.followers[0]
    scene.cluster.crash(away, .kill)
    try scene.write(on: scene.leader)
    #expect(try scene.backlogBytes(on: scene.leader) > 0)
    scene.cluster.advance(seconds: 11)
    try scene.write(on: scene.leader)
    for node in [scene.leader, scene.followers[1]] { #expect(try scene.backlogFiles(on: node) == [], "node \(node)") }
    let checkpoints = scene.checkpointCount
    try scene.cluster.start(away)
    try scene.settle()
    #expect(scene.checkpointCount > checkpoints)
  }

  @Test("gets a checkpoint where that is smaller than what it has missed")
  func tooLarge() throws {
    var scene = try Scene(seed: 1) { settings in
      // The entry of an election in an empty tablet is not what counts here.
      settings.backlogBytesMin = 1 << 10
      settings.historyMicroseconds = 1_000_000
      settings.garbageBytesMin = 1
      settings.tabletMemtableBytesMax = 1
    }
    let away = scene.followers[0]
    scene.cluster.crash(away, .kill)
    try scene.write(on: scene.leader, batches: 1)
    let session = try OpenSession(on: scene.leader, of: scene.cluster)
    // The log has every version, and the store only the latest ones.
    for _ in 0..<40 where scene.count("a backlog is given up") < 2 {
      try session.run("UPDATE t SET v = v + 1")
      scene.cluster.advance(seconds: 1)
    }
    // The leader's, and that of the other follower.
    #expect(scene.count("a backlog is given up") >= 2)
    let checkpoints = scene.checkpointCount
    try scene.cluster.start(away)
    try scene.settle()
    #expect(scene.checkpointCount > checkpoints)
  }

  @Test("gets a checkpoint where the leader cannot read its backlog")
  func lostFiles() throws {
    var scene = try Scene(seed: 1)
    let away = scene.followers[0]
    scene.cluster.crash(away, .kill)
    try scene.write(on: scene.leader)
    let names = try scene.backlogFiles(on: scene.leader)
    try scene.cluster.run(on: scene.leader) { core in
      let directory = "\(core.configuration.dataDirectory)/tablets/\(try PairTable("t", at: core).tablets[0])"
      for name in names where core.runtime.files.exists("\(directory)/\(name)") {
        try core.runtime.files.truncate("\(directory)/\(name)", to: 5)
      }
    }
    let checkpoints = scene.checkpointCount
    try scene.cluster.start(away)
    try scene.settle()
    #expect(scene.checkpointCount > checkpoints && scene.count("a backlog is given up") > 0)
  }
}
