import Crypto
import Values

/// The statements that give a cluster the roles and databases of its spec. It touches none that the spec does not name.
package struct DeclarationPlan: Sendable {
  /// Roles come before the memberships and databases that need them, and are dropped after the databases that they own.
  package private(set) var steps: [Step] = []
  package private(set) var waits: [String] = []

  /// - Parameters:
  ///   - passwords: by the names of their secrets.
  ///   - entropy: random bytes, for the salts of new verifiers.
  package init(_ spec: ClusterSpec, _ inventory: RolesAndDatabases, passwords: [String: String], entropy: [UInt8]) {
    let roles = spec.roles ?? []
    let present = roles.filter { $0.ensure != .absent }
    for role in present {
      let found = inventory.roles[SQLName(role.name)]
      let options =
        Self.options(for: role, found ?? RolesAndDatabases.Role())
        + passwordOption(for: role, found?.verifier, passwords: passwords, entropy: entropy)
      let name = SQLText.quotedIdentifier(role.name)
      if found == nil {
        add("creating role \(name)", (["CREATE ROLE \(name)"] + options).joined(separator: " "))
      } else if !options.isEmpty {
        add("altering role \(name)", (["ALTER ROLE \(name)"] + options).joined(separator: " "))
      }
    }
    for role in present { planMemberships(of: role, inventory.roles[SQLName(role.name)]?.inRoles ?? []) }
    for database in spec.databases ?? [] { plan(database, inventory.databases[SQLName(database.name)]) }
    for role in roles where role.ensure == .absent && inventory.roles[SQLName(role.name)] != nil {
      let name = SQLText.quotedIdentifier(role.name)
      add("dropping role \(name)", "DROP ROLE IF EXISTS \(name)")
    }
  }

  /// Why no cluster could have the roles and databases of a spec.
  static func fault(of spec: ClusterSpec) -> String? {
    let roles = spec.roles ?? []
    let databases = spec.databases ?? []
    let needed =
      roles.filter { $0.ensure != .absent }.flatMap { $0.inRoles ?? [] }
      + databases.filter { $0.ensure != .absent }.compactMap(\.owner)
    for name in roles.map(\.name) + databases.map(\.name) + needed {
      // SQL would truncate a longer name, which might then be that of another role or database.
      if !(1...63).contains(name.utf8.count)
        || name.unicodeScalars.contains(where: { $0.properties.generalCategory == .control })
      {
        return "the name \(name.debugDescription) must have 1 to 63 bytes, and no control character"
      }
    }
    for role in roles {
      let name = SQLText.quotedIdentifier(role.name)
      if ["apus", Secrets.monitorRole, "public", "none"].contains(role.name) || role.name.utf8.starts(with: "pg_".utf8)
      {
        return "the role \(name) is reserved"
      }
      if role.disablePassword == true, role.passwordSecret != nil {
        return "the role \(name) has both passwordSecret and disablePassword"
      }
      if role.ensure == .absent, needed.map({ SQLName($0) }).contains(SQLName(role.name)) {
        return "the role \(name) is to be absent, but it is an owner or has a member in the spec"
      }
    }
    return databases.first { ["apus", "postgres", "yugabyte", "template0", "template1"].contains($0.name) }.map {
      "the database \(SQLText.quotedIdentifier($0.name)) is reserved"
    }
  }

  private mutating func add(_ summary: String, _ statement: String) {
    steps.append(.declare(summary, statement: statement))
  }

  private static func options(for role: DeclaredRole, _ found: RolesAndDatabases.Role) -> [String] {
    var options = role.attributes.filter { $0.isOn != found.attributes.contains($0.keyword) }.map {
      ($0.isOn ? "" : "NO") + $0.keyword
    }
    let limit = role.connectionLimit ?? -1
    if limit != found.connectionLimit { options.append("CONNECTION LIMIT \(limit)") }
    if let time = role.validUntil, time != found.validUntil { options.append("VALID UNTIL \(SQLText.literal(time))") }
    return options
  }

  /// Only a verifier goes into the statement, so the password never leaves the operator.
  private mutating func passwordOption(
    for role: DeclaredRole, _ verifier: String?, passwords: [String: String], entropy: [UInt8]
  ) -> [String] {
    guard let secret = role.passwordSecret else {
      return role.disablePassword == true && verifier != nil ? ["PASSWORD NULL"] : []
    }
    guard let password = passwords[secret] else {
      waits.append("role \(SQLText.quotedIdentifier(role.name)) waits for a password in the secret \(secret)")
      return []
    }
    let current = verifier.flatMap { ScramVerifier($0) }
    if let given = ScramVerifier(password) {
      return given == current ? [] : ["PASSWORD \(SQLText.literal(given.text))"]
    }
    if current?.matches(password) == true { return [] }
    let salt = Array(Digest.hmac(key: entropy, role.name.utf8).prefix(ScramVerifier.saltByteCount))
    return ["PASSWORD \(SQLText.literal(ScramVerifier(password: password, salt: salt).text))"]
  }

  private mutating func planMemberships(of role: DeclaredRole, _ found: Set<SQLName>) {
    guard let names = role.inRoles else { return }
    let wanted = Set(names.map { SQLName($0) })
    let member = SQLText.quotedIdentifier(role.name)
    for group in found.subtracting(wanted).map({ SQLText.quotedIdentifier($0.text) }).sorted() {
      add("revoking role \(group) from \(member)", "REVOKE \(group) FROM \(member)")
    }
    for group in wanted.subtracting(found).map({ SQLText.quotedIdentifier($0.text) }).sorted() {
      add("granting role \(group) to \(member)", "GRANT \(group) TO \(member)")
    }
  }

  private mutating func plan(_ database: DeclaredDatabase, _ found: RolesAndDatabases.Database?) {
    let name = SQLText.quotedIdentifier(database.name)
    guard database.ensure != .absent else {
      if found != nil { add("dropping database \(name)", "DROP DATABASE IF EXISTS \(name)") }
      return
    }
    let limit = database.connectionLimit ?? -1
    guard let found else {
      let owner = database.owner.map { " OWNER \(SQLText.quotedIdentifier($0))" } ?? ""
      return add("creating database \(name)", "CREATE DATABASE \(name)\(owner) CONNECTION LIMIT \(limit)")
    }
    if let owner = database.owner, SQLName(owner) != found.owner {
      add(
        "changing the owner of database \(name)", "ALTER DATABASE \(name) OWNER TO \(SQLText.quotedIdentifier(owner))")
    }
    if limit != found.connectionLimit {
      add("altering database \(name)", "ALTER DATABASE \(name) CONNECTION LIMIT \(limit)")
    }
  }
}
