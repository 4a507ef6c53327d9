import Catalog
import CatalogChanges
import Keys
import Schema
import Testing
import Values

@Suite("Nodes that come and go, in the catalog")
struct NodePlanTests {
  private static func node(_ id: UInt32, isLeaving: Bool = false) -> NodeDescriptor {
    var node = NodeDescriptor(
      id: NodeID(id), cloud: "c", region: "r", zone: "z\(id)", rpcAddress: "n\(id):1", sqlAddress: "", httpAddress: "",
      incarnation: 1)
    node.isLeaving = isLeaving
    return node
  }

  private static func plan(
    _ change: CatalogChange, nodes: [NodeDescriptor], live: Set<UInt32>, numbers: [NodeNumber] = [],
    tablets: [TabletDescriptor] = []
  ) throws(SQLError) -> CatalogPlanner.Plan {
    let catalog = CatalogSnapshot(
      version: 1, tables: [:], tablets: Dictionary(uniqueKeysWithValues: tablets.map { ($0.id, $0) }),
      nodes: Dictionary(uniqueKeysWithValues: nodes.map { ($0.id, $0) }),
      drawn: DrawnIDs(nodes: Dictionary(uniqueKeysWithValues: numbers.map { ($0.id, $0) })))
    return try CatalogPlanner(
      catalog: catalog, counters: .initial, liveNodes: Set(live.map { NodeID($0) }), replicationFactor: 3,
      time: HybridTime(rawValue: 1)
    ).plan(change)
  }

  private static func numbers(in plan: CatalogPlanner.Plan) -> [NodeNumber] {
    plan.puts.compactMap { if case .nodeNumber(let number) = $0 { number } else { nil } }
  }

  @Test("A new node gets a number that no node ever had")
  func joins() throws {
    let nodes = [Self.node(1), Self.node(2)]
    let gone = NodeNumber(id: NodeID(5), rpcAddress: "n5:1", state: .gone)
    let plan = try Self.plan(.joinNode(nil, rpcAddress: "new:1"), nodes: nodes, live: [1, 2], numbers: [gone])
    let awaited = NodeNumber(id: NodeID(6), rpcAddress: "new:1", state: .awaited)
    #expect(Self.numbers(in: plan) == [awaited])
    // It asks again, as it has not heard the answer.
    let again = try Self.plan(
      .joinNode(nil, rpcAddress: "new:1"), nodes: nodes, live: [1, 2], numbers: [gone, awaited])
    #expect(again.isEmpty)
  }

  @Test("A node that comes back with an empty disk is itself again, unless it runs or was decommissioned")
  func comesBack() throws {
    let nodes = [Self.node(1), Self.node(2)]
    #expect(try Self.plan(.joinNode(nil, rpcAddress: "n2:1"), nodes: nodes, live: [1]).isEmpty)
    #expect(try Self.plan(.joinNode(NodeID(2), rpcAddress: "n7:1"), nodes: nodes, live: [1]).isEmpty)
    let runs = #expect(throws: SQLError.self) {
      try Self.plan(.joinNode(nil, rpcAddress: "n2:1"), nodes: nodes, live: [1, 2])
    }
    #expect(runs?.message == "node 2 runs already, at n2:1")
    let gone = #expect(throws: SQLError.self) {
      let number = NodeNumber(id: NodeID(5), rpcAddress: "n5:1", state: .gone)
      _ = try Self.plan(.joinNode(NodeID(5), rpcAddress: "n5:1"), nodes: nodes, live: [1, 2], numbers: [number])
    }
    #expect(gone?.message == "node 5 was decommissioned, and its number is not used again")
  }

  @Test("A node leaves for good only without replicas, and the error says why they stay")
  func leaves() throws {
    let nodes = [Self.node(1), Self.node(2), Self.node(3, isLeaving: true)]
    let tablet = TabletDescriptor(
      id: TabletID(1000), table: nil, lower: [1], upper: [2],
      replicas: (1...3).map { ReplicaDescriptor(number: UInt64($0), on: NodeID(UInt32($0))) })
    let held = #expect(throws: SQLError.self) {
      try Self.plan(.removeNode(NodeID(3)), nodes: nodes, live: [1, 2, 3], tablets: [tablet])
    }
    #expect(held?.message == "node 3 still has 1 replica")
    #expect(
      held?.detail
        == "No other node may have them. Tablespace \"pg_default\": 3 replicas need as many nodes, and the cluster has 2 nodes."
    )
    let used = #expect(throws: SQLError.self) { try Self.plan(.removeNode(NodeID(2)), nodes: nodes, live: [1, 2, 3]) }
    #expect(used?.message == "node 2 is in use")
    let plan = try Self.plan(.removeNode(NodeID(3)), nodes: nodes, live: [1, 2, 3])
    #expect(plan.removals == [.node(NodeID(3))])
    #expect(Self.numbers(in: plan).map(\.state) == [.gone])
  }
}
