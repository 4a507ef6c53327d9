import Catalog
import Keys
import Schema
import Testing

@Suite("Copies for new replicas")
struct MoveLimitTests {
  private func tablet(_ number: UInt8, on nodes: [UInt32], joining: UInt32? = nil) -> TabletDescriptor {
    let replicas = (nodes + (joining.map { [$0] } ?? [])).map {
      ReplicaDescriptor(number: UInt64($0), on: NodeID($0), isJoining: $0 == joining)
    }
    return TabletDescriptor(
      id: TabletID(UInt64(number)), table: TableID(20_000), lower: [number], upper: [number + 1], replicas: replicas)
  }

  private let limit = MoveLimit(countMax: 2, liveNodes: Set((1...9).map { NodeID(UInt32($0)) }))

  @Test("are limited for the node that fetches them, and for the one that sends them")
  func eachEnd() {
    let moving = [
      tablet(10, on: [1, 2], joining: 5), tablet(11, on: [2, 3], joining: 5), tablet(12, on: [1, 3], joining: 6),
    ]
    #expect(!limit.allowsCopy(of: tablet(20, on: [3, 4]), to: NodeID(5), among: moving))
    #expect(!limit.allowsCopy(of: tablet(20, on: [1, 4]), to: NodeID(7), among: moving))
    #expect(limit.allowsCopy(of: tablet(20, on: [2, 1]), to: NodeID(6), among: moving))
    #expect(limit.allowsCopy(of: moving[0], to: NodeID(7), among: moving))
  }

  @Test("go on where each tablet needs the node that the others fill")
  func crosswise() {
    let moving = (0..<4).map { tablet(10 + UInt8($0), on: [1 + UInt32($0)], joining: $0 < 2 ? 5 : 6) }
    #expect(limit.allowsCopy(of: moving[0], to: NodeID(6), among: moving))
    #expect(!limit.allowsCopy(of: moving[2], to: NodeID(5), among: moving))
  }

  @Test("do not count against a lost node that was to lead their tablets")
  func lostLeader() {
    let moving = [tablet(10, on: [20, 1], joining: 5), tablet(11, on: [20, 1], joining: 6)]
    #expect(limit.allowsCopy(of: tablet(20, on: [20, 2]), to: NodeID(7), among: moving))
    #expect(!limit.allowsCopy(of: tablet(20, on: [20, 1]), to: NodeID(7), among: moving))
  }
}
