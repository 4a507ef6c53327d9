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

    @Test("show a transaction its own changes")
    func ownChanges() throws {
      try reader.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; \(Self.definitions); ALTER TABLE sc.t ADD own int")
      #expect(try reader.execute(Self.definitions).rows.contains(["t.own"]))
    }
  }
}
