import PostgresClient
import Synchronization
import Testing

extension ClusterTests {
  @Test("Index scans and COPY TO over several tablets never fail beside writers, and each sees one snapshot")
  func readsBesideWriters() throws {
    let cluster = try SharedCluster.running()
    let connection = try PostgresConnection(cluster.targets[0])
    let scan = "SELECT v FROM busy WHERE k = 0"
    for statement in [
      "CREATE TABLE busy (id int, k int, v int, PRIMARY KEY (id)) SPLIT AT VALUES ((2000), (4000))",
      "CREATE INDEX busy_k ON busy (k)", "INSERT INTO busy SELECT g, g % 30, 0 FROM generate_series(0, 5999) g",
    ] { try connection.execute(statement) }
    defer { _ = try? connection.execute("DROP TABLE busy") }
    #expect("\(try connection.execute("EXPLAIN \(scan)").rows)".contains("busy_k"))

    let writes = Atomic(0)
    let isOver = Atomic(false)
    _ = try onThreads(Array(0...4)) { client in
      defer { isOver.store(true, ordering: .relaxed) }
      let connection = try PostgresConnection(cluster.targets[client % 3])
      // Each writer moves units between two rows of the scan, in the first tablet and in the last.
      while client > 0, !isOver.load(ordering: .relaxed) {
        try connection.execute(
          "UPDATE busy SET v = v + CASE WHEN id < 2000 THEN 1 ELSE -1 END WHERE id IN (\(client * 30), \(6000 - client * 30))"
        )
        writes.add(1, ordering: .relaxed)
      }
      for _ in 0..<20 where client == 0 {
        let before = writes.load(ordering: .relaxed)
        try Wait.until("the writers go on", seconds: 30) { writes.load(ordering: .relaxed) > before }
        let scanned = try connection.execute(scan).rows.compactMap { $0[0].flatMap { Int($0) } }
        #expect([scanned.count, scanned.reduce(0, +)] == [200, 0])
        let copied = try connection.copiedNumbers("COPY busy (v) TO STDOUT")
        #expect([copied.count, copied.reduce(0, +)] == [6000, 0])
      }
    }
  }
}

extension PostgresConnection {
  fileprivate func copiedNumbers(_ statement: String) throws -> [Int] {
    try send(statement)
    _ = try nextResult()
    var numbers: [Int?] = []
    while let row = try copyRow() { numbers.append(Int(String(decoding: row.dropLast(), as: UTF8.self))) }
    while try nextResult() != nil {}
    return numbers.compactMap { $0 }
  }
}
