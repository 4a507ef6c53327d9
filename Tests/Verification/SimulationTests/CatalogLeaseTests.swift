import Keys
import Node
import Runtime
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("A node that is cut off from the catalog")
struct CatalogLeaseTests {
  @Test("does not deny a table that was created meanwhile, and finds it when it is back")
  func creation() throws {
    let cluster = try begin()
    cluster.world.network.partition([[1, 2], [3]])
    _ = try cluster.run(on: 1) { try await $0.run("CREATE TABLE t (k int8 PRIMARY KEY)", timeout: "20s") }
    // The change is not answered while the node might still say that there is no such table.
    #expect(cluster.registry.core(of: 3)?.gateway.catalogIsCurrent == false)
    let error = try outcome(of: "SELECT k FROM t", on: 3, cluster)
    #expect(error?.state == .cannotConnectNow)
    #expect(error?.message.hasPrefix("this node has not heard from the catalog for 1") == true, "\(error as Any)")
    cluster.world.network.heal()
    #expect(try outcome(of: "SELECT k FROM t", on: 3, cluster) == nil)
  }

  @Test("does not deny a table that IF NOT EXISTS has found after an unanswered CREATE")
  func skippedCreation() throws {
    let cluster = try begin()
    cluster.world.network.partition([[1, 2], [3]])
    let create = "CREATE TABLE IF NOT EXISTS t (k int8 PRIMARY KEY)"
    let core = try #require(cluster.registry.core(of: 1))
    core.runtime.loops[0].spawn { _ = try? await core.run(create, timeout: "20s") }
    let isMade = { core.catalog.current.relation(schema: "public", name: "t") != nil }
    try #require(cluster.world.run(until: isMade, limitNanoseconds: 20_000_000_000) == true)
    #expect(cluster.registry.core(of: 3)?.gateway.catalogIsCurrent == true)
    _ = try cluster.run(on: 1) { try await $0.run(create, timeout: "20s") }
    #expect(try outcome(of: "SELECT k FROM t", on: 3, cluster)?.state == .cannotConnectNow)
  }

  @Test("has no lease any more when IF EXISTS has missed a table after an unanswered DROP")
  func skippedDrop() throws {
    let cluster = try begin()
    _ = try cluster.run(on: 1) { try await $0.run("CREATE TABLE t (k int8 PRIMARY KEY)", timeout: "20s") }
    cluster.world.network.partition([[1, 2], [3]])
    let core = try #require(cluster.registry.core(of: 1))
    core.runtime.loops[0].spawn { _ = try? await core.run("DROP TABLE t", timeout: "20s") }
    let isGone = { core.catalog.current.relation(schema: "public", name: "t") == nil }
    try #require(cluster.world.run(until: isGone, limitNanoseconds: 20_000_000_000) == true)
    #expect(cluster.registry.core(of: 3)?.gateway.catalogIsCurrent == true)
    _ = try cluster.run(on: 1) { try await $0.run("DROP TABLE IF EXISTS t", timeout: "20s") }
    #expect(cluster.registry.core(of: 3)?.gateway.catalogIsCurrent == false)
  }

  @Test("does not answer a query without tables from its older catalog")
  func namesInValues() throws {
    let cluster = try begin()
    let setup = """
      CREATE TABLE t (k int8); CREATE TYPE mood AS ENUM ('calm');
      CREATE FUNCTION "Fee"() RETURNS int LANGUAGE sql AS 'SELECT 1'
      """
    _ = try cluster.run(on: 1) { try await $0.run(setup, timeout: "20s") }
    cluster.world.network.partition([[1, 2], [3]])
    cluster.advance(seconds: 5)
    let values = [
      "'t'::regclass", "TO_REGCLASS('u')", "has_table_privilege('t', 'SELECT')", "\"Fee\"()", "'calm'::mood",
    ]
    for value in values {
      #expect(try outcome(of: "SELECT \(value)", on: 3, cluster)?.state == .cannotConnectNow, "\(value)")
    }
    #expect(try outcome(of: "SELECT 'regclass', version(), pg_is_in_recovery()", on: 3, cluster) == nil)
  }

