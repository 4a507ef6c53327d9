import Simulation
import Tablet
import Testing
import Values

@Suite("Queries over many tablets")
struct ManyTabletQueryTests {
  private let cluster: SimulatedCluster
  private let session: OpenSession

  init() throws {
    // This seed reads batches of the usual size.
    (cluster, _) = try SimulatedCluster.withTable(seed: 6) { $0 = TabletSettings() }
    session = try OpenSession(on: 1, of: cluster)
    for sql in [
      "CREATE TABLE jobs (id int, rank int, kind int, PRIMARY KEY (id HASH)) SPLIT INTO 16 TABLETS",
      "CREATE TABLE steps (job int REFERENCES jobs ON DELETE CASCADE, n int, PRIMARY KEY (job HASH, n)) SPLIT INTO 16 TABLETS",
      "CREATE INDEX ON jobs (rank)",
      "INSERT INTO jobs SELECT g, g, g % 10 FROM generate_series(1, 200) g",
      "INSERT INTO steps SELECT id, generate_series(1, 3) FROM jobs",
    ] { try session.run(sql) }
  }

  @Test("take fewer round trips than they have tablets")
  func roundTrips() throws {
    for sql in [
      "SELECT (SELECT n FROM steps WHERE job = id ORDER BY n DESC LIMIT 1) FROM jobs",
      "SELECT id FROM jobs WHERE id < 60 ORDER BY id FOR UPDATE",
      "SELECT id FROM jobs WHERE kind = 0 ORDER BY rank LIMIT 7 FOR UPDATE SKIP LOCKED",
      "DELETE FROM jobs WHERE id < 9",
    ] {
      let plan = try session.run("EXPLAIN ANALYZE \(sql)")
      let total = plan.split(separator: "Storage Round Trips: ").last.flatMap { Int($0.prefix(while: \.isNumber)) }
      #expect(total ?? .max < 16, "\(plan)")
    }
  }

  @Test("keep their order where only some tablets fit into one answer")
  func order() throws {
    try session.run("CREATE TABLE line (id int PRIMARY KEY) SPLIT AT VALUES ((5), (9), (5000), (5004), (5008))")
    try session.run("INSERT INTO line SELECT generate_series(1, 5012)")
    for (direction, series) in [("ASC", "1, 5012"), ("DESC", "5012, 1, -1")] {
      let same = "ARRAY(SELECT id FROM line ORDER BY id \(direction)) = ARRAY(SELECT generate_series(\(series)))"
      #expect(try session.run("SELECT (\(same))::int::bigint") == "1")
    }
  }
}
