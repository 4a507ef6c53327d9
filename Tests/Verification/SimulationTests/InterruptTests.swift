import Executor
import Keys
import Node
import Operations
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("A deadlock that is over when it is found")
struct InterruptTests {
  @Test("takes back nothing of a statement that was answered")
  func answered() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 11)
    try cluster.run(on: 1) { core in
      let transactions = [1, 2].map { _ in core.gateway.beginTransaction(TransactionOptions()) }
      let pairs = try PairTable("t", at: core)
      for (key, transaction) in transactions.enumerated() {
        let mutation = TableMutation(
          table: pairs.table.id, schemaVersion: pairs.table.version,
          mutation: .insert(rows: [[.int8(Int64(key)), .int8(7)]], onConflict: .fail), returning: nil)
        #expect(try await transaction.write(mutation, deadline: nil).affectedCount == 1)
      }
      // Both have waited for each other, say reports that come late.
      core.gateway.report(
        [(0, 1), (1, 0)].map { waiting, blocker in
          WaitReport(
            waiting: transactions[waiting].id, statement: 1, blockers: [transactions[blocker].id],
            tablet: pairs.tablets[0], table: pairs.table.id)
        })
      await core.runtime.loops[0].sleep(nanoseconds: 100_000_000)
      for transaction in transactions { try await transaction.commit(deadline: nil) }
      #expect(try await pairs.readAll().count == 2)
    }
  }
}
