import Syntax
import Values

/// Names in strings, as `'public."T"'::regclass` has them.
package enum QualifiedNameText {
  /// - Parameter database: the session's, which may stand before the schema.
  /// - Throws: 42602 for what is no name, 42601 for too many parts, 0A000 for a name in another database.
  package static func parts(of text: String, in database: String) throws(SQLError) -> [String] {
    guard let parts = SQLText.names(in: text, separator: "."), !parts.isEmpty else {
      throw SQLError("42602", "invalid name syntax")
    }
    return try inOwnDatabase(parts, database)
  }

  /// A name without the database before its schema.
  /// - Throws: 42601 for too many parts, 0A000 for a name in another database.
  package static func inOwnDatabase(_ parts: [String], _ database: String) throws(SQLError) -> [String] {
    guard parts.count <= 3 else {
      throw SQLError(.syntaxError, "improper qualified name (too many dotted names): \(parts.joined(separator: "."))")
    }
    guard parts.count == 3 else { return parts }
    guard parts[0] == database else { throw .otherDatabase(parts[0]) }
    return Array(parts.dropFirst())
  }
}

extension SQLError {
  static func otherDatabase(_ name: String) -> SQLError {
    .unsupported("a reference to the database \"\(name)\" from another", hint: "Connect to that database.")
  }
}
