import Simulation
import Testing
import Values

/// No replay hides a deadlock here.
@Suite("A block that comes later than a migration of two tables")
struct MigrationQueueTests {
  private let cluster: SimulatedCluster
  private let migration: OpenSession
  private let earlier: OpenSession
  private let later: OpenSession

  init() throws {
    cluster = try SimulatedCluster.withTable(seed: 7).0
    migration = try OpenSession(on: 1, of: cluster, connection: 1)
    earlier = try OpenSession(on: 2, of: cluster, connection: 1)
    later = try OpenSession(on: 3, of: cluster, connection: 1)
    for table in ["a", "b", "c"] {
      try migration.run("CREATE TABLE \(table) (k int8 PRIMARY KEY, v int8); INSERT INTO \(table) VALUES (1, 1)")
    }
    for session in [earlier, later] { try session.run("SET apus.replay = off") }
  }

  /// Lets it run until it has ended or waits.
  private func start(_ sql: String, in session: OpenSession) throws -> () throws -> String {
    defer { cluster.advance(seconds: 1) }
    return try session.start(sql)
  }

  @Test("writes behind it, while it waits for a reader")
  func writer() throws {
    try earlier.run("BEGIN; SELECT v FROM b")
    let altered = try start("BEGIN; ALTER TABLE a ADD w int; ALTER TABLE b ADD w int; COMMIT", in: migration)
    let written = try start("BEGIN; UPDATE b SET v = 2; UPDATE a SET v = 2; COMMIT", in: later)
    try earlier.run("UPDATE b SET v = v + 10; COMMIT")
    _ = try altered() + written()
    #expect(try earlier.run("SELECT a.v, b.v FROM a, b") == "2 2")
  }

  @Test("stays behind it while the migration's node pauses")
  func pausedClaimant() throws {
    try earlier.run("BEGIN; UPDATE a SET v = 10")
    let altered = try start("BEGIN; ALTER TABLE a ADD w int; UPDATE a SET w = v; COMMIT", in: migration)
    let written = try start("BEGIN; INSERT INTO a VALUES (2, 2)", in: later)
    cluster.world.pause(1)
    cluster.advance(seconds: 1)
    cluster.world.resume(1)
    try earlier.run("COMMIT")
    _ = try altered() + written()
    try later.run("COMMIT")
    #expect(try earlier.run("SELECT sum(v), sum(w) FROM a") == "12 10")
  }

  @Test(
    "commits what follows from an index that is dropped, unless its table has changed",
    arguments: ["b": "", "a": "40001"])
  func droppedIndex(changed: String, state: String) throws {
    try migration.run("CREATE INDEX by_v ON a (v)")
    try migration.run("BEGIN; DROP INDEX by_v")
    try later.run("SET enable_seqscan = off; BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT k FROM a WHERE v = 1")
    let written = try start("UPDATE c SET v = 2", in: later)
    try migration.run("COMMIT")
    _ = try written()
    try earlier.run("INSERT INTO \(changed) VALUES (2, 1)")
    var found = ""
    do { try later.run("COMMIT") } catch let error as SQLError { found = error.state.code }
    #expect(found == state)
  }

  @Test("writes the table whose index it has dropped meanwhile")
  func writerOfDroppedIndex() throws {
    try migration.run("CREATE INDEX by_v ON a (v)")
    try migration.run("BEGIN; DROP INDEX by_v")
    try later.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT v FROM a")
    let written = try start("UPDATE a SET v = 2; COMMIT", in: later)
    try migration.run("COMMIT")
    _ = try written()
    #expect(try earlier.run("SELECT v FROM a") == "2")
  }

  @Test(
    "reads its table at once, and then writes no other one before it",
    arguments: ["ALTER TABLE a ADD w int", "DROP INDEX by_v", "ALTER TABLE c DROP CONSTRAINT to_a"])
  func reader(change: String) throws {
    try migration.run("CREATE INDEX by_v ON a (v); ALTER TABLE c ADD CONSTRAINT to_a FOREIGN KEY (k) REFERENCES a")
    try migration.run("BEGIN; \(change)")
    #expect(try later.run("BEGIN; SELECT v FROM a") == "1")
    let written = try start("UPDATE b SET v = 2; UPDATE a SET v = 2; COMMIT", in: later)
    try migration.run("ALTER TABLE b ADD w int; COMMIT")
    _ = try written()
    #expect(try earlier.run("SELECT a.v, b.v FROM a, b") == "2 2")
  }

  @Test("writes what follows from the migration's rows", arguments: ["BEGIN; %; COMMIT", "%"])
  func copier(form: String) throws {
    try migration.run("BEGIN; LOCK a; UPDATE a SET v = 10")
    let copied = try start(form.replacing("%", with: "UPDATE b SET v = (SELECT v FROM a) + 1"), in: later)
    try migration.run("UPDATE b SET v = 5; COMMIT")
    _ = try copied()
    #expect(try earlier.run("SELECT v FROM b") == "11")
    try migration.run("SET lock_timeout = '1s'; DROP TABLE a")
  }

  @Test("does not queue behind a change that lets queries go on in PostgreSQL")
  func weakerLock() throws {
    try migration.run("BEGIN; CREATE INDEX ON a (v)")
    try later.run("SET lock_timeout = '1s'; BEGIN; SELECT v FROM a; UPDATE b SET v = 2; COMMIT")
    #expect(try earlier.run("SELECT v FROM b") == "2")
  }

  @Test("queues behind the migration that has waited for it until a rollback to a savepoint")
  func releasedTable() throws {
    try earlier.run("BEGIN; INSERT INTO a VALUES (2, 2)")
    try later.run("BEGIN; SAVEPOINT s; UPDATE a SET v = 5")
    let altered = try start("BEGIN; ALTER TABLE a ADD CHECK (v > 0); COMMIT", in: migration)
    let written = try start("ROLLBACK TO s; UPDATE a SET v = v + 1; COMMIT", in: later)
    try earlier.run("COMMIT")
    _ = try altered() + written()
    #expect(try earlier.run("SELECT v FROM a WHERE k = 1") == "2")
  }

  @Test("leaves the queue where the migration waits for it through another block")
  func softDeadlock() throws {
    try earlier.run("BEGIN; SELECT v FROM a")
    try later.run("BEGIN; UPDATE c SET v = 2")
    let altered = try start("BEGIN; ALTER TABLE a ADD w int; COMMIT", in: migration)
    let queued = try start("UPDATE a SET v = 2; COMMIT", in: later)
    try earlier.run("UPDATE c SET v = v + 10; COMMIT")
    _ = try queued() + altered()
    #expect(try earlier.run("SELECT a.v, c.v, count(w) FROM a, c GROUP BY 1, 2") == "2 12 0")
  }
}
