import Foundation
import PostgresClient
import Testing

extension ClusterTests {
  /// What needs several sessions or databases. The script `large_objects` compares the rest with PostgreSQL.
  @Suite("Large objects")
  struct LargeObjectTests {
    private func withSessions(_ body: (PostgresConnection, PostgresConnection) throws -> Void) throws {
      let targets = try SharedCluster.running().targets
      let admin = try PostgresConnection(targets[0])
      try admin.execute("CREATE DATABASE with_objects")
      defer { _ = try? admin.execute("DROP DATABASE with_objects WITH (FORCE)") }
      try body(try session(of: "with_objects", at: 0), try session(of: "with_objects", at: targets.count - 1))
    }

    private func session(of database: String, at node: Int) throws -> PostgresConnection {
      var target = try SharedCluster.running().targets[node]
      target.parameters["dbname"] = database
      return try PostgresConnection(target)
    }

    private func text(_ bytes: String, in session: PostgresConnection) throws -> String? {
      try session.execute("SELECT encode(\(bytes), 'escape')").rows[0][0]
    }

    @Test("are read as they were at lo_open, unless the descriptor may write")
    func snapshots() throws {
      try withSessions { reader, writer in
        try writer.execute("SELECT lo_from_bytea(1, 'old')")
        try reader.execute("BEGIN; SELECT lo_open(1, 262144), lo_open(1, 393216)")
        try writer.execute("SELECT lo_put(1, 0, 'newer')")
        #expect(try text("loread(1, 9)", in: reader) == "newer")
        try writer.execute("SELECT lo_unlink(1)")
        #expect(try text("loread(0, 9)", in: reader) == "old")
      }
    }

    @Test("keep the bytes of a writer that another one has waited for")
    func writers() throws {
      try withSessions { first, second in
        try first.execute("SELECT lo_from_bytea(1, '....')")
        try first.execute("BEGIN; SELECT lo_put(1, 3, 'aaa')")
        try second.send("SELECT lo_put(1, 0, 'b')")
        try Wait.until("the second writer waits") {
          try first.execute("SELECT 1 FROM pg_locks WHERE NOT granted").rows.count > 0
        }
        try first.execute("COMMIT")
        _ = try second.lastResult(nil)
        #expect(try text("lo_get(1)", in: first) == "b..aaa")
      }
    }

    @Test("are in a branch, and keep their roles from being dropped")
    func branches() throws {
      try withSessions { origin, _ in
        try origin.execute("CREATE ROLE keeps_objects")
        try origin.execute("SELECT lo_from_bytea(1, 'kept'); ALTER LARGE OBJECT 1 OWNER TO keeps_objects")
        let admin = try session(of: "apus", at: 0)
        try admin.execute("CREATE DATABASE copied_objects TEMPLATE with_objects")
        defer {
          _ = try? admin.execute("DROP DATABASE copied_objects WITH (FORCE)")
          _ = try? admin.execute("DROP ROLE keeps_objects")
        }
        try origin.execute("DROP OWNED BY keeps_objects")
        let error = #expect(throws: PostgresError.self) { try origin.execute("DROP ROLE keeps_objects") }
        #expect(error?.sqlState == "2BP01")
        let branch = try session(of: "copied_objects", at: 0)
        #expect(try text("lo_get(1)", in: branch) == "kept")
        #expect(try branch.execute("SELECT lomowner::regrole FROM pg_largeobject_metadata").rows == [["keeps_objects"]])
        try branch.execute("SELECT lo_create(0)")
      }
    }
  }
}
