import LiveWorkloads
import PostgresClient
import RedisClient
import Testing

extension ClusterTests {
  @Test("CLIENT TRACKING invalidates what a client has read, whichever node changes it")
  func redisTracking() throws {
    try RedisCluster.with { redis in
      let writer = try redis.client(1)
      let client = try redis.client(2)
      let ear = try redis.client(2)
      let id = try ear.call("CLIENT", "ID").brief
      try ear.require("SUBSCRIBE", "__redis__:invalidate")
      func expectInvalidation(_ keys: String, at place: SourceLocation = #_sourceLocation) throws {
        #expect(try ear.receive().brief == "[message __redis__:invalidate \(keys)]", sourceLocation: place)
      }
      try writer.expect("MSET a 1 b 1 c 1 => OK\nCLIENT TRACKING ON REDIRECT \(id) => !ERR")
      try client.expect(
        """
        CLIENT GETREDIR => -1
        CLIENT CACHING YES => !ERR
        CLIENT TRACKING ON PREFIX a => !ERR
        CLIENT TRACKING ON BCAST NOLOOP => !ERR
        CLIENT TRACKING ON REDIRECT \(id) OPTIN => OK
        CLIENT TRACKING ON REDIRECT \(id) BCAST => !ERR
        CLIENT TRACKINGINFO => [flags [on optin] redirect \(id) prefixes []]
        MULTI => OK
        CLIENT CACHING YES => !ERR
        DISCARD => OK
        GET a => 1
        CLIENT CACHING YES => OK
        MULTI => OK
        PTTL b => QUEUED
        GET b => QUEUED
        EXEC => [-1 1]
        GET c => 1
        """)
      #expect(try writer.call("CLIENT", "LIST").brief.contains(" flags=t "))
      #expect(try client.call("INFO", "clients").brief.contains("tracking_clients:1"))
      try writer.expect("MSET a 2 b 2 c 2 => OK")
      try expectInvalidation("[b]")

      // As the locks of valkey-go: a client extends a key and reads it, and hears only of the changes of others.
      let extend = "EVAL redis.call('expire',KEYS[1],900)return(redis.call('get',KEYS[1])) 1 c => 2"
      try client.expect("CLIENT TRACKING OFF => OK\nCLIENT TRACKING ON REDIRECT \(id) OPTOUT NOLOOP => OK")
      for _ in 0..<20 { try client.expect(extend) }
      try client.expect("CLIENT CACHING NO => OK\nGET b => 2\nGET missing => nil")
      try writer.expect("SET b 3 => OK\nSET missing 1 => OK")
      try expectInvalidation("[missing]")
      try redis.sql.execute("SELECT kv0.set('c', '3')")
      try expectInvalidation("[c]")
      try client.expect("MGET a b => [2 3]")
      try redis.client(2).expect("SET b 4 => OK")
      try expectInvalidation("[b]")

      try client.expect("CLIENT TRACKING OFF => OK\nCLIENT TRACKING ON REDIRECT \(id) BCAST PREFIX user: => OK")
      try writer.expect("SET a 3 => OK\nHSET user:1 name x => 1")
      try expectInvalidation("[user:1]")
      try writer.expect("FLUSHDB => OK")
      try expectInvalidation("nil")
    }
  }

  @Test("All nodes name the release that the operator has chosen")
  func redisAnnouncedVersion() throws {
    try RedisCluster.with { redis in
      let admin = try redis.client(1)
      try admin.expect("CONFIG SET apus-announced-version 8 => !ERR\nCONFIG SET apus-announced-version 8.0.0 => OK")
      #expect(try redis.client(2).call("HELLO").brief.contains("version 8.0.0"))
      #expect(try redis.client(3).call("INFO", "server").brief.contains("redis_version:8.0.0"))
      try admin.require("CONFIG", "SET", "apus-announced-version", "")
      #expect(try admin.call("HELLO").brief.contains("version 7.0.15"))
    }
  }

  @Test("A message reaches a subscriber of another node as soon as it has its confirmation")
  func redisFreshSubscribers() throws {
    try RedisCluster.with { redis in
      let publisher = try redis.client(1)
      for round in 0..<30 {
        let ear = try redis.client(2)
        let isShard = round % 3 == 2
        let channel = "\(round) of a channel with a rather long name"
        let topics = [channel, round % 2 == 0 ? "\(round) o[f]*" : channel + "*", channel]
        try ear.require(["SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"][round % 3], topics[round % 3])
        try #require(try publisher.call(isShard ? "SPUBLISH" : "PUBLISH", channel, "hello") == 1)
        #expect(try ear.receive().items?.last == "hello")
      }
    }
  }
}
