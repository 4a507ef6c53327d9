import Crypto
import Operator
import Testing

@Suite struct DeclarationTests {
  private func spec(roles: String = "[]", databases: String = "[]") throws -> ClusterSpec {
    var spec = try World().spec
    spec.roles = try JSON.read(roles) as [DeclaredRole]
    spec.databases = try JSON.read(databases) as [DeclaredDatabase]
    return spec
  }

  private func statements(_ spec: ClusterSpec, _ found: RolesAndDatabases, password: String = "") -> [String] {
    DeclarationPlan(spec, found, passwords: ["s": password], entropy: [1]).steps.compactMap { step -> String? in
      guard case .declare(_, let statement) = step else { return nil }
      return statement
    }
  }

  @Test("roles come before what needs them, and names stay names")
  func creation() throws {
    let declared = try spec(
      roles: #"[{"name": "app", "login": true, "connectionLimit": 5, "inRoles": ["a\"; --"]}, {"name": "a\"; --"}]"#,
      databases: #"[{"name": "Shop's", "owner": "a\"; --"}]"#)
    #expect(
      statements(declared, RolesAndDatabases()) == [
        #"CREATE ROLE "app" LOGIN CONNECTION LIMIT 5"#, #"CREATE ROLE "a""; --""#, #"GRANT "a""; --" TO "app""#,
        #"CREATE DATABASE "Shop's" OWNER "a""; --" CONNECTION LIMIT -1"#,
      ])
  }

  @Test("only what the spec names is changed or dropped")
  func changes() throws {
    var role = RolesAndDatabases.Role()
    role.attributes.insert("SUPERUSER")
    role.inRoles = ["old"]
    var found = RolesAndDatabases()
    found.roles = ["a": role, "b": role, "old": role, "\u{e9}": role]
    found.databases = ["kept": .init(owner: "a"), "moved": .init(owner: "a"), "gone": .init(owner: "old")]
    #expect(statements(try spec(), found) == [])
    let changed = try spec(
      roles: """
        [{"name": "old", "ensure": "absent"}, {"name": "e\u{301}", "ensure": "absent"},
         {"name": "a", "superuser": true}, {"name": "b", "inRoles": [], "validUntil": "2030-01-31T00:00:00Z"}]
        """,
      databases: #"[{"name": "kept"}, {"name": "moved", "owner": "b"}, {"name": "gone", "ensure": "absent"}]"#)
    #expect(
      statements(changed, found) == [
        #"ALTER ROLE "b" NOSUPERUSER VALID UNTIL '2030-01-31T00:00:00Z'"#, #"REVOKE "old" FROM "b""#,
        #"ALTER DATABASE "moved" OWNER TO "b""#, #"DROP DATABASE IF EXISTS "gone""#, #"DROP ROLE IF EXISTS "old""#,
      ])
  }

  @Test("a password is sent as a verifier, and only when it differs")
  func passwords() throws {
    let declared = try spec(roles: #"[{"name": "a", "passwordSecret": "s"}]"#)
    var found = RolesAndDatabases()
    found.roles["a"] = .init()
    let statement = try #require(statements(declared, found, password: "it's").first)
    let verifier = try #require(ScramVerifier(String(statement.split(separator: "'")[1])))
    #expect(verifier.matches("it's"))
    found.roles["a"]?.verifier = verifier.text
    #expect(statements(declared, found, password: "it's") == [])
    #expect(statements(declared, found, password: verifier.text) == [])
    #expect(statements(declared, found, password: "another").count == 1)
    #expect(statements(try spec(roles: #"[{"name": "a"}]"#), found) == [])
    let disabled = try spec(roles: #"[{"name": "a", "disablePassword": true}]"#)
    #expect(statements(disabled, found) == [#"ALTER ROLE "a" PASSWORD NULL"#])

    let plan = DeclarationPlan(declared, found, passwords: [:], entropy: [1])
    #expect(plan.steps == [])
    #expect(plan.waits == [#"role "a" waits for a password in the secret s"#])
  }

  @Test(
    "a declaration that cannot be met is refused",
    arguments: [
      (#"[{"name": "apus", "login": false}]"#, "[]", "reserved"),
      (#"[{"name": "pg_monitor"}]"#, "[]", "reserved"),
      ("[]", #"[{"name": "postgres", "ensure": "absent"}]"#, "reserved"),
      ("[]", #"[{"name": "\#(String(repeating: "é", count: 32))"}]"#, "63 bytes"),
      (#"[{"name": "a\u0000b"}]"#, "[]", "control character"),
      (#"[{"name": "a", "passwordSecret": "s", "disablePassword": true}]"#, "[]", "both"),
      (#"[{"name": "a", "ensure": "absent"}]"#, #"[{"name": "d", "owner": "a"}]"#, "absent"),
    ])
  func refusals(roles: String, databases: String, reason: String) throws {
    let verdict = Verdict(on: try spec(roles: roles, databases: databases), Demands(), ledger: nil, seen: Observation())
    #expect("\(verdict)".contains(reason))
  }
}
