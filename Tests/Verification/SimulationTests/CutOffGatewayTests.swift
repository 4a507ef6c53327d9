import Executor
import Expressions
import Keys
import MVCC
import Node
import Operations
import Schema
import Simulation
import Tablet
import Testing
import Values

/// The catalog's leader does not hear a node and lets a change happen without it. What the node's clients have begun before
/// must not be committed and lost.
@Suite("Rows that were written through a node which is cut off from the catalog's leader")
struct CutOffGatewayTests {
  @Test("are refused when their table was emptied meanwhile", arguments: [true, false])
  func emptied(leadsTable: Bool) throws {
    try check(leadsTable: leadsTable) { core, table in
      _ = try await core.run("TRUNCATE \(table.name)", timeout: "30s")
    }
  }

  @Test("are refused when their table is being copied", arguments: [true, false])
  func frozen(leadsTable: Bool) throws {
    try check(leadsTable: leadsTable) { core, table in
      _ = try await core.gateway.change(
        .freeze(table.id, expectedVersion: table.version, isFrozen: true), deadline: nil)
      // Now the rows are copied, without this one.
      let rows = try await core.run("SELECT k FROM \(table.name)", timeout: "30s")
      #expect(rows.isEmpty)
    }
  }

  /// - Parameter leadsTable: whether the node also leads the table's tablet, so that nobody who knows better is asked.
  private func check(
    leadsTable: Bool, _ change: @escaping @Sendable (NodeCore, TableDescriptor) async throws -> Void
  ) throws {
    let cluster = SimulatedCluster(seed: 5)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    try cluster.run(on: 1) { core in
      for name in ["a", "b", "c"] {
        _ = try await core.gateway.change(
          .createTable(Pairs.table(name, tablets: 1), ifNotExists: false), deadline: nil)
      }
    }
    try watch.settle()
    let catalogLeader = try #require(try cluster.members.first { try leads(.catalog, $0, cluster) })
    var found: (table: TableDescriptor, leader: Int)?
    for name in ["a", "b", "c"] where found == nil {
      let (table, tablet) = try cluster.run(on: 1) { core in
        let pairs = try PairTable(name, at: core)
        return (pairs.table, pairs.tablets[0])
      }
      if let leader = try cluster.members.first(where: { try leads(tablet, $0, cluster) }), leader != catalogLeader {
        found = (table, leader)
      }
    }
    let (table, leader) = try #require(found)
    let gateway = try #require(
      leadsTable ? leader : cluster.members.first { $0 != leader && $0 != catalogLeader })
    let transaction = try cluster.run(on: gateway) { core in
      let transaction = core.gateway.beginTransaction(TransactionOptions())
      _ = try await transaction.write(
        TableMutation(
          table: table.id, schemaVersion: table.version,
          mutation: .insert(rows: [[.int8(1), .int8(1)]], onConflict: .fail), returning: nil), deadline: nil)
      return transaction
    }
    cluster.world.network.cutBoth(gateway, catalogLeader)
    do {
      try cluster.run(on: catalogLeader) { try await change($0, table) }
    } catch let error as SQLError {
      // The table's leader could not be told.
      #expect(leadsTable && error.state == .statementCompletionUnknown, "\(error)")
    }
    let isCommitted = try cluster.run(on: gateway) { _ in
      do {
        try await transaction.commit(deadline: nil)
        return true
      } catch is SQLError {
        return false
      }
    }
    #expect(!isCommitted)
  }

  private func leads(_ tablet: TabletID, _ node: Int, _ cluster: SimulatedCluster) throws -> Bool {
    try cluster.run(on: node) { await $0.tablets.host(of: tablet).isServing(tablet) }
  }
}
