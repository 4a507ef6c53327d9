import Keys
import SessionState
import Sessions
import Testing
import Values

/// What dumps say of databases and roles.
@Suite struct DatabaseOptionTests {
  private struct Cluster {
    let plane: MemoryDataPlane
    let factory: SQLSessionFactory

    init() {
      plane = MemoryDataPlane()
      factory = SQLSessionFactory(dataPlane: plane, clock: TestClock(), random: SeededSource(1))
    }

    func connect(_ database: String) async throws -> TestSession {
      let loop = TestLoop()
      return TestSession(
        plane: plane, loop: loop,
        session: try await factory.makeSession(
          for: .client("apus"), database: database, settings: [], processID: 1, loop: loop))
    }

    func database(with options: String) async throws -> TestSession {
      let first = try await connect("apus")
      #expect(await first.transcript("CREATE DATABASE shop \(options)") == "CREATE DATABASE")
      return try await connect("shop")
    }
  }

  @Test(
    "A language refuses the orders of jsonb that do not follow it",
    arguments: [
      "SELECT max(ARRAY['1'::jsonb])", "SELECT to_jsonb(random()) ORDER BY 1",
      "CREATE TABLE t (j jsonb) PARTITION BY RANGE (j)",
    ])
  func orderOfJSON(statement: String) async throws {
    let session = try await Cluster().database(with: "TEMPLATE template0 LOCALE 'en_US.UTF-8'")
    #expect(await session.transcript(statement).hasPrefix("ERROR: 0A000"))
  }

  @Test("The locale of a database orders its columns and its other texts")
  func language() async throws {
    let shop = try await Cluster().database(with: "LOCALE_PROVIDER = libc LOCALE = 'en_US.UTF-8'")
    _ = await shop.transcript("CREATE TABLE t (w text PRIMARY KEY); INSERT INTO t VALUES ('b'), ('C'), ('a')")
    #expect(await shop.transcript("SELECT w FROM t ORDER BY w") == "w:text\na\nb\nC\nSELECT 3")
    #expect(await shop.transcript("SELECT w FROM t ORDER BY w COLLATE \"C\"") == "w:text\nC\na\nb\nSELECT 3")
    #expect(await shop.transcript("SELECT ('a' < 'B')::text || upper('ß') AS w") == "w:text\ntrueß\nSELECT 1")
    #expect(await shop.transcript("SELECT current_setting('lc_collate') AS w") == "w:text\nen_US.UTF-8\nSELECT 1")
  }

  @Test("With LC_CTYPE C only ASCII has letters")
  func asciiLetters() async throws {
    let shop = try await Cluster().database(with: "LC_COLLATE 'C' LC_CTYPE 'C'")
    #expect(
      await shop.transcript("SELECT concat(upper('aé'), 'É' ILIKE 'é', 'A' ILIKE 'a', 'é' ~ '\\w') AS w")
        == "w:text\nAéftf\nSELECT 1")
  }

  @Test("A template cannot be dropped, and a closed database takes no session")
  func flags() async throws {
    let cluster = Cluster()
    let first = try await cluster.connect("template1")
    #expect(await first.transcript("CREATE SCHEMA s").hasPrefix("ERROR: 0A000"))
    #expect(
      await first.transcript("CREATE DATABASE shop IS_TEMPLATE true ALLOW_CONNECTIONS false") == "CREATE DATABASE")
    #expect(await first.transcript("DROP DATABASE shop") == "ERROR: 42809: cannot drop a template database")
    await #expect(throws: SQLError.self) { _ = try await cluster.connect("shop") }
  }

  @Test("Names may begin with the database, and a subquery needs no alias")
  func names() async throws {
    let shop = try await Cluster().database(with: "")
    _ = await shop.transcript("CREATE TABLE t (n shop.pg_catalog.int4); INSERT INTO t VALUES (-1)")
    #expect(
      await shop.transcript(
        "SELECT shop.pg_catalog.abs(shop.public.t.n) + m AS n FROM t, (SELECT 2 AS m), (VALUES (3))")
        == "n:integer\n3\nSELECT 1")
    for sql in ["SELECT other.public.t.n FROM t", "DROP TABLE other.public.t", "SELECT 'other.public.t'::regclass"] {
      #expect(await shop.transcript(sql).hasPrefix("ERROR: 0A000"), "\(sql)")
    }
    let function = "CREATE FUNCTION f(a public.t.n%TYPE) RETURNS int LANGUAGE sql AS 'SELECT a'"
    #expect(await shop.transcript(function) == "CREATE FUNCTION")
  }

  @Test("The grants of later releases have their effect")
  func laterGrants() async throws {
    let shop = try await Cluster().database(with: "")
    _ = await shop.transcript("CREATE TABLE t (n int); CREATE ROLE a; CREATE ROLE b")
    #expect(await shop.transcript("GRANT a TO b WITH ADMIN OPTION, INHERIT TRUE") == "GRANT ROLE")
    #expect(await shop.transcript("GRANT MAINTAIN ON t TO a") == "GRANT")
    let question = "SELECT has_table_privilege('b', 't', 'MAINTAIN')::text AS w"
    #expect(await shop.transcript(question) == "w:text\ntrue\nSELECT 1")
    #expect(await shop.transcript("GRANT a TO b WITH INHERIT FALSE") == "GRANT ROLE")
    #expect(await shop.transcript(question) == "w:text\nfalse\nSELECT 1")
    #expect(await shop.transcript("GRANT a TO b WITH INHERIT TRUE") == "GRANT ROLE")
    #expect(await shop.transcript("REVOKE ALL ON t FROM a") == "REVOKE")
    #expect(await shop.transcript(question) == "w:text\nfalse\nSELECT 1")
  }
}
