/// The release of PostgreSQL whose SQL, functions and catalogs a database has. A session keeps the dialect of its login.
package enum Dialect: UInt8, CaseIterable, Comparable, Sendable {
  case postgres15 = 15
  case postgres18 = 18

  /// The setting of a database that chooses it.
  package static let setting = "apus.postgres_version"

  /// - Parameter name: a value of the setting.
  package init?(named name: String) {
    guard let dialect = Self.allCases.first(where: { $0.name == name }) else { return nil }
    self = dialect
  }

  package var name: String { String(rawValue) }
  /// `server_version`.
  package var version: String { "\(rawValue).1" }
  /// `server_version_num`.
  package var versionNumber: Int { Int(rawValue) * 10_000 + 1 }

  package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
}
