import Simulation
import Tablet
import Testing
import Values

@Suite("The locks of referenced keys that a gateway takes")
struct PinnedKeyTests {
  private let cluster: SimulatedCluster
  private let sessions: [OpenSession]

  /// Each node has inserted a child, and so knows who leads the tenant's tablets.
  init() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1) { $0 = TabletSettings() }
    self.cluster = cluster
    cluster.world.faults.set("run a statement at its gateway", probability: 1)
    sessions = try cluster.members.map { try OpenSession(on: $0, of: cluster) }
    for sql in [
      "CREATE TABLE parent (tenant int, id int, PRIMARY KEY (tenant, id))",
      """
      CREATE TABLE child (tenant int, id int, a int, b int, PRIMARY KEY (tenant, id),
        FOREIGN KEY (tenant, a) REFERENCES parent, FOREIGN KEY (tenant, b) REFERENCES parent)
      """,
      "SELECT create_distributed_table('parent', 'tenant'), create_distributed_table('child', 'tenant')",
      "INSERT INTO parent SELECT 1, generate_series(1, 20)",
      "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'",
      "CREATE TRIGGER f AFTER INSERT ON child FOR EACH ROW EXECUTE FUNCTION f()",
    ] { try sessions[0].run(sql) }
    try watch.settle()
    for (number, session) in sessions.enumerated() { try session.run("INSERT INTO child VALUES (1, \(number), 1, 2)") }
  }

  @Test("hold a key that is there, and miss one that is not")
  func holds() throws {
    for (number, session) in sessions.enumerated() {
      let error = #expect(throws: SQLError.self) { try session.run("INSERT INTO child VALUES (1, 10, 1, 99)") }
      #expect(error?.state == .foreignKeyViolation)
      try session.run("BEGIN; INSERT INTO child VALUES (1, \(10 + number * 10), 3, \(4 + number))")
      let other = sessions[(number + 1) % sessions.count]
      let refusal = #expect(throws: SQLError.self) {
        try other.run("SELECT id FROM parent WHERE tenant = 1 AND id = \(4 + number) FOR UPDATE NOWAIT")
      }
      #expect(refusal?.state == .lockNotAvailable)
      try session.run("ROLLBACK")
    }
  }

  @Test("wait in the order of the foreign keys")
  func waits() throws {
    for (number, session) in sessions.enumerated() {
      let (other, key) = (sessions[(number + 1) % sessions.count], 10 + 2 * number)
      try other.run("BEGIN; DELETE FROM parent WHERE tenant = 1 AND id = \(key)")
      let waiting = try session.start("INSERT INTO child VALUES (1, 10, \(key), \(key + 1))")
      cluster.advance(seconds: 1)
      try other.run("SELECT id FROM parent WHERE tenant = 1 AND id = \(key + 1) FOR UPDATE NOWAIT; COMMIT")
      let error = #expect(throws: SQLError.self) { try waiting() }
      #expect(error?.state == .foreignKeyViolation)
    }
    #expect(try sessions[0].run("SELECT count(*) FROM child") == "3")
  }
}
