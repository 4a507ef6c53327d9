import Catalog
import CatalogChanges
import Keys
import Schema
import Testing
import Values

@Suite("The check of the catalog")
struct CatalogCheckTests {
  private var planned = PlannedCatalog(["c.r.a", "c.r.b", "c.r.c"])
  private let table: TableDescriptor

  init() throws {
    try planned.tablespace("near", #"{"num_replicas": 3}"#)
    _ = try planned.table("t", in: "near")
    table = try #require(planned.catalog.table(schema: "public", name: "t"))
  }

  private func problems(after plan: CatalogPlanner.Plan) -> [CatalogProblem] {
    let after = planned.catalog.applying(plan)
    return after.problems(in: .whole(after))
  }

  private func refusal(of plan: CatalogPlanner.Plan, on catalog: CatalogSnapshot? = nil) -> String? {
    let planner = CatalogPlanner(
      catalog: catalog ?? planned.catalog, counters: planned.counters, liveNodes: [], replicationFactor: 3, time: .zero)
    do {
      try planner.check(plan)
      return nil
    } catch { return error.state.code }
  }

  @Test("finds nothing in what the planner makes")
  func whole() { #expect(problems(after: CatalogPlanner.Plan(putting: [])).isEmpty) }

  @Test("refuses to take away a tablespace, a tablet or an index that is in use")
  func removals() throws {
    let tablet = try #require(planned.catalog.parts(of: table).first).tablet
    let index = try #require(table.indexes.first).relation
    #expect(refusal(of: CatalogPlanner.Plan(removing: [.tablespace(table.tablespace)])) == "42704")
    #expect(refusal(of: CatalogPlanner.Plan(removing: [.table(index)])) == "2BP01")
    let removal = CatalogPlanner.Plan(removing: planned.catalog.tablets.keys.map { .tablet($0) })
    #expect(problems(after: removal).contains(.keysWithoutTablet(table.id)))
    #expect(refusal(of: removal) == "XX000")
    var foreign = tablet
    foreign.table = index
    #expect(refusal(of: CatalogPlanner.Plan(putting: [.tablet(foreign)])) == "XX000")
  }

  @Test("refuses an object whose schema or column is missing, and a tablet without a user")
  func additions() {
    #expect(refusal(of: CatalogPlanner.Plan(putting: [.table(view(of: 1))])) == nil)
    #expect(refusal(of: CatalogPlanner.Plan(putting: [.table(view(of: 2))])) == "42704")
    #expect(refusal(of: CatalogPlanner.Plan(putting: [.table(view(of: 1, in: "none"))])) == "3F000")
    let stray = TabletDescriptor(id: TabletID(9_000), table: TableID(9_000), lower: [9], upper: [10], replicas: [])
    #expect(problems(after: CatalogPlanner.Plan(putting: [.tablet(stray)])).contains(.unusedTablet(stray.id)))
    #expect(refusal(of: CatalogPlanner.Plan(putting: [.tablet(stray)])) == "XX000")
  }

  @Test("refuses a new replica on a node that its rule forbids, and lets an older one stay there")
  mutating func forbiddenReplica() throws {
    try planned.tablespace(
      "first",
      #"{"num_replicas": 1, "placement_blocks": [{"cloud": "c", "region": "r", "zone": "a", "min_num_replicas": 1}]}"#)
    _ = try planned.table("u", in: "first")
    let confined = try #require(planned.catalog.table(schema: "public", name: "u"))
    let tablet = try #require(planned.catalog.parts(of: confined).first).tablet
    func refusal(ofReplica number: UInt64, on node: UInt32, isReader: Bool = false) -> String? {
      var changed = tablet
      changed.replicas.append(ReplicaDescriptor(number: number, on: NodeID(node), isJoining: true, isReader: isReader))
      return self.refusal(of: CatalogPlanner.Plan(putting: [.tablet(changed)]))
    }
    let last = planned.counters.replica
    #expect(refusal(ofReplica: last + 1, on: 1) == nil)
    #expect(refusal(ofReplica: last + 1, on: 2) == "55000")
    #expect(refusal(ofReplica: last + 1, on: 1, isReader: true) == "55000")
    #expect(refusal(ofReplica: last, on: 2) == nil)
  }

  @Test("lets a restore that defers its placement begin on nodes that a rule forbids")
  func deferredPlacement() throws {
    var origin = PlannedCatalog(["c.far.a"])
    try origin.tablespace(
      "far",
      #"{"num_replicas": 1, "placement_blocks": [{"cloud": "c", "region": "far", "zone": "a", "min_num_replicas": 1}]}"#
    )
    _ = try origin.table("u", in: "far")
    var adoption = Adoption()
    adoption.tablespaces = Array(origin.catalog.tablespaces.values)
    adoption.objects = origin.catalog.tables.values.filter(\.isStored).sorted { $0.id < $1.id }
    adoption.splits = Dictionary(uniqueKeysWithValues: adoption.objects.map { ($0.id, [[0x80, 0]]) })
    adoption.defersPlacement = true
    let target = PlannedCatalog(["c.r.a", "c.r.b", "c.r.c"])
    let planner = CatalogPlanner(
      catalog: target.catalog, counters: target.counters, liveNodes: target.liveNodes, replicationFactor: 3, time: .zero
    )
    let plan = try planner.plan(.adopt(adoption))
    try planner.check(plan)
    let refusal = #expect(throws: SQLError.self) { try planner.check(CatalogPlanner.Plan(putting: plan.puts)) }
    #expect(refusal?.state == .objectNotInPrerequisiteState)
  }

  @Test("lets an object be changed and dropped that an earlier release has left damaged")
  func earlierDamage() {
    var damaged = view(of: 2)
    let catalog = planned.catalog.applying(CatalogPlanner.Plan(putting: [.table(damaged)]))
    damaged.name = "renamed"
    #expect(refusal(of: CatalogPlanner.Plan(putting: [.table(damaged)]), on: catalog) == nil)
    #expect(refusal(of: CatalogPlanner.Plan(removing: [.table(damaged.id)]), on: catalog) == nil)
  }

  private func view(of column: UInt16, in schema: String = "public") -> TableDescriptor {
    let definition = ViewDefinition(
      sql: "", dependencies: [ViewDefinition.Dependency(relation: table.id, columns: [column])])
    return TableDescriptor(.view(definition), id: TableID(20_000), schema: schema, name: "v")
  }
}
