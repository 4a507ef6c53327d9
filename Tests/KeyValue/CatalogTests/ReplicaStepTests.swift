import Catalog
import Keys
import PlacementRules
import Schema
import Tablet
import Testing

@Suite("Moving the replicas of one tablet")
struct ReplicaStepTests {
  private static func replica(_ number: UInt64, on node: UInt32, joins: Bool = false) -> ReplicaDescriptor {
    ReplicaDescriptor(number: number, on: NodeID(node), isJoining: joins)
  }

  private static func nodes(leaving: UInt32? = nil) -> [PlacementNode] {
    (1...4).map {
      PlacementNode(
        id: NodeID($0), place: Place(cloud: "c", region: "r", zone: "z\($0)"), state: $0 == leaving ? .leaving : .live)
    }
  }

  private static func tablet(_ replicas: [ReplicaDescriptor]) -> TabletDescriptor {
    TabletDescriptor(id: TabletID(1000), table: TableID(20_000), lower: [], upper: [], replicas: replicas)
  }

  @Test("A replica goes from one node to another in five steps, each decided anew")
  func movesOne() {
    let old = [Self.replica(1, on: 1), Self.replica(2, on: 2), Self.replica(3, on: 3)]
    let new = Self.replica(4, on: 4, joins: true)
    let choice = VoterChoice(rule: PlacementRule(replicaCount: 3), nodes: Self.nodes(leaving: 3))
    var members = Membership(voters: Set(old.map(\.replica)), learners: [], caughtUp: [], isSettled: true)
    func next(_ replicas: [ReplicaDescriptor]) -> ReplicaStep {
      ReplicaStep.next(for: Self.tablet(replicas), members: members, choice: choice)
    }
    #expect(next(old) == .add(NodeID(4), asReader: false))
    #expect(next(old + [new]) == .change(.admit(new.replica)))
    members.learners = [new.replica]
    #expect(next(old + [new]) == .wait)
    members.caughtUp = [new.replica]
    #expect(next(old + [new]) == .change(.vote([old[0].replica, old[1].replica, new.replica])))
    members = Membership(
      voters: [old[0].replica, old[1].replica, new.replica], learners: [], caughtUp: [], isSettled: false)
    #expect(next(old + [new]) == .wait, "the old voters may still be needed")
    members.isSettled = true
    let moved = [old[0], old[1], Self.replica(4, on: 4)]
    #expect(next(old + [new]) == .record(moved))
    #expect(next(moved) == .rest)
  }

  @Test("What was begun for a decision that does not count any more is taken back")
  func takesBack() {
    let replicas = [Self.replica(1, on: 1), Self.replica(2, on: 2), Self.replica(3, on: 3)]
    let surplus = Self.replica(4, on: 4, joins: true)
    let choice = VoterChoice(rule: PlacementRule(replicaCount: 3), nodes: Self.nodes())
    var members = Membership(
      voters: Set(replicas.map(\.replica)), learners: [surplus.replica], caughtUp: [], isSettled: true)
    let tablet = Self.tablet(replicas + [surplus])
    // A copy that is under way ends only where its node must not have it, as here, where that node is to be emptied.
    let leaving = VoterChoice(rule: choice.rule, nodes: Self.nodes(leaving: 4))
    #expect(ReplicaStep.next(for: tablet, members: members, choice: leaving) == .change(.dismiss(surplus.replica)))
    members.learners = []
    #expect(ReplicaStep.next(for: tablet, members: members, choice: leaving) == .record(replicas))
    // One that the catalog does not know is dismissed in any case.
    members.learners = [Self.replica(9, on: 4).replica]
    let stray = ReplicaStep.next(for: Self.tablet(replicas), members: members, choice: choice)
    #expect(stray == .change(.dismiss(Self.replica(9, on: 4).replica)))
  }
}
