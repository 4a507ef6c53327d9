import PostgresClient
import Testing

extension ClusterTests {
  @Test("The catalog's rows about one object, which are made alone, are those of the whole relation")
  func rowsOfOneObject() throws {
    var target = try SharedCluster.running().targets[0]
    let own = try PostgresConnection(target)
    try own.execute("CREATE DATABASE looked_up")
    defer { _ = try? own.execute("DROP DATABASE looked_up") }
    target.database = "looked_up"
    let session = try PostgresConnection(target)
    try session.execute(
      """
      CREATE SCHEMA other; CREATE TABLE t (id serial PRIMARY KEY, u text UNIQUE CHECK (u > ''));
      CREATE TABLE other.t (id int REFERENCES t); CREATE VIEW v AS TABLE t; CREATE TABLE columns (a int);
      CREATE TABLE p (k int PRIMARY KEY, a int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
      CREATE INDEX ON p (a); CREATE TEMP TABLE scratch (k int PRIMARY KEY)
      """)
    let key = "SELECT confrelid::regclass FROM pg_constraint WHERE conrelid = 'other.t'::regclass"
    #expect(try session.execute(key).rows == [["t"]])
    var rowCount = 0
    // The second form hides the column from the search for one object.
    func compare(_ query: String, _ column: String, _ value: String) throws {
      let alone = try session.execute("\(query) \(column) = \(value)").rows
      let whole = try session.execute("\(query) coalesce(\(column), NULL) = \(value)").rows
      #expect(alone.map { "\($0)" }.sorted() == whole.map { "\($0)" }.sorted(), "\(query) \(column) = \(value)")
      rowCount += alone.count
    }
    for name in ["t", "t_pkey", "t_u_key", "t_id_seq", "v", "p", "p_a_idx", "p1", "p1_pkey", "columns", "scratch"] {
      try compare("SELECT * FROM pg_class WHERE", "relname", "'\(name)'")
      try compare("SELECT * FROM pg_class WHERE", "oid", "'\(name)'::regclass")
      try compare("SELECT * FROM pg_constraint WHERE", "conrelid", "'\(name)'::regclass")
      for view in ["tables", "columns", "table_constraints", "key_column_usage"] {
        for schema in ["", "table_schema = 'other' AND"] {
          try compare("SELECT * FROM information_schema.\(view) WHERE \(schema)", "table_name", "'\(name)'")
        }
      }
    }
    #expect(rowCount > 100)
    for (pattern, count) in [("^(t)$", "2"), ("^(t|v)$", "3"), ("^(t_.*)$", "3")] {
      #expect(try session.execute("SELECT count(*) FROM pg_class WHERE relname ~ '\(pattern)'").rows == [[count]])
    }
  }
}
