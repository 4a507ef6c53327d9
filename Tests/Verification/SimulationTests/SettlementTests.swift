import Keys
import Node
import Operations
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("A request whose answer was lost")
struct SettlementTests {
  private static let id = RequestID(client: 99, sequence: 1)

  @Test("never runs once it is settled, at this leader and at the next")
  func neverRuns() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 11)
    let leader = try cluster.leaderOfTable()
    #expect(try settle(at: leader, cluster) == false)
    #expect(try !insert(at: leader, cluster))
    cluster.crash(leader, .powerCut)
    cluster.world.advance(nanoseconds: 10_000_000_000)
    let next = try cluster.leaderOfTable()
    #expect(try !insert(at: next, cluster))
    #expect(try settle(at: next, cluster) == false)
    cluster.launch(leader)
    try watch.settle()
    #expect(try cluster.run(on: next) { try await PairTable("t", at: $0).readAll().count } == 0)
  }

  @Test("is known to have run, at this leader and at the next")
  func hasRun() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 12)
    let leader = try cluster.leaderOfTable()
    #expect(try insert(at: leader, cluster))
    #expect(try settle(at: leader, cluster) == true)
    cluster.crash(leader, .powerCut)
    cluster.world.advance(nanoseconds: 10_000_000_000)
    #expect(try settle(at: cluster.leaderOfTable(), cluster) == true)
  }

  /// Whether the request is carried out.
  private func insert(at node: Int, _ cluster: SimulatedCluster) throws -> Bool {
    try cluster.run(on: node) { core in
      let pairs = try PairTable("t", at: core)
      let (table, tablet) = (pairs.table, pairs.tablets[0])
      let mutation = TableMutation(
        table: table.id, schemaVersion: table.version,
        mutation: .insert(rows: [[.int8(1), .int8(1)]], onConflict: .fail), returning: nil)
      let request = MutateRequest(tablet: tablet, id: Self.id, floor: 0, payload: .rows(mutation))
      let answer = await core.tablets.host(of: tablet).mutate(request)
      if case .done = answer { return true } else { return false }
    }
  }

  /// Whether it has run; nil where the tablet does not say.
  private func settle(at node: Int, _ cluster: SimulatedCluster) throws -> Bool? {
    try cluster.run(on: node) { core in
      let tablet = try PairTable("t", at: core).tablets[0]
      let nobody = TransactionID(start: .zero, client: Self.id.client, gateway: NodeID(1))
      let request = TransactionRequest(tablet: tablet, transaction: nobody, epoch: 0, step: .settle(Self.id))
      guard case .done(.settled(let hasRun)) = await core.tablets.host(of: tablet).step(request) else { return nil }
      return hasRun
    }
  }
}
