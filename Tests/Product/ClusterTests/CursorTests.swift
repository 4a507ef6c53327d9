import PostgresClient
import Testing

/// A cursor yields the rows as they were when it was opened, whatever comes between two FETCHes.
extension ClusterTests {
  private func createCursedTable(_ connection: PostgresConnection, rows: Int = 5_000) throws {
    try connection.execute("DROP TABLE IF EXISTS cursed")
    try connection.execute("CREATE TABLE cursed (id int, k int, v int, PRIMARY KEY (id ASC))")
    try connection.execute("CREATE INDEX ON cursed (k)")
    try connection.execute("INSERT INTO cursed SELECT g, g, 0 FROM generate_series(1, \(rows)) g")
  }

  @Test("A cursor does not see what its transaction writes after it was opened", arguments: ["k >= 0", "id > 0"])
  func cursorAmongOwnWrites(condition: String) throws {
    let connection = try PostgresConnection(try SharedCluster.running().targets[0])
    // More than a cursor has when it opens: the rows of the node, and the first batch of the gateway.
    try createCursedTable(connection, rows: 10_000)
    try connection.execute("BEGIN; DECLARE c CURSOR FOR SELECT id, v FROM cursed WHERE \(condition)")
    var count = 0
    while count < 20_000 {
      let rows = try connection.execute("FETCH 2000 FROM c").rows
      if rows.isEmpty { break }
      #expect(rows.allSatisfy { $0[1] == "0" }, "after \(count) rows")
      count += rows.count
      try connection.execute(
        "INSERT INTO cursed SELECT g, g, 1 FROM generate_series(\(10_000 + count - 999), \(10_000 + count)) g")
      try connection.execute("UPDATE cursed SET v = 2 WHERE id % 7 = 0")
    }
    #expect(count == 10_000)
    #expect(try connection.execute("SELECT count(*) FROM cursed").rows == [["15000"]])
    try connection.execute("ROLLBACK")
  }

  @Test(
    "A serializable transaction fails where a table that it has read has got a partition",
    arguments: ["true", "k = 15", "k > 12"])
  func newPartitionAfterRead(condition: String) throws {
    let cluster = try SharedCluster.running()
    let (first, second) = (try PostgresConnection(cluster.targets[0]), try PostgresConnection(cluster.targets[1]))
    try first.execute(
      """
      CREATE TABLE skewed (k int PRIMARY KEY) PARTITION BY RANGE (k); CREATE TABLE skewed_sum AS SELECT 0 AS n;
      CREATE TABLE skewed_1 PARTITION OF skewed FOR VALUES FROM (0) TO (10)
      """)
    defer { _ = try? second.execute("DROP TABLE skewed, skewed_sum") }
    try first.execute("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM skewed WHERE \(condition)")
    try second.execute("CREATE TABLE skewed_2 PARTITION OF skewed FOR VALUES FROM (10) TO (20)")
    try second.execute("BEGIN ISOLATION LEVEL SERIALIZABLE; TABLE skewed_sum; INSERT INTO skewed VALUES (15); COMMIT")
    let error = #expect(throws: PostgresError.self) { try first.execute("UPDATE skewed_sum SET n = 1; COMMIT") }
    #expect(error?.sqlState == "40001")
  }

  @Test("A serializable transaction commits its own loss of partitions", arguments: ["TRUNCATE", "DROP TABLE"])
  func ownLossOfPartitions(command: String) throws {
    let session = try PostgresConnection(try SharedCluster.running().targets[0])
    try session.execute(
      """
      CREATE TABLE thinned (k int PRIMARY KEY, v int) PARTITION BY LIST (k); CREATE INDEX ON thinned (v);
      CREATE TABLE thinned_1 PARTITION OF thinned FOR VALUES IN (1); CREATE TABLE thinned_2 PARTITION OF thinned DEFAULT;
      INSERT INTO thinned VALUES (1, 1), (2, 2)
      """)
    defer { _ = try? session.execute("ROLLBACK; DROP TABLE thinned") }
    // A partition with few rows keeps its storage when it is truncated alone.
    for name in ["thinned_1", command == "TRUNCATE" ? "thinned" : "thinned_2"] {
      let reads = "SELECT count(*) FROM thinned; SELECT k FROM thinned WHERE v = 2"
      try session.execute("BEGIN ISOLATION LEVEL SERIALIZABLE; \(command) \(name); \(reads); COMMIT")
    }
    #expect(try session.execute("TABLE thinned").rows.isEmpty)
  }

