import Foundation
import LiveWorkloads
import RedisClient
import Testing

/// Debian's Redis, with a directory of its own.
private final class RealRedis {
  let port = Ports.first + RedisConnection.portOffset + 90
  let directory = NSTemporaryDirectory() + "/apus-redis-\(UUID().uuidString)"
  let client: RedisConnection

  init() throws {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    let settings =
      "--bind 127.0.0.1 --port \(port) --daemonize yes --pidfile pid --requirepass p@ss --enable-debug-command yes "
      + "--repl-diskless-sync-delay 0 --hz 100 --sanitize-dump-payload yes --dir"
    _ = try Program.run("/usr/bin/env", ["redis-server"] + settings.components(separatedBy: " ") + [directory])
    try Wait.until("Redis listens") { [port] in (try? RedisConnection(port: port)) != nil }
    client = try RedisConnection(port: port)
    try client.require("AUTH", "p@ss")
  }

  deinit {
    _ = try? client.call("SHUTDOWN", "NOSAVE")
    try? FileManager.default.removeItem(atPath: directory)
  }
}

private let library = """
  #!lua name=shop
  redis.register_function('add', function(keys, args) return redis.call('incrby', keys[1], args[1]) end)
  redis.register_function{function_name = 'bytes', flags = {'no-writes'}, callback = function()
    return {struct.unpack('<Hbc0d', struct.pack('>H<Bc0d', 1, 2, 'ab', -3))}
  end}
  """

extension ClusterTests {
  @Test("Keys move in from a Redis that changes, and out again as a file and as payloads")
  func redisMoves() throws {
    try RedisCluster.with { redis in
      let real = try RealRedis()
      let apus = try redis.client(2)
      let source = "redis://:p%40ss@127.0.0.1:\(real.port)"
      let file = real.directory + "/dump.rdb"
      let port = ["--port", "\(redis.cluster.redisPort(of: 1))"]
      func run(_ arguments: String..., status: Int32 = 0, says text: String) throws {
        let result = try Program.run(SharedCluster.binary.path, arguments + port)
        #expect(result.status == status && result.text.contains(text), "\(arguments): \(result.text)")
      }
      let commands = """
        SET string \(String(repeating: "swift", count: 8_000)) EX 9000|RPUSH list \((0..<1_200).map(String.init).joined(separator: " "))|\
        SADD set a 1|HSET hash b 1 a 2|ZADD sorted 0.1 a inf b|PEXPIRE hash 9000000|XADD stream 1-1 a 1|XADD stream 2-0 b 2|\
        XGROUP CREATE stream g 0|XREADGROUP GROUP g c STREAMS stream >|XDEL stream 1-1|\
        XADD stream 5 c 3|XDEL stream 5|XSETID stream 3|XGROUP CREATE idle g 0 MKSTREAM|SELECT 1|SET gone 1|SELECT 0
        """
      try real.client.pipeline(commands.split(separator: "|").map { $0.components(separatedBy: " ") })
      try real.client.require("FUNCTION", "LOAD", library)
      let long = String(repeating: "k", count: 70_000)
      try real.client.require("SET", long, "1")
      try run("import", source, status: 1, says: "1 key cannot be imported")
      try real.client.require("DEL", long)

      let follower = Process()
      follower.executableURL = SharedCluster.binary
      follower.arguments = ["import", source] + port
      follower.standardOutput = FileHandle.nullDevice
      try follower.run()
      defer { if follower.isRunning { kill(follower.processIdentifier, SIGKILL) } }
      try Wait.until("it has copied", seconds: 120) {
        try apus.call("GET", "apus:import").text?.contains("offset") == true
      }
      try real.client.expect("LPOP list => 0\nSELECT 1 => OK\nFLUSHDB => OK\nSET other 1 => OK\nSELECT 0 => OK")
      try real.client.expect("XADD capped MAXLEN ~ 9 LIMIT 5 1-1 limit 7 => 1-1\nFCALL add 1 count 2 => 2")
      try Wait.until("it has followed", seconds: 120) { try apus.call("GET", "count") == "2" }
      try apus.expect("XRANGE capped - + => [[1-1 [limit 7]]]")
      try apus.expect("LSET list 600 wrong => OK\nPERSIST hash => 1\nSET extra 1 => OK\nXACK stream g 1-1 => 1")
      try apus.expect("XGROUP SETID idle g 0 ENTRIESREAD 0 => OK")
      try run("import", source, "--finish", says: "Apus differs in 5 keys")
      try Wait.until("the follower has stopped", seconds: 120) { !follower.isRunning }

      let facts = [
        ["DEBUG", "DIGEST"], ["XPENDING", "stream", "g"], ["PEXPIRETIME", "hash"], ["FCALL", "bytes", "0"],
      ]
      let expected = try real.client.pipeline(facts)
      try run("kv", "export", file, says: "Wrote")
      try real.client.require("DEBUG", "RELOAD", "NOSAVE")
      #expect(try real.client.pipeline(facts) == expected)

      try run("import", file, status: 1, says: "has keys already")
      for key in ["string", "list", "set", "hash", "sorted", "stream"] {
        for (from, to) in [(real.client, apus), (apus, real.client)] {
          guard case .bulk(let payload) = try from.call("DUMP", key),
            case .integer(let end) = try from.call("PEXPIRETIME", key)
          else { throw RedisConnection.Refusal(description: "\(key) has no payload") }
          var words = ["RESTORE", key, "\(max(0, end))", "REPLACE", "ABSTTL"].map { Array($0.utf8) }
          words.insert(payload, at: 3)
          try to.send([words])
          #expect(try to.receive() == .ok, "\(key)")
        }
      }
      #expect(try real.client.pipeline(facts) == expected)

      try apus.expect("RESTORE set 0 x => !BUSYKEY\nRESTORE new 0 x => !ERR\nFLUSHALL => OK\nFUNCTION FLUSH => OK")
      try run("import", file, says: "Compared 10 keys and 1 library: values and expiries are equal.")
      #expect(try apus.pipeline(Array(facts[1...]))[...] == expected[1...])
    }
  }

