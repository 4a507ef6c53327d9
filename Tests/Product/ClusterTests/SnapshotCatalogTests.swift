import PostgresClient
import Testing

extension ClusterTests {
  @Suite("The system catalogs beside migrations")
  final class SnapshotCatalogTests {
    private let reader: PostgresConnection
    private let migrator: PostgresConnection

    private static let definitions = """
      SELECT relname || '.' || attname FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
      WHERE relnamespace = 'sc'::regnamespace AND relkind = 'r' AND attnum > 0
      UNION ALL SELECT pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = 'sc.t'::regclass AND indisvalid
      UNION ALL SELECT pg_get_viewdef('sc.v'::regclass) UNION ALL SELECT obj_description('sc.t'::regclass, 'pg_class')
      ORDER BY 1
      """
    private static let migration = """
      ALTER TABLE sc.t ADD later int; DROP INDEX sc.by_name; CREATE TABLE sc.later (n int); DROP TABLE sc.gone;
      CREATE OR REPLACE VIEW sc.v AS SELECT 2 AS n; COMMENT ON TABLE sc.t IS 'later'
      """

    init() throws {
      let targets = try SharedCluster.running().targets
      reader = try PostgresConnection(targets[0])
      migrator = try PostgresConnection(targets[1])
      try migrator.execute(
        """
        CREATE SCHEMA sc; CREATE TABLE sc.t (id int PRIMARY KEY, name text); CREATE UNIQUE INDEX by_name ON sc.t (name);
        CREATE TABLE sc.gone (n int); CREATE VIEW sc.v AS SELECT 1 AS n
        """)
    }

    deinit {
      for session in [reader, migrator] { _ = try? session.execute("ROLLBACK") }
      _ = try? migrator.execute("DROP SCHEMA sc CASCADE")
    }

    @Test("follow the transaction's snapshot", arguments: ["REPEATABLE READ READ ONLY", "SERIALIZABLE"])
    func snapshot(mode: String) throws {
      let before = try reader.execute(Self.definitions).rows
      try reader.execute("BEGIN ISOLATION LEVEL \(mode); SELECT 1")
      try migrator.execute(Self.migration)
      #expect(try reader.execute(Self.definitions).rows == before)
      let underSetting = "SELECT set_config('search_path', 'public', true), pg_get_viewdef('sc.v'::regclass) ~ '1 AS n'"
      #expect(try reader.execute(underSetting).rows == [["public", "t"]])
      // Statements are bound to the newest definitions, as in PostgreSQL.
      #expect(try reader.execute("SELECT count(later) FROM sc.t").rows == [["0"]])
      try migrator.execute("CREATE TYPE sc.mood AS ENUM ('calm')")
      let types = "SELECT format_type('sc.mood'::regtype, NULL), format_type('sc.mood[]'::regtype, -1)"
      #expect(try reader.execute(types).rows == [["sc.mood", "sc.mood[]"]])
      try reader.execute("COMMIT")
      #expect(try reader.execute(Self.definitions).rows != before)
    }

    @Test("show nothing of an open migration")
    func openMigration() throws {
      let before = try reader.execute(Self.definitions).rows
      try migrator.execute("BEGIN; \(Self.migration)")
      #expect(try reader.execute(Self.definitions).rows == before)
      try reader.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1")
      try migrator.execute("COMMIT")
      #expect(try reader.execute(Self.definitions).rows == before)
    }

    @Test("are not displaced by the changes of another database")
    func otherDatabase() throws {
      try migrator.execute("CREATE DATABASE sc_noisy")
      defer { _ = try? migrator.execute("DROP DATABASE sc_noisy WITH (FORCE)") }
      var target = try SharedCluster.running().targets[0]
      target.database = "sc_noisy"
      let noisy = try PostgresConnection(target)
      let before = try reader.execute(Self.definitions).rows
      try reader.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1")
      try migrator.execute(Self.migration)
      let body = "SELECT 1 -- " + String(repeating: "x", count: 1 << 20)
      for _ in 0..<22 { try noisy.execute("CREATE OR REPLACE FUNCTION f() RETURNS int LANGUAGE sql AS '\(body)'") }
      #expect(try reader.execute(Self.definitions).rows == before)
      try reader.execute("COMMIT")
    }

    @Test(
      "make a statement wait that needs an index which a migration builds anew",
      arguments: [
        "INSERT INTO sc.t VALUES (1, 'a') ON CONFLICT (name) DO NOTHING",
        "CREATE TABLE sc.c (n text REFERENCES sc.t (name))",
        "REINDEX TABLE sc.t", "REINDEX INDEX CONCURRENTLY sc.by_name", "REINDEX SCHEMA sc",
        "ALTER INDEX sc.by_name SET TABLESPACE pg_default",
      ])
    func hiddenIndex(statement: String) throws {
      try migrator.execute("BEGIN; ALTER TABLE sc.t ALTER id TYPE int8")
      try reader.execute("SET lock_timeout = '100ms'")
      #expect(reader.state(of: statement) == "55P03")
    }

    @Test("let LIKE copy such an index")
    func copiedIndex() throws {
      try migrator.execute("BEGIN; ALTER TABLE sc.t ALTER id TYPE int8")
      try reader.execute("CREATE TABLE sc.copy (LIKE sc.t INCLUDING INDEXES)")
      #expect(try reader.execute("SELECT count(*) FROM pg_index WHERE indrelid = 'sc.copy'::regclass").rows == [["2"]])
    }

