import Foundation
import LiveWorkloads
import PostgresClient
import Testing

@Suite("Branches, on real processes", .serialized)
struct BranchTests {
  private static func connect(to database: String, of cluster: LocalCluster, node: Int = 1) throws -> PostgresConnection
  {
    var target = cluster.targets[node - 1]
    target.database = database
    return try PostgresConnection(target)
  }

  @Test("A branch takes the name of its origin, and the backups of that name go on with it")
  func swap() throws {
    let cluster = try SharedCluster.running()
    let admin = try Self.connect(to: "apus", of: cluster)
    func rows(_ sql: String, in database: String) throws -> [[String?]] {
      try Self.connect(to: database, of: cluster, node: 2).execute(sql).rows
    }
    func apus(_ arguments: String...) throws {
      let output = try Program.run(cluster.binary.path, arguments + ["--port", "\(cluster.sqlPort)"])
      #expect(output.status == 0, "\(arguments): \(output.text)")
    }
    defer {
      for name in ["live", "copy", "broken", "back"] { _ = try? admin.execute("DROP DATABASE IF EXISTS swap_\(name)") }
    }
    try admin.execute("CREATE DATABASE swap_live")
    _ = try rows(
      """
      CREATE EXTENSION citext; CREATE EXTENSION pgcrypto SCHEMA pg_catalog; CREATE SCHEMA s;
      CREATE TABLE s.t (id serial PRIMARY KEY, v citext UNIQUE); INSERT INTO s.t (v) VALUES ('Good');
      CREATE VIEW w AS SELECT v FROM s.t WHERE v = 'good'
      """, in: "swap_live")
    try admin.execute("CREATE DATABASE swap_copy TEMPLATE swap_live")
    try admin.execute("ALTER DATABASE swap_copy SET work_mem = '3MB'")
    _ = try rows("DELETE FROM s.t; CREATE TABLE bad ()", in: "swap_live")
    let backups = cluster.directory.path + "/swap"
    try apus("backup", "create", "--only", "swap_live", "--to", backups)
    do {
      let session = try Self.connect(to: "swap_live", of: cluster, node: 3)
      for (connection, name, state) in [(session, "x", "0A000"), (admin, "swap_copy", "42P04"), (admin, "x", "55006")] {
        let error = #expect(throws: PostgresError.self) {
          try connection.execute("ALTER DATABASE swap_live RENAME TO \(name)", timeout: .seconds(60))
        }
        #expect(error?.sqlState == state)
      }
      #expect(session.isUsable)
    }
    try admin.execute("ALTER DATABASE swap_live RENAME TO swap_broken")
    try admin.execute("ALTER DATABASE swap_copy RENAME TO swap_live")
    try apus("backup", "create", "--only", "swap_live", "--to", backups)
    try apus("restore", "--from", backups, "--only", "swap_live", "--as", "swap_back")
    let query = """
      SELECT v, to_regclass('bad'), (SELECT count(*) FROM pg_extension WHERE extname = 'pgcrypto'), current_setting('work_mem') FROM w
      """
    for name in ["swap_live", "swap_back"] { #expect(try rows(query, in: name) == [["Good", nil, "1", "3MB"]]) }
    let next = try rows(
      "INSERT INTO s.t (v) VALUES ('next') RETURNING id > 1, obj_description('public'::regnamespace, 'pg_namespace')",
      in: "swap_back")
    #expect(next == [["t", "standard public schema"]])
    #expect(try rows("SELECT count(*) FROM bad", in: "swap_broken") == [["0"]])
    #expect(throws: PostgresError.self) { try Self.connect(to: "swap_copy", of: cluster) }
  }

  @Test("A branch follows the name of its origin, and takes no other database for one that was dropped")
  func droppedOrigin() throws {
    let cluster = try SharedCluster.running()
    let admin = try Self.connect(to: "apus", of: cluster)
    func branch(_ arguments: String...) throws -> String {
      try Program.run(cluster.binary.path, ["branch"] + arguments + ["--port", "\(cluster.sqlPort)"]).text
    }
    func origin() throws -> String? {
      try branch("list").firstMatch(of: /orphan_branch +(\S+)/).map { String($0.1) }
    }
    defer {
      for name in ["old", "first", "second", "branch"] {
        _ = try? admin.execute("DROP DATABASE IF EXISTS orphan_\(name)")
      }
    }
    for sql in [
      "CREATE DATABASE orphan_old", "CREATE DATABASE orphan_first",
      "CREATE DATABASE orphan_branch TEMPLATE orphan_first",
      "ALTER DATABASE orphan_first RENAME TO orphan_second",
    ] { try admin.execute(sql) }
    #expect(try origin() == "orphan_second")
    try admin.execute("DROP DATABASE orphan_second")
    #expect(try origin() == "(dropped)")
    try admin.execute("ALTER DATABASE orphan_old RENAME TO orphan_second")
    #expect(try origin() == "(dropped)")
    #expect(try branch("diff", "orphan_branch").contains("was dropped"))
    #expect(try branch("delete", "orphan_branch").contains("deleted"))
  }

