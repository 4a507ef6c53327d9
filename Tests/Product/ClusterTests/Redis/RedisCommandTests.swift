import LiveWorkloads
import PostgresClient
import RedisClient
import Testing

extension ClusterTests {
  private static let redisTranscript = """
    SET s 10 => OK
    SET s 11 NX GET => 10
    INCRBYFLOAT s 0.5 => 10.5
    INCR s => !ERR
    SETRANGE s 4 ab => 6
    GETRANGE s -3 -1 => 5ab
    MSETNX s 1 t 2 => 0
    MSET t 2 u 3 => OK
    MGET t none u => [2 nil 3]
    EXPIRE t 100000 NX => 1
    EXPIRE t 5 GT => 0
    PERSIST t => 1
    PEXPIREAT u 1 => 1
    EXISTS t u t => 2
    HSET h z 1 a 2 z 3 => 2
    HINCRBY h a 5 => 7
    HGETALL h => [z 3 a 7]
    GET h => !WRONGTYPE
    RPUSH l a b a c a d => 6
    LREM l -2 a => 2
    LINSERT l AFTER a x => 5
    LMOVE l l RIGHT LEFT => d
    LTRIM l 0 -2 => OK
    LRANGE l 0 -1 => [d a x b]
    LMPOP 2 none l RIGHT COUNT 9 => [l [b x a d]]
    TYPE l => none
    SADD p 3 1 2 => 3
    SADD q 2 9 => 2
    SMOVE p q 3 => 1
    SINTERSTORE r p q => 1
    SUNION p q => [1 2 3 9]
    ZADD z 2 b 1 a -inf m 2 c => 4
    ZADD z GT CH 0 a 3 b => 1
    ZRANGE z (1 +inf BYSCORE WITHSCORES => [c 2 b 3]
    ZREVRANGE z 2 3 => [a m]
    ZRANK z c => 2
    ZPOPMIN z 2 => [m -inf a 1]
    ZADD z -5 n => 1
    ZUNION 2 z r WEIGHTS 2 1 WITHSCORES => [n -10 2 1 c 4 b 6]
    ZREMRANGEBYRANK z 0 1 => 2
    XADD x 5-* f v => 5-0
    XADD x MAXLEN 1 7-1 g w => 7-1
    XADD x 7-1 g w => !ERR
    XREAD STREAMS x 0 => [[x [[7-1 [g w]]]]]
    RENAME h renamed => OK
    COPY z z DB 1 => 1
    MULTI => OK
    HGET renamed a => QUEUED
    INCR renamed => QUEUED
    SELECT 1 => QUEUED
    ZSCORE z b => QUEUED
    EXEC => [7 !WRONGTYPE OK 3]
    KEYS [x-z] => [z]
    SELECT 0 => OK
    MULTI => OK
    DEL s => QUEUED
    XGROUP CREATE x => !ERR
    EXEC => !EXECABORT
    DBSIZE => 8
    FLUSHALL => OK
    RANDOMKEY => nil
    """

  @Test("Redis commands reply alike in batches at a leader and in transactions across tablets")
  func redisCommands() throws {
    try RedisCluster.with { redis in
      try redis.client(2).expect(Self.redisTranscript)
      try redis.sql.execute("ALTER TABLE kv0.data SPLIT INTO 4 TABLETS")
      let before = try #require(try redis.metric("transactions_total", of: 3))
      try redis.client(3).expect(Self.redisTranscript)
      #expect(try #require(try redis.metric("transactions_total", of: 3)) > before)
    }
  }

