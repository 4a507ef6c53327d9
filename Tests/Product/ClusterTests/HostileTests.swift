import Foundation
import LiveWorkloads
import PostgresClient
import TestSupport
import Testing

extension ClusterTests {
  /// Bytes that no good client sends.
  static func hostileBytes(_ generator: inout Seed) -> [(name: String, bytes: [UInt8])] {
    func noise(_ count: Int) -> [UInt8] { (0..<count).map { _ in UInt8.random(in: 0...255, using: &generator) } }
    let clientHello: [UInt8] =
      [0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00, 0x01, 0xFC, 0x03, 0x03] + noise(32) + [0x20] + noise(464)
    let startup = Wire.startup()
    return [
      ("nothing", []), ("one byte", [0]), ("noise", noise(4096)), ("much noise", noise(300_000)),
      ("zeros", [UInt8](repeating: 0, count: 65536)), ("ones", [UInt8](repeating: 0xFF, count: 65536)),
      ("an HTTP request", Array("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".utf8)), ("a TLS hello", clientHello),
      ("a startup of 4 GiB", Wire.integer(0xFFFF_FFFF) + Wire.integer(196_608)),
      ("a startup of 2 GiB", Wire.integer(0x7FFF_FFFF) + Wire.integer(196_608)),
      ("a startup of length 0", Wire.integer(0) + Wire.integer(196_608)),
      ("a startup without an end", Wire.integer(64) + Wire.integer(196_608) + Array("user".utf8)),
      (
        "a startup with broken text",
        Wire.integer(20) + Wire.integer(196_608) + [0xFF, 0xFE, 0, 0xC0, 0x80, 0, 0, 0, 0, 0, 0, 0]
      ),
      ("protocol 99", Wire.integer(8) + Wire.integer(99 << 16)),
      ("a cancel of nobody", Wire.integer(16) + Wire.integer(80_877_102) + noise(8)),
      ("a message of 4 GiB", startup + [0x51] + Wire.integer(0xFFFF_FFFF) + noise(100)),
      ("a message of length 0", startup + [0x51] + Wire.integer(0)),
      ("a message of no type", startup + [0x00] + Wire.integer(4)),
      ("a query without an end", startup + Wire.message("Q", Array("select 1".utf8))),
      (
        "a query of broken text",
        startup + Wire.message("Q", Array("select '".utf8) + [0xFF, 0xC0, 0x80] + Array("'\0".utf8))
      ),
      ("a bind of 65535 formats", startup + Wire.message("B", [0, 0, 0xFF, 0xFF] + noise(20))),
      ("a bind of a negative length", startup + Wire.message("B", [0, 0, 0, 0, 0, 1, 0x80, 0, 0, 0])),
      ("a parse of 65535 types", startup + Wire.message("P", [0] + Array("select 1\0".utf8) + [0xFF, 0xFF])),
      ("copy data out of nowhere", startup + Wire.message("d", noise(1000)) + Wire.message("c", [])),
      (
        "an execute of nothing",
        startup + Wire.message("E", Array("nothing\0".utf8) + Wire.integer(0)) + Wire.message("S", [])
      ),
      ("noise after a good start", startup + noise(20_000)),
    ]
  }