  /// Files that are linked count once.
  private static func diskBytes(of cluster: LocalCluster) throws -> Int {
    let stores = (1...3).map { "\(cluster.directory.path)/node\($0)/tablets" }
    let total = try Program.run("/usr/bin/du", ["-sbc"] + stores).text.split(separator: "\n").last
    return try #require(total.flatMap { Int($0.prefix { $0.isNumber }) })
  }

  @Test(
    "A branch shares the files of large tables, and keeps its rows through crashes, splits and the loss of its origin")
  func sharesFiles() throws {
    let cluster = try SharedCluster.scratch("branches")
    try cluster.start()
    defer { _ = try? cluster.destroy() }
    func run(_ sql: String, in database: String, node: Int = 1) throws -> [[String?]] {
      try Self.connect(to: database, of: cluster, node: node).execute(sql, timeout: .seconds(120)).rows
    }
    let digest = """
      SELECT count(*), md5(string_agg(md5(r::text), '' ORDER BY id DESC)), (SELECT sum(id) FROM big WHERE code < '8'),
        (SELECT count(*) FROM parts WHERE id < 9000) FROM big r
      """
    let change = """
      DELETE FROM big WHERE id % 10 = 3; UPDATE big SET code = md5(code) WHERE id % 100 = 7; INSERT INTO big VALUES (0, 'a', 'b');
      DELETE FROM parts WHERE id % 7 = 0
      """
    _ = try run("CREATE DATABASE origin", in: "apus")
    for sql in [
      "CREATE EXTENSION pgcrypto",
      "CREATE TABLE big (id int PRIMARY KEY, code text NOT NULL UNIQUE, noise bytea)",
      "INSERT INTO big SELECT i, md5(i::text), gen_random_bytes(1000) FROM generate_series(1, 20000) i",
      "CREATE TABLE parts (id int PRIMARY KEY, noise bytea) PARTITION BY RANGE (id)",
      "CREATE TABLE early PARTITION OF parts FOR VALUES FROM (0) TO (9990)",
      "CREATE TABLE late PARTITION OF parts DEFAULT",
      "INSERT INTO parts SELECT i, gen_random_bytes(1000) FROM generate_series(1, 10000) i",
      // A first branch has the origin write its rows to files.
      "CREATE DATABASE first TEMPLATE origin",
    ] { _ = try run(sql, in: "origin") }
    let (before, rows) = (try Self.diskBytes(of: cluster), try run(digest, in: "origin"))
    let made = try Program.run(
      cluster.binary.path, ["branch", "create", "trial", "--from", "origin", "--port", "\(cluster.sqlPort)"])
    #expect(made.text.contains(/copied, [23]\d(\.\d)? Mi?B linked/), "\(made.text)")
    #expect(try Self.diskBytes(of: cluster) - before < 3 * 3_000_000, "each of three nodes has 30 MB of rows")
    #expect(try run(digest, in: "trial", node: 2) == rows)

    _ = try run(change, in: "origin")
    let changed = try run(digest, in: "origin")
    #expect(try run(digest, in: "trial") == rows)
    #expect(throws: (any Error).self) { try run("INSERT INTO big VALUES (-1, md5('5'))", in: "trial") }
    _ = try run(change, in: "trial")
    _ = try run("DROP DATABASE origin", in: "apus")
    // The third node misses this one, and gets copies.
    try cluster.node(3, "kill")
    _ = try run("CREATE DATABASE second TEMPLATE trial", in: "apus")
    cluster.killAll()
    try cluster.start()
    _ = try run("ALTER TABLE big SPLIT AT VALUES ((10000))", in: "trial")
    for database in ["trial", "second"] {
      #expect(try run(digest, in: database, node: 3) == changed)
      try Wait.until("all replicas of \(database) agree", seconds: 60) {
        try run("SELECT apus_check('big'), apus_check('parts')", in: database) == [["{}", "{}"]]
      }
    }
  }