  @Test("Redis clients use the keys of a restored dump")
  func redisDump() throws {
    try RedisCluster.with { redis in
      func restore(_ options: String) throws {
        let script = #"""
          dump=$(pg_dump -n kv0 \#(options) "$0") && psql -Xq -v ON_ERROR_STOP=1 -c 'DROP SCHEMA kv0 CASCADE' -f - "$0" <<<"$dump"
          """#
        let restored = try Program.run("/bin/bash", ["-c", script, redis.sql.target.connectionString])
        try #require(restored.status == 0, "\(restored.text)")
      }
      let client = try redis.client(2)
      try client.expect("RPUSH jobs a b => 2")
      try restore("")
      try client.expect("LPOP jobs => a")
      try restore("--no-comments")
      try client.expect("LPOP jobs => !ERR")
      try redis.sql.execute("SELECT create_distributed_table('kv0.data', 'key')")
      try client.expect("LINDEX jobs 0 => b")
      try redis.sql.execute("ALTER TABLE kv0.data SET (hash_tags)")
      try client.expect("LPOP jobs => b")
      try client.expect(Self.redisTranscript)
    }
  }

  @Test("A collection that is too large for one step is changed, paged, moved and deleted")
  func redisLargeCollections() throws {
    try RedisCluster.with { redis in
      let (client, names) = (try redis.client(), (0..<5_000).map { "\($0)" })
      try client.pipeline([["RPUSH", "l"] + names, ["ZADD", "z"] + names.flatMap { [$0, $0] }, ["SET", "s", "1"]])
      var (cursor, seen): (String, [String]) = ("0", [])
      repeat {
        // Any node takes the cursor.
        let page = try #require(try redis.client(seen.count % 3 + 1).call("ZSCAN", "z", cursor, "COUNT", "999").items)
        seen += (page[1].items ?? []).enumerated().filter { $0.offset % 2 == 0 }.map(\.element.brief)
        cursor = page[0].brief
      } while cursor != "0"
      #expect(seen.sorted() == names.sorted())
      try client.expect(
        """
        DBSIZE => 3
        RENAME l m => OK
        LREM m 1 2400 => 1
        LRANGE m 2399 2400 => [2399 2401]
        LTRIM m -2 -1 => OK
        LRANGE m 0 -1 => [4998 4999]
        ZREMRANGEBYSCORE z 1 4997 => 4997
        ZRANGE z 0 -1 => [0 4998 4999]
        DEL z m => 2
        KEYS * => [s]
        """)
    }
  }

  @Test("WATCH notices a value that came back, and a key that came and went")
  func redisWatch() throws {
    try RedisCluster.with { redis in
      let (watcher, other) = (try redis.client(1), try redis.client(2))
      try other.call("SET", "a", "1")
      let changes: [(key: String, commands: [[String]], isChange: Bool)] = [
        ("a", [["SET", "a", "2"], ["SET", "a", "1"]], true), ("none", [["SET", "none", "1"], ["DEL", "none"]], true),
        ("none", [["DEL", "none"], ["WATCH", "none"], ["SET", "a", "3"]], false), ("a", [["SETNX", "a", "4"]], false),
      ]
      for (key, commands, isChange) in changes {
        try watcher.call("WATCH", key)
        try other.pipeline(commands)
        #expect(
          try watcher.pipeline([["MULTI"], ["PING"], ["EXEC"]])[2].brief == (isChange ? "nil" : "[PONG]"), "\(commands)"
        )
      }
      #expect(try other.call("KEYS", "*") == ["a"])
      let long = String(repeating: "k", count: 65_537)
      try watcher.expect("WATCH a \(long) => !ERR\nMULTI => OK\nSET a 5 => QUEUED\nEXEC => nil\nGET a => 3")
    }
  }

  @Test("A script is known on every node, reaches no file, and is undone at a limit")
  func redisScripts() throws {
    try RedisCluster.with { redis in
      let client = try redis.client(1)
      let source = "return {redis.call('incrby', KEYS[1], cjson.decode(ARGV[1]).by), redis.call('get', 'other'), 3.9}"
      let digest = try redis.client(2).call("SCRIPT", "LOAD", source).brief
      #expect(try client.call("EVALSHA", digest, "1", "n", #"{"by": 4}"#) == [4, .null, 3])
      try redis.client(3).call("SCRIPT", "FLUSH")
      #expect(try client.call("EVALSHA", digest, "0").errorCode == "NOSCRIPT")
      for (script, says) in [
        ("return io.open('x')", "nonexistent global variable 'io'"), ("return os.time()", "'os'"),
        ("KEYS = {}", "readonly table"), ("_G.ARGV = nil", "readonly table"),
        ("return loadfile('x')", "'loadfile'"), ("return debug.sethook()", "'debug'"),
        ("return assert(loadstring('\\27Lua'))", "compiled code"), ("return unpack({}, -2^31, 2^31 - 1)", "too many"),
        ("return ('a'):find(('a?'):rep(300000))", "too complex"),
        ("local t = {} for i = 1, 60 do t = {t, t} end return cjson.encode(t)", ""),
        ("local t = {} for i = 1, 60 do t = {t, t} end return t", "of memory"),
        (
          "redis.call('incr', 'n') local function spin() while true do end end while true do xpcall(spin, spin) end",
          "its limit"
        ),
        ("return ('a'):rep(60):find(('a-'):rep(30) .. 'b')", "its limit"),
        ("table.insert({}, 1 - 2^31, 1)", "its limit"),
        ("redis.call('incr', 'n') return ('x'):rep(2^27)", "of memory"),
        ("redis.call('incr', 'n') return redis.call('lpush', 'n', 1)", "WRONGTYPE"),
      ] {
        let reply = try client.call("EVAL", script, "0")
        #expect(
          reply.errorCode != nil && (says.isEmpty || "\(reply)".replacing("\\", with: "").contains(says)),
          "\(script): \(reply)")
      }
      let patterns = """
        local text = 'a=(b(c)) key:12 x'
        return {text:match('%b()'), {text:find('%f[%l]k(.-):(%d+)')}, (text:gsub('[^%a ]+', '<%0>')), (('ab'):gsub('', '-')),
          cmsgpack.unpack(cmsgpack.pack({-300, 'x', 2^40}))}
        """
      #expect(
        try client.call("EVAL", patterns, "0").brief
          == "[(b(c)) [10 15 ey 12] a<=(>b<(>c<))> key<:12> x -a-b- [-300 x 1099511627776]]")
      #expect(try client.call("EVAL_RO", "return redis.call('incr', 'n')", "0").errorCode == "ERR")
      // Only the script with a plain error has kept its write.
      #expect(try client.call("GET", "n") == "5")
      let draws = "local all = {} for s = 1, 3 do math.randomseed(s .. '') all[s] = math.random(100) end return all"
      #expect(try client.call("EVAL", draws, "0") == [5, 92, 79])
      // Its walk makes it begin again, with the table's lock.
      let walk =
        "return {redis.call('incr', 'n'), redis.call('keys', '*'), redis.call('del', 'n'), redis.call('dbsize')}"
      #expect(try client.call("EVAL", walk, "0") == [6, ["n"], 1, 0])
    }
  }

  @Test("SQL reads the keys, and sets one in its own transaction")
  func redisAndSQL() throws {
    try RedisCluster.with { redis in
      let (client, sql) = (try redis.client(2), redis.sql)
      try client.pipeline([
        ["HSET", "h", "f", "v"], ["RPUSH", "l", "b"], ["LPUSH", "l", "a"], ["SADD", "s", "m"],
        ["ZADD", "z", "1.5", "m"],
        ["XADD", "x", "1-2", "f", "v"], ["SET", "old", "x", "PXAT", "1"], ["WATCH", "cached"],
      ])
      func lines(_ query: String) throws -> [String] {
        try sql.execute(query).rows.map { $0.map { $0 ?? "" }.joined(separator: " ") }
      }
      #expect(
        try lines("SELECT type, size FROM kv0.keys ORDER BY key") == [
          "hash 1", "list 2", "set 1", "stream 1", "zset 1",
        ])
      #expect(try lines("SELECT field, value FROM kv0.hashes") == [#"\x66 \x76"#])
      #expect(try lines("SELECT index, value FROM kv0.lists ORDER BY 1") == [#"0 \x61"#, #"1 \x62"#])
      #expect(
        try lines("SELECT * FROM kv0.sets NATURAL FULL JOIN kv0.sorted_sets ORDER BY 1") == [
          #"\x73 \x6d "#, #"\x7a \x6d 1.5"#,
        ])
      // Later releases have to read these rows.
      #expect(
        try lines("SELECT member, position, value FROM kv0.data WHERE generation > 0 ORDER BY key, member") == [
          #"\x0033c166 0 \x76"#, #"\x017fffffffffffffff -1 \x61"#, #"\x018000000000000000 0 \x62"#, #"\x00f0906d  "#,
          #"\x0100000000000000010000000000000002  \x01660176"#, #"\x00f0906d  "#, #"\x01bff80000000000006d  "#,
        ])

      #expect(try client.call("INFO", "keyspace").brief == "# Keyspace\r\ndb0:keys=5,expires=0,avg_ttl=0\r\n")

      try sql.execute("BEGIN; SELECT kv0.set('cached', 'never'); ROLLBACK")
      try sql.execute("BEGIN; SELECT kv0.set('cached', 'new', '1 hour'), kv0.set('h', 'a string'), kv0.delete('l')")
      // Neither a read of these keys nor a write of others waits for the transaction.
      try client.expect("GET cached => nil")
      try client.expect("SET other 1 => OK")
      let waiting = try redis.client(2)
      // The reply of a pipeline's first command leaves while its second one waits.
      try waiting.send([["PING"], ["APPEND", "cached", "er"]].map { $0.map { Array($0.utf8) } })
      #expect(try waiting.receive() == .status("PONG"))
      try client.expect("INCR other => 2")
      try sql.execute("COMMIT")
      #expect(try waiting.receive() == 5)
      try client.expect(
        "MGET cached h => [newer a string]\nEXISTS l => 0\nPERSIST cached => 1\nMULTI => OK\nEXEC => nil")
      #expect(try lines("SELECT kv0.get('cached'), count(*) FROM kv0.strings") == ["newer 3"])

      // Neither the seed nor the age of the statement shows in a key.
      let seeded = "SELECT setseed(0); SELECT kv0.set('cached', 'again')"
      try sql.execute(seeded)
      try client.expect("WATCH cached => OK")
      try sql.execute(seeded)
      try client.expect("MULTI => OK\nEXEC => nil")
      let late =
        "SELECT pg_sleep(0.05), kv0.set('late', 'x', '1 hour'), statement_timestamp() + interval '1 hour 40 ms'"
      let bound = try #require(try sql.execute(late).rows[0][2])
      #expect(try lines("SELECT expires_at > '\(bound)' FROM kv0.keys WHERE key = 'late'") == ["t"])
      // With many keys the view's conditions reach the heads.
      try client.pipeline((1...3_000).map { ["ZADD", "z\($0)", "1", "m"] })
      try sql.execute("ANALYZE kv0.data")
      #expect(try lines("SELECT count(*) FROM kv0.sorted_sets") == ["3001"])

      try sql.execute("CREATE INDEX unmaintained ON kv0.data (size)")
      try client.expect("SET a 1 => !ERR")
      try sql.execute("DROP INDEX kv0.unmaintained")
      try client.expect("SET a 1 => OK")
    }
  }
}
