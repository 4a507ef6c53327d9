import Foundation
import LiveWorkloads
import RedisClient
import Testing

extension ClusterTests {
  @Test("A Redis message reaches the subscribers of all nodes, and a push wakes their blocked clients")
  func redisAcrossNodes() throws {
    try RedisCluster.with { redis in
      let (speaker, plain, patterned) = (try redis.client(1), try redis.client(2), try redis.client(3))
      try plain.expect("SUBSCRIBE news => [subscribe news 1]\nGET a => !ERR")
      try patterned.expect("PSUBSCRIBE n* => [psubscribe n* 1]")
      try speaker.expect("PUBLISH news one => 2\nPUBSUB NUMSUB news => [news 1]")
      #expect(
        try speaker.call("EVAL", "redis.call('publish', 'news', 'undone') return ('x'):rep(2^27)", "0").errorCode
          == "ERR")
      #expect(try speaker.call("EVAL", "return redis.call('publish', 'news', 'two')", "0") == 2)
      for word in ["one", "two"] {
        #expect(try plain.receive().brief == "[message news \(word)]")
        #expect(try patterned.receive().brief == "[pmessage n* news \(word)]")
      }

      let waiting = try (0..<3).map { _ in try redis.client(2) }
      let commands = [
        ["BLPOP", "other", "jobs", "0"], ["BLMOVE", "jobs", "next", "LEFT", "LEFT", "0"], ["BRPOP", "next", "0"],
      ]
      for (number, command) in commands.enumerated() {
        try waiting[number].send([command.map { Array($0.utf8) }])
        try Wait.until("it is blocked") { try redis.metric("blocked_clients", of: 2) == number + 1 }
      }
      try speaker.expect("BLPOP none 0.01 => nil\nRPUSH jobs a a => 2")
      #expect(try waiting.map { try $0.receive().brief } == ["[jobs a]", "a", "[next a]"])
      try speaker.expect("EXISTS jobs next => 0")

      // A client that has left takes nothing.
      var leaving: RedisConnection? = try redis.client(2)
      try leaving?.post("BLPOP", "jobs", "0")
      try Wait.until("it is blocked") { try redis.metric("blocked_clients", of: 2) == 1 }
      leaving = nil
      try Wait.until("it is gone") { try redis.metric("blocked_clients", of: 2) == 0 }
      try redis.client(2).expect("RPUSH jobs c => 1\nLLEN jobs => 1")
    }
  }

  @Test(
    "A blocking pop that waits for a lock keeps its timeout, and takes nothing for a client that has left",
    arguments: [1, 4])
  func redisPopsBehindLocks(tabletCount: Int) throws {
    try RedisCluster.with { redis in
      let client = try redis.client()
      try client.expect("RPUSH jobs a => 1")
      if tabletCount > 1 { try redis.sql.execute("ALTER TABLE kv0.data SPLIT INTO \(tabletCount) TABLETS") }
      try redis.sql.execute("BEGIN; SELECT kv0.set('jobs', 'held')")
      defer { _ = try? redis.sql.execute("ROLLBACK") }
      var leaving: RedisConnection? = try redis.client(2)
      try leaving?.post("BLPOP", "a", "b", "c", "jobs", "0")
      func waitingCount() throws -> Int {
        try redis.sql.execute("SELECT 1 FROM sys.transactions WHERE is_waiting").rows.count
      }
      try Wait.until("the pop waits") { try waitingCount() == 1 }
      try client.expect("BLMPOP 0.01 1 jobs LEFT => nil")
      leaving = nil
      try Wait.until("the client is gone") { try redis.metric("connections", of: 2) == 0 }
      try redis.sql.execute("ROLLBACK")
      try client.expect("BLPOP jobs 0.01 => [jobs a]")
    }
  }

  @Test(
    "A node without security refuses a Redis client that is not on loopback",
    .enabled(if: RedisCluster.ownAddress != nil))
  func redisLoopbackRule() throws {
    try RedisCluster.with { redis in
      let script = """
        import socket, sys
        print(socket.create_connection(("127.0.0.1", sys.argv[1]), 60, (sys.argv[2], 0)).makefile().read())
        """
      let (port, source) = ("\(redis.cluster.redisPort(of: 1))", try #require(RedisCluster.ownAddress))
      #expect(try Program.run("/usr/bin/env", ["python3", "-c", script, port, source]).text.hasPrefix("-DENIED"))
    }
  }

  @Test("The Redis port refuses what is beyond its limits, and drops a subscriber that does not read")
  func redisLimits() throws {
    try RedisCluster.with { redis in
      let (client, long) = (try redis.client(), String(repeating: "k", count: 65_537))
      try client.expect("SET \(long) 1 => !ERR\nSADD s a \(long) => !ERR\nEXISTS s => 0\nSETRANGE a 16777216 x => !ERR")
      try client.expect(
        "SETRANGE a 1048575 x => 1048576\nMGET\(String(repeating: " a", count: 600)) => !OOM\nDEL a => 1")
      try client.expect("SADD s a => 1\nSRANDMEMBER s -9223372036854775807 => !OOM\nSELECT 16 => !ERR")

      for (request, reply) in [
        ("POST / HTTP/1.1\r\n\r\nSET a 1\r\n", ""),
        ("*1\r\n$99999999\r\n", "-ERR Protocol error: invalid bulk length\r\n"),
      ] {
        let socket = try Wire.Socket(port: redis.cluster.redisPort(of: 1))
        socket.send(Array(request.utf8))
        try Wait.until("the node answers or closes") { socket.isReadable }
        #expect(String(decoding: socket.receive(), as: UTF8.self) == reply)
      }
      try client.expect("EXISTS a => 0")

      let (deaf, message) = (try redis.client(), String(repeating: "x", count: 1 << 20))
      try deaf.call("SUBSCRIBE", "flood")
      let before = try redis.metric("subscribers_dropped_total")
      try Wait.until("the subscriber is dropped", seconds: 60) { try client.call("PUBLISH", "flood", message) == 0 }
      #expect(try redis.metric("subscribers_dropped_total") == before.map { $0 + 1 })
      withExtendedLifetime(deaf) {}
    }
  }

  @Test("apus kv puts, gets, lists and deletes keys")
  func keyValueCommand() throws {
    try RedisCluster.with { redis in
      func run(_ arguments: [String]) throws -> String {
        let result = try Program.run(
          SharedCluster.binary.path, ["kv"] + arguments + ["--port", "\(redis.cluster.redisPort(of: 2))"])
        return "\(result.status) \(result.text)"
      }
      let commands = ["put bird swift --ttl 1000", "get bird", "scan b*", "delete bird fish", "get bird"]
      let results = try commands.map { try run($0.components(separatedBy: " ")) }
      #expect(results == ["0 ", "0 swift", "0 bird\n", "0 1\n", "1 "])
    }
  }
}
