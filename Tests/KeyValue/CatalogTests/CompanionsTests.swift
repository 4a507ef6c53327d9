import Catalog
import Keys
import PlacementRules
import Schema
import Testing

@Suite("Where a tablet's company wants it")
struct CompanionsTests {
  /// A table and its index in one group, with two ranges. Nothing has put them together yet.
  private static func colocated() throws -> (planned: PlannedCatalog, ranges: [ColocationGroup.Range]) {
    var planned = PlannedCatalog((1...5).map { "c.r.z\($0)" })
    _ = try planned.table("t", in: "pg_default")
    var table = try #require(planned.catalog.table(schema: "public", name: "t"))
    (table.keyLayout.distributionColumn, table.keyLayout.colocation) = (0, Colocation(number: 1, defaultCount: 2))
    try planned.apply(.redefine(table))
    return (planned, planned.catalog.colocationGroups.all.flatMap(\.ranges))
  }

  private static func choice(for id: TabletID, in catalog: CatalogSnapshot, isCalm: Bool = true) throws -> VoterChoice {
    var companions = Companions(catalog)
    companions.isCalm = isCalm
    let plain = VoterChoice(rule: .anywhere(replicationFactor: 3, nodeCount: 5), nodes: catalog.placementNodes)
    return companions.choice(plain, for: try #require(catalog.tablets[id]))
  }

  @Test("A tablet of a range goes to the nodes of its guide, and gets the same leader")
  func follows() throws {
    let (planned, ranges) = try Self.colocated()
    try #require(ranges.map(\.tablets.count) == [2, 2])
    for range in ranges {
      let guide = try #require(planned.catalog.tablets[range.guide]).members
      let own = try #require(planned.catalog.tablets[range.tablets[1]]).members
      let choice = try Self.choice(for: range.tablets[1], in: planned.catalog)
      #expect(choice.voters(replacing: TabletReplicas(voters: Set(own))) == guide.sorted())
      #expect(choice.leadersByPreference(guide).first == guide.first)
    }
  }

  @Test("A node that leads both ranges gives one away, unless load decides")
  func evensOut() throws {
    var (planned, ranges) = try Self.colocated()
    let voters = ranges.map { Set(planned.catalog.tablets[$0.guide]?.members ?? []) }
    let node = try #require(voters[0].intersection(voters[1]).min())
    for range in ranges { try planned.apply(.preferLeader(of: range.guide, node)) }
    #expect(try Self.choice(for: ranges[0].guide, in: planned.catalog).favored != [node])
    #expect(try Self.choice(for: ranges[0].guide, in: planned.catalog, isCalm: false).favored == [node])
  }
}
