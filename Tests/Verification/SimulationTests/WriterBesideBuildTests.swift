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

  @Test("can commit much later, as can one that begins during each further step", arguments: [0, 2])
  func longWriterBesideBuild(furtherCount: Int) throws {
    let others = try (0..<furtherCount).map {
      try OpenSession(on: 2 + $0, of: cluster).start("CREATE INDEX other\($0) ON indexed (v, k)")
    }
    var open = writer
    for key in 4..<8 {
      cluster.advance(seconds: 12)
      let next = try OpenSession(on: 1 + key % 3, of: cluster)
      try next.run("BEGIN ISOLATION LEVEL REPEATABLE READ; INSERT INTO indexed VALUES (\(key), \(key))")
      try open.run("SET apus.replay = off; UPDATE indexed SET v = -v WHERE k = \(key - 1); COMMIT")
      open = next
    }
    try open.run("COMMIT")
    for build in others + [build] { _ = try build() }
    #expect(try writer.run("SELECT count(*), cardinality(apus_check('indexed'))::int8 FROM indexed") == "7 0")
  }
}
