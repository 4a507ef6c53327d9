import PostgresClient
import Testing

extension ClusterTests {
  @Suite("A read of the past needs its rights both then and now")
  final class PastRightsTests {
    private let target: PostgresConnection.Target
    private let admin: PostgresConnection

    private static let secured =
      "ALTER TABLE pr.t ENABLE ROW LEVEL SECURITY; GRANT SELECT ON pr.t, pr.members TO pr_ann"

    init() throws {
      target = try SharedCluster.running().targets[0]
      admin = try PostgresConnection(target)
      try admin.execute(
        """
        CREATE USER pr_ann; CREATE ROLE pr_group; CREATE SCHEMA pr; GRANT USAGE ON SCHEMA pr TO PUBLIC;
        CREATE TABLE pr.t (id int, secret text); INSERT INTO pr.t VALUES (1, 'hidden'); CREATE TABLE pr.members (id int)
        """)
    }

    deinit {
      for sql in [
        "DROP SCHEMA pr CASCADE", "DROP DATABASE IF EXISTS pr_shop WITH (FORCE)", "DROP OWNED BY pr_ann",
        "DROP ROLE pr_ann, pr_group",
      ] { _ = try? admin.execute(sql) }
    }

    private func connect(_ user: String = "pr_ann", database: String = "apus") throws -> PostgresConnection {
      var own = target
      own.user = user
      own.database = database
      return try PostgresConnection(own)
    }

    /// The time of a snapshot, which has all that is committed and nothing later.
    private func moment() throws -> String {
      try #require(try admin.execute("SELECT pg_export_snapshot()").rows[0][0])
    }

    /// - Returns: the values of the rows, or the code of the error.
    private func answer(to sql: String, in session: PostgresConnection) throws -> String {
      do throws(PostgresError) { return try session.execute(sql).rows.joined().compactMap(\.self).joined() } catch {
        try session.execute("ROLLBACK")
        return error.sqlState ?? "\(error)"
      }
    }

    /// What holds at first, what opens the rows later, the query, and its answer as of the time between.
    static let openings = [
      [
        "\(secured); CREATE POLICY p ON pr.t USING (id IN (TABLE pr.members))", "INSERT INTO pr.members VALUES (1)",
        "SELECT secret FROM pr.t", "",
      ],
      [secured, "ALTER TABLE pr.t DISABLE ROW LEVEL SECURITY", "SELECT secret FROM pr.t", ""],
      [
        "\(secured); CREATE POLICY p ON pr.t USING (id = 2)", "ALTER POLICY p ON pr.t USING (id = 1)",
        "SELECT secret FROM pr.t", "",
      ],
      [
        """
        \(secured); CREATE FUNCTION pr.inner_test() RETURNS bool LANGUAGE sql AS 'SELECT false';
        CREATE FUNCTION pr.test() RETURNS bool LANGUAGE sql AS 'SELECT pr.inner_test()';
        CREATE POLICY p ON pr.t USING (pr.test())
        """, "CREATE OR REPLACE FUNCTION pr.inner_test() RETURNS bool LANGUAGE sql AS 'SELECT true'",
        "SELECT secret FROM pr.t", "42501",
      ],
      [
        "CREATE VIEW pr.v AS SELECT secret FROM pr.t WHERE false; GRANT SELECT ON pr.v TO pr_ann",
        "CREATE OR REPLACE VIEW pr.v AS SELECT secret FROM pr.t", "SELECT secret FROM pr.v", "42501",
      ],
      [
        "GRANT SELECT ON pr.t TO PUBLIC; REVOKE USAGE ON SCHEMA pr FROM PUBLIC", "GRANT USAGE ON SCHEMA pr TO pr_ann",
        "SELECT secret FROM pr.t", "42501",
      ],
      [
        "GRANT SELECT ON pr.t TO pr_group", "GRANT pr_group TO pr_ann",
        "SET LOCAL ROLE pr_group; SELECT secret FROM pr.t",
        "42501",
      ],
      [
        "CREATE TABLE pr.parent (LIKE pr.t); GRANT SELECT ON pr.parent TO pr_ann", "ALTER TABLE pr.t INHERIT pr.parent",
        "SELECT secret FROM pr.parent", "",
      ],
      // One grant then and another one now are enough.
      [
        "GRANT SELECT ON pr.t TO pr_ann",
        "REVOKE SELECT ON pr.t FROM pr_ann; GRANT SELECT ON pr.t TO pr_group; GRANT pr_group TO pr_ann",
        "SELECT secret FROM pr.t", "hidden",
      ],
    ]

