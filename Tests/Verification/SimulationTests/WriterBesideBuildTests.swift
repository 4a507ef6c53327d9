import Node
import Simulation
import Testing
import Values

@Suite("A transaction that begins to write while CREATE INDEX waits for an earlier one")
struct WriterBesideBuildTests {
  private let cluster: SimulatedCluster
  private let writer: OpenSession
  private let build: () throws -> String

  /// Ends once the index exists, and its build waits for the writer.
  init() throws {
    cluster = try SimulatedCluster.withTable(seed: 7).0
    let earlier = try OpenSession(on: 1, of: cluster)
    writer = try OpenSession(on: 1, of: cluster)
    try earlier.run("CREATE TABLE indexed (k int PRIMARY KEY, v int); INSERT INTO indexed VALUES (1, 1)")
    try earlier.run("BEGIN; INSERT INTO indexed VALUES (2, 2)")
    build = try OpenSession(on: 1, of: cluster).start("CREATE INDEX unfinished ON indexed (v)")
    cluster.world.advance(nanoseconds: 500_000_000)
    try writer.run("BEGIN; INSERT INTO indexed VALUES (3, 3)")
    try earlier.run("COMMIT")
    cluster.advance(seconds: 1)
  }

  @Test("ends the build if it changes the type of the column")
  func rewriteBesideBuild() throws {
    try writer.run("ALTER TABLE indexed ALTER v TYPE text; COMMIT")
    let error = #expect(throws: SQLError.self) { try build() }
    #expect(error?.state.code == "42704")
  }

  @Test("can commit more than four seconds later only by a replay", arguments: [true, false])
  func longWriterBesideBuild(replays: Bool) throws {
    cluster.advance(seconds: 5)
    if replays {
      try writer.run("COMMIT")
    } else {
      let error = #expect(throws: SQLError.self) { try writer.run("SET apus.replay = off; COMMIT") }
      #expect(error?.state == .serializationFailure)
    }
    _ = try build()
    #expect(
      try writer.run("SELECT count(*), cardinality(apus_check('indexed'))::int8 FROM indexed")
        == (replays ? "3 0" : "2 0"))
  }
}
