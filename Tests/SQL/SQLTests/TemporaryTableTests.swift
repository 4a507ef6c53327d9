import Schema
import Sessions
import Testing

@Suite struct TemporaryTableTests {
  @Test("Temporary tables are their session's alone, and go with it")
  func areOfOneSession() async throws {
    let first = try await TestSession(processID: 7)
    let second = try await TestSession(plane: first.plane, processID: 8)
    #expect(await first.transcript("CREATE TEMP TABLE t (a int)") == "CREATE TABLE")
    #expect(await first.transcript("INSERT INTO t VALUES (1)") == "INSERT 0 1")

    let missing = "ERROR: 42P01: relation \"t\" does not exist\nPOSITION: 15"
    #expect(await second.transcript("SELECT * FROM t") == missing)
    #expect(
      await second.transcript("SELECT * FROM pg_temp_7.t")
        == "ERROR: 0A000: cannot access temporary tables of other sessions\nPOSITION: 15")
    #expect(await second.transcript("CREATE TEMP TABLE t (b text)") == "CREATE TABLE")
    #expect(await first.transcript("SELECT * FROM t") == "a:integer\n1\nSELECT 1")

    await first.session.terminate()
    #expect(
      await second.transcript("SELECT nspname FROM pg_namespace WHERE nspname LIKE 'pg_temp%'")
        == "nspname:name\npg_temp_8\nSELECT 1")
    await second.session.terminate()
    #expect(first.plane.catalog.tables.values.allSatisfy { !$0.name.hasPrefix("pg_temp") && $0.name != "t" })
  }

  @Test("A session finds nothing of one that had its number before")
  func isLeftNothing() async throws {
    let before = try await TestSession(processID: 7)
    #expect(await before.transcript("CREATE TEMP TABLE t (a int)") == "CREATE TABLE")
    let after = try await TestSession(plane: before.plane, processID: 7)
    #expect(await after.transcript("CREATE TEMP TABLE u (a int)") == "CREATE TABLE")
    #expect(
      await after.transcript("SELECT * FROM t") == "ERROR: 42P01: relation \"t\" does not exist\nPOSITION: 15")
  }

  @Test(
    "A session ends whose temporary tables were removed while its node was not heard: their names may mean others now")
  func areLost() async throws {
    let test = try await TestSession(processID: 7)
    #expect(await test.transcript("CREATE TABLE t (a int)") == "CREATE TABLE")
    #expect(await test.transcript("CREATE TEMP TABLE t (a int)") == "CREATE TABLE")
    let schema = try #require(test.plane.catalog.schema(named: "pg_temp_7"))
    _ = try await test.plane.change(.dropObjects([schema.id], cascade: true), deadline: nil)
    #expect(
      await test.transcript("DELETE FROM t").hasPrefix(
        "ERROR: 57P01: terminating connection because temporary tables are lost"))
  }
}
