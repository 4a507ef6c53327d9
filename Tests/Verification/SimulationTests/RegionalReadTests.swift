import Node
import Operations
import Runtime
import SessionState
import Sessions
import Simulation
import Testing
import Values

@Suite("Statements over the tables of one region")
struct RegionalReadTests {
  private static let (home, far) = ([1, 2, 3], [4, 5, 6])
  private static let oneWayNanoseconds: UInt64 = 60_000_000

  private static let notesOfRow = "FROM notes n WHERE n.owner = p.id AND n.region = p.region"
  private static let queries: [(sql: String, expected: String)] = [
    ("SELECT v FROM users WHERE email = 'u7'", "7"),
    ("SELECT v FROM users WHERE email = 'u7' OR id = 8 ORDER BY v", "7 8"),
    ("SELECT sum(o.n)::bigint FROM users u JOIN orders o ON o.owner = u.id WHERE u.email = 'u7'", "14"),
    ("SELECT count(*) FROM users u WHERE id < 4 AND EXISTS (SELECT FROM orders WHERE owner = u.id)", "3"),
    ("SELECT count(*) FROM orders", "40"),
    ("SELECT v FROM parted WHERE region = 'eu' AND email = 'u7'", "7"),
    ("SELECT p.v FROM users u JOIN parted p ON p.id = u.id WHERE p.region = 'eu' AND u.email = 'u7'", "7"),
    (
      "SELECT (SELECT count(*) FROM notes n WHERE n.owner = p.id AND n.region = p.region) FROM parted p WHERE region = 'eu' AND id = 7",
      "1"
    ),
    (
      "SELECT q.v FROM parted p LEFT JOIN notes n ON n.owner = p.id AND n.region = p.region "
        + "LEFT JOIN parted q ON q.id = n.id AND q.region = n.region WHERE p.region = 'eu' AND p.id = 7", "7"
    ),
    (
      "BEGIN; DELETE FROM parted WHERE region = 'eu' AND id = 7; SELECT count(*) FROM notes WHERE region = 'eu'; ROLLBACK",
      "19"
    ),
    ("UPDATE orders SET n = n WHERE owner = (SELECT id FROM users WHERE email = 'u7') RETURNING n", "7 7"),
    (
      "UPDATE parted p SET v = v WHERE region = 'eu' AND id = 7 AND EXISTS (SELECT \(notesOfRow)) "
        + "RETURNING (SELECT count(*) \(notesOfRow))", "1"
    ),
    ("SELECT value_of(region, id) FROM notes WHERE region = 'eu' AND id = 7", "7"),
    ("BEGIN; SELECT value_of('eu', 7); COMMIT", "7"),
    ("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT value_of('eu', 7); UPDATE orders SET n = n WHERE id = 1; COMMIT", "7"),
    (
      "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT v FROM users WHERE id = 7; DELETE FROM orders WHERE id = 0; "
        + "UPDATE parted SET v = v WHERE region = 'eu' AND id = 7; COMMIT", "7"
    ),
  ]

  @Test("wait for no other region, dead or alive")
  func local() throws {
    let cluster = try begin(seed: 1)
    let sessions = try Self.home.map { try OpenSession(on: $0, of: cluster) }
    for isCutOff in [false, true] {
      if isCutOff { cluster.world.network.partition([Self.home, Self.far]) }
      for session in isCutOff ? Array(sessions.suffix(1)) : sessions {
        for (sql, expected) in Self.queries { try expectLocal(sql, yields: expected, in: session, cluster) }
      }
    }
  }