  @Test("A Redis function is known on all nodes at once, and only a role with the right replaces it")
  func redisFunctions() throws {
    try RedisCluster.with { redis in
      let loader = try redis.client(1)
      let caller = try redis.client(3)
      #expect(try loader.call("FUNCTION", "LOAD", library) == "shop")
      #expect(
        try caller.call("FUNCTION", "LOAD", library.replacing("shop", with: "b"))
          == .error("ERR Function add already exists"))
      try caller.expect(
        "FCALL add 1 n 2 => 2\nFCALL_RO add 1 n 2 => !ERR\nFLUSHALL => OK\nFCALL_RO bytes 0 => [256 ab -3 14]")
      try Wait.until("a call takes no transaction") {
        let before = try #require(try redis.metric("transactions_total", of: 3))
        try caller.expect("FCALL add 1 other 0 => 0")
        return try redis.metric("transactions_total", of: 3) == before
      }
      try loader.require("FUNCTION", "LOAD", "REPLACE", library.replacing("incrby", with: "decrby"))
      try redis.sql.execute(
        "CREATE ROLE caller LOGIN; GRANT USAGE ON SCHEMA kv0 TO caller; GRANT ALL ON kv0.data TO caller")
      defer { _ = try? redis.sql.execute("DROP OWNED BY caller; DROP ROLE caller") }
      try caller.expect("AUTH caller x => OK\nFCALL add 1 n 2 => -2\nFUNCTION FLUSH => !NOPERM\nSELECT 16 => !ERR")
      try loader.require("FUNCTION", "DELETE", "shop")
      try caller.expect("FCALL add 1 n 2 => !ERR\nFUNCTION LIST => []")
    }
  }

  @Test("A node names itself to Sentinel's clients, and the other nodes as sentinels")
  func redisSentinel() throws {
    try RedisCluster.with { redis in
      let client = try redis.client(2)
      try client.expect(
        """
        SENTINEL get-master-addr-by-name mymaster => [127.0.0.1 \(redis.cluster.redisPort(of: 2))]
        SENTINEL get-master-addr-by-name other => nil
        SENTINEL replicas mymaster => []
        """)
      try Wait.until("both others answer") {
        try client.call("SENTINEL", "sentinels", "apus").items?.map { $0.items?[5].text }
          == [1, 3].map { "\(redis.cluster.redisPort(of: $0))" }
      }
    }
  }
}
