import Node
import Runtime
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("A crash while a checkpoint becomes the store")
struct CheckpointCrashTests {
  /// A leader that was cut off has many entries that nobody else has. It comes back to others whose log begins later: it
  /// gets a checkpoint in the midst of them, and its power goes at every step of the way.
  @Test("leaves the checkpoint with the right log", arguments: 0..<12)
  func crashes(step: Int) throws {
    let seed = UInt64(step + 1)
    let (cluster, watch) = try SimulatedCluster.withTable(seed: seed) { $0.backlogNanoseconds = 0 }
    let world = cluster.world
    let old = try cluster.leaderOfTable()
    let others = cluster.members.filter { $0 != old }
    world.network.partition([[old], others])
    // Each is an entry of its own, as the leader's lease still runs.
    for key in Int64(1000)...1080 {
      try #require(cluster.registry.core(of: old)).runtime.loops[0].spawn { [registry = cluster.registry] in
        guard let core = registry.core(of: old) else { return }
        _ = try? await PairTable("t", at: core).insert([[.int8(key), .int8(0)]])
      }
      world.advance(nanoseconds: 3_000_000)
    }
    world.advance(nanoseconds: 5_000_000_000)
    for batch in Int64(0)..<8 {
      let rows = (0..<200).map { [Datum.int8(batch * 200 + $0 + 10_000), .int8(batch)] }
      try cluster.run(on: others[0]) { core in
        _ = try await PairTable("t", at: core).insert(rows)
      }
      world.advance(nanoseconds: 300_000_000)
    }
    let installed = { world.faults.probeCount("checkpoint installed") }
    let before = installed()
    world.network.heal()
    try #require(
      world.run(until: { installed() > before }, limitNanoseconds: 60_000_000_000), "no checkpoint, SEED=\(seed)")
    world.advance(nanoseconds: UInt64(step) * 200_000)
    cluster.crash(old, .powerCut)
    for key in Int64(1)...3 {
      try cluster.start(old)
      try watch.settle()
      // Acknowledged with the help of the node that just came back, and of one other.
      cluster.crash(others[1], .kill)
      try cluster.run(on: others[0]) { core in
        _ = try await PairTable("t", at: core).insert([[.int8(key), .int8(key)]])
      }
      cluster.crash(old, .powerCut)
      cluster.crash(others[0], .powerCut)
      try cluster.start(old)
      try cluster.start(others[1])
      world.advance(nanoseconds: 5_000_000_000)
      try cluster.start(others[0])
      try watch.settle()
      #expect(try cluster.run(on: old) { try await PairTable("t", at: $0).read(key) } == key, "SEED=\(seed)")
      cluster.crash(old, .kill)
    }
    try cluster.start(old)
    try watch.settle()
    try watch.checkStores()
  }
}
