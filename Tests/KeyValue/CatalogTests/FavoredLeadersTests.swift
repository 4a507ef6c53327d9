import Catalog
import Keys
import PlacementRules
import Schema
import Tablet
import TestSupport
import Testing

@Suite("Which node should lead a tablet")
struct FavoredLeadersTests {
  @Test("A node that leads both ranges of a group gives one away, unless load decides", arguments: [true, false])
  func evensOut(isCalm: Bool) throws {
    var planned = PlannedCatalog((1...5).map { "c.r.z\($0)" })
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

  @Test("A group's ranges come to rest, wherever their replicas begin", arguments: Seed.sample(60))
  func comesToRest(seed: Seed) throws {
    var random = seed
    let places = (1...7).map { _ in "c.r\(random.next() % 2).z\(random.next() % 3)" }
    var planned = PlannedCatalog(places)
    _ = try planned.table("t", in: "pg_default", sharding: .group(tabletCount: 6))
    let ranges = planned.catalog.tablets.keys.sorted()
    let nodes = planned.catalog.placementNodes
    // As after a change of the rule: leaders are wanted where there is no replica yet.
    let preferred = PlacementBlock(
      cloud: "c", region: nodes[6].place.region, zone: nodes[6].place.zone, replicasMin: 1, leaderPreference: 1)
    let any = PlacementBlock(cloud: nil, region: nil, zone: nil, replicasMin: 1)
    var choice = VoterChoice(rule: PlacementRule(replicaCount: 3, blocks: [preferred, any]), nodes: nodes)
    choice.evensOutLeaders = false
    for range in ranges {
      let holders = [nodes[0]] + nodes[1...4].shuffled(using: &random).prefix(2)
      planned.record(holders.map { ReplicaDescriptor(number: 1, on: $0.id) }, of: range)
    }
    for _ in 0..<100 {
      let version = planned.catalog.version
      for range in ranges { try step(range, of: &planned, by: choice) }
      if planned.catalog.version == version { return }
    }
    Issue.record("\(seed): the replicas still move")
  }

  /// One step of `ReplicaMover`, for a group that admits and fills its learners at once.
  private func step(_ id: TabletID, of planned: inout PlannedCatalog, by plain: VoterChoice) throws {
    let tablet = try #require(planned.catalog.tablets[id])
    let choice = FavoredLeaders(planned.catalog).choice(plain, for: tablet)
    let learners = Set(tablet.replicas.filter(\.isJoining).map(\.replica))
    let voters = Set(tablet.replicas.filter(\.isVoter).map(\.replica))
    let members = Membership(voters: voters, learners: learners, caughtUp: learners, isSettled: true)
    switch ReplicaStep.next(for: tablet, members: members, choice: choice) {
    case .rest: break
    case .record(let replicas): planned.record(replicas, of: id)
    case .add(let node, _):
      planned.record(tablet.replicas + [ReplicaDescriptor(number: 1, on: node, isJoining: true)], of: id)
    case .change(.dismiss(let gone)): planned.record(tablet.replicas.filter { $0.replica != gone }, of: id)
    case .change(.vote(let voters)):
      planned.record(voters.map { ReplicaDescriptor(node: ReplicaDescriptor.node(of: $0), replica: $0) }, of: id)
    case let other: Issue.record("an unexpected step: \(other)")
    }
  }
}
