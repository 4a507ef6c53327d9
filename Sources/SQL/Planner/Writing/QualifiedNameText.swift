import Values

/// Names in strings, as `'public."T"'::regclass` has them.
package enum QualifiedNameText {
  /// - Throws: 42602 for what is no name.
  package static func parts(of text: String) throws(SQLError) -> [String] {
    guard let parts = SQLText.names(in: text, separator: "."), !parts.isEmpty else {
      throw SQLError("42602", "invalid name syntax")
    }
    return parts
  }
}