  @Test(
    "fails a transaction with 40001 whose first change the leader has made, and dropped before the node heard of it")
  func lostFirstChange() throws {
    let cluster = try begin()
    let leader = try #require(try cluster.servingNodes()[.catalog])
    let gateway = try #require(cluster.members.first { $0 != leader })
    let catalog = try #require(cluster.registry.core(of: leader)).catalog
    let session = try OpenSession(on: gateway, of: cluster)
    let answer = try session.start(
      "SET apus.replay = off; BEGIN; CREATE TABLE t (k int8 PRIMARY KEY); INSERT INTO t VALUES (1)")
    try #require(
      cluster.world.run(until: { !catalog.current.pending.isEmpty }, limitNanoseconds: 20_000_000_000) == true)
    cluster.world.network.partition([cluster.members.filter { $0 != gateway }, [gateway]])
    try #require(
      cluster.world.run(until: { catalog.current.pending.isEmpty }, limitNanoseconds: 60_000_000_000) == true)
    // The first answer is lost, so the node asks again and hears only that the change was made.
    cluster.world.network.reset(gateway, leader)
    cluster.world.network.heal()
    let error = #expect(throws: SQLError.self) { try answer() }
    #expect(error?.state == .serializationFailure, "\(error as Any)")
  }

  @Test(
    "fails a transaction with 40001 whose next change needs an earlier one that the leader has dropped",
    arguments: [
      ("CREATE SCHEMA s", "CREATE TABLE s.t (k int8 PRIMARY KEY)"),
      ("CREATE TYPE mood AS ENUM ('calm')", "CREATE TABLE t (k int8 PRIMARY KEY, m mood)"),
      ("DROP TABLE former", "CREATE TABLE former (k int8 PRIMARY KEY)"),
    ])
  func lostEarlierChange(first: String, next: String) throws {
    let cluster = try begin()
    let leader = try #require(try cluster.servingNodes()[.catalog])
    let gateway = try #require(cluster.members.first { $0 != leader })
    let catalog = try #require(cluster.registry.core(of: leader)).catalog
    let session = try OpenSession(on: gateway, of: cluster)
    try session.run("CREATE TABLE former (k int8 PRIMARY KEY); SET apus.replay = off")
    try session.run("BEGIN; \(first)")
    cluster.world.network.partition([cluster.members.filter { $0 != gateway }, [gateway]])
    let answer = try session.start(next)
    try #require(
      cluster.world.run(until: { catalog.current.pending.isEmpty }, limitNanoseconds: 60_000_000_000) == true)
    cluster.world.network.heal()
    let error = #expect(throws: SQLError.self) { try answer() }
    #expect(error?.state == .serializationFailure, "\(error as Any)")
  }

  @Test("does not read a table that was dropped, where another has its name now")
  func replacement() throws {
    let cluster = try begin()
    _ = try cluster.run(on: 1) { try await $0.run("CREATE TABLE t (k int8 PRIMARY KEY)", timeout: "20s") }
    #expect(try outcome(of: "INSERT INTO t VALUES (1)", on: 3, cluster) == nil)
    cluster.world.network.partition([[1, 2], [3]])
    for sql in ["DROP TABLE t", "CREATE TABLE t (k int8 PRIMARY KEY, v int8 DEFAULT 7)"] {
      _ = try cluster.run(on: 1) { try await $0.run(sql, timeout: "20s") }
    }
    #expect(try outcome(of: "SELECT k FROM t", on: 3, cluster)?.state == .cannotConnectNow)
    cluster.world.network.heal()
    let rows = try cluster.run(on: 3) { try await $0.run("SELECT k, v FROM t", timeout: "20s") }
    #expect(rows.isEmpty)
  }

  @Test(
    "misses no acknowledged write to a table whose rows lie elsewhere now",
    arguments: [
      "ALTER TABLE t1 SET TABLESPACE pg_default; TRUNCATE t",
      "CREATE TABLE t2 PARTITION OF t FOR VALUES IN (2) TABLESPACE pg_default",
      "ALTER TABLE t RENAME TO former; CREATE TABLE t (k int8)",
    ])
  func displacedTable(change: String) throws {
    try expectRead(of: "t", after: change, "INSERT INTO t VALUES (\(change.contains("t2") ? 2 : 1))")
  }

  @Test(
    "misses no acknowledged write by a name that means other rows now",
    arguments: [
      ("v", "CREATE OR REPLACE VIEW v AS TABLE w"), ("v", "DROP VIEW v; CREATE VIEW v AS TABLE w"),
      ("t", "CREATE TABLE early.t (k int8)"), ("t", "CREATE VIEW early.t AS TABLE w"),
      ("x", "ALTER VIEW early.x RENAME TO former"), ("x", "DROP VIEW early.x"),
    ])
  func displacedName(name: String, change: String) throws {
    try expectRead(of: name, after: change, "INSERT INTO \(name) VALUES (1)")
  }

  @Test(
    "misses no acknowledged write by a function that reads other rows now",
    arguments: [
      "CREATE OR REPLACE FUNCTION f() RETURNS SETOF int8 LANGUAGE sql STABLE AS 'TABLE W'",
      "CREATE OR REPLACE FUNCTION f() RETURNS SETOF int8 STABLE BEGIN ATOMIC SELECT k FROM w; END",
      "CREATE OR REPLACE FUNCTION f() RETURNS SETOF int8 LANGUAGE sql STABLE AS 'SELECT 1::int8 WHERE ### 1'",
      "CREATE FUNCTION early.f() RETURNS SETOF int8 LANGUAGE sql STABLE AS 'TABLE w'",
      """
      DROP FUNCTION f;
      CREATE FUNCTION f() RETURNS SETOF int8 LANGUAGE plpgsql AS $$BEGIN RETURN QUERY EXECUTE 'TABLE ' || chr(119); END$$
      """,
    ])
  func displacedFunction(change: String) throws {
    try expectRead(of: "f()", after: change, "INSERT INTO w VALUES (1)")
  }

  /// Writes a row while a change is committed and unanswered, and reads it on a node that lacks the change.
  private func expectRead(of name: String, after change: String, _ write: String) throws {
    let cluster = try begin()
    let leader = try #require(try cluster.servingNodes()[.catalog])
    let late = leader % 3 + 1
    let other = late % 3 + 1
    let definer = try OpenSession(on: leader, of: cluster)
    let reader = try OpenSession(on: late, of: cluster)
    let block = #"{"cloud": "sim", "region": "r", "zone": "z\#(late)", "min_num_replicas": 1}"#
    for sql in [
      #"CREATE TABLESPACE z WITH (replica_placement = '{"num_replicas": 1, "placement_blocks": [\#(block)]}')"#,
      "CREATE TABLE t (k int8) PARTITION BY LIST (k)", "CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1) TABLESPACE z",
      "CREATE SCHEMA early; CREATE TABLE x (k int8); CREATE VIEW w AS TABLE x",
      "CREATE VIEW v AS TABLE t; CREATE VIEW early.x AS TABLE t",
      "CREATE FUNCTION f() RETURNS SETOF int8 LANGUAGE sql STABLE AS 'TABLE t'",
      "CREATE FUNCTION has(int) RETURNS bool LANGUAGE sql STABLE AS 'SELECT $1 IN (TABLE w)'",
      change.contains("###") ? "CREATE OPERATOR ### (RIGHTARG = int, FUNCTION = has)" : "SELECT",
      "BEGIN; \(change)",
    ] { try definer.run(sql) }
    let writer = try OpenSession(on: other, of: cluster)
    for session in [reader, writer] { try session.run("SET search_path = early, public") }
    cluster.world.network.partition([[leader, other], [late]])
    _ = try definer.start("COMMIT")
    let catalog = try #require(cluster.registry.core(of: other)).catalog
    try #require(cluster.world.run(until: { catalog.current.pending.isEmpty }, limitNanoseconds: 1_000_000_000) == true)
    let error = #expect(throws: SQLError.self) { try writer.run("SET LOCAL lock_timeout = 50; \(write)") }
    #expect(error?.state == .lockNotAvailable)
    try writer.run(write)
    let count = try reader.start("SELECT count(*) FROM \(name)")
    cluster.advance(seconds: 1)
    cluster.world.network.heal()
    #expect(try count() == "1")
  }

  @Test("still does what needs no catalog, and says what it knows of the cluster")
  func views() throws {
    let cluster = try begin()
    cluster.world.network.partition([[1, 2], [3]])
    cluster.world.advance(nanoseconds: 5_000_000_000)
    for sql in ["SELECT 1", "SET work_mem = '1MB'", "BEGIN", "SELECT node, is_live FROM sys.nodes", "SHOW search_path"]
    {
      #expect(try outcome(of: sql, on: 3, cluster) == nil, "\(sql)")
    }
    // A lease is not held by whom no majority answers, either.
    #expect(try outcome(of: "SELECT relname FROM pg_class", on: 3, cluster)?.state == .cannotConnectNow)
  }

  @Test("costs a change no more than its lease, and the next one nothing")
  func waiting() throws {
    let cluster = try begin()
    cluster.world.network.partition([[1, 2], [3]])
    cluster.world.advance(nanoseconds: 10_000_000_000)
    let start = cluster.world.nowNanoseconds
    _ = try cluster.run(on: 1) { try await $0.run("CREATE TABLE t (k int8 PRIMARY KEY)", timeout: "20s") }
    #expect(cluster.world.nowNanoseconds - start < 1_000_000_000)
  }

  private func begin() throws -> SimulatedCluster {
    let cluster = SimulatedCluster(seed: 7)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    let cores = cluster.members.compactMap { cluster.registry.core(of: $0) }
    #expect(cluster.world.run(until: { cores.allSatisfy(\.gateway.catalogIsCurrent) }, limitNanoseconds: 5_000_000_000))
    return cluster
  }

  /// What a statement ends with; nil where it succeeds.
  private func outcome(of sql: String, on node: Int, _ cluster: SimulatedCluster) throws -> SQLError? {
    try cluster.run(on: node) { core in
      do {
        _ = try await core.run(sql, timeout: "20s")
        return nil
      } catch let error as SQLError {
        return error
      }
    }
  }
}
