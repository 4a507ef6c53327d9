import SessionState
import Sessions
import Testing
import Values

/// Several databases of one cluster.
@Suite struct DatabaseTests {
  @Test("A database is a name space of its own")
  func ownNames() async throws {
    let plane = MemoryDataPlane()
    let factory = SQLSessionFactory(dataPlane: plane, clock: TestClock(), random: SeededSource(1))
    func connect(_ database: String) async throws -> TestSession {
      let loop = TestLoop()
      return TestSession(
        plane: plane, loop: loop,
        session: try await factory.makeSession(
          for: .client("apus"), database: database, settings: [], processID: 1, loop: loop))
    }
    let first = try await connect("apus")
    await #expect(throws: SQLError(.invalidCatalogName, "database \"shop\" does not exist")) {
      _ = try await connect("shop")
    }
    #expect(await first.transcript("CREATE DATABASE shop ENCODING 'utf8' TEMPLATE template0") == "CREATE DATABASE")
    #expect(await first.transcript("CREATE DATABASE shop") == "ERROR: 42P04: database \"shop\" already exists")
    _ = await first.transcript("CREATE TABLE t (id serial PRIMARY KEY, a text); INSERT INTO t (a) VALUES ('first')")

    let shop = try await connect("shop")
    #expect(
      await shop.transcript("CREATE TABLE t (id serial PRIMARY KEY, b text UNIQUE)") == "CREATE TABLE")
    #expect(await shop.transcript("INSERT INTO t (b) VALUES ('shop')") == "INSERT 0 1")
    #expect(await shop.transcript("SELECT * FROM public.t") == "id:integer|b:text\n1|shop\nSELECT 1")
    #expect(
      await shop.transcript("INSERT INTO t (b) VALUES ('shop')")
        == "ERROR: 23505: duplicate key value violates unique constraint \"t_b_key\"\n"
        + "DETAIL: Key (b)=(shop) already exists.")
    #expect(
      await shop.transcript("SELECT current_database(), nspname FROM pg_namespace WHERE nspname !~ '^(pg_|info|sys)'")
        == "current_database:name|nspname:name\nshop|public\nSELECT 1")
    #expect(await shop.transcript("CREATE TABLE t (a int)") == "ERROR: 42P07: relation \"t\" already exists")
    #expect(
      await shop.transcript("BEGIN; DROP SCHEMA public CASCADE; CREATE SCHEMA public; CREATE TABLE t (c int); COMMIT")
        .hasSuffix("COMMIT"))
    #expect(await shop.transcript("SELECT * FROM t") == "c:integer\nSELECT 0")

    #expect(await first.transcript("SELECT a FROM t") == "a:text\nfirst\nSELECT 1")
    #expect(
      await first.transcript("SELECT datname FROM pg_database ORDER BY 1")
        == "datname:name\napus\npostgres\nshop\nyugabyte\nSELECT 4")
    #expect(await first.transcript("SELECT count(*) FROM pg_class WHERE relname = 't'") == "count:bigint\n1\nSELECT 1")
    #expect(
      await shop.transcript("DROP DATABASE shop") == "ERROR: 55006: cannot drop the currently open database")
    await shop.session.terminate()
    #expect(await first.transcript("DROP DATABASE shop") == "DROP DATABASE")
    #expect(await first.transcript("DROP DATABASE shop") == "ERROR: 3D000: database \"shop\" does not exist")
    #expect(await first.transcript("SELECT a FROM t") == "a:text\nfirst\nSELECT 1")
    await #expect(throws: SQLError(.invalidCatalogName, "database \"shop\" does not exist")) {
      _ = try await connect("shop")
    }
  }
}