  @Test("read the one of two equal indexes that lies in the gateway's region, and EXPLAIN names their regions")
  func nearestIndex() throws {
    let cluster = try begin(seed: 1)
    let definer = try OpenSession(on: 1, of: cluster)
    for sql in [
      "CREATE TABLE codes (id int PRIMARY KEY, code int, v bigint)",
      "INSERT INTO codes SELECT g, g, g FROM generate_series(1, 20) g",
      "CREATE INDEX codes_us ON codes (code) INCLUDE (v) TABLESPACE us",
      "CREATE INDEX codes_eu ON codes (code) INCLUDE (v) TABLESPACE eu",
    ] { try definer.run(sql) }
    cluster.advance(seconds: 2)
    for (node, index) in [(2, "codes_eu"), (5, "codes_us")] {
      let plan = try explain("SELECT v FROM codes WHERE code = 7", on: node, of: cluster)
      #expect(plan.contains("using \(index) "), "\(plan)")
    }
    for (sql, regions) in Self.queries.filter({ !$0.sql.hasPrefix("BEGIN") }).map({ ($0.sql, "eu") }) + [
      ("SELECT * FROM parted", "eu us"), ("INSERT INTO parted VALUES ('us', 1)", "us"),
      ("INSERT INTO notes VALUES ('eu', 1, 1)", "eu"), ("DELETE FROM parted WHERE region = 'us'", "us"),
      ("UPDATE notes SET region = 'us' WHERE region = 'eu'", "eu us"), ("INSERT INTO codes VALUES (0)", "eu us"),
    ] {
      let line = try explain(sql, on: 2, of: cluster).split(separator: "\n").first { $0.contains("Regions:") }
      #expect(["eu", "us"].filter { line?.contains(".\($0)") == true }.joined(separator: " ") == regions, "\(sql)")
    }
  }

  private func explain(_ sql: String, on node: Int, of cluster: SimulatedCluster) throws -> String {
    let lines = try cluster.run(on: node) { core in
      // A session knows its node by its process id.
      let session = try await SQLSessionFactory(
        dataPlane: core.gateway, runtime: core.runtime, scheduler: core.scheduler
      ).makeSession(
        for: .client("apus"), database: "apus", settings: [], processID: Int32(node) << ProcessID.connectionBits,
        loop: core.runtime.loops[0])
      return try await session.run("EXPLAIN \(sql)")
    }
    return lines.joined().map { TextFormat.text($0, as: .text) }.joined(separator: "\n")
  }

  @Test("see an acknowledged commit that another region has decided", arguments: 1...2)
  func decidedElsewhere(seed: UInt64) throws {
    let cluster = try begin(seed: seed)
    for node in Self.far { cluster.world.clock(of: node).wallOffsetMicroseconds = 200_000 }
    let writer = try OpenSession(on: 4, of: cluster)
    for round in 100..<106 {
      let updates = ["UPDATE remote SET v = \(round)", "UPDATE users SET v = \(round) WHERE id = 7"]
      try writer.run((round % 2 == 0 ? updates : updates.reversed()).joined(separator: "; "))
      let reader = try OpenSession(on: round % 3 + 1, of: cluster)
      #expect(try reader.run("SELECT v FROM users WHERE email = 'u7'") == "\(round)", "SEED=\(seed)")
    }
  }

  @Test("miss no commit of a region whose clocks are ahead, when they go on to read there")
  func leavingTheRegion() throws {
    let cluster = try begin(seed: 1)
    for node in Self.far { cluster.world.clock(of: node).wallOffsetMicroseconds = 200_000 }
    let writer = try OpenSession(on: 4, of: cluster)
    let readers = try Self.home.map { try OpenSession(on: $0, of: cluster) }
    func write() throws -> String {
      try writer.run("UPDATE parted SET v = v + 1 WHERE region = 'us' AND id = 7 RETURNING v")
    }
    func block(_ level: String) -> String {
      "BEGIN ISOLATION LEVEL \(level); SELECT FROM users WHERE id = 1; "
        + "SELECT v FROM parted WHERE region = 'us' AND id = 7; COMMIT"
    }
    #expect(try readers[2].run(block("SERIALIZABLE")) == "7")
    for sql in [
      block("REPEATABLE READ"), block("SERIALIZABLE READ ONLY"),
      "SELECT value_of('us', id) FROM users WHERE id = 7", "SELECT value_of('eu', 1) * value_of('us', 7)",
      "UPDATE orders SET n = n + value_of('us', id) WHERE id = 7 RETURNING n - 7",
    ] {
      let written = try write()
      #expect(try readers[0].run(sql) == written, "\(sql)")
    }
    let before = try write()
    try readers[0].run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM users; SELECT FROM orders")
    #expect(try readers[0].run("SELECT v FROM parted WHERE region = 'us' AND id = 7; COMMIT") == before)
    try readers[2].run(
      "CREATE SEQUENCE calls; CREATE FUNCTION counted() RETURNS bigint STABLE LANGUAGE plpgsql AS "
        + "$$BEGIN PERFORM FROM users; PERFORM nextval('calls'); RETURN value_of('us', 7); END$$")
    let newest = try write()
    #expect(try readers[2].run("SELECT counted(); SELECT currval('calls')") == "\(newest) 1")
    _ = try write()
    let error = #expect(throws: SQLError.self) { try readers[1].run(block("SERIALIZABLE")) }
    #expect(error?.isSnapshotMiss == true)
    let written = try write()
    #expect(try readers[1].run("ROLLBACK; " + block("SERIALIZABLE")) == written)
  }