    @Test("whatever has opened the rows since", arguments: openings)
    func opened(story: [String]) throws {
      try admin.execute(story[0])
      let time = try moment()
      try admin.execute(story[1])
      let ann = try connect()
      #expect(try answer(to: "BEGIN; \(story[2])", in: ann) == "hidden")
      #expect(try answer(to: "ROLLBACK; BEGIN AS OF SYSTEM TIME \(time); \(story[2])", in: ann) == story[3])
    }

    @Test("also in the first write under an imported snapshot, and for a table that was dropped")
    func otherReads() throws {
      let time = try moment()
      try admin.execute("GRANT SELECT ON pr.t TO pr_ann; GRANT ALL ON pr.members TO pr_ann")
      let ann = try connect()
      let imported = "BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT '\(time)'"
      #expect(try answer(to: "\(imported); INSERT INTO pr.members SELECT id FROM pr.t", in: ann) == "42501")
      try admin.execute("DROP TABLE pr.t")
      #expect(try answer(to: "ROLLBACK", in: ann) == "")
      #expect(try answer(to: "SELECT secret FROM pr.t AS OF SYSTEM TIME \(time)", in: ann) == "42501")
    }

    @Test("also for the last value of a sequence, which is always the present one")
    func sequenceValue() throws {
      try admin.execute("CREATE SEQUENCE pr.s; GRANT SELECT ON pr.s TO pr_ann; SELECT nextval('pr.s')")
      let query = "SELECT last_value FROM pg_sequences WHERE schemaname = 'pr'"
      let past = "BEGIN AS OF SYSTEM TIME \(try moment()); \(query)"
      #expect(try answer(to: past, in: try connect()) != "")
      try admin.execute("REVOKE SELECT ON pr.s FROM pr_ann")
      #expect(try answer(to: past, in: try connect()) == "")
    }

    @Test("also for the bounds of tablets that a dump shows, which are always the present ones")
    func dumpedBounds() throws {
      try admin.execute(
        "CREATE TABLE pr.split (k text PRIMARY KEY) SPLIT AT VALUES (('bound')); ALTER TABLE pr.split OWNER TO pr_ann")
      let query = "SELECT description FROM pg_description WHERE objoid = 'pr.split'::regclass"
      let past = "SET application_name = pg_dump; BEGIN AS OF SYSTEM TIME \(try moment()); \(query)"
      #expect(try answer(to: past, in: try connect()).contains("bound"))
      try admin.execute("ALTER TABLE pr.split OWNER TO pr_group")
      #expect(try answer(to: past, in: try connect()) == "")
    }

    @Test(
      "on the table that had the name then",
      arguments: [
        "ALTER TABLE pr.members RENAME TO t", "CREATE TABLE pr.t (id int)",
        "ALTER TABLE pr.members RENAME TO t; ALTER TABLE pr.former RENAME TO members",
      ])
    func renamed(change: String) throws {
      let time = try moment()
      try admin.execute("ALTER TABLE pr.t RENAME TO former; \(change)")
      #expect(try answer(to: "SELECT * FROM pr.t AS OF SYSTEM TIME \(time)", in: admin) == "1hidden")
    }

    @Test("also for a large object")
    func largeObject() throws {
      let id = try #require(try admin.execute("SELECT lo_from_bytea(0, 'a')").rows[0][0])
      defer { _ = try? admin.execute("SELECT lo_unlink(\(id))") }
      let before = try moment()
      try admin.execute("GRANT SELECT ON LARGE OBJECT \(id) TO pr_ann")
      let (granted, ann) = (try moment(), try connect())
      let query = "SELECT lo_get(\(id)) AS OF SYSTEM TIME"
      #expect(try [before, granted].map { try answer(to: "\(query) \($0)", in: ann) } == ["42501", "\\x61"])
      try admin.execute("REVOKE SELECT ON LARGE OBJECT \(id) FROM pr_ann")
      #expect(try answer(to: "\(query) \(granted)", in: ann) == "42501")
    }

    @Test("also on the database, which has no past before its creation")
    func database() throws {
      try admin.execute("CREATE DATABASE pr_shop")
      try admin.execute("REVOKE CONNECT ON DATABASE pr_shop FROM PUBLIC")
      try connect("apus", database: "pr_shop").execute(
        "CREATE TABLE cards AS SELECT 1; GRANT SELECT ON cards TO PUBLIC")
      let query = "SELECT * FROM cards AS OF SYSTEM TIME \(try moment())"
      try admin.execute("GRANT CONNECT ON DATABASE pr_shop TO pr_ann")
      #expect(try answer(to: query, in: try connect(database: "pr_shop")) == "42501")
      #expect(try answer(to: query, in: try connect("apus", database: "pr_shop")) == "1")
      try admin.execute("DROP DATABASE pr_shop WITH (FORCE)")
      try admin.execute("CREATE DATABASE pr_shop")
      #expect(try answer(to: query, in: try connect("apus", database: "pr_shop")) == "3D000")
    }
  }
}
