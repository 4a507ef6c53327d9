import Keys
import Schema
import SessionState
import Testing

/// The bearer of a token can leave code behind, which runs later in a session without that token.
@Suite struct TokenLimitTests {
  private let admin: TestSession
  private static let takeClaim = "SELECT set_config('request.jwt.claim.sub', 'bob', true)"

  init() async throws {
    admin = try await TestSession()
    let answer = await admin.transcript(
      """
      CREATE ROLE authenticator NOINHERIT; CREATE USER member ROLE authenticator; CREATE USER clerk;
      CREATE USER lender; GRANT lender TO member WITH SET FALSE; GRANT ALL ON SCHEMA public TO member
      """)
    try #require(!answer.contains("ERROR"), "\(answer)")
  }

  @Test(
    "Jobs and expiry have the limits of a token where a bearer may have written their code",
    arguments: [StatementAuthor.job, .apus], ["member", "lender", "clerk"])
  func inherited(_ author: StatementAuthor, _ role: String) async throws {
    let session = try await admin.another(for: Principal(user: role, author: author, token: .none))
    for sql in [Self.takeClaim, "ALTER ROLE \(role) PASSWORD 'chosen'", "ALTER ROLE \(role) SET work_mem = '1MB'"] {
      #expect(await session.transcript(sql).contains("42501") == (role != "clerk"), "\(sql)")
    }
  }

  @Test("A client with a password chooses its claims, also in a role of bearers")
  func password() async throws {
    let session = try await admin.another(for: .client("member"))
    #expect(await !session.transcript(Self.takeClaim).contains("ERROR"))
  }

  @Test(
    "A bearer's code keeps the limits in the session of another role",
    arguments: [
      ("CREATE FUNCTION f() RETURNS text SECURITY DEFINER LANGUAGE sql AS $$\(takeClaim)$$", "SELECT f()"),
      ("CREATE MATERIALIZED VIEW v AS \(takeClaim) WITH NO DATA", "REFRESH MATERIALIZED VIEW v"),
      (
        "CREATE PROCEDURE p() SECURITY DEFINER LANGUAGE plpgsql AS $$BEGIN ALTER ROLE member PASSWORD 'x'; END$$",
        "CALL p()"
      ),
      (
        """
        CREATE PROCEDURE p() SECURITY DEFINER LANGUAGE plpgsql AS $$BEGIN
          CREATE FUNCTION g() RETURNS int LANGUAGE sql SET request.jwt.claim.sub = 'bob' AS 'SELECT 1'; END$$
        """, "CALL p()"
      ),
    ])
  func lent(_ definition: String, _ use: String) async throws {
    let bearer = try await admin.another(for: Principal(user: "member", author: .client, token: .bearer(claims: "{}")))
    #expect(await !bearer.transcript(definition).contains("ERROR"))
    #expect(await admin.transcript(use).contains("42501"))
  }

  @Test("A token may name the roles that authenticator can set")
  func namedRoles() throws {
    let catalog = admin.plane.catalog
    let named = ["apus", "authenticator", "member", "lender", "clerk"].filter {
      catalog.roleObject(named: $0).map { catalog.tokensMayName($0.id) } == true
    }
    #expect(named == ["member"])
  }
}
