import Runtime
import Simulation
import Testing
import Values

@Suite("A statement with indexes and foreign keys")
struct WholeStatementTests {
  private static let schema = """
    CREATE TABLE parent (id bigint PRIMARY KEY, code bigint UNIQUE, n bigint CHECK (n < 9));
    CREATE TABLE child (id bigint PRIMARY KEY, parent bigint REFERENCES parent, code bigint REFERENCES parent (code),
      boss bigint REFERENCES child, tag bigint, n bigint);
    CREATE INDEX ON child (parent) INCLUDE (n);
    CREATE UNIQUE INDEX ON child (tag) WHERE n > 1
    """
  private static let statements = [
    "INSERT INTO parent VALUES (?, ?, ?)", "INSERT INTO parent VALUES (?, ?, 1), (?, NULL, 2) ON CONFLICT DO NOTHING",
    "INSERT INTO parent VALUES (?, ?, ?), (?, ?, ?) ON CONFLICT (code) DO NOTHING",
    "INSERT INTO parent VALUES (?, ?, ?) ON CONFLICT (code) DO UPDATE SET n = parent.n + excluded.n WHERE parent.n <> ?",
    "INSERT INTO parent VALUES (?, ?, 0), (?, ?, 1) ON CONFLICT (code) DO UPDATE SET code = excluded.code + 1",
    "INSERT INTO parent VALUES (?, ?, 0) ON CONFLICT (code) DO UPDATE SET n = excluded.id",
    "INSERT INTO parent VALUES (?, ?, 0) ON CONFLICT (id) DO UPDATE SET code = excluded.code",
    "INSERT INTO child VALUES (?, ?, NULL, NULL, ?, ?)", "INSERT INTO child VALUES (?, NULL, ?, ?, ?, ?)",
    "INSERT INTO child VALUES (?, ?, NULL, NULL, ?, 2) ON CONFLICT (tag) WHERE n > 1 DO UPDATE SET parent = excluded.parent",
    "UPDATE parent SET code = ? WHERE id = ?", "UPDATE parent SET code = 7 - code WHERE id >= ?",
    "UPDATE parent SET n = ? WHERE code = ?", "UPDATE child SET n = ?, tag = ? WHERE parent = ?",
    "UPDATE child SET parent = ?, boss = ? WHERE id = ?", "UPDATE child SET n = 5 - n WHERE id < ?",
    "DELETE FROM parent WHERE id = ?", "DELETE FROM parent WHERE code = ?", "DELETE FROM child WHERE parent = ?",
    "DELETE FROM child WHERE id IN (?, ?)",
  ]
  /// By the tables, and by each index.
  private static let contents = """
    SELECT * FROM parent ORDER BY id; SELECT * FROM child ORDER BY id; SELECT code, id FROM parent WHERE code > -9 ORDER BY 1;
    SELECT parent, n, id FROM child WHERE parent > -9 ORDER BY 1, 3; SELECT tag, id FROM child WHERE n > 1 AND tag > -9 ORDER BY 1
    """

  private let cluster: SimulatedCluster

  init() throws { cluster = try SimulatedCluster.withTable(seed: 3) { $0.spillBytes = 1 << 20 }.0 }

  private func session(on node: Int, in schema: String, isNew: Bool = true) throws -> OpenSession {
    let session = try OpenSession(on: node, of: cluster)
    try session.run("SET search_path = \(schema)")
    if isNew { for sql in ["CREATE SCHEMA \(schema)", Self.schema] { try session.run(sql) } }
    return session
  }

  private func outcome(_ run: () throws -> String) throws -> String {
    do { return try run() } catch let error as SQLError { return "\(error.state.code) \(error.constraint ?? "")" }
  }

