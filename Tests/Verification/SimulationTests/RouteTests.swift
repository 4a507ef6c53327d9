import Foundation
import Node
import Operations
import Simulation
import Tablet
import Testing
import Transport

@Suite("The routes of ordinary statements")
struct RouteTests {
  private static let schema = """
    CREATE TABLE plain (id bigserial PRIMARY KEY, n bigint);
    CREATE TABLE tickets (id bigserial PRIMARY KEY, owner bigint, replies bigint);
    CREATE INDEX ON tickets (owner);
    CREATE TABLE tokens (id bigint PRIMARY KEY, name text UNIQUE, uses bigint);
    CREATE TABLE replies (id bigserial PRIMARY KEY, ticket bigint REFERENCES tickets);
    CREATE FUNCTION count_reply() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      UPDATE tickets SET replies = replies + 1 WHERE id = NEW.ticket;
      RETURN NULL;
    END $$;
    CREATE TRIGGER counted AFTER INSERT ON replies FOR EACH ROW EXECUTE FUNCTION count_reply();
    INSERT INTO plain (n) VALUES (0);
    INSERT INTO tokens VALUES (1, 'a', 0);
    INSERT INTO tickets (owner, replies) VALUES (1, 0), (2, 0)
    """

  private static let statements = [
    ("read by key", "SELECT n FROM plain WHERE id = 1"),
    ("read by an index", "SELECT replies FROM tickets WHERE owner = 1"),
    ("join", "SELECT t.replies, p.n FROM tickets t JOIN plain p ON p.id = t.owner WHERE t.id = 1"),
    ("lock by key", "SELECT n FROM plain WHERE id = 1 FOR UPDATE"),
    ("lock by a unique index", "SELECT id FROM tokens WHERE name = 'a' LIMIT 1 FOR UPDATE"),
    ("insert", "INSERT INTO plain (n) VALUES (1)"),
    ("insert with an index", "INSERT INTO tickets (owner, replies) VALUES (3, 0)"),
    ("insert with a foreign key and a trigger", "INSERT INTO replies (ticket) VALUES (1)"),
    ("update by key", "UPDATE plain SET n = n + 1 WHERE id = 1"),
    ("update by a unique index", "UPDATE tokens SET uses = uses + 1 WHERE name = 'a'"),
    ("update of an indexed column", "UPDATE tickets SET owner = owner + 2 WHERE id = 2"),
    ("upsert", "INSERT INTO plain VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = plain.n + 1"),
  ]

  /// The isolation levels of a block around the statement. Nil is for a statement that is a whole transaction.
  private static let levels = [nil, "READ COMMITTED", "REPEATABLE READ"]

  private static let page = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../../../Sources/SQL/Sessions/Sessions.docc/Routes.md")

  private let cluster: SimulatedCluster

  init() throws {
    cluster = try SimulatedCluster.withTable(seed: 3) { $0 = TabletSettings() }.0
    try OpenSession(on: 1, of: cluster).run(Self.schema)
  }

  @Test("are those that their page lists")
  func routes() throws {
    let leader = try cluster.leaderOfTable("tickets")
    let sessions = try [leader, leader % 3 + 1].map { try OpenSession(on: $0, of: cluster) }
    let titles = Self.levels.flatMap { level in ["leader", "follower"].map { "\(level ?? "alone"), \($0)" } }
    var rows = [["statement"] + titles, Array(repeating: "---", count: titles.count + 1)]
    for (name, sql) in Self.statements {
      var row = [name]
      for level in Self.levels {
        for session in sessions {
          for _ in 0..<3 { _ = try route(of: sql, in: level, session) }
          let messages = try (0..<30).map { _ in try messageCount { _ = try route(of: sql, in: level, session) } }
          // Timers add messages to some of the runs: pings, heartbeats, and entries for the second follower.
          row.append("\(try route(of: sql, in: level, session)); \(messages.min() ?? 0)")
        }
      }
      rows.append(row)
    }
    #expect(try cluster.leaderOfTable("tickets") == leader)

    let lines = try String(contentsOf: Self.page, encoding: .utf8).components(separatedBy: "\n")
    let table = rows.map { "| \($0.joined(separator: " | ")) |" }
    if ProcessInfo.processInfo.environment["APUS_REWRITE_SCRIPTS"] != nil {
      let text = (lines.prefix { !$0.hasPrefix("|") } + table + [""]).joined(separator: "\n")
      try text.write(to: Self.page, atomically: true, encoding: .utf8)
    } else {
      #expect(lines.filter { $0.hasPrefix("|") } == table, "APUS_REWRITE_SCRIPTS=1 updates the page")
    }
  }

