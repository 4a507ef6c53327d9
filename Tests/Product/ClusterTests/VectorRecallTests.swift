import PostgresClient
import Testing

extension ClusterTests {
  @Test("A vector index keeps its recall when new topics come, and when most rows go")
  func vectorRecall() throws {
    let server = try PostgresConnection(try SharedCluster.running().targets.inDatabase("vector_recall")[0])
    var dice = Dice()
    let old = (0..<20).map { _ in dice.point(near: [Double](repeating: 0, count: 32), spread: 1) }
    let new = (0..<3).map { _ in dice.point(near: [Double](repeating: 0, count: 32), spread: 1) }
    var rowCount = 0
    func add(_ count: Int, on topics: [[Double]]) throws {
      let more = (0..<count).map { dice.point(near: topics[$0 % topics.count], spread: 0.6) }
      let values = more.enumerated().map { "(\(rowCount + $0), '\($1)')" }
      try server.execute("INSERT INTO passages VALUES \(values.joined(separator: ","))")
      rowCount += count
    }
    func recall(on topics: [[Double]]) throws -> Double {
      var hits = 0
      for number in 0..<20 {
        let target = dice.point(near: topics[number % topics.count], spread: 0.6)
        let found = try server.execute("SELECT id FROM passages ORDER BY v <-> '\(target)' LIMIT 10").rows
        let exact = try server.execute("SELECT id FROM passages ORDER BY (v <-> '\(target)') + 0 LIMIT 10").rows
        hits += found.count(where: exact.contains)
      }
      return Double(hits) / 200
    }
    func index() throws -> [[String?]] { try server.execute("SELECT 'near'::regclass::oid").rows }
    /// The automatic analysis may be at work, too.
    func awaitBuild(after change: () throws -> Void) throws {
      let before = try index()
      try change()
      try Wait.until("the index is built again", seconds: 120) {
        _ = try? server.execute("ANALYZE passages")
        return try index() != before
      }
    }

    try server.execute("CREATE EXTENSION vector; CREATE TABLE passages (id int PRIMARY KEY, v vector(32))")
    try add(2_000, on: old)
    try server.execute("CREATE INDEX near ON passages USING hnsw (v vector_l2_ops)")
    let first = try index()
    try add(90, on: new)
    try server.execute("ANALYZE passages")
    #expect(try index() == first)
    #expect(try recall(on: new) >= 0.9)

    try awaitBuild { try add(400, on: new) }
    #expect(try recall(on: new) >= 0.9)
    try awaitBuild { try server.execute("DELETE FROM passages WHERE id >= 300") }
    #expect(try recall(on: old) >= 0.9)
  }
}

private struct Dice {
  private var state: UInt64 = 7

  mutating func point(near center: [Double], spread: Double) -> [Double] {
    center.map { element in
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return (element + spread * (Double(state >> 54) - 512)).rounded()
    }
  }
}
