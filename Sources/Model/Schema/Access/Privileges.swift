/// What a role may do with an object. The bits are PostgreSQL's.
package struct Privileges: OptionSet, Hashable, Sendable {
  package let rawValue: UInt16

  package init(rawValue: UInt16) { self.rawValue = rawValue }

  package static let insert = Self(rawValue: 1 << 0)
  package static let select = Self(rawValue: 1 << 1)
  package static let update = Self(rawValue: 1 << 2)
  package static let delete = Self(rawValue: 1 << 3)
  package static let truncate = Self(rawValue: 1 << 4)
  package static let references = Self(rawValue: 1 << 5)
  package static let trigger = Self(rawValue: 1 << 6)
  package static let execute = Self(rawValue: 1 << 7)
  package static let usage = Self(rawValue: 1 << 8)
  package static let create = Self(rawValue: 1 << 9)
  package static let temporary = Self(rawValue: 1 << 10)
  package static let connect = Self(rawValue: 1 << 11)
  /// Of PostgreSQL 17. A role has it only where a statement has named it, since `ALL` means what it does in 15.
  package static let maintain = Self(rawValue: 1 << 14)

  package static let ofColumns: Self = [.insert, .select, .update, .references]

  /// Each privilege with its key word and its letter in an `aclitem`, in PostgreSQL's order.
  package static let listed: [(privilege: Self, name: String, letter: Character)] = [
    (.insert, "INSERT", "a"), (.select, "SELECT", "r"), (.update, "UPDATE", "w"), (.delete, "DELETE", "d"),
    (.truncate, "TRUNCATE", "D"), (.references, "REFERENCES", "x"), (.trigger, "TRIGGER", "t"),
    (.execute, "EXECUTE", "X"), (.usage, "USAGE", "U"), (.create, "CREATE", "C"), (.temporary, "TEMPORARY", "T"),
    (.connect, "CONNECT", "c"), (.maintain, "MAINTAIN", "m"),
  ]

  package init?(named name: String) {
    let word = name.uppercased()
    guard let found = Self.listed.first(where: { $0.name == (word == "TEMP" ? "TEMPORARY" : word) }) else { return nil }
    self = found.privilege
  }

  package var names: [String] { Self.listed.filter { contains($0.privilege) }.map(\.name) }
}

/// Objects that take the same privileges. The raw value is the letter of `pg_default_acl` and `acldefault`.
package enum AccessClass: String, Sendable {
  case table = "r"
  case sequence = "S"
  case function = "f"
  case type = "T"
  case schema = "n"
  case database = "d"
  case tablespace = "t"
  case largeObject = "L"

  package var privileges: Privileges {
    switch self {
    case .table: [.insert, .select, .update, .delete, .truncate, .references, .trigger]
    case .sequence: [.select, .update, .usage]
    case .function: .execute
    case .type: .usage
    case .schema: [.usage, .create]
    case .database: [.create, .temporary, .connect]
    case .tablespace: .create
    case .largeObject: [.select, .update]
    }
  }

  /// With those that `ALL` does not grant.
  package var nameable: Privileges { self == .table ? privileges.union(.maintain) : privileges }

  /// The grants of an object before any GRANT or REVOKE.
  package func standardGrants(owner: RoleID) -> [Grant] {
    let own = Grant(privileges, to: owner, by: owner)
    return switch self {
    case .function, .type: [Grant(privileges, to: .everyone, by: owner), own]
    case .database: [Grant([.temporary, .connect], to: .everyone, by: owner), own]
    case .table, .sequence, .schema, .tablespace, .largeObject: [own]
    }
  }
}
