import Executor
import Node
import Operations
import Schema
import Simulation
import Testing
import Values

@Suite("Requests of a transaction that overlap, as the batches of COPY do,")
struct OverlappingStatementTests {
  @Test("are committed all or none, where the tablet's leader is lost between them")
  func leaderLost() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 13)
    let leader = try cluster.leaderOfTable()
    let asker = try #require(cluster.members.first { $0 != leader })
    let insert = { @Sendable (key: Int64, transaction: any Transaction, core: NodeCore) async throws in
      let table = try PairTable("t", at: core).table
      _ = try await transaction.write(
        TableMutation(
          table: table.id, schemaVersion: table.version,
          mutation: .insert(rows: [[.int8(key), .int8(key)]], onConflict: .fail), returning: nil), deadline: nil)
    }
    let (transaction, second) = try cluster.run(on: asker) { core in
      // It keeps the second request waiting, and is lost with the leader.
      let other = core.gateway.beginTransaction(TransactionOptions())
      try await insert(2, other, core)
      let transaction = core.gateway.beginTransaction(TransactionOptions())
      let second = Task(executorPreference: core.runtime.loops[0]) { try await insert(2, transaction, core) }
      await core.runtime.loops[0].sleep(nanoseconds: 50_000_000)
      try await insert(1, transaction, core)
      return (transaction, second)
    }
    cluster.crash(leader, .powerCut)
    let isCommitted = try cluster.run(on: asker) { _ in
      do {
        try await second.value
        try await transaction.commit(deadline: nil)
        return true
      } catch {
        await transaction.rollback()
        return false
      }
    }
    try cluster.start(leader)
    try watch.settle()
    let count = try cluster.run(on: asker) { try await PairTable("t", at: $0).readAll().count }
    #expect(count == (isCommitted ? 2 : 0))
    let probes = cluster.world.faults.probeCounts
    #expect(probes.contains { $0.name == "a transaction has two epochs in one tablet" })
  }
}
