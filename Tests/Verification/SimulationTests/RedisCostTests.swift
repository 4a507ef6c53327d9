import Keys
import Node
import RedisServer
import Simulation
import Testing
import Values

@Suite("What Redis commands read of large values")
struct RedisCostTests {
  private struct Scene {
    let cluster = SimulatedCluster(seed: 47, size: 1)

    init() throws {
      try cluster.startAll()
      try ClusterWatch(cluster).settle()
      try run("EXISTS x")
    }

    func front<Value: Sendable>(_ use: @escaping @Sendable (RedisFront) async throws -> Value) throws -> Value {
      try cluster.run(on: 1) { [registry = cluster.registry] in try await use(#require(registry.front(of: $0))) }
    }

    /// Runs commands with `;` between them, and expects that they read so many rows and bytes at most.
    /// - Returns: the values of their replies.
    @discardableResult
    func run(_ text: String, rows: Int = .max, bytes: Int = .max, sourceLocation: SourceLocation = #_sourceLocation)
      throws -> [String]
    {
      let counters = try front { $0.counters }
      let before = (rows: counters[.readRows], bytes: counters[.readBytes])
      let commands = text.split(separator: ";").map { $0.split(separator: " ").map(String.init) }
      let replies = try front { try await $0.execute(commands) }
      #expect(counters[.readRows] - before.rows <= rows, sourceLocation: sourceLocation)
      #expect(counters[.readBytes] - before.bytes <= bytes, sourceLocation: sourceLocation)
      return replies.flatMap(Self.values)
    }

    private static func values(of reply: RedisReply) -> [String] {
      switch reply {
      case .aggregate(_, let items): items.flatMap(values)
      case .bulk(let bytes): [String(decoding: bytes, as: UTF8.self)]
      case .integer(let number): ["\(number)"]
      default: ["\(reply)"]
      }
    }

    @discardableResult
    func sql(_ text: String) throws -> String { try OpenSession(on: 1, of: cluster).run(text) }

    func expectRanks(of key: String, _ members: [Int]) throws {
      for rank in stride(from: members.count - 1, through: 0, by: -members.count / 5) {
        let member = "\(members[rank])"
        let behind = members.count - 1 - rank
        #expect(try run("ZRANK \(key) \(member); ZREVRANK \(key) \(member)", rows: 280) == ["\(rank)", "\(behind)"])
        #expect(try run("ZCOUNT \(key) (\(members[0]) \(member)", rows: 280) == ["\(rank)"])
        #expect(try run("ZRANGE \(key) \(rank) \(rank)", rows: 140) == [member])
        #expect(try run("ZREVRANGEBYSCORE \(key) inf -inf LIMIT \(behind) 1", rows: 280) == [member])
      }
    }
  }

  private func pairs(_ numbers: some Sequence<Int>) -> String { numbers.map { "\($0) \($0)" }.joined(separator: " ") }

  @Test("ranks read one run, while the index grows and shrinks")
  func ranks() throws {
    let scene = try Scene()
    var members = Array(0..<2_400)
    for first in 0..<3 { try scene.run("ZADD z " + pairs(stride(from: first, to: 2_400, by: 3))) }
    try scene.expectRanks(of: "z", members)
    #expect(try scene.sql(#"SELECT count(*) FROM kv0.data WHERE member >= '\x02'"#) == "2")
    try scene.run("ZREMRANGEBYRANK z 1100 1299; ZPOPMIN z 70; ZREM z 2000 2000; ZADD z 9000 99 99 99; ZPOPMAX z")
    members.removeAll { (1_100..<1_300).contains($0) || $0 < 70 || $0 == 2_000 || $0 == 2_399 }
    try scene.expectRanks(of: "z", members)
    try scene.run("ZREMRANGEBYSCORE z -inf 1900; ZADD z 5 5; ZRANGESTORE stored z 0 -1")
    for key in ["z", "stored"] { try scene.expectRanks(of: key, [5] + members.filter { $0 > 1_900 }) }
    #expect(try scene.sql(#"SELECT count(*) FROM kv0.data WHERE member >= '\x02'"#) == "0")
  }

  @Test("fields that expire cost their own rows, and vanish before the sweeper deletes them")
  func expiringFields() throws {
    let scene = try Scene()
    func names(_ numbers: Range<Int>) -> String {
      "FIELDS \(numbers.count) " + numbers.map(String.init).joined(separator: " ")
    }
    try scene.run("HSETEX old EX 900 FIELDS 1000 \(pairs(0..<1_000)); RENAME old h; SADD keys h")
    try scene.run("HEXPIRE h 5 \(names(0..<300)); HSETEX brief EX 5 FIELDS 1 a 1")
    #expect(
      try scene.run("HEXPIRE h 990 FIELDS 1 999; HEXPIRE h 100 FIELDS 1 999; HLEN h", rows: 20) == ["1", "1", "1000"])
    let version = try #require(try scene.front { await $0.watch("h") })
    scene.cluster.advance(seconds: 6)
    let watched = try scene.front {
      try await $0.execute([["HLEN", "h"]], atomically: true, watched: [("h", version)])
    }
    #expect(watched == [.nullArray])
    #expect(try scene.run("HEXISTS h 0; HGET h 300; EXISTS brief", rows: 20) == ["0", "300", "0"])
    #expect(try scene.run("HLEN h", rows: 620) == ["700"])
    #expect(try scene.run("SORT_RO keys BY none GET *->0; DBSIZE; COPY h copy") == ["null", "2", "1"])
    for command in ["HKEYS copy", "HRANDFIELD h 50", "HSCAN h 0 COUNT 5000 NOVALUES"] {
      let fields = try scene.run(command).dropFirst(command.hasPrefix("HSCAN") ? 1 : 0).compactMap { Int($0) }
      #expect(fields.count == (command.hasPrefix("HRAND") ? 50 : 700) && fields.allSatisfy { $0 >= 300 }, "\(command)")
    }
    let sizes = "SELECT size, (SELECT count(*) FROM kv0.hashes) FROM kv0.keys WHERE key = 'h'"
    #expect(try scene.sql(sizes) == "700 1400")
    #expect(try scene.run("DEL copy keys; HINCRBY h 299 1; HTTL h FIELDS 1 299", rows: 40) == ["2", "1", "-1"])
    scene.cluster.advance(seconds: 11)
    for _ in 0..<2 { _ = try scene.front { try await $0.sweep() } }
    // The head, the owner row, 701 fields, and the entries of 700.
    #expect(try scene.sql("SELECT count(*) FROM kv0.data") == "1403")
    #expect(try scene.run("HLEN h", rows: 4) == ["701"])
    // The hash ends with the field that expires last, which is no longer the one that had the greatest expiry.
    try scene.run("HEXPIRE h 5 \(names(299..<999)); HDEL h 999")
    scene.cluster.advance(seconds: 6)
    #expect(try scene.run("EXISTS h; DBSIZE; KEYS *") == ["0", "0"])
    #expect(try scene.sql("SELECT count(*) FROM kv0.keys") == "0")
  }

  @Test("fields expire in a schema of cluster version 13, when the sweeper has converted its views")
  func expiringFieldsAfterAnUpgrade() throws {
    let scene = try Scene()
    try scene.sql(
      """
      DROP FUNCTION kv0.storage_format;
      CREATE OR REPLACE VIEW kv0.hashes AS SELECT h.key, m.member AS field, m.value
      FROM kv0.data h JOIN kv0.data m ON m.generation = abs(h.members)
      """)
    #expect(try scene.run("HSET h a 1 b 2; HGETDEL h FIELDS 1 b") == ["2", "2"])
    _ = try scene.front { try await $0.sweep() }
    #expect(try scene.run("HEXPIRE h 900 FIELDS 1 a") == ["1"])
    #expect(try scene.sql("SELECT count(*), kv0.storage_format()::int8 FROM kv0.hashes") == "1 14")
  }

  @Test("an edit of a long string reads its own chunks, and SQL reads them all")
  func strings() throws {
    let scene = try Scene()
    try scene.run("SETRANGE s 99999 z")
    #expect(try scene.run("EXPIRE s 900; STRLEN s", bytes: 1_000) == ["1", "100000"])
    for (command, reply) in [
      ("APPEND s !", "100001"), ("SETRANGE s 8190 abcd", "100001"), ("BITFIELD s INCRBY u16 65528 257", "25444"),
      ("GETRANGE s 8190 8193", "acdd"), ("SETBIT s 999999 1", "0"), ("BITPOS s 1", "65521"), ("BITCOUNT s -9 -1", "1"),
    ] { #expect(try scene.run(command, bytes: 17_000) == [reply]) }
    #expect(try scene.run("RENAME s t; BITOP NOT u t; BITOP OR u u t; BITCOUNT u; DEL u")[3] == "1000000")
    #expect(
      try scene.sql("SELECT position('z!' IN value)::int8, length(kv0.get(key))::int8 FROM kv0.strings")
        == "100000 125000")
    try scene.run("MSET t \(String(repeating: "x", count: 140_000)) t \(String(repeating: "y", count: 20_000))")
    #expect(try scene.sql("SELECT count(*), sum(length(value)) FROM kv0.data") == "4 20000")
    let writer = try OpenSession(on: 1, of: scene.cluster)
    try writer.run("BEGIN; UPDATE kv0.data SET version = version + 1, value = set_byte(value, 0, 7)")
    let locked = try OpenSession(on: 1, of: scene.cluster).start(
      "SELECT get_byte(value, 0)::int8 FROM kv0.strings FOR UPDATE")
    scene.cluster.advance(seconds: 1)
    try writer.run("COMMIT")
    #expect(try locked() == "7")
    try scene.sql("CREATE PUBLICATION whole FOR TABLE kv0.data")
    try scene.run("COPY t published")
    #expect(try scene.sql("SELECT count(*) FROM kv0.data WHERE key = 'published'") == "1")
    try scene.sql("DELETE FROM kv0.data WHERE position = 8192")
    #expect(try scene.run("GET t")[0].contains("do not fit together"))
  }

  @Test("RENAME reads no member, and the sweeper spares the rows while a key has them", arguments: [1, 4])
  func renames(tabletCount: Int) throws {
    let scene = try Scene()
    if tabletCount > 1 { try scene.sql("ALTER TABLE kv0.data SPLIT INTO \(tabletCount) TABLETS") }
    let all = pairs(0..<200)
    try scene.run("ZADD z \(all); HSET h \(all); RPUSH l \(all); SETRANGE s 199999 z")
    for key in ["z", "h", "l", "s"] {
      try scene.run("RENAME \(key) a; RENAME a \(key); RENAMENX \(key) \(key)2", rows: 20)
    }
    try scene.run("ZADD z 1 other; ZADD z2 200 200; HDEL h2 0; APPEND s2 !")
    #expect(try scene.front { try await $0.sweep() } == 0)
    try scene.expectRanks(of: "z2", Array(0...200))
    #expect(try scene.run("ZCARD z; HGET h2 7; RPOP l2; GETRANGE s2 -2 -1; DBSIZE") == ["1", "7", "199", "z!", "5"])
    try scene.sql("UPDATE kv0.keys SET key = key || 'x'")
    #expect(try scene.front { try await $0.sweep() } == 0)
    for (rows, count) in [
      ("sorted_sets WHERE key = 'z2x'", "201"), ("sorted_sets WHERE key = 'zx'", "1"), ("hashes", "199"),
      ("lists", "399"), ("strings WHERE length(value) = 200001 AND value = kv0.get(key)", "1"),
    ] { #expect(try scene.sql("SELECT count(*) FROM kv0.\(rows)") == count) }
    try scene.run("DEL z2x zx; MOVE h2x 1; PEXPIRE l2x 1; SET s2x short")
    scene.cluster.advance(seconds: 11)
    for _ in 0..<2 { _ = try scene.front { try await $0.sweep() } }
    #expect(try scene.sql("SELECT count(*), (SELECT count(*) FROM kv1.hashes) FROM kv0.data") == "1 199")
  }

  @Test("SQL updates and deletes strings of any length through the view, and loses no other write")
  func viewWrites() throws {
    let scene = try Scene()
    try scene.run("SETRANGE long 39999 z; SET short a EX 900")
    try scene.sql("CREATE ROLE editor; GRANT USAGE ON SCHEMA kv0 TO editor; GRANT ALL ON kv0.strings TO editor")
    let editor = try OpenSession(on: 1, of: scene.cluster)
    try editor.run("SET ROLE editor")
    let size = "RETURNING length(value)::int8"
    #expect(try editor.run("UPDATE kv0.strings SET key = 'moved' WHERE length(value) > 1 \(size)") == "40000")
    #expect(try scene.run("GETRANGE moved -1 -1; COPY moved copy; DBSIZE") == ["z", "1", "3"])
    #expect(try editor.run("DELETE FROM kv0.strings WHERE key = 'copy' \(size)") == "40000")
    let watched = try scene.front { await $0.watch("short") }
    try editor.run("BEGIN; UPDATE kv0.strings SET value = value || '1' FROM generate_series(1, 2)")
    let rivals = try (["FROM (SELECT) AS joined"] + Array(repeating: "WHERE key = 'short'", count: 2)).map {
      try OpenSession(on: 1, of: scene.cluster).start("UPDATE kv0.strings SET value = kv0.strings.value || '2' \($0)")
    }
    scene.cluster.advance(seconds: 1)
    try editor.run("COMMIT")
    for rival in rivals { _ = try rival() }
    #expect(try scene.front { await $0.watch("short") } != watched)
    #expect(try scene.run("GETRANGE moved -3 -1; GET short; PERSIST short; DBSIZE") == ["z12", "a1222", "1", "2"])
    for (statement, state) in [
      ("UPDATE kv0.strings SET key = 'short'", "23505"), ("UPDATE kv0.strings SET expires_at = now()", "0A000"),
      (
        """
        CREATE TEMP VIEW strings AS SELECT * FROM kv0.strings;
        CREATE TRIGGER own INSTEAD OF DELETE ON strings FOR EACH ROW EXECUTE FUNCTION kv0.write_key(); DELETE FROM strings
        """, "42501"
      ),
    ] {
      let error = #expect(throws: SQLError.self) { try editor.run(statement) }
      #expect(error?.state.code == state)
    }
  }

  @Test("writes through the view wait for each other with a subquery, and find their rows beside WITH")
  func viewWritesWithQueries() throws {
    let scene = try Scene()
    try scene.run("MSET a 1 b 1")
    let append = "UPDATE kv0.strings SET value = value || '1' WHERE key IN (SELECT 'a'::bytea)"
    let holder = try OpenSession(on: 1, of: scene.cluster)
    try holder.run("SET search_path = kv0; BEGIN; \(append)")
    let rivals = try (0..<20).map { _ in try OpenSession(on: 1, of: scene.cluster).start(append) }
    scene.cluster.advance(seconds: 1)
    try holder.run("COMMIT")
    for rival in rivals { _ = try rival() }
    try holder.run("WITH gone AS (DELETE FROM keys WHERE key = 'b') \(append)")
    try holder.run("WITH strings AS (SELECT 1) UPDATE strings SET value = value || '1'")
    #expect(try scene.run("STRLEN a; EXISTS b") == ["24", "0"])
  }

  @Test("a join writes each key through the view once, also where that changes nothing")
  func joinedViewWrites() throws {
    let scene = try Scene()
    try scene.run("MSET a 1 b 1")
    for change in [
      "UPDATE kv0.strings SET value = value FROM", "UPDATE kv0.keys SET key = key FROM",
      "DELETE FROM kv0.strings USING",
    ] {
      #expect(try scene.sql("WITH c AS (\(change) generate_series(1, 3) RETURNING key) SELECT count(*) FROM c") == "2")
    }
  }

  @Test("DBSIZE reads what has changed or expired, and a page of SCAN ends among expired keys")
  func keys() throws {
    let scene = try Scene()
    #expect(try scene.run("MSET \(pairs(0..<600)); DBSIZE")[1] == "600")
    try scene.run("DEL 1 2; SADD new a b; PEXPIRE 3 2000")
    try scene.sql("DELETE FROM kv0.data WHERE key = '4'")
    #expect(try scene.run("DBSIZE", rows: 10) == ["598"])
    scene.cluster.advance(seconds: 3)
    #expect(try scene.run("DBSIZE", rows: 10) == ["597"])
    try scene.sql("UPDATE kv0.data SET expires_at = 1 WHERE generation = 0")
    #expect(try scene.run("SCAN 0", rows: 250) != ["0"])
    #expect(try scene.run("DBSIZE; SET a b; DBSIZE") == ["0", "ok", "1"])
    try scene.sql("TRUNCATE kv0.data")
    #expect(try scene.run("DBSIZE") == ["0"])
  }

  @Test("a MULTI on many hashes is one batch in one tablet, and sees its own writes in several")
  func manyHashes() throws {
    let scene = try Scene()
    let commands = (0..<600).map { ["HINCRBY", "h\($0 % 300)", "f", "1"] }
    let counters = try scene.front { $0.counters }
    let before = counters[.transactions]
    #expect(try scene.front { try await $0.execute(commands, atomically: true) }.last == .integer(2))
    #expect(counters[.transactions] == before)
    try scene.sql("ALTER TABLE kv0.data SPLIT INTO 2 TABLETS")
    let replies = try scene.front { try await $0.execute(commands, atomically: true) }
    #expect(replies == (0..<600).map { .integer(3 + $0 / 300) })
  }

  @Test("the members of a draw are no neighbours")
  func draws() throws {
    let scene = try Scene()
    let order = try scene.run("SADD s \(pairs(0..<1_000)); SSCAN s 0 COUNT 2000").dropFirst(2)
    let places = try scene.run(String(repeating: "SRANDMEMBER s 2;", count: 40), rows: 40 * 100).compactMap(
      order.firstIndex)
    #expect((0..<40).count { abs(places[2 * $0] - places[2 * $0 + 1]) < 70 } < 20)
    #expect(try Set(scene.run("SPOP s 100")).count == 100)
  }

  @Test("schemas of cluster version 12 keep whole strings")
  func upgrade() throws {
    let scene = try Scene()
    try scene.sql(
      """
      CREATE OR REPLACE VIEW kv0.strings AS SELECT h.key, h.value, now() AS expires_at FROM kv0.data h WHERE h.type = 1;
      DROP FUNCTION kv0.locked_string, kv0.newest_string, kv0.storage_format;
      CREATE ROLE reader; GRANT USAGE ON SCHEMA kv0 TO reader; GRANT SELECT ON kv0.strings, kv0.data TO reader;
      CREATE OR REPLACE FUNCTION kv0.get(key bytea) RETURNS bytea LANGUAGE sql STABLE AS $$SELECT h.value FROM kv0.data h
      WHERE h.key = $1 AND h.generation = 0 AND h.member = ''::bytea AND h.type = 1 AND (h.expires_at IS NULL OR \
      h.expires_at >= (extract(epoch FROM statement_timestamp()) * 1000)::int8)$$
      """)
    let lengths = "SELECT length(value)::int8, length(kv0.get(key))::int8 FROM kv0.strings"
    #expect(try scene.run("SETRANGE s 39999 z; APPEND s a") == ["40000", "40001"])
    #expect(try scene.sql(lengths) == "40001 40001")
    _ = try scene.front { try await $0.sweep() }
    try scene.run("APPEND s b")
    #expect(try scene.run("GETRANGE s -3 -1") == ["zab"])
    #expect(try scene.sql("SELECT max(length(value))::int8 FROM kv0.data") == "40002")
    let reader = try OpenSession(on: 1, of: scene.cluster)
    try reader.run("SET ROLE reader")
    #expect(try reader.run(lengths) == "40002 40002")
  }
}
