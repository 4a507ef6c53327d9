import Keys
import Node
import Runtime
import Schema
import Simulation
import Testing
import Values

@Suite("An index of an empty table")
struct EmptyTableIndexTests {
  private let cluster: SimulatedCluster

  init() throws { cluster = try SimulatedCluster.withTable(seed: 5).0 }

  @discardableResult
  private func run(_ sql: String, on node: Int = 1) throws -> [Row] {
    try cluster.run(on: node) { try await $0.run(sql, timeout: "9s") }
  }

  @Test("takes one write to the catalog, as CREATE TABLE, TRUNCATE and DROP do")
  func oneWrite() throws {
    try run("CREATE TABLE first (k int)")
    for sql in [
      "CREATE TABLE e (k int PRIMARY KEY, v int)", "CREATE UNIQUE INDEX ON e (v)", "TRUNCATE e", "DROP TABLE e",
    ] {
      let before = try cluster.run(on: 1) { $0.catalog.current.version }
      try run(sql)
      #expect(try cluster.run(on: 1) { $0.catalog.current.version } == before + 1, "\(sql)")
    }
  }

  @Test("has the entry of a row that comes at any moment")
  func besideInsert() throws {
    for round in 0..<60 {
      try run("CREATE TABLE e\(round) (k int PRIMARY KEY, v int)")
      try cluster.run(on: 1 + round % 3) { core in
        async let inserted = Self.run("INSERT INTO e\(round) VALUES (1, 7)", after: 3_000_000, at: core)
        _ = try await Self.run("CREATE INDEX ON e\(round) (v)", after: UInt64(round) * 100_000, at: core)
        _ = try await inserted
      }
      #expect(try run("SELECT v FROM e\(round) WHERE v = 7").count == 1, "round \(round)")
    }
    #expect(cluster.world.faults.probeCount("a row came just before the fence of an empty table") > 0)
  }

  private static func run(_ sql: String, after nanoseconds: UInt64, at core: NodeCore) async throws -> [Row] {
    await core.runtime.loops[0].sleep(nanoseconds: nanoseconds)
    return try await core.run(sql, timeout: "9s")
  }

  @Test("leaves no fence behind where its statement is cancelled")
  func cancelled() throws {
    cluster.world.faults.set("a gateway pauses between a fence and its index", probability: 0.999)
    #expect(throws: (any Error).self) { try run("SET statement_timeout = 100; COMMIT; CREATE INDEX ON t (v)") }
    try run("INSERT INTO t VALUES (1, 7)", on: 2)
    #expect(cluster.world.faults.probeCount("a leader asks to lift a fence") == 0)
  }

  @Test("leaves the table writable where its gateway dies behind the fence")
  func abandoned() throws {
    cluster.world.faults.set("a gateway dies between a fence and its index", probability: 0.999)
    #expect(throws: (any Error).self) { try run("CREATE INDEX ON t (v)") }
    // The block lasts longer than a change of the table waits for its writers.
    try run("BEGIN; INSERT INTO t VALUES (1, 7); SELECT pg_sleep(6); COMMIT", on: 2)
    #expect(try run("SELECT FROM t WHERE v = 7").count == 1)
  }
}
