import Encodings
import PostgresClient

/// Runs the shell's own queries in the user's session, and so in the user's client encoding.
struct CatalogReader {
  let connection: PostgresConnection

  func result(_ sql: String) throws(PostgresError) -> PostgresResult {
    guard let bytes = try? connection.encoding.fromUTF8(sql.utf8) else {
      throw PostgresError(message: "the name has characters that \(connection.encoding.name) lacks")
    }
    try connection.send(bytes: bytes)
    return try connection.lastResult(nil)
  }

  /// With an empty string for null.
  func rows(_ sql: String) throws(PostgresError) -> [[String]] { try result(sql).rows.map { $0.map { $0 ?? "" } } }

  /// The first column.
  func values(_ sql: String) throws(PostgresError) -> [String] { try rows(sql).map { $0[0] } }
}
