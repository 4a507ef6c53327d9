import Node
import Runtime
import Schema
import Simulation
import Testing
import Values

@Suite("Memory")
struct MemoryTests {
  @Test("Of the logs of many tablets no more is kept than of a few")
  func logTails() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1) { settings in
      settings.logTailBytes = 1 << 20
      settings.logTailsBytesMax = 16 << 10
    }
    try cluster.run(on: 1) { core in
      _ = try await core.gateway.change(.createTable(Pairs.table("u", tablets: 8), ifNotExists: false), deadline: nil)
      for start in stride(from: Int64(0), to: 3_000, by: 100) {
        let rows = (start..<start + 100).map { [Datum.int8($0), .int8($0)] }
        _ = try await PairTable("u", at: core).insert(rows)
      }
    }
    try watch.settle()
    cluster.world.advance(nanoseconds: 5_000_000_000)
    for node in cluster.members {
      let bytes = try cluster.run(on: node) { await $0.tablets.memory.logs }
      #expect(bytes < 64 << 10, "node \(node)")
    }
  }

  @Test("After many elections at once the cluster commits, and its idle tablets take no more memory or log for an hour")
  func idleTablets() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1)
    try cluster.run(on: 1) { core in
      _ = try await core.gateway.change(.createTable(Pairs.table("u", tablets: 4), ifNotExists: false), deadline: nil)
    }
    for round in 1...6 {
      // All replicas campaign, and hear each other again at the same instant.
      cluster.world.network.partition(cluster.members.map { [$0] })
      cluster.world.advance(nanoseconds: 2_000_000_000 + UInt64(round) * 330_000_000)
      cluster.world.network.heal()
      try watch.settle(limitNanoseconds: 20_000_000_000)
      try OpenSession(on: round % 3 + 1, of: cluster).run(
        "INSERT INTO u SELECT 9 * \(round) + g, 0 FROM generate_series(1, 9) g")
    }
    func bytes() throws -> [Int] {
      try cluster.members.map { node in
        try cluster.run(on: node) { core in
          let memory = await core.tablets.memory
          return memory.logs + memory.memtables + memory.transactions + core.log.metrics.bytesOnDisk
        }
      }
    }
    cluster.advance(seconds: 60)
    let before = try bytes()
    cluster.advance(seconds: 3_600)
    #expect(zip(try bytes(), before).allSatisfy { $0 <= $1 + (8 << 10) }, "\(before)")
    #expect(try OpenSession(on: 1, of: cluster).run("SELECT count(*) FROM u") == "54")
  }
}
