import Node
import Runtime
import Schema
import SessionState
import Synchronization
import Tablet
import Transport
import Values

/// Counts the messages that a tenant's transaction takes, in a cluster of some size and without faults.
///
/// The tables have one range for each node, and each node has one client. So a node has the same work at every size.
package struct ScaleRun {
  package struct Report: Codable, Sendable {
    package var nodes: Int
    package var transactions: Int
    /// Beyond those that the cluster sends in the same time without clients.
    package var messagesPerTransaction: Double
    /// Pings, heartbeats and leases.
    package var idleMessagesPerNodeAndSecond: Double
    /// The heartbeats of single tablets, and their answers. One message carries all that a loop has for a node.
    package var idleRaftMessagesPerNodeAndSecond: Double
    /// The messages of the busiest node, divided by the mean.
    package var greatestShare: Double
  }

  private static let tenantsPerNode = 20
  private static let second: UInt64 = 1_000_000_000
  /// Once in this time each node asks all others for their history holds.
  private static let period = 15 * second

  private let cluster: SimulatedCluster

  /// - Throws: `SimulationFailure`, or the error of a statement.
  package static func run(nodes: Int, transactionsPerNode: Int) throws -> Report {
    let run = ScaleRun(cluster: SimulatedCluster(seed: 1, size: nodes))
    try run.load()
    return try run.measure(transactionsPerNode)
  }

  private func load() throws {
    cluster.tuneTablets = { tablets in
      tablets = TabletSettings()
      // Heartbeats go on while the idle messages are counted.
      tablets.restTicks *= 10
    }
    for node in cluster.members { cluster.launch(node) }
    let isReady = {
      cluster.members.allSatisfy { cluster.registry.core(of: $0)?.catalog.current.nodes.count == cluster.size }
    }
    for _ in 0..<600 where !isReady() { cluster.world.advance(nanoseconds: Self.second / 10) }
    let statements = [
      "CREATE TABLE agents (tenant int, id int, changes int NOT NULL, PRIMARY KEY (tenant, id))",
      "CREATE TABLE tickets (tenant int, id int, agent int NOT NULL, priority int NOT NULL, PRIMARY KEY (tenant, id))",
      "SELECT create_distributed_table('agents', 'tenant', shard_count => \(cluster.size))",
      "SELECT create_distributed_table('tickets', 'tenant', colocate_with => 'agents')",
      "CREATE INDEX ON tickets (tenant, priority)",
      "INSERT INTO agents SELECT generate_series(1, \(Self.tenantsPerNode * cluster.size)), 1, 0",
      "INSERT INTO tickets SELECT tenant, g, 1, g FROM agents, generate_series(1, 2) g",
    ]
    for sql in statements { _ = try cluster.run(on: 1) { try await $0.run(sql, timeout: "60s") } }
  }

  private static func transaction(of tenant: UInt64) -> [String] {
    [
      "BEGIN",
      """
      SELECT t.id, a.changes FROM tickets t JOIN agents a ON a.tenant = t.tenant AND a.id = t.agent
      WHERE t.tenant = \(tenant) ORDER BY t.priority DESC LIMIT 25
      """,
      "UPDATE tickets SET priority = priority + 1 WHERE tenant = \(tenant) AND id = 1",
      "UPDATE agents SET changes = changes + 1 WHERE tenant = \(tenant) AND id = 1", "COMMIT",
    ]
  }

  private func measure(_ count: Int) throws -> Report {
    // The first transactions find the leaders, and send their plans.
    try work(count)
    let busy = try messages { try work(count) }
    let raftBefore = raftMessageCount
    let idle = try messages { cluster.world.advance(nanoseconds: busy.nanoseconds) }
    let (all, background) = (busy.counts.reduce(0, +), idle.counts.reduce(0, +))
    let size = Double(cluster.size)
    let idleSeconds = Double(idle.nanoseconds) / Double(Self.second)
    return Report(
      nodes: cluster.size, transactions: count * cluster.size,
      messagesPerTransaction: (all - background) / Double(count * cluster.size),
      idleMessagesPerNodeAndSecond: background / size / idleSeconds,
      idleRaftMessagesPerNodeAndSecond: Double(raftMessageCount - raftBefore) / size / idleSeconds,
      greatestShare: (busy.counts.max() ?? 0) * size / all)
  }

  private var raftMessageCount: UInt64 {
    cluster.members.compactMap(cluster.registry.core).flatMap(\.tablets.hosts).reduce(0) { $0 + $1.counters.messages }
  }

  /// What each node sends meanwhile, in whole periods.
  private func messages(during body: () throws -> Void) throws -> (counts: [Double], nanoseconds: UInt64) {
    func counts() -> [UInt64] { cluster.members.map { cluster.registry.core(of: $0)?.transport.sentFrameCount ?? 0 } }
    let (before, start) = (counts(), cluster.world.nowNanoseconds)
    try body()
    let begun = (cluster.world.nowNanoseconds - start) % Self.period
    if begun > 0 { cluster.world.advance(nanoseconds: Self.period - begun) }
    return (zip(counts(), before).map { Double($0 - $1) }, cluster.world.nowNanoseconds - start)
  }

  private final class Results: Sendable {
    let errors = Mutex<[SQLError?]>([])
  }

  /// Each node's client runs so many transactions, of random tenants.
  private func work(_ count: Int) throws {
    let (results, tenants) = (Results(), UInt64(Self.tenantsPerNode * cluster.size))
    for core in cluster.members.compactMap(cluster.registry.core) {
      core.runtime.loops[0].spawn {
        var failure: SQLError?
        do throws(SQLError) {
          let session = try await core.openSession(timeout: "60s")
          for _ in 0..<count {
            for sql in Self.transaction(of: 1 + core.runtime.random.below(tenants)) { _ = try await session.run(sql) }
          }
        } catch { failure = error }
        results.errors.withLock { $0.append(failure) }
      }
    }
    let size = cluster.size
    guard cluster.world.run(until: { results.errors.withLock(\.count) == size }, limitNanoseconds: 600 * Self.second)
    else { throw cluster.failed("clients hang") }
    if let error = results.errors.withLock({ $0.compactMap(\.self).first }) { throw error }
  }
}
