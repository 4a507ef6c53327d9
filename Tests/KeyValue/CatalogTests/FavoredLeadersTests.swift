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

  @Test("A group's ranges come to rest, wherever their replicas begin", arguments: Seed.sample(60))
  func comesToRest(seed: Seed) throws {
    var random = seed
    let places = (1...7).map { _ in "c.r\(random.next() % 2).z\(random.next() % 3)" }
    var planned = PlannedCatalog(places, clusterVersion: ClusterVersion.groupTablets)
    _ = try planned.table("t", in: "pg_default", sharding: .group(tabletCount: 6))
    let ranges = planned.catalog.tablets.keys.sorted()
    let nodes = planned.catalog.placementNodes
    let catalogVoters = nodes.shuffled(using: &random).prefix(3).map(\.place)
    for range in ranges {
      let holders = nodes.prefix(4).shuffled(using: &random).prefix(3)
      planned.record(holders.map { ReplicaDescriptor(number: 1, on: $0.id) }, of: range)
    }
    for _ in 0..<100 {
      let version = planned.catalog.version
      for range in ranges { try step(range, of: &planned, catalogVoters: catalogVoters) }
      if planned.catalog.version == version { return }
    }
    Issue.record("\(seed): the replicas still move")
  }

  /// One step of `ReplicaMover`, for a group that admits and fills its learners at once.
  private func step(_ id: TabletID, of planned: inout PlannedCatalog, catalogVoters: [Place]) throws {
    let tablet = try #require(planned.catalog.tablets[id])
    var choice = VoterChoice(rule: .anywhere(replicationFactor: 3, nodeCount: 7), nodes: planned.catalog.placementNodes)
    choice.catalogVoters = catalogVoters
    choice.evensOutLeaders = false
    choice = FavoredLeaders(planned.catalog).choice(choice, for: tablet)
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
