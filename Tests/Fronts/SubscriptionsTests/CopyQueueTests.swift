import Keys
import Subscriptions
import Testing

@Suite("The queue of copies")
struct CopyQueueTests {
  @Test(
    "runs tables side by side, but after those that they refer to",
    arguments: [
      ([:], [[1, 2, 3, 4]]), ([3: [1, 2]], [[3, 4], [1, 2]]), ([2: [1], 3: [1]], [[2, 4], [3], [1]]),
      ([1: [2], 2: [1], 4: [4]], [[1, 3, 4], [2]]), ([4: Array(1...40)], [[1, 2, 3, 4]]),
    ] as [([UInt32: [UInt32]], [[UInt32]])])
  func order(referrers: [UInt32: [UInt32]], rounds: [[UInt32]]) {
    var queue = CopyQueue((1...4).map { TableID($0) }) { referrers[$0.rawValue, default: []].map { TableID($0) } }
    for expected in rounds {
      var running: [TableID] = []
      while let table = queue.begin() { running.append(table) }
      #expect(running.map(\.rawValue) == expected)
      for table in running { queue.end(table) }
    }
    #expect(queue.isEmpty)
  }

  @Test("postpones a table together with those that refer to it")
  func postponing() {
    var queue = CopyQueue((1...3).map { TableID($0) }) { $0 == TableID(1) ? [TableID(2)] : [] }
    let first = queue.begin()
    queue.end(TableID(1), isPostponed: true)
    let begun = [first, queue.begin(), queue.begin()]
    #expect(begun == [TableID(1), TableID(3), nil] && queue.isEmpty)
  }
}