  @Test("Hostile bytes on any port harm nobody")
  func hostileBytes() throws {
    let cluster = try SharedCluster.running()
    let seed = ProcessInfo.processInfo.environment["SEED"].flatMap { UInt64($0) } ?? UInt64.random(in: 1...1_000_000)
    var generator = Seed(seed)
    let processes = (1...3).map { cluster.processID(of: $0) }
    for (name, bytes) in Self.hostileBytes(&generator) {
      for port in [cluster.sqlPort, cluster.sqlPort + 1000, cluster.sqlPort + 2000, cluster.sqlPort + 3000] {
        let socket = try Wire.Socket(port: port)
        socket.send(bytes)
        socket.finishSending()
        // A node closes at once, or answers and closes; no more of it is asked here.
        _ = socket.receive()
        #expect(cluster.isRunning(1), "\(name) on port \(port) ended the node; SEED=\(seed)")
      }
    }
    #expect((1...3).map { cluster.processID(of: $0) } == processes)
    for target in cluster.targets { #expect(try PostgresConnection(target).execute("SELECT 1").rows == [["1"]]) }
  }

  @Test("Hostile statements get an error, and the session goes on")
  func hostileStatements() throws {
    let cluster = try SharedCluster.running()
    let deep = 100_000
    let statements = [
      "SELECT " + String(repeating: "(", count: deep) + "1" + String(repeating: ")", count: deep),
      "SELECT " + String(repeating: "(", count: deep),
      "SELECT 1" + String(repeating: "+1", count: deep),
      "SELECT " + String(repeating: "NOT ", count: deep) + "true",
      "SELECT " + String(repeating: "-", count: 3) + "1" + String(repeating: " OR true", count: deep),
      "SELECT " + String(repeating: "CASE WHEN true THEN ", count: 20_000) + "1",
      "SELECT '" + String(repeating: "[", count: deep) + "'::jsonb",
      "SELECT " + String(repeating: "9", count: 200_000),
      "SELECT 1e999999999", "SELECT repeat('x', 2000000000)", "SELECT 9223372036854775807 + 1",
      "SELECT -9223372036854775808 / -1", "SELECT 1 / 0", "SELECT 'x'::bytea", "SELECT '\u{FFFD}' LIKE '%\\'",
      "CREATE TABLE \"" + String(repeating: "x", count: 10_000) + "\" (id bigint PRIMARY KEY)",
      "SELECT \u{1}", "SELEC", "'", "$$", "/*", "SELECT $1", "COMMIT; ROLLBACK; nothing",
    ]
    let processes = (1...3).map { cluster.processID(of: $0) }
    var connection = try PostgresConnection(cluster.targets[0])
    for statement in statements {
      do throws(PostgresError) {
        try connection.execute(statement, timeout: .seconds(20))
      } catch {
        #expect(error.sqlState != nil, "\(statement.prefix(60))… got no answer: \(error)")
        #expect(error.sqlState != "XX000", "\(statement.prefix(60))… got \(error)")
      }
      #expect(cluster.isRunning(1), "\(statement.prefix(60))… ended the node")
      if !connection.isUsable { connection = try PostgresConnection(cluster.targets[0]) }
    }
    #expect((1...3).map { cluster.processID(of: $0) } == processes)
    #expect(try connection.execute("SELECT 1").rows == [["1"]])
  }

  /// Takes a while for each value of `k`.
  private static func slow(_ k: String = "k") -> String { "length(sqrt(2e8000 + \(k))::text)" }

  /// Each would run for seconds.
  private static var costlyStatements: [String] {
    func many(_ k: String) -> String {
      "greatest(" + (1...200).map { slow("\(k) + \($0)") }.joined(separator: ", ") + ")"
    }
    let (constant, ofRow) = (many("0"), many("k"))
    let rows = (1...500).map { "(\($0))" }.joined(separator: ", ")
    return [
      "SELECT sum(\(slow())) FROM costly", "SELECT \(ofRow) FROM costly WHERE k = 1",
      "SELECT v FROM costly WHERE k = \(constant)", "SELECT v FROM costly WHERE k = 1 AND \(ofRow) > 0 FOR UPDATE",
      "SELECT \(slow()) FROM costly FOR UPDATE", "SELECT \(slow()) FROM generate_series(1, 1000) k",
      "SELECT sqrt(1e131071)", "SELECT pg_sleep(\(constant))", "UPDATE costly SET v = \(slow())",
      "BEGIN; UPDATE costly SET v = \(slow())",
      "UPDATE costly SET v = \(constant) WHERE k = 1", "UPDATE costly SET v = 1 WHERE k = 1 AND \(ofRow) > 0",
      "UPDATE costly SET k = k + \(slow())", "UPDATE costly SET v = 1 RETURNING \(slow())",
      "UPDATE costly SET v = \(slow("g")) FROM generate_series(1, 1000) g WHERE k = g",
      "DELETE FROM costly WHERE \(slow()) > 0", "INSERT INTO costly VALUES (0, \(constant))",
      "INSERT INTO costly VALUES \(rows) ON CONFLICT (k) DO UPDATE SET v = \(slow("costly.k"))",
      "INSERT INTO costly SELECT -k, \(slow()) FROM generate_series(1, 1000) k",
      "WITH w AS (INSERT INTO costly VALUES (0, \(constant))) SELECT 1",
      "CREATE TABLE costly_copy AS SELECT \(slow()) FROM generate_series(1, 1000) k",
      "UPDATE costly SET checked = k", "INSERT INTO costly_default VALUES \(rows)",
      "INSERT INTO costly_index VALUES \(rows)",
      "ALTER TABLE costly ADD CHECK (v < \(slow()))", "CREATE INDEX ON costly ((\(slow())))",
    ]
  }

  @Test("A costly statement holds no event loop, and its timeout stops it")
  func costlyStatements() throws {
    let cluster = try SharedCluster.running()
    let owner = try PostgresConnection(cluster.targets[0])
    try owner.execute(
      """
      CREATE TABLE costly (k int PRIMARY KEY, v int DEFAULT 0, checked int);
      INSERT INTO costly SELECT generate_series(1, 1000);
      CREATE TABLE costly_default (k int PRIMARY KEY, v int DEFAULT \(Self.slow("1")));
      CREATE TABLE costly_index (k int PRIMARY KEY);
      CREATE INDEX ON costly_index ((\(Self.slow())))
      """)
    defer { _ = try? owner.execute("DROP TABLE costly, costly_default, costly_index") }
    let busyBefore = cluster.busyLoops()
    let connections = try cluster.targets.map { try PostgresConnection($0) }
    for connection in connections { try connection.execute("SET statement_timeout = '50ms'") }
    for statement in Self.costlyStatements {
      // Not sooner: it makes every write of the table a costly one.
      if statement.contains("checked") {
        try owner.execute("ALTER TABLE costly ADD CHECK (\(Self.slow("checked")) > 0)")
      }
      // At the leader's node, and at the others.
      for connection in connections {
        let error = #expect(throws: PostgresError.self) { try connection.execute(statement, timeout: .seconds(3)) }
        try #require(error?.sqlState == "57014", "\(statement.prefix(80))… got \(String(describing: error))")
        try connection.execute("ROLLBACK")
      }
      try #require(cluster.busyLoops() == busyBefore, "\(statement.prefix(80))…")
    }
    // The time is over while the leader still searches for the rows.
    for connection in connections {
      let error = #expect(throws: PostgresError.self) {
        try connection.execute(
          "BEGIN; SET LOCAL statement_timeout = 1; UPDATE costly SET checked = k", timeout: .seconds(3))
      }
      try #require(error?.sqlState == "57014")
      try connection.execute("ROLLBACK")
    }
    // They have left no change, no lock and no busy thread.
    let sums = try owner.execute(
      "SELECT sum(k), sum(v), count(checked) FROM (SELECT * FROM costly FOR UPDATE) c", timeout: .seconds(3))
    #expect(sums.rows == [["500500", "0", "0"]])
  }

