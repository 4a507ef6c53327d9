import Keys
import Runtime
import Simulation
import Tablet
import Testing

@Suite("The values of a sequence")
struct HeldSequenceTests {
  private let cluster: SimulatedCluster
  private let sessions: [OpenSession]

  private static let insert = "INSERT INTO posts (n) VALUES (0) RETURNING id"

  init() throws {
    // With the limits that a seed draws, a commit may take several requests.
    let cluster = try SimulatedCluster.withTable(seed: 3) { $0 = TabletSettings() }.0
    self.cluster = cluster
    sessions = try cluster.members.map { try OpenSession(on: $0, of: cluster) }
    try sessions[0].run("CREATE TABLE posts (id bigserial PRIMARY KEY, n int8)")
  }

  /// Runs a statement through each session in turn, twice.
  private func values(of sql: String = insert, through sessions: [OpenSession]? = nil) throws -> [Int] {
    let all = sessions ?? self.sessions
    return try (all + all).flatMap { try $0.run(sql).split(separator: " ").compactMap { Int($0) } }
  }

  @Test(
    "follow each other through all nodes",
    arguments: [
      insert, "SELECT nextval('posts_id_seq')", "BEGIN; \(insert); COMMIT",
      "INSERT INTO posts (n) SELECT generate_series(1, 1200) RETURNING id",
      "INSERT INTO posts (n) VALUES (0); SELECT currval('posts_id_seq')",
    ])
  func follow(sql: String) throws {
    let values = try values(of: sql)
    #expect(values == Array(1...values.count))
    for session in sessions { #expect(try session.run("SELECT last_value FROM posts_id_seq") == "\(values.count)") }
  }

  @Test(
    "go on without a gap after a change",
    arguments: [
      ("ALTER TABLE posts SPLIT AT VALUES ((2), (4))", 7), ("TRUNCATE posts", 7),
      ("ALTER TABLE posts ALTER n TYPE numeric", 7), ("ALTER SEQUENCE posts_id_seq CACHE 1", 7),
      ("ALTER SEQUENCE posts_id_seq OWNED BY NONE", 7), ("SELECT setval('posts_id_seq', 50)", 51),
      ("BEGIN; TRUNCATE posts RESTART IDENTITY; \(insert); COMMIT", 2),
      ("BEGIN; TRUNCATE posts RESTART IDENTITY; \(insert); ROLLBACK", 7),
    ])
  func change(sql: String, next: Int) throws {
    _ = try values()
    try sessions[1].run(sql)
    #expect(try values() == Array(next..<next + 6))
  }

  @Test("pass with the lead of their table, and ascend when its leader dies")
  func leaders() throws {
    var all = try values()
    for _ in 0..<3 {
      let leader = try cluster.leaderOfTable("posts")
      cluster.world.network.partition([[leader], cluster.members.filter { $0 != leader }])
      cluster.advance(seconds: 5)
      all += try values(through: [sessions[leader % 3]])
      cluster.world.network.heal()
      cluster.advance(seconds: 5)
      all += try values()
    }
    let leader = try cluster.leaderOfTable("posts")
    cluster.handOver(from: leader)
    cluster.advance(seconds: 2)
    let last = try #require(all.last)
    #expect(try cluster.leaderOfTable("posts") != leader)
    all += try values()
    #expect(all.last == last + 6)
    let next = try cluster.leaderOfTable("posts")
    cluster.crash(next, .kill)
    all += try values(through: cluster.members.filter { $0 != next }.map { sessions[$0 - 1] })
    #expect(zip(all, all.dropFirst()).allSatisfy(<), "\(all)")
  }

  @Test(
    "cost an insert no request of their own",
    arguments: [
      "SELECT", "ALTER TABLE posts SPLIT AT VALUES ((2), (4))", "ALTER SEQUENCE posts_id_seq CACHE 1 OWNED BY NONE",
    ])
  func trips(change: String) throws {
    _ = try values()
    try sessions[0].run(change)
    cluster.advance(seconds: 10)
    // A session has a meter of its own for the first call of a plan.
    for _ in 0..<3 { _ = try values() }
    #expect(try sessions.map { try $0.remoteTrips(of: Self.insert) }.sorted() == [0, 1, 1])
  }

  @Test(
    "come in ranges for each node where the user has chosen that",
    arguments: ["ALTER SEQUENCE posts_id_seq CACHE 100", "SELECT create_distributed_table('posts', 'id')"])
  func ranges(change: String) throws {
    let cache = "SELECT cache_size FROM pg_sequences"
    #expect(try sessions[0].run(cache) == "1")
    try sessions[0].run(change)
    #expect(try sessions[0].run(cache) == "100")
    #expect(try values() == [1, 101, 201, 2, 102, 202])
    try sessions[0].run("ALTER SEQUENCE posts_id_seq CACHE 1")
    let later = try values()
    #expect(later == Array(later[0]..<later[0] + 6))
  }

  @Test("ascend for an ordinary table that shares them with an older, spread one")
  func shared() throws {
    try sessions[0].run(
      """
      CREATE SEQUENCE s; CREATE TABLE spread (id int8 DEFAULT nextval('s'), PRIMARY KEY (id HASH));
      CREATE TABLE plain (id int8 PRIMARY KEY DEFAULT nextval('s'))
      """)
    #expect(try values(of: "INSERT INTO plain DEFAULT VALUES RETURNING id") == Array(1...6))
  }

  @Test("outlast a restart of all nodes if they are few", arguments: ["", "CACHE 1", "CYCLE"])
  func short(option: String) throws {
    try sessions[0].run("CREATE SEQUENCE s MAXVALUE 50 \(option)")
    #expect(try values(of: "SELECT nextval('s')") == Array(1...6))
    for node in cluster.members { cluster.crash(node, .kill) }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    #expect(try OpenSession(on: 1, of: cluster).run("SELECT nextval('s')") == "7")
  }

  @Test("go back to their holder from a home that declines")
  func declined() throws {
    // The catalog's leader holds it, and the homes of the rows are all three nodes.
    try sessions[0].run(
      """
      CREATE TABLE spread (k int8, id int8 GENERATED ALWAYS AS IDENTITY (CACHE 1), PRIMARY KEY (k HASH)) SPLIT INTO 6 TABLETS;
      CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM set_config('a.b', 'c', true); RETURN NULL; END $$;
      CREATE TRIGGER noted AFTER INSERT ON spread FOR EACH ROW EXECUTE FUNCTION note()
      """)
    cluster.advance(seconds: 10)
    let ids = try (0..<18).map { try sessions[$0 % 3].run("INSERT INTO spread (k) VALUES (\($0)) RETURNING id") }
    #expect(ids == (1...18).map { "\($0)" })
    #expect(cluster.world.faults.probeCount("a home leaves a statement to its gateway") > 0)
  }

  @Test("of an earlier release ascend once the upgrade is finalized")
  func upgrade() throws {
    let old = SimulatedCluster(seed: 1)
    for node in old.members { old.versions[node] = ClusterVersion.oldest...ClusterVersion.oldest }
    try old.startAll()
    try ClusterWatch(old).settle()
    try OpenSession(on: 1, of: old).run("CREATE TABLE posts (id bigserial PRIMARY KEY, n int8)")
    for node in old.members {
      old.crash(node, .kill)
      old.versions[node] = nil
      try old.start(node)
      try ClusterWatch(old).settle()
    }
    let sessions = try old.members.map { try OpenSession(on: $0, of: old) }
    #expect(try values(through: sessions) == [1, 101, 201, 2, 102, 202])
    try sessions[0].run("DO $$ BEGIN PERFORM apus_finalize_upgrade(\(ClusterVersion.known.upperBound)); END $$")
    #expect(try values(through: sessions) == Array(203...208))
  }
}
