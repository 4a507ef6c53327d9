import Catalog
import Keys
import Schema
import Testing

@Suite("A large tablet's move for balance")
struct BalancePaceTests {
  private var pace = BalancePace()
  private var tablets: [TabletID: TabletDescriptor] = [:]

  private mutating func put(
    _ number: UInt8, upTo end: UInt8, on nodes: [UInt32], joining: UInt32? = nil, at now: UInt64
  ) {
    let id = TabletID(UInt64(number))
    let replicas = nodes.map { ReplicaDescriptor(number: UInt64($0), on: NodeID($0), isJoining: $0 == joining) }
    tablets[id] = TabletDescriptor(id: id, table: TableID(20_000), lower: [number], upper: [end], replicas: replicas)
    pace.observe(tablets, at: now)
  }

  private func allows(_ number: UInt64, to node: UInt32 = 4, at now: UInt64) -> Bool {
    tablets[TabletID(number)].map { pace.allowsMove(of: $0, to: NodeID(node), among: tablets, at: now) } ?? false
  }

  @Test("waits for a planned split, and for a while after it")
  mutating func split() {
    put(10, upTo: 30, on: [1, 2, 3], at: 1)
    #expect(allows(10, at: 1))
    tablets[TabletID(10)]?.split = PlannedSplit(key: [20], child: TabletID(20))
    #expect(!allows(10, at: 1))
    put(10, upTo: 20, on: [1, 2, 3], at: 2)
    put(20, upTo: 30, on: [1, 2, 3], at: 2)
    let end = 2 + BalancePace.pauseNanoseconds
    pace.observe(tablets, at: end - 1)
    #expect(!allows(10, at: end - 1) && !allows(20, at: end - 1))
    #expect(allows(10, at: end) && allows(20, at: end))
  }

  @Test("waits for a moment after another split on its nodes")
  mutating func otherSplit() {
    put(10, upTo: 20, on: [1, 2, 3], at: 1)
    put(30, upTo: 40, on: [3, 5, 6], at: 2)
    tablets[TabletID(30)]?.parent = TabletID(20)
    #expect(!allows(10, at: 3) && allows(10, at: 2 + BalancePace.quietNanoseconds))
  }

  @Test("waits for moves that share a node with it")
  mutating func otherMoves() {
    put(10, upTo: 20, on: [1, 2, 3], at: 1)
    put(20, upTo: 30, on: [5, 6, 7, 8], joining: 8, at: 1)
    #expect(allows(10, to: 4, at: 1) && !allows(10, to: 8, at: 1))
    put(20, upTo: 30, on: [3, 6, 7, 8], joining: 8, at: 1)
    #expect(!allows(10, to: 4, at: 1))
  }
}
