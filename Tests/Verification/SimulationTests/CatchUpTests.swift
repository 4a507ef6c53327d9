import Node
import Simulation
import Tablet
import Testing

@Suite("A follower that is far behind catches up")
struct CatchUpTests {
  /// A cluster whose node 3 has missed 40 inserts of a KiB each, and has just come back.
  private func lagging(_ tune: @escaping (inout TabletSettings) -> Void) throws -> SimulatedCluster {
    let cluster = SimulatedCluster(seed: 1)
    (cluster.tuneTablets, cluster.payloadBytesMax) = (tune, 16 << 10)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    _ = try cluster.run(on: 1) { try await $0.run("CREATE TABLE t (v text)", timeout: "60s") }
    try ClusterWatch(cluster).settle()
    cluster.crash(3, .kill)
    for _ in 0..<40 { try insert(1_000, into: cluster) }
    try cluster.start(3)
    return cluster
  }

  private func insert(_ bytes: Int, into cluster: SimulatedCluster) throws {
    _ = try cluster.run(on: 1) { try await $0.run("INSERT INTO t VALUES (repeat('x', \(bytes)))", timeout: "60s") }
  }

  private func applied(on node: Int, _ cluster: SimulatedCluster) throws -> [UInt64] {
    try cluster.run(on: node) { await $0.tablets.status().map(\.appliedIndex) }
  }

  @Test("though it lacks more than the transport takes in one frame")
  func largeBacklog() throws {
    let cluster = try lagging { ($0.logTailBytes, $0.frameBytesMax, $0.raft.maxAppendBytes) = (1 << 20, 4_096, 1_024) }
    cluster.world.advance(nanoseconds: 2_000_000_000)
    #expect(try applied(on: 3, cluster) == applied(on: 1, cluster))
  }

  @Test("with one checkpoint, though writes go on while it travels")
  func slowCheckpoint() throws {
    let cluster = try lagging {
      ($0.logTailBytes, $0.copyBytesPerSecond, $0.chunkBytes) = (1_024, 16 << 10, 1_024)
      ($0.frameBytesMax, $0.raft.maxAppendBytes) = (4_096, 1_024)
      $0.backlogNanoseconds = 0
    }
    for _ in 0..<150 {
      try insert(200, into: cluster)
      cluster.world.advance(nanoseconds: 100_000_000)
    }
    cluster.world.advance(nanoseconds: 1_000_000_000)
    #expect(try applied(on: 3, cluster) == applied(on: 1, cluster))
    #expect(cluster.world.faults.probeCount("checkpoint installed") == 1)
    #expect(cluster.world.faults.probeCount("a follower gets entries from a file") > 0)
  }
}
