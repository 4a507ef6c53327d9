import Simulation
import Testing
import Values

@Suite("A cursor with FOR UPDATE")
struct LockingCursorTests {
  private let session: OpenSession
  private let other: OpenSession

  init() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    session = try OpenSession(on: 1, of: cluster)
    other = try OpenSession(on: 2, of: cluster)
    for sql in [
      "CREATE TABLE stock (id bigint PRIMARY KEY, n bigint)", "INSERT INTO stock VALUES (1, 0), (2, 0), (3, 0)",
      "SET apus.replay = off", "BEGIN",
      "DECLARE c CURSOR FOR SELECT * FROM stock ORDER BY id FOR UPDATE", "FETCH c",
      "UPDATE stock SET n = 1 WHERE id = 1",
    ] { try session.run(sql) }
  }

  @Test("does not skip a row that has got another key")
  func movedRow() throws {
    try other.run("UPDATE stock SET id = 9 WHERE id = 2")
    let error = #expect(throws: SQLError.self) { try session.run("FETCH c") }
    #expect(error?.state == .serializationFailure)
  }

  @Test("yields no row that has changed since a rollback freed its lock")
  func lostLocks() throws {
    for sql in ["SAVEPOINT s", "CREATE TABLE notes (id int)", "ROLLBACK TO s"] { try session.run(sql) }
    try other.run("UPDATE stock SET n = 100 WHERE id = 2")
    try session.run("INSERT INTO stock VALUES (4, 0)")
    let error = #expect(throws: SQLError.self) { try session.run("FETCH c") }
    #expect(error?.state == .serializationFailure)
  }

  @Test("locks its rows again after a rollback has freed them")
  func restoredLocks() throws {
    for sql in ["SAVEPOINT s", "CREATE TABLE notes (id int)", "ROLLBACK TO s", "FETCH c"] { try session.run(sql) }
    let error = #expect(throws: SQLError.self) { try other.run("SELECT FROM stock WHERE id = 2 FOR UPDATE NOWAIT") }
    #expect(error?.state == .lockNotAvailable)
  }
}
