import LiveWorkloads
import PostgresClient
import Testing

@Suite("Transactions whose leader is killed, on real processes")
struct LostLeaderTests {
  /// Each has a row of its own, and has to commit what it has read back.
  private static let writes = [
    "UPDATE notes SET body = uuidv7() WHERE id = 0", "UPDATE notes SET body = clock_timestamp() WHERE id = 1",
    "UPDATE notes SET body = (SELECT gen_random_uuid() FROM notes WHERE id = 2) WHERE id = 2",
    "UPDATE notes SET body = listing() WHERE id = 3 RETURNING body",
    "UPDATE notes SET body = coalesce(current_setting('my.name', true), 'none') WHERE id = 4; SET LOCAL my.name = 'a'",
  ]

  @Test("repeat their values, probe for a repeated key, and lose no step of a definition")
  func replays() throws {
    let cluster = try SharedCluster.scratch("replays")
    try cluster.start()
    defer { _ = try? cluster.destroy() }
    let first = try PostgresConnection(cluster.targets[0])
    try first.execute(
      """
      CREATE TABLE notes (id int PRIMARY KEY, body text); INSERT INTO notes SELECT generate_series(0, 4);
      CREATE TABLE carts (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), side text);
      CREATE FUNCTION listing() RETURNS text LANGUAGE plpgsql AS 'DECLARE c refcursor; BEGIN OPEN c FOR SELECT 1; RETURN c; END';
      CREATE FUNCTION gate() RETURNS int LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock_shared(7); RETURN 1; END'
      """)
    let found = try first.execute("SELECT leader FROM sys.tablets WHERE table_name = 'notes'").rows[0][0]
    let leader = try #require(found.flatMap { Int($0) })
    let gateway = leader % 3 + 1
    for (name, node) in [("lost", leader), ("kept", gateway)] {
      let zone = ["a", "b", "c"][node - 1]
      let block = #"{"cloud": "local", "region": "local", "zone": "\#(zone)", "min_num_replicas": 1}"#
      try first.execute(
        #"CREATE TABLESPACE \#(name) WITH (replica_placement = '{"num_replicas": 1, "placement_blocks": [\#(block)]}')"#
      )
    }
    try first.execute(#"ALTER TABLE carts SET (placement = '{"by": "side", "lost": ["l"], "otherwise": "kept"}')"#)

    func connect() throws -> PostgresConnection { try PostgresConnection(cluster.targets[gateway - 1]) }
    let (other, shopper, maker) = (try connect(), try connect(), try connect())
    let writers = try Self.writes.map { _ in try connect() }
    let shown = try writers.indices.map { id in
      try writers[id].execute("BEGIN; \(Self.writes[id]); SELECT body FROM notes WHERE id = \(id)").rows[0]
    }
    let key = try shopper.execute("BEGIN; INSERT INTO carts (side) VALUES ('l') RETURNING id").rows[0][0]
    try other.execute("SELECT pg_advisory_lock(7)")
    try maker.send("CREATE TABLE made AS SELECT gate() FROM generate_series(1, 2)")
    try Wait.until("the new table's query waits") {
      try !other.execute("SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted").rows.isEmpty
    }

    try cluster.node(leader, "kill")
    try cluster.node(leader, "start")
    try other.execute("INSERT INTO carts VALUES ($1, 'k')", [key])
    try other.execute("SELECT pg_advisory_unlock(7)")

    do throws(PostgresError) { _ = try maker.lastResult(nil) } catch { #expect(error.sqlState == "40001") }
    #expect(#expect(throws: PostgresError.self) { try shopper.execute("COMMIT") }?.sqlState == "40001")
    for (writer, sql) in zip(writers, Self.writes) {
      #expect(throws: Never.self, "\(sql)") { try writer.execute("COMMIT") }
    }
    #expect(try other.execute("SELECT body FROM notes ORDER BY id").rows == shown)
  }
}
