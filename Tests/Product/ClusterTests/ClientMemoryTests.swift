import Foundation
import LiveWorkloads
import PostgresClient
import RedisClient
import TestSupport
import Testing

extension ClusterTests {
  /// The body gets a node with little memory, and a check that the node has stayed near that.
  private func withSmallNode(_ body: (LocalCluster, _ requireBound: (String) throws -> Void) throws -> Void) throws {
    var cluster = try SharedCluster.scratch("clients")
    cluster.nodes = 1
    cluster.environment["APUS_MEMORY_MIB"] = "64"
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    // The caches, the write buffers and the allocator's free pages come on top.
    let cap = try cluster.peakMebibytes() + 400
    try body(cluster) { what in
      let peak = try cluster.peakMebibytes()
      try #require(peak <= cap, "\(what)")
    }
  }

  @Test("A statement that allocates without asking fails with 53200, and the node's other clients go on")
  func uncountedMemory() throws {
    try withSmallNode { cluster, requireBound in
      let connection = try PostgresConnection(cluster.targets[0])
      let neighbor = try PostgresConnection(cluster.targets[0])
      try connection.execute("CREATE EXTENSION postgis; SELECT lo_create(7); SELECT lo_put(7, 3000000, 'z')")
      try neighbor.execute("BEGIN; CREATE TABLE kept AS SELECT repeat('x', 100000)")
      for statement in [
        "SELECT sum(length(lo_get(7, n, 2000000))) FROM generate_series(1, 500) n",
        """
        DO $$ DECLARE g geometry := ST_Segmentize('LINESTRING(0 0,1 0)'::geometry, 0.001);
        BEGIN FOR i IN 1..16 LOOP g := ST_Collect(g, g); END LOOP; END $$
        """,
        "SELECT pg_typeof(to_tsvector(('[' || repeat('[1],', 3000000) || '1]')::json))::text || random()",
        "SELECT pg_input_is_valid('[' || repeat('[1],', 3000000) || '1]', 'jsonb')",
      ] {
        let error = #expect(throws: PostgresError.self) { try connection.execute(statement, timeout: .seconds(300)) }
        #expect(error?.sqlState == "53200", "\(statement)")
        try requireBound(statement)
      }
      try neighbor.execute("COMMIT")

      // A savepoint must not copy the notifications before it.
      let pairs = (0..<3_000).map { "SAVEPOINT s; NOTIFY news, '\($0)'" }.joined(separator: ";")
      try connection.execute("LISTEN news")
      try connection.execute("BEGIN; \(pairs); ROLLBACK TO s; NOTIFY news, '2999'; NOTIFY news, '0'; COMMIT")
      #expect(connection.takeNotifications().map(\.payload) == (0..<3_000).map(String.init))
      try requireBound("savepoints")
    }
  }

  /// Each value is too small to claim memory, and the first batch has 540 MB of them.
  @Test("The tasks of a COPY charge the memory of its client")
  func memoryOfCopy() throws {
    try withSmallNode { cluster, requireBound in
      let connection = try PostgresConnection(cluster.targets[0])
      let texts = Array(repeating: "repeat('x', n)", count: 9).joined(separator: ", ")
      try connection.execute("CREATE TABLE wide (n int, filler text[] GENERATED ALWAYS AS (ARRAY[\(texts)]) STORED)")
      try connection.send("COPY wide (n) FROM STDIN")
      _ = try connection.nextResult(timeout: .seconds(300))
      try connection.sendCopy(Array(String(repeating: "20000\n", count: 4_000).utf8))
      try connection.finishCopy()
      let error = #expect(throws: PostgresError.self) { _ = try connection.nextResult(timeout: .seconds(300)) }
      #expect(error?.sqlState == "53200")
      try requireBound("COPY")
    }
  }

