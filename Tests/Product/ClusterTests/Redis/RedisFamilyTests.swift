import Foundation
import PostgresClient
import RedisClient
import Testing

extension ClusterTests {
  @Test("A consumer group gives each entry to one reader, and keeps it pending until it is acknowledged")
  func redisConsumerGroups() throws {
    try RedisCluster.with { redis in
      let client = try redis.client(1)
      try client.expect("XGROUP CREATE x g $ MKSTREAM => OK\nXGROUP CREATE x g 0 => !BUSYGROUP")
      let readers = try [2, 3].map(redis.client)
      for reader in readers {
        try reader.post("XREADGROUP", "GROUP", "g", "a", "COUNT", "1", "BLOCK", "0", "STREAMS", "x", ">")
      }
      try client.pipeline((1...300).map { ["XADD", "x", "\($0)", "f", "v"] })
      #expect(try readers.map { try $0.receive().brief }.sorted() == [1, 2].map { "[[x [[\($0)-0 [f v]]]]]" })
      try client.call("XREADGROUP", "GROUP", "g", "b", "COUNT", "297", "STREAMS", "x", ">")
      // So many that scans begin behind them.
      try client.pipeline((1...296).flatMap { [["XACK", "x", "g", "\($0)"], ["XDEL", "x", "\($0)"]] })
      try client.expect(
        """
        XINFO GROUPS x => [[name g consumers 2 pending 3 last-delivered-id 299-0 entries-read 299 lag 1]]
        XDEL x 297 => 1
        RENAME x y => OK
        WATCH y => OK
        XREADGROUP GROUP g b COUNT 2 STREAMS y 0 => [[y [[297-0 nil] [298-0 [f v]]]]]
        XAUTOCLAIM y g a 0 0 COUNT 2 JUSTID => [299-0 [298-0] [297-0]]
        XPENDING y g => [2 298-0 299-0 [[a 1] [b 1]]]
        XGROUP DELCONSUMER y g b => 1
        XCLAIM y g a 0 298 TIME 5 => [[298-0 [f v]]]
        XSETID y 400 => OK
        MULTI => OK
        EXEC => []
        """)
      // Later releases have to read these rows. A consumer's row begins with the time.
      let query = #"""
        SELECT encode(member, 'hex'), encode(substr(value, CASE length(value) WHEN 16 THEN 9 ELSE 1 END), 'hex')
        FROM kv0.data WHERE key = 'y' AND member >= '\x02' ORDER BY member
        """#
      func hex(_ numbers: Int...) -> String { numbers.map { String(format: "%016lx", $0) }.joined() }
      #expect(
        try redis.sql.execute(query).rows == [
          ["0267", hex(299, 1, 1, 0, 299, 0, 298, 0, 298, 0)], ["030001670061", hex(1)],
          ["0300016701" + hex(298, 0), hex(5, 3) + "61"], ["0300016702000161" + hex(298, 0), hex(5, 3) + "61"],
        ])
      try client.expect("XGROUP DESTROY y g => 1\nXPENDING y g => !NOGROUP")
      #expect(try redis.sql.execute(query).rows.isEmpty)
    }
  }

  @Test("HyperLogLogs, places, SORT, LCS and CLIENT REPLY give Redis's replies, also across tablets")
  func redisComputedReplies() throws {
    try RedisCluster.with { redis in
      let client = try redis.client(2)
      try client.pipeline([["PFADD", "dense"] + (0..<3_000).map { "element \($0)" }])
      try redis.sql.execute("ALTER TABLE kv0.data SPLIT INTO 2 TABLETS")
      try client.expect(
        """
        PFADD p a b c => 1
        PFADD p a => 0
        STRLEN p => 27
        PFMERGE dense p => OK
        PFCOUNT dense => 2980
        APPEND p x => 28
        PFCOUNT p => !INVALIDOBJ
        GEOADD g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania 180 0 edge -179.9 0 west => 4
        GEODIST g Palermo Catania km => 166.2742
        GEOHASH g Palermo none => [sqc8b49rny0 nil]
        GEOPOS g Palermo => [[13.36138933897018433 38.11555639549629859]]
        GEORADIUS g 15 37 200 km WITHDIST ASC => [[Catania 56.4413] [Palermo 190.4424]]
        GEOSEARCH g FROMLONLAT 179.9 0 BYBOX 50 1 km DESC => [west edge]
        RPUSH l 3 1 2 4 => 4
        MSET w1 30 w2 20 w3 10 a ohmytext b mynewtext => OK
        HSET h2 f two => 1
        SORT_RO l BY w* LIMIT 1 2 GET # GET h*->f => [3 nil 2 two]
        SORT l DESC GET w* STORE l => 4
        LRANGE l 1 -1 => [10 20 30]
        LCS a b IDX => [matches [[[4 7] [5 8]] [[2 3] [0 1]]] len 6]
        OBJECT ENCODING g => skiplist
        MEMORY USAGE a => 105
        """)
      for mode in ["SKIP", "OFF", "ON"] {
        try client.post("CLIENT", "REPLY", mode)
        for _ in 0..<2 { try client.post("INCR", "n") }
      }
      #expect(try (0..<4).map { _ in try client.receive().brief } == ["2", "OK", "5", "6"])
    }
  }
}
