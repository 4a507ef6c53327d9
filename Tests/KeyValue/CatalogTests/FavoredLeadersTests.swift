import Catalog
import Keys
import PlacementRules
import Schema
import Testing

@Suite("Which node should lead a tablet")
struct FavoredLeadersTests {
  @Test("A node that leads both ranges of a group gives one away, unless load decides", arguments: [true, false])
  func evensOut(isCalm: Bool) throws {
    var planned = PlannedCatalog((1...5).map { "c.r.z\($0)" }, clusterVersion: ClusterVersion.groupTablets)
    _ = try planned.table("t", in: "pg_default", sharding: .group(tabletCount: 2))
    let ranges = planned.catalog.tablets.values.sorted { $0.id < $1.id }
    try #require(ranges.count == 2)
    let node = try #require(Set(ranges[0].members).intersection(ranges[1].members).min())
    for range in ranges { try planned.apply(.preferLeader(of: range.id, node)) }
    var leaders = FavoredLeaders(planned.catalog)
    leaders.isCalm = isCalm
    let plain = VoterChoice(rule: .anywhere(replicationFactor: 3, nodeCount: 5), nodes: planned.catalog.placementNodes)
    let choice = leaders.choice(plain, for: try #require(planned.catalog.tablets[ranges[0].id]))
    #expect((choice.favored != [node]) == isCalm)
  }
}
