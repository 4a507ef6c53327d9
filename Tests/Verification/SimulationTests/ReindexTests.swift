import Executor
import Keys
import Node
import Operations
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("REINDEX")
struct ReindexTests {
  @Test("repairs an index that lacks an entry, in each of its forms")
  func repair() throws {
    let cluster = SimulatedCluster(seed: 5)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let session = try OpenSession(on: 1, of: cluster)
    try session.run(
      """
      CREATE TABLE t (k int PRIMARY KEY, v int NOT NULL); CREATE INDEX t_v ON t (v) SPLIT AT VALUES ((5));
      INSERT INTO t SELECT k, k FROM generate_series(1, 9) k
      """)
    let findings = "SELECT cardinality(apus_check('t'))::int8"
    for repair in [
      "REINDEX INDEX t_v", "BEGIN; REINDEX TABLE t; COMMIT", "BEGIN READ ONLY; REINDEX TABLE t; COMMIT",
      "REINDEX SCHEMA public", "REINDEX DATABASE apus",
    ] {
      let tabletCount = try cluster.run(on: 1) { core in
        let catalog = core.gateway.catalog
        let index = try #require(catalog.relation(schema: "public", name: "t_v"))
        let entry = try index.documentKey(keyValues: [.int4(7), .int4(7)])
        let damage = TableMutation(
          table: index.id, schemaVersion: index.version, mutation: .delete(.points([entry]), filter: nil),
          returning: nil)
        let transaction = core.gateway.begin(TransactionOptions())
        _ = try await transaction.write(damage, deadline: nil)
        try await transaction.commit(deadline: nil)
        return catalog.parts(of: index).count
      }
      #expect(tabletCount == 2, "before \(repair)")
      #expect(try session.run(findings) == "1", "before \(repair)")
      try session.run(repair)
      #expect(try session.run(findings) == "0", "after \(repair)")
    }
  }

  private static let tables = """
    CREATE TABLE parent (k int PRIMARY KEY, code int UNIQUE, v int); CREATE INDEX ON parent (v);
    CREATE TABLE child (code int REFERENCES parent (code)); INSERT INTO parent VALUES (0, 0, 0)
    """

  @Test(
    "makes no writer fail, in whatever order it uses the tables of a foreign key",
    arguments: ["REINDEX INDEX parent_code_key", "BEGIN; REINDEX TABLE parent; COMMIT"])
  func besideWriters(statement: String) throws {
    let cluster = SimulatedCluster(seed: 6)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let session = try OpenSession(on: 1, of: cluster)
    try session.run(Self.tables)
    var writers: [() throws -> String] = []
    for number in 1...4 {
      let transactions = (0..<90).map { round -> String in
        let key = 100 * number + round
        let steps = ["INSERT INTO parent VALUES (\(key), \(key))", "INSERT INTO child VALUES (NULL)"]
        return "BEGIN; \(steps[number % 2]); SELECT FROM pg_sleep(0.0\(number + 4)); \(steps[1 - number % 2]); COMMIT;"
      }
      writers.append(try OpenSession(on: 1 + number % 3, of: cluster).start(transactions.joined()))
    }
    try session.run(statement)
    #expect(try session.run("SELECT (count(*) < 360)::int::int8 FROM child") == "1", "it has not outwaited the writers")
    for writer in writers { _ = try writer() }
    #expect(try session.run("SELECT count(*), cardinality(apus_check('parent'))::int8 FROM child") == "360 0")
  }

  @Test("succeeds beside another one", arguments: ["REINDEX INDEX parent_code_key", "REINDEX TABLE parent"])
  func simultaneous(statement: String) throws {
    let cluster = SimulatedCluster(seed: 7)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let sessions = try (1...3).map { try OpenSession(on: $0, of: cluster) }
    try sessions[0].run(Self.tables)
    let running = try sessions.map { try $0.start(statement) }
    for finish in running { _ = try finish() }
    let names =
      "SELECT count(*), count(*) FILTER (WHERE indexname ~ 'ccnew') FROM pg_indexes WHERE tablename = 'parent'"
    #expect(try sessions[0].run(names) == "3 0")
  }
}
