import PostgresClient

/// The argument of `\d` and its kin, by psql's rules: `*` and `?` are wildcards, a dot ends the schema's pattern, double
/// quotes keep case and special characters, and the rest is a regular expression.
struct NamePattern {
  /// Regular expressions.
  private let name: String
  private let schema: String?

  /// - Parameter partsMax: 3 for `database.schema.name`, 2 for `database.name`, 1 for a name that belongs to no database.
  init(_ text: String, partsMax: Int = 3, database: String) throws(PostgresError) {
    var parts = [""]
    let scalars = Quoting.unquoted(text)
    for (index, (scalar, isQuoted)) in scalars.enumerated() {
      let isArraySuffix = scalar == "[" && scalars.dropFirst(index + 1).first?.scalar == "]"
      switch scalar {
      case "." where !isQuoted: parts.append("")
      case "*" where !isQuoted: parts[parts.count - 1] += ".*"
      case "?" where !isQuoted: parts[parts.count - 1] += "."
      default:
        let isSpecial = isQuoted && "|*+?()[]{}.^\\".unicodeScalars.contains(scalar)
        parts[parts.count - 1] += (isSpecial || isArraySuffix || scalar == "$" ? "\\" : "") + String(scalar)
      }
    }
    guard parts.count <= partsMax else {
      throw PostgresError(message: "improper qualified name (too many dotted names): \(text)")
    }
    if partsMax > 1, parts.count == partsMax {
      guard Quoting.parts(ofName: text)[0] == database else {
        throw PostgresError(message: "cross-database references are not implemented: \(text)")
      }
      parts.removeFirst()
    }
    name = parts[parts.count - 1]
    schema = parts.count > 1 ? parts[0] : nil
  }

  func matches(_ column: String) -> String { Self.condition(column, name) }

  /// - Parameter isVisible: the condition that the search path finds the object, for a pattern without a schema.
  func matchesSchema(_ column: String, or isVisible: String) -> String {
    schema.map { Self.condition(column, $0) } ?? isVisible
  }

  private static func condition(_ column: String, _ expression: String) -> String {
    expression == ".*"
      ? "true" : "\(column) OPERATOR(pg_catalog.~) \(Quoting.literal("^(\(expression))$")) COLLATE pg_catalog.default"
  }
}
