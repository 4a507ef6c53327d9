/// The schemas of temporary tables: each session that makes any has one of its own, called `pg_temp_` and the session's process
/// id, and nobody else can name what is in it.
package enum TemporarySchema {
  private static let prefix = "pg_temp_"

  package static func name(of processID: Int32) -> String { prefix + String(UInt32(bitPattern: processID)) }

  /// The session whose schema has this name; nil for all other schemas.
  /// - Parameter name: as the schema's database knows it, or as the catalog does, with the database before it.
  package static func processID(of name: String) -> Int32? {
    let plain = name.utf8.lastIndex(of: 0x1f).map { name[name.utf8.index(after: $0)...] } ?? name[...]
    guard plain.hasPrefix(prefix) else { return nil }
    return UInt32(plain.dropFirst(prefix.count)).map { Int32(bitPattern: $0) }
  }
}
