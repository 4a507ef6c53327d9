import Node
import Simulation
import Synchronization
import TestSupport
import Testing
import Values

@Suite("A planned change of leaders")
struct HandOverTests {
  private final class Outcome: Sendable {
    let failures = Mutex<[String]>([])
    let running = Mutex(0)
  }

  @Test("takes a long transaction along, with its savepoints, and a statement goes on waiting for it", arguments: 1...8)
  func longTransaction(seed: UInt64) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: seed)
    let leader = try cluster.leaderOfTable()
    let other = leader % 3 + 1
    let session = try cluster.run(on: other) { core in
      let session = try await core.openSession(timeout: "0")
      _ = try await session.run("INSERT INTO t VALUES (1, 0), (2, 0)")
      _ = try await session.run("BEGIN; UPDATE t SET v = 1 WHERE k = 1; SAVEPOINT s; UPDATE t SET v = 7")
      return session
    }
    let waiting = try cluster.run(on: other) { core in
      Task(executorPreference: core.runtime.loops[0]) {
        try await core.run("BEGIN; UPDATE t SET v = v + 10 WHERE k = 1; COMMIT", timeout: "0")
      }
    }
    cluster.world.advance(nanoseconds: 1_000_000_000)
    try cluster.run(on: leader) { core in for host in core.tablets.hosts { await host.handOverAll() } }
    cluster.world.advance(nanoseconds: 200_000_000)
    cluster.crash(leader)
    // Longer than a leader keeps a silent transaction, and than a router asks a silent tablet.
    cluster.world.advance(nanoseconds: 70_000_000_000)
    let rows = try cluster.run(on: other) { _ in
      _ = try await session.run("ROLLBACK TO s; COMMIT")
      _ = try await waiting.value
      return try await session.run("SELECT v FROM t ORDER BY k")
    }
    #expect(rows.map { TextFormat.text($0[0], as: .int8) } == ["11", "0"], "SEED=\(seed)")
  }

  @Test("costs no short transaction", arguments: Seed.numbers(2))
  func costsNothing(seed: UInt64) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: seed)
    let leader = try cluster.leaderOfTable()
    let other = leader % 3 + 1
    try cluster.run(on: other) { core in
      _ = try await core.run("INSERT INTO t SELECT g, 0 FROM generate_series(0, 9) g", timeout: "20s")
    }
    let core = try #require(cluster.registry.core(of: other))
    let outcome = Outcome()
    for client in 0..<10 {
      outcome.running.withLock { $0 += 1 }
      core.runtime.loops[0].spawn {
        for _ in 0..<30 {
          do {
            _ = try await core.run(
              """
              BEGIN; UPDATE t SET v = v + 1 WHERE k = \(client); UPDATE t SET v = v + 1 WHERE k = \(client);
              SELECT v FROM t WHERE k = \(client); COMMIT
              """, timeout: "20s")
          } catch {
            outcome.failures.withLock { $0.append("\(error)") }
          }
        }
        outcome.running.withLock { $0 -= 1 }
      }
    }
    cluster.world.advance(nanoseconds: 20_000_000)
    try cluster.run(on: leader) { core in for host in core.tablets.hosts { await host.handOverAll() } }
    #expect(cluster.world.run(until: { outcome.running.withLock { $0 == 0 } }, limitNanoseconds: 60_000_000_000))
    #expect(outcome.failures.withLock { $0 } == [], "SEED=\(seed)")
    let sum = try cluster.run(on: other) { core in try await core.run("SELECT sum(v) FROM t", timeout: "20s") }
    #expect("\(sum)".contains("600"), "SEED=\(seed)")
    try watch.settle()
    #expect(try cluster.leaderOfTable() != leader, "SEED=\(seed)")
  }
}
