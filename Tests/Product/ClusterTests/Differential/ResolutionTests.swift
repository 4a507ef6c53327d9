import PostgresClient
import TestSupport
import Testing

extension ClusterTests {
  /// Which operator a name means, over all pairs of common types: PostgreSQL's manual, chapter 10.
  @Suite("Operators")
  struct ResolutionTests {
    private static let types = [
      "bool", "int2", "int4", "int8", "float4", "float8", "numeric", "text", "varchar", "bpchar", "name", "bytea",
      "date",
      "time", "timestamp", "timestamptz", "interval", "json", "jsonb", "uuid", "oid", "int4[]", "text[]", "regclass",
      "\"char\"", "unknown",
    ]
    private static let operators = [
      "=", "<", ">=", "+", "-", "*", "/", "%", "^", "||", "&", "<<", "~~", "~", "!~*", "->", "->>", "#>", "@>", "&&",
      "?",
    ]

    @Test("yield the types that PostgreSQL says", arguments: operators.usualShare)
    func types(of name: String) throws {
      let comparison = try Comparison()
      var differences: [String] = []
      for left in Self.types {
        for right in Self.types {
          func null(_ type: String) -> String { type == "unknown" ? "NULL" : "NULL::\(type)" }
          let query = "SELECT pg_typeof(\(null(left)) \(name) \(null(right)))"
          let (said, expected) = try comparison.ask(query)
          // What is not there yet is refused by name.
          if said != expected, said.error != "0A000" { differences.append("\(query): \(said), not \(expected)") }
        }
      }
      #expect(differences.isEmpty, "\(differences.count) differ: \(differences.prefix(5).joined(separator: "\n"))")
    }
  }
}