  @Test("stay the same after executions that fail for their values")
  func afterErrors() throws {
    let follower = try OpenSession(on: try cluster.leaderOfTable("tickets") % 3 + 1, of: cluster)
    try follower.run(
      "PREPARE share (bigint) AS SELECT p.id / $1 FROM tickets t JOIN plain p ON p.id = t.owner WHERE t.id = 1")
    // The leader gets the plan with the first execution.
    try follower.run("EXECUTE share (1)")
    let usual = try follower.meter(of: "EXECUTE share (1)").count
    for _ in 0..<20 { #expect(throws: (any Error).self) { try follower.run("EXECUTE share (0)") } }
    #expect(try follower.meter(of: "EXECUTE share (1)").count == usual)
  }

  @Test(
    "do not let a block go back in time behind its first read",
    arguments: ["read_time = '-1s'", "read_staleness = '1s'"])
  func afterRead(setting: String) throws {
    let session = try OpenSession(on: 1, of: cluster)
    cluster.world.advance(nanoseconds: 3_000_000_000)
    try session.run("UPDATE plain SET n = 7")
    try session.run("BEGIN READ ONLY")
    #expect(try session.run("SELECT n FROM plain WHERE id = 1") == "7")
    try session.run("SET LOCAL apus.\(setting)")
    #expect(try session.run("SELECT n FROM plain WHERE id = 1") == "7")
  }

  @Test("are those that EXPLAIN shows", arguments: ["VERBOSE", "VERBOSE, ANALYZE"])
  func explained(options: String) throws {
    let leader = try cluster.leaderOfTable("tickets")
    let follower = try OpenSession(on: leader % 3 + 1, of: cluster)
    func route(of sql: String, in session: OpenSession) throws -> Substring? {
      try session.run("EXPLAIN (\(options), FORMAT JSON) \(sql)").firstMatch(of: /"Route": "([^"]*)"/)?.1
    }
    let insert = "INSERT INTO replies (ticket) VALUES (1)"
    try follower.run(insert)
    #expect(try route(of: "SELECT n FROM plain WHERE id = 1", in: follower) == "leader")
    #expect(try route(of: "UPDATE plain SET n = n + 1 WHERE id = 1", in: follower) == "leader")
    #expect(try route(of: "SELECT n FROM plain WHERE id = 1 FOR UPDATE", in: follower) == "leader")
    #expect(try route(of: "SELECT id FROM tokens WHERE name = 'a' LIMIT 1 FOR UPDATE", in: follower) == "leader")
    let job = "SELECT n FROM plain ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"
    #expect(try route(of: job, in: follower) == "gateway (the plan has several steps)")
    #expect(try route(of: insert, in: follower) == "home")
    #expect(try route(of: insert, in: OpenSession(on: leader, of: cluster)) == "gateway (this node leads the rows)")
    try follower.run("SELECT setseed(0.5)")
    #expect(try route(of: insert, in: follower) == "gateway (the session has called setseed)")
  }

  @Test("go on in steps where a leader declines, and do each thing once")
  func declined() throws {
    let session = try OpenSession(on: try cluster.leaderOfTable("plain") % 3 + 1, of: cluster)
    let count = LeaderWrite.rowsMax + 1
    let values = Array(repeating: "(5)", count: count).joined(separator: ", ")
    try session.run("BEGIN")
    try session.run("INSERT INTO plain (n) VALUES \(values)")
    #expect(try session.run("SELECT max(id) - min(id) + 1 FROM plain WHERE n = 5") == "\(count)")
    let keys = try session.run("SELECT array_agg(id) FROM plain WHERE n = 5")
    let update = "UPDATE plain SET n = n + 1 WHERE id = ANY ('\(keys)')"
    let plan = try session.run("EXPLAIN (VERBOSE, ANALYZE, FORMAT JSON) \(update)")
    #expect(plan.contains("gateway (a leader or a home has declined)"))
    try session.run(update)
    try session.run("COMMIT")
    #expect(try session.run("SELECT count(*) FROM plain WHERE n = 7") == "\(count)")
  }

  private func route(of sql: String, in level: String?, _ session: OpenSession) throws -> String {
    let recordsBefore = recordCount
    let homesBefore = homeCount
    if let level { try session.run("BEGIN ISOLATION LEVEL \(level)") }
    let meter = try session.meter(of: sql)
    if level != nil { try session.run("COMMIT") }
    let place = homeCount > homesBefore ? ", home" : ""
    return "\(meter.count), \(meter.remoteCount), \(recordCount - recordsBefore)\(place)"
  }

  /// Includes those that follow the client's answer.
  private func messageCount(of work: () throws -> Void) rethrows -> UInt64 {
    func sent() -> UInt64 {
      cluster.world.advance(nanoseconds: 10_000_000)
      return cluster.members.compactMap(cluster.registry.core).reduce(0) { $0 + UInt64($1.transport.sentFrameCount) }
    }
    let before = sent()
    try work()
    return sent() - before
  }

  private var recordCount: UInt64 {
    cluster.members.compactMap(cluster.registry.core).flatMap(\.tablets.hosts).reduce(0) { $0 + $1.counters.records }
  }

  private var homeCount: UInt64 { cluster.world.faults.probeCount("a statement runs at its home") }
}
