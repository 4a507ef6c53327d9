import Logging
import Node
import Operations
import Runtime
import Sessions
import Synchronization
import Values

/// One node has a fault that lasts, and clients of the other nodes have to go on committing (L-PROGRESS).
///
/// `SimulationRun` cannot check that: its faults overlap, so it seldom knows that a majority is healthy.
package struct ProgressRun {
  package enum Fault: CaseIterable, Sendable {
    case stalledDisk, slowDisk, fullDisk, slowLinks, isolation, muteness, pause, powerCut
  }

  private static let second: UInt64 = 1_000_000_000
  /// How long a client may go without a commit.
  private static let gapMax = 5 * second
  /// Long enough for the sick node to be offered the lead again.
  private static let duration = 14 * second

  private let cluster: SimulatedCluster
  private let fault: Fault
  private let sick: Int
  private let commits = Commits()

  /// - Returns: the longest time that a client went without a commit, in nanoseconds.
  /// - Throws: `SimulationFailure`.
  @discardableResult
  package static func run(
    seed: UInt64, fault: Fault? = nil, nodes: Int = 3, regions: Int = 1,
    logLevel: Logger.Level = SimulatedCluster.standardLogLevel
  ) throws -> UInt64 {
    var world = SimulatedWorld.Settings()
    // It multiplies a link's latency, so a slow link would be a silent one.
    world.network.slowOneIn = 0
    var random = SeededRandom(seed: seed ^ 0x7072_6f67_7265_7373)
    let run = ProgressRun(
      cluster: SimulatedCluster(seed: seed, size: nodes, world: world, logLevel: logLevel),
      fault: fault ?? Fault.allCases[Int(seed % UInt64(Fault.allCases.count))],
      sick: 1 + Int(random.below(UInt64(nodes))))
    run.cluster.spread(overRegions: regions)
    return try run.run(&random)
  }

  private func run(_ random: inout SeededRandom) throws -> UInt64 {
    let (watch, world) = (ClusterWatch(cluster), cluster.world)
    try cluster.startAll()
    try watch.settle()
    // Each node leads some of the tablets.
    for sql in [
      "CREATE TABLE t (k bigint PRIMARY KEY, v bigint) SPLIT INTO \(cluster.size) TABLETS",
      "INSERT INTO t SELECT generate_series(0, 99), 0",
    ] {
      _ = try cluster.run(on: 1) { try await $0.run(sql, timeout: "60s") }
    }
    try watch.settle()
    for node in cluster.members where node != sick { startClient(on: node) }
    world.advance(nanoseconds: random.between(Self.second, 2 * Self.second))
    let what = inject(&random)
    cluster.note(what)
    let end = world.nowNanoseconds + Self.duration
    var longest: UInt64 = 0
    while world.nowNanoseconds < end {
      world.advance(nanoseconds: Self.second / 20)
      if let failure = cluster.registry.firstFailure { throw cluster.failed(failure) }
      try watch.look()
      for (node, last) in commits.last.withLock({ $0.sorted { $0.key < $1.key } }) {
        longest = max(longest, world.nowNanoseconds - last)
        guard longest <= Self.gapMax else {
          throw cluster.failed("\(what), and a client of node \(node) has not committed for 5 s (L-PROGRESS)")
        }
      }
    }
    return longest
  }

  /// Takes turns with a write of one row and a transaction over two rows. Each client has its own rows.
  private func startClient(on node: Int) {
    guard let core = cluster.registry.core(of: node) else { return }
    let (commits, world) = (commits, cluster.world)
    commits.last.withLock { $0[node] = world.nowNanoseconds }
    core.runtime.loops[0].spawn {
      var count = 0
      var session: (any Session)?
      while await core.runtime.loops[0].sleep(nanoseconds: Self.second / 10) {
        let updates = [count, count + 3].map { "UPDATE t SET v = v + 1 WHERE k = \(10 * node + $0 % 10)" }
        let sql = count % 2 == 0 ? updates[0] : "BEGIN; \(updates[0]); \(updates[1]); COMMIT"
        if session == nil { session = try? await core.openSession(timeout: "60s") }
        // A failed one is repeated, so a tablet without progress holds the client up.
        guard (try? await session?.run(sql)) != nil else {
          await session.take()?.terminate()
          continue
        }
        commits.last.withLock { $0[node] = world.nowNanoseconds }
        count += 1
      }
    }
  }

  /// - Returns: the fault in words.
  private func inject(_ random: inout SeededRandom) -> String {
    let (world, others) = (cluster.world, cluster.members.filter { $0 != sick })
    var detail = ""
    switch fault {
    case .stalledDisk: world.disk(of: sick).slowFactor = 10_000_000
    case .slowDisk:
      world.disk(of: sick).slowFactor = random.between(100, 2_000)
      detail = " by a factor of \(world.disk(of: sick).slowFactor)"
    case .fullDisk: cluster.fillDisk(of: sick, leaving: 0)
    case .slowLinks:
      let latency = random.between(100, 1_200) * 1_000_000
      for other in others {
        world.network.setLatency(from: sick, to: other, latency...latency)
        world.network.setLatency(from: other, to: sick, latency...latency)
      }
      detail = " of \(latency / 1_000_000) ms each way"
    case .isolation: world.network.partition([[sick], others])
    case .muteness: for other in others { world.network.cut(from: sick, to: other) }
    case .pause: world.pause(sick)
    case .powerCut: cluster.crash(sick, .powerCut)
    }
    return "node \(sick) has the fault \(fault)\(detail)"
  }
}

private final class Commits: Sendable {
  /// When the client of each node committed last, in true time.
  let last = Mutex<[Int: UInt64]>([:])
}
