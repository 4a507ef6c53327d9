import Foundation
import LiveWorkloads
import PostgresClient
import RedisClient
import Testing

/// What Redis 7.2 to 8.8 and Valkey 9 have added.
extension ClusterTests {
  private static let here = URL(filePath: #filePath).deletingLastPathComponent()

  /// `tools/redis-compare --judge SERVER --record FILE` has written the replies.
  @Test("Later commands get the replies of the server that has them", arguments: ["redis-8.8", "valkey-9.1"])
  func redisLaterCommands(server: String) throws {
    try RedisCluster.with { redis in
      let client = try redis.client(2)
      try client.expect(String(contentsOf: Self.here.appending(path: "Transcripts/\(server).txt"), encoding: .utf8))
      try client.expect("WAITAOF 1 1 0 => [1 1]\nCLIENT SETINFO LIB-NAME swift => OK")
      for line in [
        "XADD x IDMP p 1 * f v", "XREADGROUP GROUP g c CLAIM 1 STREAMS x >", "GEOSEARCH z BYPOLYGON 3 0 0 0 1 1 1",
        "INCREX n BYFLOAT 1",
      ] {
        #expect("\(try client.pipeline([line.components(separatedBy: " ")]))".contains("is not supported"), "\(line)")
      }
      #expect(try client.call("CLIENT", "INFO").text?.contains(" lib-name=swift ") == true)
    }
  }

  @Test("A script's clock stands still, but a field that has expired before the script locks its hash stays expired")
  func redisFieldInSlowScript() throws {
    try RedisCluster.with { redis in
      let client = try redis.client()
      // `SELECT` makes it a transaction, which locks the hash only when the script uses it.
      let script = """
        redis.call('SELECT', 0)
        local function now() local time = redis.call('TIME') return time[1] * 1000 + time[2] / 1000 end
        while now() <= ARGV[1] + 2 do end
        return redis.call('HPERSIST', 'h', 'FIELDS', 1, 'f')
        """
      try client.expect("HSET h a 1 => 1\nHSETEX h PX 300 FIELDS 1 f 1 => 1")
      let expiry = try #require(try client.call("HPEXPIRETIME", "h", "FIELDS", "1", "f").items?.first).brief
      #expect(try client.call("EVAL", script, "0", expiry).brief == "[-2]")
    }
  }

  @Test("Subscribers hear of a field's expiry, and of the end of its hash")
  func redisFieldEvents() throws {
    try RedisCluster.with { redis in
      let client = try redis.client(1)
      let subscriber = try redis.client(2)
      try client.expect("EXISTS h => 0\nCONFIG SET notify-keyspace-events Kgh => OK")
      defer { _ = try? client.call("CONFIG", "SET", "notify-keyspace-events", "") }
      try subscriber.require("SUBSCRIBE", "__keyspace@0__:h")
      func expect(_ events: String...) throws {
        #expect(try events.map { _ in try subscriber.receive().items?.last?.text } == events)
      }
      try client.expect("HSETEX h EX 900 FIELDS 2 a 1 b 2 => 1\nHSETNX h a 1 => 0\nHPERSIST h FIELDS 1 a => [1]")
      try expect("hset", "hexpire", "hpersist")
      try client.expect("HPEXPIRE h 1 FIELDS 1 b => [1]")
      try expect("hexpire", "hexpired")
      try client.expect("HPEXPIRE h 1 FIELDS 1 a => [1]")
      try expect("hexpire", "hexpired", "del")
    }
  }

  @Test("The expiries of fields arrive from a file, a payload and an export", arguments: ["redis-8.8", "valkey-9.1"])
  func redisFieldMoves(server: String) throws {
    try RedisCluster.with { redis in
      defer { _ = try? redis.sql.execute("DROP SCHEMA IF EXISTS kv3 CASCADE") }
      let export = NSTemporaryDirectory() + "/apus-fields-\(UUID().uuidString).rdb"
      defer { try? FileManager.default.removeItem(atPath: export) }
      func apus(_ arguments: String...) throws {
        let port = ["--port", "\(redis.cluster.redisPort(of: 1))"]
        let result = try Program.run(SharedCluster.binary.path, arguments + port)
        #expect(result.status == 0, "\(arguments): \(result.text)")
      }
      try apus("import", Self.here.path + "/../../../Fronts/RedisFilesTests/Samples/\(server).rdb")
      let client = try redis.client()
      try client.expect("SELECT 3 => OK\nHSET later b 2 => 1\nHSETEX later PX 1 FIELDS 1 gone 3 => 1")
      try Wait.until("the field has expired") { try client.call("HLEN", "later") == .integer(2) }
      guard case .bulk(let payload) = try client.call("DUMP", "later") else {
        throw RedisConnection.Refusal(description: "the hash has no payload")
      }
      try client.send([["RESTORE", "copy", "0"].map { Array($0.utf8) } + [payload]])
      #expect(try client.receive() == .ok)
      try apus("kv", "export", export)
      try client.expect("FLUSHALL => OK\nFUNCTION FLUSH => OK")
      try apus("import", export)
      for key in ["later", "copy"] {
        try client.expect("HPEXPIRETIME \(key) FIELDS 3 a b gone => [4102444800000 -1 -2]")
      }
    }
  }
}
