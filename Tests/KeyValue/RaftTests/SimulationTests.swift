import Foundation
import Raft
import TestSupport
import Testing

/// The seeds of a run: the one that `SEED` names, or as many as fit the build, times `SEED_FACTOR`.
enum Seeds {
  static func sample(_ count: Int) -> [UInt64] {
    if let text = ProcessInfo.processInfo.environment["SEED"], let seed = UInt64(text) { return [seed] }
    #if DEBUG
      return Seed.numbers(max(1, count / 10))
    #else
      return Seed.numbers(count)
    #endif
  }
}

@Suite("A group under faults")
struct SimulationTests {
  @Test("Nothing breaks a safety rule, and after healing all converge")
  func anyFaults() async throws {
    let failures = try await onAllCores(Seeds.sample(64)) { seed -> String? in
      do { try Self.runAnyFaults(seed: seed) } catch { return "\(error); replay with SEED=\(seed)" }
      return nil
    }
    for failure in failures.compactMap(\.self) { Issue.record("\(failure)") }
  }

  /// Elections start long before leases end, links break all the time, and leadership is handed around.
  @Test("No two replicas hold a lease at once, whatever their clocks do", arguments: Seeds.sample(20))
  func leases(seed: UInt64) throws {
    var settings = RaftSettings()
    settings.electionTicks = 3
    settings.heartbeatTicks = 1
    settings.leaseDuration = 1_500 * World.millisecond
    settings.preVote = seed % 2 == 0
    var faults = Faults()
    faults.partitions = true
    faults.transfers = true
    faults.drift = true
    faults.crashes = seed % 3 == 0
    faults.loss = 0.15
    do {
      var world = try World(seed: seed, count: seed % 2 == 0 ? 3 : 5, faults: faults, settings: settings)
      try world.run(for: 15_000 * World.millisecond)
      try Self.settle(&world)
    } catch { Issue.record("\(error); replay with SEED=\(seed)") }
  }

  private static func runAnyFaults(seed: UInt64) throws {
    var random = SeededRandom(seed: seed ^ 0xfa17)
    let faults = Faults.drawn(using: &random)
    var settings = RaftSettings()
    settings.electionTicks = random.int(4...12)
    settings.heartbeatTicks = random.int(1...2)
    settings.maxInflightMessages = random.int(1...8)
    if settings.maxInflightMessages.isMultiple(of: 2) { settings.maxInflightBytes = 40 }
    settings.maxAppendBytes = random.int(30...400)
    settings.preVote = random.chance(0.8)
    settings.horizonReserve = UInt64(random.int(0...3000)) << 12
    settings.leaseDuration = UInt64(random.int(300...1500)) * World.millisecond
    var world = try World(seed: seed, count: random.pick([3, 3, 5, 7]), faults: faults, settings: settings)
    try world.run(for: 20_000 * World.millisecond)
    try settle(&world)
  }

  /// Heals everything; a leader must be there soon, and everyone must end up equal.
  private static func settle(_ world: inout World) throws {
    world.heal()
    let limit = 10 * UInt64(world.settings.electionTicks) * World.tick + 2 * world.settings.leaseDuration
    let elected = try world.run(atMost: limit) { world in
      world.leader.map { $0.leaseIsValid(now: world.localTime(of: world.nodes[$0.id]!)) } ?? false
    }
    try require(elected != nil, "no leader within ten election timeouts")
    let settled = try world.run(atMost: 2 * limit) { world in
      guard let leader = world.leader, !leader.configuration.isJoint else { return false }
      let members = leader.configuration.members.compactMap { world.nodes[$0] }
      return members.allSatisfy { node in
        node.machine.position.index.raw + 20 >= UInt64(world.checker.committed.count)
          && node.group?.configuration == leader.configuration
      }
    }
    try require(settled != nil, "the replicas do not converge")
  }
}
