import Catalog
import Keys
import PlacementRules
import Tablet
import Testing

@Suite("The voters of the catalog")
struct CatalogVotersTests {
  /// Nodes in zones of their own; those that are not live in their states.
  private static func nodes(_ count: UInt32, _ states: [UInt32: PlacementNode.State] = [:]) -> [PlacementNode] {
    (1...count).map {
      PlacementNode(id: NodeID($0), place: Place(cloud: "c", region: "r", zone: "z\($0)"), state: states[$0] ?? .live)
    }
  }

  private static func members(_ voters: Set<UInt64>, _ learners: Set<UInt64> = []) -> Membership {
    Membership(voters: voters, learners: learners, caughtUp: learners, isSettled: true)
  }

  private static func next(
    _ nodes: [PlacementNode], _ members: Membership, gone: Set<NodeID> = []
  ) -> CatalogVoters.Step { CatalogVoters(nodes: nodes, gone: gone).next(members) }

  @Test("A new node gets the catalog, and a vote where there are too few")
  func grows() {
    var members = Self.members([1])
    #expect(Self.next(Self.nodes(3), members) == .change(.admit(2)))
    members.learners = [2, 3]
    #expect(Self.next(Self.nodes(3), members) == .wait, "they copy")
    members.caughtUp = [2, 3]
    #expect(Self.next(Self.nodes(3), members) == .change(.vote([1, 2, 3])))
    #expect(Self.next(Self.nodes(2), Self.members([1], [2])) == .rest, "two voters survive no more than one")
    #expect(Self.next(Self.nodes(5), Self.members([1, 2, 3], [4, 5])) == .rest)
  }

  @Test("A voter that leaves, or is dead, gives its vote to a live node that has the catalog")
  func replaces() {
    let nodes = Self.nodes(5, [2: .leaving, 4: .silent])
    #expect(Self.next(nodes, Self.members([1, 2, 3], [4, 5])) == .change(.vote([1, 3, 5])))
    var members = Self.members([1, 2, 3], [4, 5])
    members.caughtUp = []
    #expect(Self.next(nodes, members) == .wait)
    members.isSettled = false
    #expect(Self.next(nodes, members) == .wait)
    #expect(Self.next(Self.nodes(3, [2: .leaving]), Self.members([1, 2, 3])) == .rest, "no other node could have it")
    #expect(Self.next(Self.nodes(3, [2: .silent]), Self.members([1, 2, 3])) == .rest, "it may come back")
  }

  @Test("Votes spread over the regions there are, and then stay")
  func spreads() {
    var nodes = Self.nodes(6)
    for index in 3..<6 { nodes[index].place.region = "s" }
    #expect(Self.next(nodes, Self.members([1, 2, 3], [4, 5, 6])) == .change(.vote([1, 2, 4])))
    #expect(Self.next(nodes, Self.members([1, 2, 4], [3, 5, 6])) == .rest)
    #expect(Self.next(nodes, Self.members([2, 5, 6], [1, 3, 4])) == .rest)
  }

  @Test("What was left of a leader that stayed to hand over goes")
  func shrinks() {
    guard case .change(.vote(let voters)) = Self.next(Self.nodes(4, [1: .leaving]), Self.members([1, 2, 3, 4])) else {
      Issue.record("four voters stay")
      return
    }
    #expect(voters == [2, 3, 4])
  }

  @Test("A node that has left for good is no member")
  func forgets() {
    let nodes = Self.nodes(4).filter { $0.id != NodeID(2) }
    #expect(Self.next(nodes, Self.members([1, 3, 4], [2]), gone: [NodeID(2)]) == .change(.dismiss(2)))
    #expect(Self.next(nodes, Self.members([1, 3, 4]), gone: [NodeID(2)]) == .rest)
  }
}