  @Test("gives at its home what it gives in its session", arguments: [1, 2, 3])
  func sameAsSteps(node: Int) throws {
    try OpenSession(on: node, of: cluster).run("CREATE TABLE own (k bigint PRIMARY KEY, v bigint)")
    let (whole, steps) = (try session(on: node, in: "a"), try session(on: node, in: "b"))
    // Such a session sends no statement to another node.
    try steps.run("SET apus.home_region_only = on")
    var generator = SeededRandom(seed: UInt64(node))
    func both(_ sql: String) throws {
      #expect(try outcome { try whole.run(sql) } == outcome { try steps.run(sql) }, "seed \(node): \(sql)")
    }
    func statement() -> String {
      let parts = Self.statements[Int.random(in: Self.statements.indices, using: &generator)]
        .split(separator: "?", omittingEmptySubsequences: false)
      return parts.dropFirst().reduce(String(parts[0])) { "\($0)\(Int.random(in: 0...7, using: &generator))\($1)" }
        + " RETURNING id, n"
    }
    for round in 0..<120 {
      let level = [nil, "READ COMMITTED", nil, "REPEATABLE READ", "SERIALIZABLE"][round % 5]
      if let level { try both("BEGIN ISOLATION LEVEL \(level)") }
      for _ in 0..<2 { try both(statement()) }
      try both("SELECT id, n FROM parent WHERE code = \(round % 8) LIMIT 1 FOR UPDATE")
      if level != nil { try both("COMMIT") }
      if round.isMultiple(of: 4) { try both(Self.contents) }
    }
    let sent = cluster.world.faults.probeCount("a statement runs at its home")
    #expect(try sent > 20 || cluster.leaderOfTable("own") == node)
  }

  @Test(
    "takes one call from any node", arguments: [1, 2, 3], ["", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"])
  func oneCall(node: Int, level: String) throws {
    let session = try session(on: node, in: "a")
    try session.run("SELECT count(*) FROM parent")
    let statements = [
      "INSERT INTO parent VALUES (1, 1, 1), (2, 2, 2)", "INSERT INTO child VALUES (1, 1, 1, 1, 1, 2)",
      "UPDATE child SET tag = 3 WHERE parent = 1", "DELETE FROM parent WHERE code = 2",
      "INSERT INTO parent VALUES (5, 1, 1) ON CONFLICT (code) DO UPDATE SET n = 8",
    ]
    if !level.isEmpty { try session.run("BEGIN ISOLATION LEVEL \(level); SELECT 1::bigint") }
    for sql in statements {
      let plan = try session.run("EXPLAIN (ANALYZE, COSTS OFF) " + sql)
      #expect(plan.split(separator: "Storage Round Trips: ").last?.hasPrefix("1 ") == true, "\(plan)")
    }
    if !level.isEmpty { try session.run("COMMIT") }
    #expect(try session.run("SELECT * FROM parent") == "1 1 8")
  }

  @Test(
    "sees what the transaction that it has waited for has committed",
    arguments: [
      (
        "DELETE FROM parent WHERE id = 1", "INSERT INTO child (id, code) VALUES (1, 1) RETURNING id",
        "23503 child_code_fkey"
      ),
      ("INSERT INTO child (id, parent) VALUES (1, 1)", "DELETE FROM parent WHERE id = 1", "23503 child_parent_fkey"),
      (
        "INSERT INTO child (id, code) VALUES (1, 1)", "UPDATE parent SET code = 3 WHERE id = 1", "23503 child_code_fkey"
      ),
      ("INSERT INTO parent VALUES (2, 2, 0)", "INSERT INTO parent VALUES (3, 2, 0)", "23505 parent_code_key"),
      ("INSERT INTO parent VALUES (2, 2, 0)", upsert(code: 2), "2 5"),
      ("UPDATE parent SET n = 3 WHERE id = 1", upsert(code: 1), "1 8"),
      ("SELECT 1 FROM parent FOR UPDATE|DELETE FROM parent WHERE id = 1", upsert(code: 1), "7 5"),
      ("SELECT 1 FROM parent FOR UPDATE|UPDATE parent SET code = 4 WHERE id = 1", upsert(code: 1), "7 5"),
      ("UPDATE parent SET code = 4 WHERE id = 1", "UPDATE parent SET n = 2 WHERE code = 1 RETURNING id", ""),
    ], [true, false])
  func waiting(scenario: (holder: String, waiter: String, outcome: String), isInBlock: Bool) throws {
    let holder = try session(on: 1, in: "a")
    let waiter = try session(on: 2, in: "a", isNew: false)
    let held = scenario.holder.split(separator: "|").map(String.init)
    for sql in ["INSERT INTO parent VALUES (1, 1, 1)", "BEGIN", held[0]] { try holder.run(sql) }
    if isInBlock { try waiter.run("BEGIN") }
    let result = try waiter.start(scenario.waiter)
    cluster.advance(seconds: 1)
    for sql in held.dropFirst() + ["COMMIT"] { try holder.run(sql) }
    #expect(try outcome(result) == scenario.outcome)
  }

  private static func upsert(code: Int) -> String {
    "INSERT INTO parent VALUES (7, \(code), 5) ON CONFLICT (code) DO UPDATE SET n = parent.n + excluded.n RETURNING id, n"
  }
}
