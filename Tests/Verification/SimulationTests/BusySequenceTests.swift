import Runtime
import Simulation
import Testing

@Suite("Busy sequences")
struct BusySequenceTests {
  private func cluster(seed: UInt64 = 1) throws -> SimulatedCluster {
    let cluster = SimulatedCluster(seed: seed)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    return cluster
  }

  private func numbers(_ text: String) -> [Int] { text.split(separator: " ").compactMap { Int($0) } }

  /// The name depends on the row, so the calls take their values one by one, as many statements would.
  private func take(_ count: Int, of name: String = "s") -> String {
    "SELECT nextval('\(name)' || repeat('', n)) FROM generate_series(1, \(count)) n"
  }

  private func catalogEntries(_ cluster: SimulatedCluster) throws -> UInt64 {
    try cluster.run(on: 1) { await $0.tablets.status().first { $0.tablet == .catalog }?.commitIndex ?? 0 }
  }

  @Test("seldom ask the catalog, and on one node count without a gap")
  func grow() throws {
    let cluster = try cluster()
    let session = try OpenSession(on: 2, of: cluster)
    try session.run("CREATE SEQUENCE s")
    let entries = try catalogEntries(cluster)
    #expect(numbers(try session.run(take(3_000))) == Array(1...3_000))
    #expect(try catalogEntries(cluster) - entries < 12)
    #expect(cluster.world.faults.probeCount("values of a sequence are fetched ahead") > 0)
    #expect(try session.run("SELECT last_value FROM s") == "3000")
    try session.run("ALTER SEQUENCE s INCREMENT 10")
    #expect(try session.run(take(1)) == "3010")
  }

  @Test(
    "keep to a CACHE that was chosen, and leave values of a short one to other nodes",
    arguments: [
      "CACHE 50", "MAXVALUE 5000 CACHE 100",
    ])
  func exact(option: String) throws {
    let cluster = try cluster()
    let session = try OpenSession(on: 2, of: cluster)
    try session.run("CREATE SEQUENCE s \(option)")
    try session.run(take(1_200))
    #expect(try OpenSession(on: 3, of: cluster).run(take(1)) == "1201")
  }

  @Test("share their writes among the sessions that wait, and do not wait for each other")
  func together() throws {
    let cluster = try cluster()
    let sessions = try (0..<12).map { _ in try OpenSession(on: 1, of: cluster) }
    for number in 0..<12 { try sessions[0].run("CREATE SEQUENCE s\(number) CACHE 1") }
    for node in cluster.members { cluster.world.disk(of: node).slowFactor = 20 }
    let entries = try catalogEntries(cluster)
    let same = try sessions.map { try $0.start(take(1, of: "s0")) }.flatMap { numbers(try $0()) }
    #expect(same.sorted() == Array(1...12))
    #expect(try catalogEntries(cluster) - entries < 6)

    let syncs = try cluster.run(on: 1) { $0.log.metrics.syncs }
    let different = try (1..<12).map { try sessions[$0].start(take(1, of: "s\($0)")) }.map { try $0() }
    #expect(different.allSatisfy { $0 == "1" })
    #expect(try cluster.run(on: 1) { $0.log.metrics.syncs } - syncs < 7)
  }

  @Test("give no value twice beside changes of their options and the loss of a node", arguments: 1...3)
  func unique(seed: UInt64) throws {
    let cluster = try cluster(seed: seed)
    let lost = Int(seed)
    let nodes = cluster.members.filter { $0 != lost }
    let sessions = try (nodes + nodes).map { try OpenSession(on: $0, of: cluster) }
    let owner = try OpenSession(on: nodes[0], of: cluster)
    try owner.run("CREATE SEQUENCE s")
    var values: [Int] = []
    for round in 0..<4 {
      let running = try sessions.map { try $0.start(take(500)) }
      if round == 2 { cluster.crash(lost, .powerCut) }
      try owner.run("ALTER SEQUENCE s CACHE \([40, 1, 1, 100][round])")
      values += try running.flatMap { numbers(try $0()) }
    }
    #expect(values.count == 8_000 && Set(values).count == values.count, "SEED=\(seed)")
  }
}
