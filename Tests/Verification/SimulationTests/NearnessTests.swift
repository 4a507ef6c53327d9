import Keys
import Node
import Simulation
import Testing
import Values

@Suite("Leaders and their work")
struct NearnessTests {
  /// Who leads the tablet that has the table.
  private static func leader(in cluster: SimulatedCluster) throws -> Int? {
    try cluster.run(on: 1) { core in
      let table = core.catalog.current.relation(schema: "public", name: "t")
      let tablet = table.flatMap { core.catalog.current.parts(of: $0).first?.tablet.id }
      return await core.tablets.status().first { $0.tablet == tablet }?.leader.map { Int($0.rawValue) }
    }
  }

  @Test("A leader stays in its region when its replica moves there")
  func staysInRegion() throws {
    let cluster = SimulatedCluster(seed: 1, size: 4)
    cluster.regions = [1: "a", 2: "b", 3: "c", 4: "a"]
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    _ = try cluster.run(on: 1) { try await $0.run("CREATE TABLE t (k int PRIMARY KEY, v int)", timeout: "60s") }
    for (leader, heir) in [(1, 4), (4, 1)] {
      cluster.drain(heir, false)
      cluster.drain(leader, true)
      cluster.world.advance(nanoseconds: 10_000_000_000)
      #expect(try cluster.leaderOfTable() == heir)
    }
  }

  @Test("A leader goes to the region or node that most requests come from, and stays there", arguments: 2...3)
  func follows(seed: UInt64) throws {
    let cluster = SimulatedCluster(seed: seed)
    if seed <= 2 { cluster.regions = [1: "a", 2: "b", 3: "c"] }
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    _ = try cluster.run(on: 1) { try await $0.run("CREATE TABLE t (k int PRIMARY KEY, v int)", timeout: "60s") }
    try watch.settle()
    let first = try #require(try Self.leader(in: cluster))
    let client = first % 3 + 1
    for round in 0... {
      try #require(round < 12, "the leader stays on node \(first), SEED=\(seed)")
      try cluster.run(on: client) { core in
        for _ in 0..<400 { _ = try await core.run("SELECT v FROM t WHERE k = 1", timeout: "60s") }
      }
      cluster.world.advance(nanoseconds: 10_000_000_000)
      if try Self.leader(in: cluster) == client { break }
    }
    cluster.world.advance(nanoseconds: 60_000_000_000)
    #expect(try Self.leader(in: cluster) == client, "nobody else asks for it, SEED=\(seed)")
    try watch.settle()
  }
}