    @Test(
      "keep a STABLE function at the snapshot of its statement",
      arguments: [
        ["ALTER TABLE sc.t ADD later int", "0"], ["CREATE INDEX ON sc.t (length(name))", "0"],
        ["TRUNCATE sc.t", "40001"],
      ])
    func stableFunction(story: [String]) throws {
      try migrator.execute(
        """
        CREATE FUNCTION sc.counted(int) RETURNS int8 LANGUAGE plpgsql STABLE SET enable_seqscan = off
          AS 'BEGIN RETURN (SELECT count(*) FROM sc.t WHERE length(name) = 1); END'
        """)
      // The cursor computes its last row only when that is fetched.
      let rows = "SELECT CASE g WHEN 20000 THEN sc.counted(g) END FROM generate_series(1, 20000) g"
      try reader.execute("BEGIN; DECLARE c CURSOR FOR \(rows); FETCH c")
      for sql in [story[0], "INSERT INTO sc.t VALUES (1, 'a')"] { try migrator.execute(sql) }
      let answer: String?
      do throws(PostgresError) { answer = try reader.execute("FETCH ALL c").rows.last?[0] } catch {
        answer = error.sqlState
      }
      #expect(answer == story[1])
    }

    @Test("are the same for all scans of one statement")
    func oneStatement() throws {
      try reader.execute(
        "CREATE FUNCTION sc.widen() RETURNS int LANGUAGE plpgsql AS 'BEGIN ALTER TABLE sc.t ADD later int; RETURN 0; END'"
      )
      let counts = try reader.execute(
        """
        SELECT (SELECT count(*) FROM pg_attribute WHERE attrelid = 'sc.t'::regclass AND attnum > made)
        FROM (SELECT sc.widen() AS made FROM pg_class WHERE oid = 'sc.t'::regclass) c
        """)
      #expect(counts.rows == [["2"]])
    }

    @Test("refuse a STABLE function a column that its own statement has converted")
    func ownConversion() throws {
      try reader.execute(
        """
        INSERT INTO sc.gone VALUES (1);
        CREATE FUNCTION sc.convert() RETURNS int LANGUAGE plpgsql AS 'BEGIN ALTER TABLE sc.gone ALTER n TYPE text; RETURN 1; END';
        CREATE FUNCTION sc.counted(int) RETURNS int8 LANGUAGE plpgsql STABLE AS 'BEGIN RETURN (SELECT count(n) FROM sc.gone); END'
        """)
      // A rewrite gives the table new storage, which the snapshot finds empty, as in PostgreSQL.
      try reader.execute("BEGIN")
      #expect(try reader.execute("SELECT sc.convert(), sc.counted(0)").rows == [["1", "0"]])
      try reader.execute("ROLLBACK")
      // With so many indexes, the column is converted in place.
      try reader.execute(
        "ALTER TABLE sc.gone ADD a int; CREATE INDEX ON sc.gone (a); CREATE INDEX ON sc.gone ((a + 1)); CREATE INDEX ON sc.gone ((a + 2))"
      )
      let error = #expect(throws: (any Error).self) { try reader.execute("SELECT sc.convert(), sc.counted(0)") }
      #expect("\(String(describing: error))".contains("has rewritten a column"))
    }

    @Test("show a STABLE function no rows of a table that its own statement has truncated")
    func ownTruncation() throws {
      try reader.execute(
        """
        INSERT INTO sc.gone VALUES (1);
        CREATE FUNCTION sc.refill() RETURNS int LANGUAGE plpgsql
          AS 'BEGIN TRUNCATE sc.gone; INSERT INTO sc.gone VALUES (1), (2), (3); RETURN 1; END';
        CREATE FUNCTION sc.counted(int) RETURNS int8 LANGUAGE plpgsql STABLE AS 'BEGIN RETURN (SELECT count(*) FROM sc.gone); END'
        """)
      #expect(try reader.execute("SELECT sc.counted(sc.refill())").rows == [["0"]])
      #expect(try reader.execute("SELECT sc.refill(), sc.counted(0)").rows == [["1", "0"]])
      #expect(try reader.execute("SELECT sc.counted(0)").rows == [["3"]])
    }

    @Test(
      "mark the end that lo_truncate has given a large object",
      arguments: [["10", "0:10"], ["2048", "0:3 1:0"], ["70000", "0:3 34:368"], ["2", "0:2"]])
    func largeObjectEnd(story: [String]) throws {
      let id = try #require(try reader.execute("BEGIN; SELECT lo_from_bytea(0, 'abc')").rows[0][0])
      try reader.execute("SELECT lo_truncate(lo_open(\(id), 131072), \(story[0]))")
      let pages =
        "SELECT string_agg(pageno || ':' || length(data), ' ' ORDER BY pageno) FROM pg_largeobject WHERE loid = \(id)"
      #expect(try reader.execute(pages).rows == [[story[1]]])
    }

    @Test("show a transaction its own changes")
    func ownChanges() throws {
      try reader.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; \(Self.definitions); ALTER TABLE sc.t ADD own int")
      #expect(try reader.execute(Self.definitions).rows.contains(["t.own"]))
    }
  }
}
