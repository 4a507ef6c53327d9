import Foundation
import LiveWorkloads
import PostgresClient
import Testing

extension ClusterTests {
  @Test("A row lock guards rows of other tables: eight clients on three nodes lose no increment")
  func lockThenRead() throws {
    let cluster = try SharedCluster.running()
    let first = try PostgresConnection(cluster.targets[0])
    try first.execute("DROP TABLE IF EXISTS guard, guarded")
    try first.execute("CREATE TABLE guard (id int PRIMARY KEY, n int)")
    try first.execute("CREATE TABLE guarded (id int PRIMARY KEY, v int) SPLIT INTO 3 TABLETS")
    try first.execute("INSERT INTO guard VALUES (1, 0)")
    try first.execute("INSERT INTO guarded SELECT g, 0 FROM generate_series(1, 8) g")
    // Which tablets the rows are in decides which way a commit takes.
    for row in 1...8 {
      _ = try onThreads(Array(0..<8)) { client in
        let connection = try PostgresConnection(cluster.targets[client % 3])
        for _ in 0..<8 {
          try connection.execute("BEGIN")
          try connection.execute("UPDATE guard SET n = n + 1 WHERE id = 1")
          let value = try connection.execute("SELECT v FROM guarded WHERE id = \(row)").rows[0][0] ?? ""
          try connection.execute("UPDATE guarded SET v = \(value) + 1 WHERE id = \(row)")
          try connection.execute("COMMIT")
        }
      }
    }
    #expect(try first.execute("SELECT n FROM guard").rows == [["512"]])
    #expect(try first.execute("SELECT DISTINCT v FROM guarded").rows == [["64"]])
  }
}
