import LiveWorkloads
import PostgresClient
import RedisClient
import Testing

extension ClusterTests {
  @Test("A Redis client is a session, with the limits of its role")
  func redisSessions() throws {
    try RedisCluster.with { redis in
      let admin = try redis.client()
      try admin.expect("SET a 1 => OK")
      try redis.sql.execute(
        """
        CREATE ROLE viewer LOGIN CONNECTION LIMIT 1; CREATE ROLE hasty LOGIN; ALTER ROLE hasty SET statement_timeout = 50;
        GRANT USAGE ON SCHEMA kv0 TO viewer, hasty; GRANT SELECT ON kv0.data TO viewer; GRANT ALL ON kv0.data TO hasty
        """)
      defer { _ = try? redis.sql.execute("ROLLBACK; DROP OWNED BY hasty; DROP ROLE hasty") }
      let viewer = try redis.client(2)
      try viewer.expect(
        "AUTH viewer x => OK\nCLIENT KILL USER apus => 0\nEVAL redis.call('del','a') 0 => !NOPERM\nGET a => 1")
      try redis.client(3).expect("AUTH viewer x => !ERR")
      for source in [
        "pg_stat_activity WHERE usename = 'viewer'", "pg_stat_statements WHERE userid = 'viewer'::regrole",
      ] {
        #expect(try redis.sql.execute("SELECT 1 FROM \(source) AND query = 'REDIS GET'").rows.count == 1)
      }

      try redis.sql.execute("BEGIN; SELECT kv0.set('a', 'held')")
      try viewer.expect("EVAL return{redis.call('get','a'),redis.call('dbsize')} 1 a => [1 1]")
      try redis.client().expect("AUTH hasty x => OK\nINCR a => !TRYAGAIN")
      let endless = "redis.call('set','b',1) while true do redis.call('get','b') end"
      let hasty = try redis.client()
      try hasty.require("AUTH", "hasty", "x")
      #expect(try "\(hasty.call("EVAL", endless, "0"))".contains("statement timeout"))
      try PostgresConnection(redis.cluster.targets[0]).execute(
        "ALTER ROLE hasty RESET statement_timeout; ALTER ROLE hasty SET default_transaction_read_only = on")
      try hasty.expect(
        """
        AUTH hasty x => OK
        SET b 1 => !NOPERM
        EVAL redis.call('set','b',1) 0 => !NOPERM
        FLUSHDB => !NOPERM
        PUBLISH news x => !NOPERM
        MGET a b => [1 nil]
        """)
      #expect(try admin.call("SLOWLOG", "GET", "-1").brief.contains("[incr a]"))
      // These scripts find the key only on their threads, and wait without them.
      let waiting = try (0..<9).map { _ in try redis.client(3) }
      let id = try waiting[0].call("CLIENT", "ID").brief
      for client in waiting { try client.post("EVAL", "redis.call('select', 0) return redis.call('incr', 'a')", "0") }
      let others = try PostgresConnection(redis.cluster.targets[0])
      try Wait.until("all wait") {
        try others.execute("SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock'").rows.count == 9
      }
      try admin.expect("CLIENT KILL ID \(id) => 1")
      #expect(throws: (any Error).self) { try waiting[0].receive() }
      try redis.sql.execute("ROLLBACK")
      for client in waiting.dropFirst() { _ = try client.receive() }
      try admin.expect("GET a => 9")

      try viewer.expect("SUBSCRIBE news => [subscribe news 1]")
      try redis.sql.execute("DROP OWNED BY viewer; DROP ROLE viewer")
      try admin.call("PUBLISH", "news", "secret")
      #expect(throws: (any Error).self) { try viewer.receive() }
    }
  }

  @Test("Keyspace events and the messages of shard channels reach other nodes")
  func redisEvents() throws {
    try RedisCluster.with { redis in
      let client = try redis.client()
      let ear = try redis.client(2)
      try redis.client(3).expect("CONFIG SET notify-keyspace-events KA => OK")
      defer { _ = try? client.call("CONFIG", "SET", "notify-keyspace-events", "") }
      try ear.expect("SUBSCRIBE __keyspace@0__:a => [subscribe __keyspace@0__:a 1]\nSSUBSCRIBE s => [ssubscribe s 1]")
      try client.expect(
        """
        PUBLISH s unheard => 0
        MULTI => OK
        SADD a 1 => QUEUED
        SPUBLISH s between => QUEUED
        SADD a 1 => QUEUED
        EVAL redis.call('spop','a') 0 => QUEUED
        EXEC => [1 1 0 nil]
        SET a 1 PX 1 => OK
        """)
      try Wait.until("it has expired") { try client.call("EXISTS", "a") == 0 }
      try client.expect("INCR a => 1\nMOVE a 1 => 1")
      for word in ["sadd", "between", "spop", "del", "set", "expire", "expired", "incrby", "move_from"] {
        #expect(try ear.receive().items?.last?.brief == word)
      }
    }
  }
}