  @Test("Batches of COPY that threads evaluate at the same time meet each other's keys")
  func overlappingCostlyWrites() throws {
    let connection = try PostgresConnection(try SharedCluster.running().targets[0])
    try connection.execute("CREATE TABLE overlapping (k int PRIMARY KEY CHECK (sqrt(2e100 + k) > 0))")
    try connection.execute("INSERT INTO overlapping VALUES (0)")
    defer { _ = try? connection.execute("DROP TABLE overlapping") }
    try connection.send("COPY overlapping FROM STDIN")
    _ = try connection.nextResult()
    // The duplicate is alone in the second batch, which overtakes the first.
    try connection.sendCopy(Array(((1...3_000).map { "\($0)\n" }.joined() + "5\n").utf8))
    try connection.finishCopy()
    let error = #expect(throws: PostgresError.self) { try connection.nextResult() }
    #expect(error?.sqlState == "23505")
    while try connection.nextResult() != nil {}
  }

  @Test("A long text holds no event loop, also while the catalog changes")
  func longText() throws {
    let cluster = try SharedCluster.running()
    let connection = try PostgresConnection(cluster.targets[0])
    let other = try PostgresConnection(cluster.targets[0])
    try other.execute("CREATE TABLE long_read AS SELECT 1 AS k; CREATE VIEW long_other AS SELECT 1")
    defer { _ = try? other.execute("DROP TABLE long_read; DROP VIEW long_other") }
    let rows = (1...100_000).map { "(\($0), 'x')" }.joined(separator: ",")
    let query = "SELECT count(*) FROM long_read, (VALUES \(rows)) v"
    // Binding takes about a third of the node's time for such a statement, on a machine of any speed.
    func expectFreeLoop(_ comment: Comment, _ run: () throws -> PostgresResult) throws {
      let began = cluster.computedMilliseconds(of: 1)
      let known = cluster.busyLoops(millisecondsMin: 0)
      #expect(try run().rows == [["100000"]], comment)
      // The node logs a long turn when it has ended.
      try connection.execute("SELECT 1")
      let busy = cluster.busyLoops(millisecondsMin: (cluster.computedMilliseconds(of: 1) - began) / 5)
      #expect(busy.filter { $0.hasPrefix("node 1:") && !known.contains($0) }.isEmpty, comment)
    }
    try expectFreeLoop("beside changes of another object") {
      try connection.send(query)
      for number in 1...30 { try other.execute("COMMENT ON VIEW long_other IS '\(number)'; SELECT pg_sleep(0.03)") }
      return try connection.lastResult(.seconds(600))
    }
    try expectFreeLoop("with a literal that holds for one transaction") {
      try connection.execute(query + " WHERE 'now' = now()", timeout: .seconds(600))
    }
    try connection.execute("PREPARE long AS " + query, timeout: .seconds(600))
    try other.execute("ALTER TABLE long_read ADD v int")
    try expectFreeLoop("after a change of its table") { try connection.execute("EXECUTE long", timeout: .seconds(600)) }
    try expectFreeLoop("in COPY") {
      try connection.send("COPY (\(query)) TO STDOUT")
      _ = try connection.nextResult(timeout: .seconds(600))
      var copied: [UInt8] = []
      while let row = try connection.copyRow() { copied += row }
      while try connection.nextResult() != nil {}
      return try connection.execute("SELECT " + String(decoding: copied, as: UTF8.self))
    }
    // Each of these has the query within it, and a second statement shows what it has done.
    let wrappers = [
      ("DECLARE", "BEGIN; DECLARE long_cursor CURSOR FOR \(query); FETCH long_cursor", "COMMIT; SELECT 100000"),
      ("CREATE TABLE AS", "CREATE TEMP TABLE long_made AS \(query)", "TABLE long_made"),
      ("CREATE TABLE AS EXECUTE", "CREATE TEMP TABLE long_run AS EXECUTE long", "TABLE long_run"),
      ("EXPLAIN EXECUTE", "EXPLAIN EXECUTE long", "SELECT 100000"),
    ]
    for (name, statement, check) in wrappers {
      try expectFreeLoop("in \(name)") {
        try connection.execute(statement, timeout: .seconds(600))
        return try connection.execute(check)
      }
    }
  }
}