  @Test("A cursor does not see what others commit after it was opened", arguments: ["k >= 0", "id > 0"])
  func cursorAmongOthers(condition: String) throws {
    let cluster = try SharedCluster.running()
    let reader = try PostgresConnection(cluster.targets[0])
    let writer = try PostgresConnection(cluster.targets[1])
    try reader.execute("DROP TABLE IF EXISTS watched")
    try reader.execute("CREATE TABLE watched (id int PRIMARY KEY, k int, v int)")
    try reader.execute("CREATE INDEX ON watched (k)")
    try reader.execute("INSERT INTO watched SELECT g, g, 0 FROM generate_series(1, 20000) g")
    try reader.execute("BEGIN; DECLARE c CURSOR FOR SELECT v FROM watched WHERE \(condition)")
    #expect(try reader.execute("FETCH 10 FROM c").rows.count == 10)
    try writer.execute("UPDATE watched SET v = 1")
    #expect(try reader.execute("SELECT v FROM watched WHERE id = 1").rows == [["1"]])
    let rest = try reader.execute("FETCH ALL FROM c").rows
    #expect(rest.count == 19_990 && rest.allSatisfy { $0 == ["0"] })
    try reader.execute("COMMIT")
  }

  @Test(
    "A cursor outlives the changes of its table that leave its rows as they are",
    arguments: [("READ COMMITTED", "id > 0"), ("READ COMMITTED", "k >= 0 ORDER BY k"), ("REPEATABLE READ", "id > 0")])
  func cursorAmongDefinitions(isolation: String, condition: String) throws {
    let cluster = try SharedCluster.running()
    let (reader, writer) = (try PostgresConnection(cluster.targets[0]), try PostgresConnection(cluster.targets[1]))
    try reader.execute("CREATE TABLE outlived (id int PRIMARY KEY, k int, v int, pad text)")
    defer { _ = try? writer.execute("DROP TABLE IF EXISTS outlived_child, outlived") }
    try reader.execute("CREATE INDEX ON outlived (k)")
    try reader.execute("INSERT INTO outlived SELECT g, g, 0, repeat('x', 500) FROM generate_series(1, 12000) g")
    func rest(after changes: String...) throws -> [[String?]] {
      try reader.execute(
        "BEGIN ISOLATION LEVEL \(isolation); DECLARE c CURSOR FOR SELECT v, pad FROM outlived WHERE \(condition)")
      defer { _ = try? reader.execute("ROLLBACK") }
      try reader.execute("FETCH 10 FROM c")
      for change in changes { try writer.execute(change) }
      return try reader.execute("FETCH ALL FROM c").rows.map { [$0[0]] }
    }
    #expect(
      try rest(
        after: "CREATE INDEX CONCURRENTLY ON outlived (v)", "CREATE TABLE outlived_child (id int REFERENCES outlived)",
        "ALTER TABLE outlived ADD more int DEFAULT 1", "UPDATE outlived SET v = 1 WHERE id > 11990")
        == Array(repeating: ["0"], count: 11_990))
    guard condition == "id > 0" else { return }
    let load = "INSERT INTO outlived SELECT g, g, 2, repeat('y', 500) FROM generate_series(1, 9000) g"
    let old = try rest(after: "DROP TABLE outlived_child", "DELETE FROM outlived", load)
    #expect(old.count == 11_990 && !old.contains(["2"]))
  }

  @Test(
    "Cursors outlive a new partition, a dropped index or column, and new names, with the rows of their snapshot",
    arguments: ["READ COMMITTED", "REPEATABLE READ"])
  func cursorAmongRemovals(isolation: String) throws {
    let cluster = try SharedCluster.running()
    let (reader, writer) = (try PostgresConnection(cluster.targets[0]), try PostgresConnection(cluster.targets[1]))
    try reader.execute(
      """
      CREATE SCHEMA removals; SET search_path = removals;
      CREATE TABLE t (id int PRIMARY KEY, k int CONSTRAINT positive CHECK (k > 0), v int) PARTITION BY RANGE (id);
      CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (0) TO (5000);
      CREATE TABLE t2 PARTITION OF t FOR VALUES FROM (5000) TO (10000); CREATE INDEX by_k ON t (k);
      CREATE TABLE plain (id int PRIMARY KEY, k int, v int); CREATE INDEX plain_k ON plain (k);
      CREATE TYPE mood AS ENUM ('sad', 'ok')
      """)
    defer {
      _ = try? reader.execute("ROLLBACK")
      _ = try? writer.execute("ROLLBACK; DROP SCHEMA removals CASCADE")
    }
    try writer.execute("SET search_path = removals")
    for table in ["t", "plain"] {
      try reader.execute("INSERT INTO \(table) SELECT g, g, 1 FROM generate_series(1, 9000) g")
      try reader.execute("ALTER TABLE \(table) ADD more int DEFAULT 2, ADD mood mood DEFAULT 'ok'")
    }
    // A scan, an index with look-ups, an index alone, and reads that begin after the changes.
    let queries = ["t", "plain"].flatMap { table in
      [
        "SELECT v + more FROM \(table) WHERE mood = 'ok'", "SELECT v + more FROM \(table) WHERE k > 0 ORDER BY k",
        "SELECT 3 FROM \(table) WHERE k > 0",
        "SELECT 3 FROM generate_series(1, 8990) UNION ALL SELECT v + more FROM \(table) WHERE k > 8990",
      ]
    }
    // The changes would wait for a reader that came before them.
    try writer.execute("BEGIN; LOCK t, plain")
    try reader.execute("BEGIN ISOLATION LEVEL \(isolation)")
    for (number, query) in queries.enumerated() {
      try reader.execute("DECLARE c\(number) CURSOR FOR \(query); FETCH 10 FROM c\(number)")
    }
    for change in [
      "CREATE TABLE t3 PARTITION OF t FOR VALUES FROM (10000) TO (20000)", "UPDATE t SET id = 10000 WHERE id = 9000",
      "DROP INDEX by_k", "ALTER TABLE t DROP CONSTRAINT positive",
      "ALTER TABLE t DROP v, DROP mood", "ALTER TABLE plain DROP v, DROP more, DROP mood",
      "ALTER TABLE plain RENAME k TO other",
      "ALTER TABLE t RENAME TO renamed", "INSERT INTO plain VALUES (9001, 9001)", "COMMIT",
      "DROP INDEX CONCURRENTLY plain_k",
    ] { try writer.execute(change) }
    for (number, query) in queries.enumerated() {
      let rows = try reader.execute("FETCH ALL FROM c\(number)").rows
      #expect(rows.count == 8_990 && rows.allSatisfy { $0 == ["3"] }, "\(query)")
    }
    // The dropped columns still have a value of this type.
    try reader.execute("COMMIT; DROP TYPE mood; UPDATE plain SET other = 0 WHERE id = 1")
    #expect(try reader.execute("SELECT * FROM plain WHERE id < 3 ORDER BY id").rows == [["1", "0"], ["2", "2"]])
  }

  @Test("A portal does not see what its transaction writes between two fetches", arguments: ["k >= 0", "id > 0"])
  func portalAmongOwnWrites(condition: String) throws {
    let cluster = try SharedCluster.running()
    try createCursedTable(try PostgresConnection(cluster.targets[0]))
    func text(_ parts: String...) -> [UInt8] { parts.flatMap { Array($0.utf8) + [0] } }
    func fetch(_ count: UInt32) -> [UInt8] {
      Wire.message("E", text("p") + Wire.integer(count)) + Wire.message("S", [])
    }
    var script = Wire.startup() + Wire.message("Q", text("BEGIN"))
    script += Wire.message("P", text("s", "SELECT v FROM cursed WHERE \(condition)") + [0, 0])
    script += Wire.message("B", text("p", "s") + [0, 0, 0, 0, 0, 0])
    for write in [
      "INSERT INTO cursed SELECT g, g, 1 FROM generate_series(5001, 5100) g", "UPDATE cursed SET v = 2 WHERE id > 4900",
      "DELETE FROM cursed WHERE id BETWEEN 4800 AND 4810",
    ] { script += fetch(100) + Wire.message("Q", text(write)) }
    let socket = try Wire.Socket(port: cluster.sqlPort)
    socket.send(script + fetch(0) + Wire.message("Q", text("ROLLBACK")) + Wire.message("X", []))
    var received: [UInt8] = []
    try Wait.until("the block has ended", seconds: 60) {
      received += socket.receive()
      return Wire.messages(in: received).contains { $0.body == text("ROLLBACK") }
    }
    let messages = Dictionary(grouping: Wire.messages(in: received), by: \.type)
    #expect(messages["E"] == nil && messages["s"]?.count == 3)
    let values = messages["D", default: []].map(\.body.last)
    #expect(values.count == 5000)
    #expect(Set(values) == [UInt8(ascii: "0")])
  }
}