  /// Each of these has some billion pairs, which take minutes.
  @Test("A test of two long operands ends, or stops at its timeout")
  func longOperands() throws {
    var cluster = try SharedCluster.scratch("operands")
    cluster.nodes = 1
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let connection = try PostgresConnection(cluster.targets[0])
    try connection.execute(
      """
      CREATE EXTENSION ltree; SET work_mem = '256MB';
      CREATE TABLE operands AS SELECT array_agg('a' || g) AS a, array_agg('b' || g) AS b, jsonb_agg('a' || g) AS names,
        jsonb_agg(ARRAY[g, 0]) AS pairs, jsonb_agg(ARRAY[g]) AS singles FROM generate_series(1, 80000) g;
      """, timeout: .seconds(300))
    try connection.execute("SET statement_timeout = '1s'")
    for test in ["pairs @> singles", "a && b", "names ?| b", "a::ltree[] ? b::lquery[]"] {
      do throws(PostgresError) {
        try connection.execute("SELECT \(test) FROM operands", timeout: .seconds(40))
      } catch {
        try #require(error.sqlState == "57014", "\(test): \(error)")
      }
    }
  }

  /// A run takes a sixteenth of the messages, and all with `SEED_FACTOR=4`. A failure names its message.
  @Test("No large or deep message of PostgreSQL's or Redis's protocol takes a node beyond its memory")
  func largeMessages() throws {
    func many(_ part: String, bytes: Int = 4 << 20) -> [UInt8] {
      Array(String(repeating: part, count: bytes / part.utf8.count).utf8)
    }
    func send(_ bytes: [UInt8], to port: Int) throws {
      let socket = try Wire.Socket(port: port)
      socket.send(bytes)
      socket.finishSending()
      _ = socket.receive()
    }
    try withSmallNode { cluster, requireBound in
      let connection = try PostgresConnection(cluster.targets[0])
      try connection.execute("CREATE TABLE copied (document jsonb)")
      let texts = [many("1,") + [49], many("("), many("1;SELECT "), many("1+") + [49]].map { "SELECT ".utf8 + $0 + [0] }
      let document = "[".utf8 + many("[],") + "1]".utf8
      let parameter = [0, 0, 0, 0, 0, 1] + Wire.integer(UInt32(document.count)) + document + [0, 0]
      let bodies: [[UInt8]] = texts + texts.map { [0] + $0 + [0, 0] } + [parameter, document, many("\0"), many("\n")]
      let openings = [
        Wire.message("P", Array("\0SELECT $1::jsonb\0\0\0".utf8)),
        Wire.message("Q", Array("COPY copied FROM stdin\0".utf8)),
      ]
      let messages = "QPBEDCFHSXdcfp".flatMap { type in bodies.map { (type, $0) } }
      for (type, body) in messages.usualShare.usualShare {
        let opening = openings["dcf".contains(type) ? 1 : 0]
        let ending = Wire.message("c", []) + Wire.message("S", [])
        try send(Wire.startup() + opening + Wire.message(type, body) + ending, to: cluster.sqlPort)
        try requireBound("\(type): \(String(decoding: body.prefix(30), as: UTF8.self))")
      }

      let redis = try RedisConnection(port: cluster.redisPort(of: 1))
      guard case .array(let commands) = try redis.call("COMMAND", "LIST") else { throw Wire.SocketError() }
      func bulk(_ bytes: [UInt8]) -> [UInt8] { "$\(bytes.count)\r\n".utf8 + bytes + [13, 10] }
      let long = [bulk([107]), bulk(many("(", bytes: 1 << 20)), bulk([49])]
      let wide = [bulk([107])] + (0..<20_000).map { bulk(Array("\($0)".utf8)) }
      for name in commands.compactMap(\.text).usualShare.usualShare {
        let words = name.split(separator: "|").map { bulk(Array($0.utf8)) }
        for arguments in [long, wide] {
          let request = Array("*\(words.count + arguments.count)\r\n".utf8) + (words + arguments).joined()
          try send(request, to: cluster.redisPort(of: 1))
        }
        try requireBound(name)
        try redis.call("UNLINK", "k")
      }
      #expect(try connection.execute("SELECT 1", timeout: .seconds(120)).rows == [["1"]])
    }
  }
}
