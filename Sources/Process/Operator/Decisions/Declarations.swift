/// A role in a spec. An attribute that is left out has the default of `CREATE ROLE`.
package struct DeclaredRole: Codable, Equatable, Sendable {
  var name: String
  var ensure: Presence?
  var login: Bool?
  var superuser: Bool?
  var createdb: Bool?
  var createrole: Bool?
  var inherit: Bool?
  var replication: Bool?
  var bypassrls: Bool?
  var connectionLimit: Int?
  /// All roles that it is a member of. Nil leaves its memberships as they are.
  var inRoles: [String]?
  /// Nil leaves its password as it is.
  var passwordSecret: String?
  var disablePassword: Bool?
  /// As `2030-01-31T00:00:00Z`, or `infinity`. Nil leaves it as it is.
  var validUntil: String?

  /// By their keywords.
  var attributes: [(keyword: String, isOn: Bool)] {
    [
      ("LOGIN", login ?? false), ("SUPERUSER", superuser ?? false), ("CREATEDB", createdb ?? false),
      ("CREATEROLE", createrole ?? false), ("INHERIT", inherit ?? true), ("REPLICATION", replication ?? false),
      ("BYPASSRLS", bypassrls ?? false),
    ]
  }
}

/// A database in a spec.
package struct DeclaredDatabase: Codable, Equatable, Sendable {
  var name: String
  var ensure: Presence?
  /// Nil leaves the owner as it is.
  var owner: String?
  var connectionLimit: Int?
}

enum Presence: String, Codable, Sendable { case present, absent }

/// The name of a role or a database. It compares by bytes as SQL does, whereas `String` takes two spellings of `é` for one.
package struct SQLName: Hashable, Sendable, ExpressibleByStringLiteral {
  let bytes: [UInt8]

  package init(_ text: String) { bytes = Array(text.utf8) }
  package init(stringLiteral text: String) { self.init(text) }

  var text: String { String(decoding: bytes, as: UTF8.self) }
}

/// The roles and databases that a cluster has.
package struct RolesAndDatabases: Sendable {
  package struct Role: Sendable {
    /// The keywords of those that are on.
    package var attributes: Set<String> = ["INHERIT"]
    package var connectionLimit = -1
    package var verifier: String?
    package var validUntil = "infinity"
    package var inRoles: Set<SQLName> = []

    package init() {}
  }

  package struct Database: Sendable {
    var owner: SQLName
    var connectionLimit: Int

    package init(owner: SQLName, connectionLimit: Int = -1) {
      self.owner = owner
      self.connectionLimit = connectionLimit
    }
  }

  package var roles: [SQLName: Role] = [:]
  package var databases: [SQLName: Database] = [:]

  package init() {}
}
