import PostgresClient
import Testing

extension ClusterTests {
  private func inDatabase(_ name: String, _ body: (PostgresConnection) throws -> Void) throws {
    var target = try SharedCluster.running().targets[0]
    let own = try PostgresConnection(target)
    try own.execute("CREATE DATABASE \(name)")
    defer { _ = try? own.execute("DROP DATABASE \(name)") }
    target.database = name
    try body(PostgresConnection(target))
  }

  /// System relations, and the columns by which they find the rows of some objects.
  private static let keysOfSystemRelations = """
    pg_namespace oid nspname
    pg_class oid reltype relname relnamespace
    pg_attribute attrelid
    pg_attrdef oid adrelid
    pg_sequence seqrelid
    pg_description objoid
    pg_rewrite oid ev_class
    pg_type oid typname typnamespace
    pg_enum enumtypid
    pg_index indexrelid indrelid
    pg_constraint oid conrelid contypid confrelid conname connamespace
    pg_depend objid refobjid
    pg_trigger tgrelid
    pg_policy polrelid
    pg_policies schemaname tablename
    pg_inherits inhrelid inhparent
    pg_partitioned_table partrelid
    pg_tables schemaname tablename
    pg_views viewname
    pg_matviews matviewname
    pg_sequences sequencename
    pg_indexes schemaname tablename indexname
    pg_stat_user_tables relid relname
    pg_stat_user_indexes relid relname
    information_schema.schemata schema_name
    information_schema.tables table_schema table_name
    information_schema.columns table_name
    information_schema.views table_name
    information_schema.sequences sequence_name
    information_schema.triggers event_object_table
    information_schema.table_constraints constraint_schema constraint_name table_name
    information_schema.key_column_usage constraint_name table_name
    information_schema.referential_constraints constraint_name
    information_schema.check_constraints constraint_name
    information_schema.constraint_column_usage constraint_schema constraint_name
    information_schema.constraint_table_usage constraint_name
    """

  @Test("The catalog's rows with one value of a key, which are made alone, are those of the whole relation")
  func rowsOfOneObject() throws {
    try inDatabase("looked_up") { session in
      let keys = Self.keysOfSystemRelations.split(separator: "\n").flatMap { line in
        let words = line.split(separator: " ")
        return words.dropFirst().map { (relation: words[0], column: $0) }
      }
      func counts(_ key: (relation: Substring, column: Substring)) throws -> [[String?]] {
        try session.execute("SELECT \(key.column), count(*) FROM \(key.relation) GROUP BY 1 ORDER BY 1").rows
      }
      let builtIn = try keys.map { Set(try counts($0).dropFirst(2)) }
      try session.execute(
        """
        CREATE SCHEMA other; CREATE TYPE mood AS ENUM ('low'); CREATE TYPE pair AS (a int, m mood);
        CREATE DOMAIN small AS int CHECK (VALUE < 9); CREATE TYPE span AS RANGE (subtype = int8);
        CREATE TABLE t (id serial PRIMARY KEY, u text UNIQUE CHECK (u > ''), m mood, s small);
        CREATE TABLE other.t (id int REFERENCES t); CREATE VIEW v AS TABLE t; CREATE TABLE columns (a int);
        CREATE MATERIALIZED VIEW m AS TABLE v; CREATE INDEX ON m (id); CREATE POLICY mine ON t USING (id > 0);
        CREATE TABLE p (k int PRIMARY KEY, a serial REFERENCES t CHECK (a > 0)) PARTITION BY LIST (k);
        CREATE TABLE other.p1 PARTITION OF p FOR VALUES IN (1); CREATE INDEX ON p (a); CREATE INDEX own ON other.p1 (a, k);
        CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2) PARTITION BY LIST (k); CREATE TABLE p3 PARTITION OF p2 DEFAULT;
        ALTER TABLE other.p1 ADD CONSTRAINT few CHECK (a < 9); CREATE TABLE r (k int REFERENCES p, j int REFERENCES other.p1);
        CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
        CREATE TRIGGER each BEFORE INSERT ON p FOR EACH ROW EXECUTE FUNCTION f();
        COMMENT ON INDEX t_u_key IS 'x'; COMMENT ON INDEX t_pkey IS 'x'; COMMENT ON INDEX other.own IS 'x';
        COMMENT ON TYPE mood IS 'x'; COMMENT ON TYPE pair IS 'x'; COMMENT ON FUNCTION f IS 'x'; COMMENT ON COLUMN t.u IS 'x';
        COMMENT ON CONSTRAINT t_u_check ON t IS 'x'; CREATE TEMP TABLE scratch (k int PRIMARY KEY)
        """)
      for (key, builtIn) in zip(keys, builtIn) {
        let whole = try counts(key).filter { !builtIn.contains($0) }
        try #require(!whole.isEmpty, "\(key)")
        let alone = whole.map { row in
          "(SELECT count(*) FROM \(key.relation) WHERE \(key.column) = '\(row[0] ?? "")')"
        }
        let found = try session.execute("SELECT \(alone.joined(separator: ", "))").rows[0]
        #expect(zip(whole, found).filter { $0[1] != $1 }.map(\.0) == [], "\(key)")
      }
      for (condition, count) in [
        ("relname ~ '^(t)$'", 2), ("relname ~ '^(t|v)$'", 3), ("relname ~ '^(t_.*)$'", 3),
        ("relname LIKE 't\\_pkey'", 1),
        ("relname LIKE 'p_'", 3), ("relname = ANY ('{t,v,NULL}')", 3), ("relname = 't' OR relname = 'pg_am'", 3),
        ("relname = 't' AND relnamespace = 'other'::regnamespace", 1), ("relname::varchar(2) = 't_'", 3),
      ] {
        let found = try session.execute("SELECT count(*) FROM pg_class WHERE \(condition)").rows
        #expect(found == [["\(count)"]], "\(condition)")
      }
    }
  }

  @Test("Beside many tables, a join of system relations for one table looks at no row about another one")
  func joinForOneTable() throws {
    try inDatabase("joined") { session in
      try session.execute("CREATE SCHEMA others; CREATE TABLE t (id serial PRIMARY KEY, a text)")
      // With their sequences, enough objects for the leader to plan their end off its loop.
      let columns = (0..<65).map { "c\($0) serial" }.joined(separator: ", ")
      for number in 0..<8 { try session.execute("CREATE TABLE others.t\(number) (foreign_column int, \(columns))") }
      // Each of the first conditions fails on a row about another table.
      let query = """
        SELECT attname, typname FROM pg_type y, pg_attribute a, pg_class c, pg_namespace n
        WHERE 1 / (y.typname <> 't7')::int = 1 AND 1 / (attname <> 'foreign_column')::int = 1 AND 1 / (relname <> 't7')::int = 1
          AND y.oid = atttypid AND attrelid = c.oid AND relnamespace = n.oid AND attnum > 0 AND relkind = 'r'
        """
      let rows = try session.execute(query + " AND nspname = 'public' ORDER BY attnum").rows
      #expect(rows == [["id", "int4"], ["a", "text"]])
      let error = #expect(throws: PostgresError.self) { try session.execute(query) }
      #expect(error?.sqlState == "22012")
      try session.execute("DROP SCHEMA others CASCADE")
      #expect(try session.execute("SELECT count(*) FROM pg_tables WHERE schemaname = 'others'").rows == [["0"]])
    }
  }
}