  @Test("stay there in a database with its own tablespace, also for advisory locks")
  func regionalDatabase() throws {
    let cluster = try begin(seed: 1)
    let owner = try OpenSession(on: 1, of: cluster)
    try owner.run("CREATE TABLESPACE own WITH (survive = 'zone', regions = 'us')")
    try owner.run("CREATE DATABASE shop TABLESPACE own")
    let session = try OpenSession(on: 5, of: cluster, database: "shop")
    let lock = "SELECT pg_try_advisory_xact_lock(1)::int::bigint"
    for sql in [
      "CREATE TABLE t (id int, kind int, PRIMARY KEY (id, kind)) PARTITION BY LIST (kind)",
      "CREATE TABLE t1 PARTITION OF t DEFAULT", "INSERT INTO t VALUES (7, 1)", "ALTER TABLE t ALTER id TYPE bigint",
      lock,
    ] { try session.run(sql) }
    cluster.advance(seconds: 2)
    try expectLocal(
      "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT id FROM t; \(lock)", yields: "7 1", in: session, cluster)
    #expect(try OpenSession(on: 2, of: cluster, database: "shop").run(lock) == "0")
    try session.run("COMMIT")
    try owner.run("DROP DATABASE shop WITH (FORCE)")
    try owner.run("DROP TABLESPACE own")
  }

  @Test("leave a tablespace with the indexes of their partitions")
  func leavingTablespace() throws {
    let session = try OpenSession(on: 1, of: try SimulatedCluster.withTable(seed: 1).0)
    for sql in [
      "CREATE TABLESPACE own WITH (survive = 'zone')",
      "CREATE TABLE p (id int, v int, PRIMARY KEY (id, v)) PARTITION BY LIST (v) TABLESPACE own",
      "CREATE TABLE p1 PARTITION OF p DEFAULT", "CREATE INDEX ON p (v)", "ALTER TABLE p ALTER id TYPE bigint",
      "ALTER TABLE p SET TABLESPACE pg_default", "ALTER TABLE p1 SET TABLESPACE pg_default", "TRUNCATE p",
      "DROP TABLESPACE own", "INSERT INTO p VALUES (1, 2)",
    ] { try session.run(sql) }
    #expect(try session.run("SELECT id FROM p WHERE v = 2") == "1")
  }

