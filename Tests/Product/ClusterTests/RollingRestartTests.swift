import LiveWorkloads
import PostgresClient
import Synchronization
import Testing

extension ClusterTests {
  @Test("300 tables with 700 indexes under load: each node stops and starts, and no statement fails")
  func rollingRestart() throws {
    let cluster = try SharedCluster.scratch("rolling")
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let first = try PostgresConnection(cluster.targets[0])
    for table in 0..<300 {
      let third = table < 100 ? "UNIQUE" : ""
      try first.execute("CREATE TABLE t\(table) (id int PRIMARY KEY, a int UNIQUE, b int UNIQUE, c int \(third))")
    }
    try first.execute("CREATE TABLE totals (id int PRIMARY KEY, n int) SPLIT INTO 3 TABLETS")
    try first.execute("INSERT INTO totals SELECT g, 0 FROM generate_series(0, 9) g")
    let count = Atomic(0)
    for node in 1...3 {
      let others = [cluster.targets[node % 3], cluster.targets[(node + 1) % 3]]
      // Open for the whole restart, in every tablet.
      let long = try PostgresConnection(others[0])
      try long.execute("BEGIN; UPDATE totals SET n = n + 1 WHERE id > 1; INSERT INTO t0 VALUES (-\(node))")
      let isOver = Atomic(false)
      _ = try onThreads([nil] + others + others) { target in
        defer { isOver.store(true, ordering: .relaxed) }
        guard let target else {
          for verb in ["stop", "start"] { try cluster.node(node, verb) }
          return
        }
        let client = try PostgresConnection(target)
        while !isOver.load(ordering: .relaxed) {
          let id = count.add(1, ordering: .relaxed).newValue
          let table = "t\(id % 300)"
          try client.execute("INSERT INTO \(table) VALUES (\(id), \(id), \(id), \(id))")
          try client.execute("BEGIN; UPDATE \(table) SET b = -b WHERE a = \(id)")
          try client.execute(
            "UPDATE totals SET n = n + (SELECT count(*) FROM \(table) WHERE b = -\(id)) WHERE id = \(id % 2)")
          try client.execute("COMMIT")
        }
      }
      try long.execute("COMMIT")
    }
    let expected = count.load(ordering: .relaxed) + 3 * 8
    #expect(try PostgresConnection(cluster.targets[0]).execute("SELECT sum(n) FROM totals").rows == [["\(expected)"]])
  }
}
