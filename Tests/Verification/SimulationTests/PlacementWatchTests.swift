import Keys
import Node
import Schema
import Simulation
import Testing

@Suite("Placement under faults")
struct PlacementWatchTests {
  @Test("is kept by five nodes while rules change, tablets split and merge, and nodes join, drain and crash")
  func workloads() async throws {
    let families: [FaultPlan.Family] = [.ruleChange, .stepCrash, .split, .merge, .drain, .join]
    let faults = FaultPlan(families: families, intervalNanoseconds: 800_000_000)
    try await Workloads.run(share: 2, seeds: 1...1, scale: 1, nodes: 5, under: faults) {
      $0.reports.hits("a change of members is proposed") > 0
    }
  }

  @Test("is kept while rules change and a disk or a node is lost", arguments: [FaultPlan.Family.dataLoss, .nodeLoss])
  func losses(loss: FaultPlan.Family) async throws {
    let faults = FaultPlan(families: [.ruleChange, .ruleChange, loss], intervalNanoseconds: 400_000_000)
    try await Workloads.run(share: loss == .dataLoss ? 3 : 0, seeds: 2...2, scale: 1, nodes: 5, under: faults) { runs in
      runs.reports.contains { $0.faults[loss] != nil && $0.faults[.ruleChange, default: 0] > 1 }
    }
  }

  @Test("is watched: a gap, an overlap and a replica against its rule are found")
  func findsMistakes() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let catalog = try cluster.run(on: 1) { $0.catalog.current }
    let own = try #require(catalog.tablets.values.first { $0.table != nil })
    func problem(with tablet: TabletDescriptor, _ tablespaces: [TableID: TablespaceDescriptor] = [:]) -> String {
      PlacementWatch().problem(
        in: CatalogSnapshot(
          version: 1, tables: catalog.tables, tablets: catalog.tablets.merging([tablet.id: tablet]) { $1 },
          nodes: catalog.nodes, tablespaces: tablespaces)) ?? "none"
    }
    var (shorter, twin) = (own, own)
    (shorter.lower, twin.id) = (own.lower + [9], TabletID(9_999))
    let options = [TablespaceOption(name: "survive", value: "zone"), TablespaceOption(name: "regions", value: "far")]
    let far = try TablespaceDescriptor(id: TablespaceDescriptor.clusterID, name: "pg_default", options: options)
    #expect(problem(with: own) == "none" && problem(with: own, [far.id: far]).hasSuffix("(I-PLACE)"))
    #expect(problem(with: shorter).hasSuffix("(I-MAP)") && problem(with: twin).hasSuffix("(I-MAP)"))
  }
}