  @Test("stay there at every isolation level with apus.home_region_only")
  func homeRegionOnly() throws {
    let cluster = try begin(seed: 1)
    let (session, other) = (try OpenSession(on: 2, of: cluster), try OpenSession(on: 3, of: cluster))
    try session.run("SET apus.home_region_only = on")
    for (round, level) in ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"].enumerated() {
      try other.run("UPDATE users SET v = \(round) WHERE id = 1")
      try expectLocal(
        "BEGIN ISOLATION LEVEL \(level); SELECT v FROM users WHERE email = 'u1'; UPDATE users SET v = 0 WHERE id = 2; COMMIT",
        yields: "\(round)", in: session, cluster)
    }
    try session.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1::bigint")
    try other.run("UPDATE users SET v = 99 WHERE id = 1")
    #expect(try session.run("SELECT v FROM users WHERE id = 1; COMMIT") == "2")
    for sql in [
      "SELECT v FROM remote WHERE id = 1", "UPDATE remote SET v = 1", "INSERT INTO remote VALUES (2, 2)",
      "SELECT count(*) FROM parted", "SELECT v FROM remote FOR UPDATE",
    ] {
      let error = #expect(throws: SQLError.self, "\(sql)") { try session.run(sql) }
      #expect(error?.state == .objectNotInPrerequisiteState && error?.message.hasPrefix("tablet ") == true, "\(sql)")
    }
    #expect(try session.run("RESET apus.home_region_only; SELECT count(*) FROM parted") == "40")
  }

  private func expectLocal(_ sql: String, yields expected: String, in session: OpenSession, _ cluster: SimulatedCluster)
    throws
  {
    func now() throws -> UInt64 { try cluster.run(on: 1) { $0.runtime.clock.monotonicNanoseconds() } }
    let start = try now()
    #expect(try session.run(sql) == expected, "\(sql)")
    #expect(try now() - start < Self.oneWayNanoseconds, "\(sql)")
  }

  private func begin(seed: UInt64) throws -> SimulatedCluster {
    var world = SimulatedWorld.Settings()
    // A slow delivery takes up to fifty times the latency, which causes elections between the regions.
    world.network.slowOneIn = 0
    let cluster = SimulatedCluster(seed: seed, size: 6, world: world)
    for node in cluster.members { cluster.regions[node] = Self.home.contains(node) ? "eu" : "us" }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let session = try OpenSession(on: 1, of: cluster)
    for sql in [
      "CREATE TABLESPACE eu WITH (survive = 'zone', regions = 'eu')",
      "CREATE TABLESPACE us WITH (survive = 'zone', regions = 'us')",
      "CREATE TABLE remote (id int PRIMARY KEY, v bigint) TABLESPACE us",
      "CREATE TABLE users (id int PRIMARY KEY, email text UNIQUE, v bigint) TABLESPACE eu",
      "CREATE TABLE orders (id int PRIMARY KEY, owner int, n bigint) TABLESPACE eu SPLIT AT VALUES ((20))",
      "CREATE INDEX ON orders (owner)",
      "CREATE TABLE parted (region text, id int, email text, v bigint, PRIMARY KEY (id, region), UNIQUE (email, region)) "
        + "PARTITION BY LIST (region)",
      "CREATE TABLE parted_eu PARTITION OF parted FOR VALUES IN ('eu') TABLESPACE eu",
      "CREATE TABLE parted_us PARTITION OF parted FOR VALUES IN ('us') TABLESPACE us",
      "INSERT INTO remote VALUES (1, 0)", "INSERT INTO users SELECT g, 'u' || g, g FROM generate_series(1, 20) g",
      "INSERT INTO orders SELECT g, g % 20, g % 20 FROM generate_series(1, 40) g",
      "INSERT INTO parted SELECT r, id, email, v FROM users, unnest(ARRAY['eu', 'us']) r",
      "CREATE TABLE notes (region text, id int, owner int, PRIMARY KEY (id, region), "
        + "FOREIGN KEY (owner, region) REFERENCES parted ON DELETE CASCADE) PARTITION BY LIST (region)",
      "CREATE TABLE notes_eu PARTITION OF notes FOR VALUES IN ('eu') TABLESPACE eu",
      "CREATE TABLE notes_us PARTITION OF notes DEFAULT TABLESPACE us",
      "INSERT INTO notes SELECT region, id, id FROM parted",
      "CREATE FUNCTION value_of(r text, i int) RETURNS bigint STABLE LANGUAGE plpgsql AS "
        + "'BEGIN RETURN (SELECT v FROM parted WHERE region = r AND id = i); EXCEPTION WHEN OTHERS THEN RETURN -1; END'",
    ] { try session.run(sql) }
    let delay = Self.oneWayNanoseconds...Self.oneWayNanoseconds
    for near in Self.home {
      for far in Self.far {
        cluster.world.network.setLatency(from: near, to: far, delay)
        cluster.world.network.setLatency(from: far, to: near, delay)
      }
    }
    cluster.advance(seconds: 2)
    return cluster
  }
}