  @Test("Values that name objects name those of the branch: in rows, keys, indexes, arrays and composite values")
  func renumbersRows() throws {
    let cluster = try SharedCluster.running()
    let own = try PostgresConnection(cluster.targets[0])
    _ = try own.execute("CREATE DATABASE naming")
    defer { for name in ["naming", "renaming"] { _ = try? own.execute("DROP DATABASE \(name)") } }
    let origin = try Self.connect(to: "naming", of: cluster)
    // A role keeps its id, so the keys of the copy have another order.
    _ = try origin.execute(
      """
      CREATE TABLE a (id int PRIMARY KEY); CREATE TYPE e AS ENUM ('x'); CREATE TYPE pair AS (relation regclass, n oid);
      CREATE TEXT SEARCH CONFIGURATION house (COPY = english); CREATE ROLE named_in_rows;
      CREATE TABLE articles (
        id int PRIMARY KEY, language regconfig, body text, words tsvector GENERATED ALWAYS AS (to_tsvector(language, body)) STORED);
      INSERT INTO articles VALUES (1, 'house', 'swifts'), (2, 'simple', 'owls');
      CREATE TABLE keyed (relation regclass PRIMARY KEY, u int UNIQUE, type regtype, list regclass[], held pair);
      CREATE TABLE spread (relation regclass, PRIMARY KEY (relation HASH)); CREATE INDEX ON keyed (type);
      CREATE TABLE counted (relation regclass); CREATE INDEX ON counted ((relation::oid::bigint));
      INSERT INTO keyed VALUES ('a', NULL, 'e', '{a,keyed}', ('a', 7)), ('a_pkey', NULL, 'e[]', NULL, NULL),
        ('pg_class', 1, 'a', '{}', NULL), ('named_in_rows'::regrole::oid, NULL, 'int', NULL, NULL);
      CREATE TABLE parts (k int PRIMARY KEY, v int) PARTITION BY LIST (k); CREATE INDEX ON parts (v);
      CREATE TABLE part PARTITION OF parts DEFAULT; INSERT INTO keyed VALUES ('part_v_idx', 2, NULL, '{part_pkey}', NULL);
      CREATE TABLE middle PARTITION OF parts FOR VALUES IN (1) PARTITION BY HASH (k); CREATE INDEX own ON middle (v, k);
      CREATE TABLE leaf PARTITION OF middle FOR VALUES WITH (MODULUS 1, REMAINDER 0);
      INSERT INTO keyed VALUES ('leaf_v_k_idx', 3, NULL, '{own,middle_v_idx,leaf_v_idx}', NULL);
      CREATE TABLE marked (relation regclass DEFAULT 'part_v_idx', n int); INSERT INTO marked VALUES ('a', 1), ('keyed', 1);
      CREATE UNIQUE INDEX ON marked (n) WHERE relation = 'a'::regclass;
      INSERT INTO spread SELECT relation FROM keyed; INSERT INTO counted VALUES ('a')
      """)
    defer { _ = try? own.execute("DROP ROLE named_in_rows") }
    let made = try Program.run(
      cluster.binary.path, ["branch", "create", "renaming", "--from", "naming", "--port", "\(cluster.sqlPort)"])
    #expect(made.text.ranges(of: "keeps the OIDs").count == 1 && made.text.contains("\"counted\""), "\(made.text)")
    let branch = try Self.connect(to: "renaming", of: cluster)
    for sql in [
      "SELECT * FROM keyed ORDER BY relation::text", "SELECT * FROM keyed WHERE relation = 'a'::regclass",
      "SELECT relation FROM keyed WHERE type = 'e'::regtype",
      "SELECT * FROM spread WHERE relation = 'a_pkey'::regclass",
      "UPDATE articles SET body = 'larks' WHERE id = 1 RETURNING *",
      "SELECT * FROM marked WHERE relation = 'a'::regclass AND n = 1",
      "INSERT INTO marked VALUES ('a', 1), ('keyed', 1), (DEFAULT, 1) ON CONFLICT DO NOTHING RETURNING *",
    ] {
      let rows = try branch.execute(sql).rows
      #expect(try !rows.isEmpty && rows == origin.execute(sql).rows, "\(sql)")
    }
    for table in ["keyed", "spread", "counted", "marked"] {
      #expect(try branch.execute("SELECT unnest(apus_check('\(table)'))").rows.isEmpty, "\(table)")
    }
  }

