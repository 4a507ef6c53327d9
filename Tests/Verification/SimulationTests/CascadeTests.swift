import Simulation
import Testing
import Values

@Suite("Referential actions")
struct CascadeTests {
  @Test("follow a chain of any length", arguments: [true, false], ["READ COMMITTED", "REPEATABLE READ"])
  func chain(hasIndex: Bool, level: String) throws {
    let session = try OpenSession(on: 1, of: try SimulatedCluster.withTable(seed: 2).0)
    try session.run("CREATE TABLE replies (id bigint PRIMARY KEY, parent bigint REFERENCES replies ON DELETE CASCADE)")
    if hasIndex { try session.run("CREATE INDEX ON replies (parent)") }
    try session.run("INSERT INTO replies SELECT n, nullif(n - 1, 0) FROM generate_series(1, 300) n")
    try session.run("BEGIN ISOLATION LEVEL \(level); DELETE FROM replies WHERE id = 3; COMMIT")
    #expect(try session.run("SELECT id FROM replies ORDER BY id") == "1 2")
  }
}
