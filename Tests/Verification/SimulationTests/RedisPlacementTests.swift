import Simulation
import Testing
import Values

/// Europe and America have one node each, and a third node votes on the catalog.
@Suite("Redis keys that their prefixes place")
struct RedisPlacementTests {
  private let scene: RedisScene
  private static let members = (0..<200).map(String.init).joined(separator: " ")

  init() throws {
    scene = try RedisScene(regions: ["eu", "us", "asia"])
    for region in ["eu", "us"] {
      let block = #"{"cloud": "sim", "region": "\#(region)", "zone": "*", "min_num_replicas": 1}"#
      let rule = #"{"num_replicas": 1, "placement_blocks": [\#(block)]}"#
      try scene.sql("CREATE TABLESPACE \(region) WITH (replica_placement = '\(rule)')")
    }
    try scene.run(["SET de:a 1", "SET fr:{t}b 2", "SET d 3", "SADD old \(Self.members)", "RENAME old de:moved"])
    try place(#""eu": ["de:", "fr:"], "otherwise": "us""#)
  }

  private func place(_ rule: String) throws {
    try scene.sql(#"ALTER TABLE kv0.data SET (placement = '{"prefix_of": "key", \#(rule)}')"#)
    scene.cluster.advance(seconds: 2)
  }

  @Test("are served in their region while the other one is lost, also after a rename")
  func staysLocal() throws {
    try scene.sweep()
    try scene.run(["SADD far \(Self.members)", "RENAME far fr:near"])
    scene.cluster.crash(2)
    scene.cluster.advance(seconds: 5)
    #expect(try scene.run(["INCR de:a", "GET fr:{t}b", "HSET de:h f v"]) == ["2", "2", "1"])
    #expect(try scene.run((0..<8).map { "INCR \($0 % 2 == 0 ? "de" : "fr"):n" }).suffix(2) == ["4", "4"])
    #expect(
      try scene.run(["MGET de:n fr:n"] + (0..<8).map { "GET \($0 % 2 == 0 ? "de" : "fr"):n" }).allSatisfy { $0 == "4" })
    #expect(try scene.run(["SMEMBERS de:moved", "SMEMBERS fr:near"]).count == 400)
    #expect(try scene.sql("SELECT kv0.set('fr:c', '7'); SELECT kv0.get('fr:c')::int8").hasSuffix("7"))
  }

  @Test("are one database to commands and to SQL, under each later rule")
  func whole() throws {
    func check() throws {
      #expect(try scene.pages().joined().sorted() == ["d", "de:a", "de:moved", "fr:{t}b"])
      #expect(
        try scene.run(["MGET d de:a fr:{t}b", "DBSIZE", "SCARD de:moved"], on: 3) == ["3", "1", "2", "4", "200"])
      #expect(try scene.sql("SELECT count(*), (SELECT count(*) FROM kv0.sets) FROM kv0.keys") == "4 200")
      #expect(try scene.sql("SELECT cardinality(apus_check('kv0.data'))::int8") == "0")
    }
    try check()
    try place(#""us": "fr:", "otherwise": "eu""#)
    try check()
    try scene.sql("ALTER TABLE kv0.data SET TABLESPACE us")
    try check()
    try place(#""eu": "d", "otherwise": "us""#)
    try check()
    try scene.sql("TRUNCATE kv0.data")
    #expect(try scene.run(["DBSIZE", "SET de:a 5", "SET x 6", "MGET de:a x"]) == ["0", "OK", "OK", "5", "6"])
  }

  @Test("yield all members of a collection that takes several pages")
  func pages() throws {
    let members = (0..<1_200).map(String.init)
    try scene.run(["RPUSH de:list \(members.joined(separator: " "))", "SADD de:set \(members.joined(separator: " "))"])
    #expect(try scene.run(["LRANGE de:list 0 -1"]) == members)
    #expect(try scene.run(["LPOS de:list 3 RANK -1"]) == ["3"])
    #expect(try scene.run(["SMEMBERS de:set"]).sorted() == members.sorted())
  }

  @Test("tell prefixes apart that only look alike")
  func bytes() throws {
    try place("\"eu\": \"e\u{301}\", \"otherwise\": \"us\"")
    try place("\"eu\": \"\u{e9}\", \"otherwise\": \"us\"")
    scene.cluster.crash(2)
    scene.cluster.advance(seconds: 5)
    #expect(try scene.run(["INCR \u{e9}:n"]) == ["1"])
  }

  @Test("keep the type of their column")
  func typeChange() throws {
    try scene.sql("CREATE TABLE tagged (key bytea PRIMARY KEY) WITH (hash_tags)")
    #expect(
      #expect(throws: SQLError.self) { try scene.sql("ALTER TABLE tagged ALTER key TYPE text") }?.state.code == "0A000")
  }

  @Test(
    "refuse a rule that is not clear",
    arguments: [
      #""eu": ["de:", "de:x"], "otherwise": "us""#, #""eu": "", "otherwise": "us""#, #""eu": "a""#,
      #""us": "a", "otherwise": "us""#,
    ])
  func refusals(rule: String) throws {
    #expect(#expect(throws: SQLError.self) { try place(rule) }?.state == .invalidParameterValue)
  }
}