  @Test("Constants that name objects name those of the branch, and users' text stays")
  func renumbers() throws {
    let cluster = try SharedCluster.running()
    let own = try PostgresConnection(cluster.targets[0])
    _ = try own.execute("CREATE DATABASE numbered")
    defer { for name in ["numbered", "renumbered"] { _ = try? own.execute("DROP DATABASE \(name)") } }
    let origin = try Self.connect(to: "numbered", of: cluster)
    _ = try origin.execute(
      """
      CREATE SCHEMA app; CREATE TABLE app.z (a int); CREATE TYPE e AS ENUM ('a'); CREATE DOMAIN d AS int CHECK (VALUE > 0);
      CREATE TABLE n (id int PRIMARY KEY, kind e, count d); ALTER TABLE n REPLICA IDENTITY USING INDEX n_pkey;
      CREATE FUNCTION f(int) RETURNS int RETURN 1; CREATE DOMAIN named AS regclass;
      CREATE TABLE defaults (a regtype DEFAULT 'e[]', b regclass[] DEFAULT '{n,app.z}', c regproc DEFAULT 'f', x int CHECK (x::d > 0));
      CREATE VIEW v AS
        SELECT attname FROM pg_attribute WHERE atttypid = ANY ('{e,d}'::regtype[]) AND attrelid = 'n'::regclass
        UNION ALL SELECT proname FROM pg_proc WHERE oid = 'f(int)'::regprocedure
        UNION ALL SELECT relname FROM pg_class WHERE relnamespace IN ('app'::regnamespace, 'public'::regnamespace)
        UNION ALL SELECT relname FROM pg_class WHERE oid = ANY ('{n_pkey,app.z}'::regclass[])
        UNION ALL SELECT relname FROM pg_class WHERE oid = 'n'::named
        UNION ALL SELECT typname FROM pg_type WHERE oid = 'n'::regtype
        UNION ALL SELECT (pg_relation_size('n') >= 0)::text::name
        UNION ALL SELECT indisreplident::text::name FROM pg_index WHERE indrelid = 'n'::regclass;
      CREATE TEXT SEARCH DICTIONARY stems (TEMPLATE = snowball, LANGUAGE = english); CREATE TEXT SEARCH CONFIGURATION own (COPY = simple);
      ALTER TEXT SEARCH CONFIGURATION own ALTER MAPPING FOR asciiword WITH stems; CREATE TYPE span AS RANGE (subtype = int);
      CREATE OPERATOR !! (FUNCTION = f, RIGHTARG = int); CREATE CAST (varchar AS e) WITH INOUT AS IMPLICIT;
      CREATE TABLE uses (
        part span PRIMARY KEY, parts span[], body text, kind e, words tsvector GENERATED ALWAYS AS (to_tsvector('own', body)) STORED);
      INSERT INTO uses VALUES ('(1,2]', '{"[3,4]"}', 'flying');
      CREATE VIEW used AS SELECT *, !! 2 AS one, to_tsvector('own', body), part && span(0, 2, '[]') AS meets FROM uses
      """)
    let id = try #require(try origin.execute("SELECT 'n'::regclass::oid").rows[0][0])
    _ = try origin.execute(
      """
      CREATE VIEW texts AS SELECT 'order "#\(id)"' a, 'it''s nextval(''\(id)'')' b; ALTER TABLE defaults ADD t text DEFAULT '"#\(id)"';
      CREATE FUNCTION g() RETURNS text LANGUAGE sql AS $$SELECT 1 "#\(id)" WHERE false; SELECT '"#\(id)"'$$
      """)
    _ = try own.execute("CREATE DATABASE renumbered TEMPLATE numbered")
    let branch = try Self.connect(to: "renumbered", of: cluster)
    for sql in [
      "SELECT * FROM v ORDER BY 1", "SELECT *, g() FROM texts", "INSERT INTO defaults DEFAULT VALUES RETURNING *",
      "SELECT pg_get_viewdef('v'), (SELECT prosrc FROM pg_proc WHERE proname = 'g')",
      "INSERT INTO uses VALUES ('[5,6]', NULL, 'owls', 'a'::varchar) RETURNING *",
      "SELECT *, pg_typeof(parts[1]) FROM used",
      "SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef ORDER BY 1",
    ] {
      #expect(try branch.execute(sql).rows == origin.execute(sql).rows, "\(sql)")
    }
    let error = #expect(throws: (any Error).self) { try branch.execute("INSERT INTO defaults (x) VALUES (0)") }
    #expect("\(String(describing: error))".contains("domain d violates"))
  }
}
