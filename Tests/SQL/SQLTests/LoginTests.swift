import Crypto
import Schema
import SessionState
import Sessions
import Synchronization
import Syntax
import Testing
import Values

/// What a node's login and its audit log get from sessions.
@Suite struct LoginTests {
  @Test("A name that is no role gets no session", arguments: ["nobody", "Apus", "postgres", "dropped"])
  func unknownName(_ name: String) async throws {
    let first = try await TestSession()
    _ = await first.transcript("CREATE USER dropped; DROP USER dropped")
    await #expect(throws: SQLError("28000", "role \"\(name)\" does not exist")) {
      _ = try await first.another(for: .client(name))
    }
  }

  @Test("RESET SESSION AUTHORIZATION goes back to the role that the session began with")
  func initialRole() async throws {
    let first = try await TestSession()
    _ = await first.transcript("CREATE ROLE limited; CREATE ROLE other")
    let factory = SQLSessionFactory(
      dataPlane: first.plane, clock: TestClock(), random: SeededSource(1), limits: SessionLimits())
    let session = try await factory.makeSession(
      for: .client("apus"), database: "apus", settings: [("role", "limited")], processID: 43, loop: first.loop)
    let second = TestSession(plane: first.plane, loop: first.loop, session: session)
    _ = await second.transcript("SET SESSION AUTHORIZATION other; RESET SESSION AUTHORIZATION")
    #expect(await second.transcript("SELECT session_user || ' as ' || current_user").contains("apus as limited"))
  }

  @Test("A password is kept as a verifier, and shows in no audit record and no error")
  func password() async throws {
    final class Records: Sendable { let all = Mutex<[String]>([]) }
    let records = Records()
    var limits = SessionLimits()
    limits.audit = { user, database, tag, text in
      records.all.withLock { $0.append("\(user) \(database) \(tag): \(text)") }
    }
    let session = try await TestSession(limits: limits)
    #expect(await session.transcript("CREATE USER ann PASSWORD 'canary' VALID UNTIL '1970-01-02 UTC'") == "CREATE ROLE")
    let role = try #require(session.plane.catalog.role(named: "ann"))
    #expect(role.passwordVerifier.flatMap { ScramVerifier($0) }?.matches("canary") == true)
    #expect(role.validUntilMicroseconds == 86_400_000_000)
    for sql in [
      "ALTER USER ann PASSWORD canary", "ALTER USER ann PASSWORD 'canary", "CREATE USER ann PASSWORD 'canary'",
    ] {
      let answer = await session.transcript(sql)
      #expect(answer.hasPrefix("ERROR") && !answer.contains("canary"), "\(answer)")
    }
    #expect(
      await session.transcript("ALTER USER ann PASSWORD 'md5\(String(repeating: "a", count: 32))'").contains("0A000"))
    #expect(
      records.all.withLock { $0 } == [
        "apus apus CREATE ROLE: CREATE USER ann PASSWORD '********' VALID UNTIL '********'"
      ])
  }

  @Test(
    "A password is hidden however it is written",
    arguments: [
      "create role a with encrypted PassWord E'can\\'ary' login", "SELECT 1; ALTER USER a PASSWORD $x$canary$x$",
      "ALTER ROLE a PASSWORD 'can'\n'ary'", "ALTER ROLE a PASSWORD /* c */ U&'canary'",
      "CREATE USER a PASSWORD = \"canary\"",
      "SELECT format('alter role %I password %L', 'shop', 'canary')",
      "CREATE SUBSCRIPTION s CONNECTION 'host=x Password=canary' PUBLICATION p",
      "ALTER SUBSCRIPTION s CONNECTION 'postgresql://a:canary@x'", "CREATE SUBSCRIPTION s CONNECTION \"canary\"",
      "DO $$BEGIN ALTER SUBSCRIPTION s CONNECTION 'host=canary'; END$$",
      "CRAETE UESR a PASSWORD 'canary'", "DO $$BEGIN CREATE ROLE a PASSWORD 'canary'; END$$",
    ])
  func redaction(_ sql: String) { #expect(!SQLParser.redacted(sql).contains("ary")) }

  @Test("The memberships behind a password stay")
  func memberships() {
    #expect(
      SQLParser.redacted("CREATE ROLE a PASSWORD 'p' LOGIN IN ROLE apus ADMIN b")
        == "CREATE ROLE a PASSWORD '********' LOGIN IN ROLE apus ADMIN b")
  }

  @Test(
    "Other statements stay as they are",
    arguments: [
      "SELECT role, password FROM users WHERE name = 'a'", "CREATE TABLE users (role text, password text)",
      "ALTER TABLE subscription ADD connection text DEFAULT 'a'", "ALTER SUBSCRIPTION s SKIP (lsn = '0/1')",
    ])
  func noRedaction(_ sql: String) { #expect(SQLParser.redacted(sql) == sql) }
}
