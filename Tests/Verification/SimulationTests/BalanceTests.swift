import Keys
import Node
import Runtime
import Schema
import Simulation
import Synchronization
import Tablet
import Testing

@Suite("Balance")
struct BalanceTests {
  private final class Processors: Sendable {
    let computed = Mutex<[Int: UInt64]>([:])
  }

  /// Each machine has two cores, and a request costs its tablet's leader all the time until the next one.
  private struct LoadedCluster {
    private let cluster = SimulatedCluster(seed: 1)
    private let processors = Processors()

    init(sharesMachine: Bool = false) throws {
      cluster.tuneTablets = { ($0.tickNanoseconds, $0.workTicks) = (20_000_000, 25) }
      cluster.processorTimes = { [unowned world = cluster.world, processors] node in
        let computed = processors.computed.withLock { $0[node] ?? 0 }
        return ProcessorTimes(
          machine: sharesMachine ? "" : "\(node)", threadNanoseconds: computed,
          idleNanoseconds: 2 * world.nowNanoseconds - computed)
      }
      try cluster.startAll()
      try ClusterWatch(cluster).settle()
      let table = "CREATE TABLE t (k bigint PRIMARY KEY, v bigint); INSERT INTO t SELECT generate_series(0, 99), 0"
      _ = try leaders(after: table, seconds: 0)
    }

    /// The leaders of the table's tablets after a statement, and some seconds of reads.
    func leaders(after sql: String, seconds: UInt64) throws -> [NodeID] {
      try cluster.run(on: 1) { [processors] core in
        _ = try await core.run(sql, timeout: "60s")
        let (table, clock) = (try PairTable("t", at: core), core.runtime.clock)
        let end = clock.monotonicNanoseconds() + seconds * 1_000_000_000
        while case let start = clock.monotonicNanoseconds(), start < end {
          let key = Int64(core.runtime.random.next() % 100)
          _ = try await table.read(key)
          await core.runtime.sleep(nanoseconds: 2_000_000 - min(2_000_000, clock.monotonicNanoseconds() - start))
          let tablet = core.catalog.current.tablet(of: try table.table.documentKey(keyValues: [.int8(key)]))
          processors.computed.withLock { $0[Int(tablet?.members[0].rawValue ?? 0), default: 0] += 2_000_000 }
        }
        return core.catalog.current.parts(of: table.table).map { $0.tablet.members[0] }
      }
    }
  }

  @Test("An overloaded tablet is split once, and two machines lead its halves from then on; not while balancing is off")
  func splitsByLoad() throws {
    let cluster = try LoadedCluster()
    #expect(try cluster.leaders(after: "SELECT apus_set_balance(false)", seconds: 3).count == 1)
    let spread = try cluster.leaders(after: "SELECT apus_set_balance(true)", seconds: 6)
    #expect(spread.count == 2 && Set(spread).count == 2)
    #expect(try cluster.leaders(after: "SELECT 1", seconds: 4) == spread)
  }

  @Test(
    "A grown table that is read by key spreads under load, unless all nodes share a machine", arguments: [false, true])
  func spreadsGrownTable(sharesMachine: Bool) throws {
    let leaders = try LoadedCluster(sharesMachine: sharesMachine)
      .leaders(after: "ALTER TABLE t SPLIT AT VALUES ((25), (50), (75))", seconds: 4)
    #expect(leaders.count == 4 && Set(leaders).count == (sharesMachine ? 1 : 2))
  }

  @Test("A new node gets replicas only while balancing is on")
  func evensOutReplicas() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1)
    func run(_ sql: String) throws { _ = try cluster.run(on: 1) { try await $0.run(sql, timeout: "60s") } }
    try run("SELECT apus_set_balance(false)")
    let node = cluster.join()
    try cluster.awaitChanges()
    func held() throws -> Int {
      cluster.world.advance(nanoseconds: 5_000_000_000)
      try watch.settle()
      return try cluster.run(on: node) { await $0.tablets.status().count { $0.tablet != .catalog } }
    }
    #expect(try held() == 0)
    try run("SELECT apus_set_balance(true)")
    #expect(try held() == 1)
  }
}
