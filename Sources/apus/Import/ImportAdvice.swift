import PostgresClient

/// Says why Apus refuses a definition, and how to do without it.
enum ImportAdvice {
  static let virtualColumns =
    "Virtual generated columns need a database of dialect 18. Or add the column again as GENERATED ALWAYS AS (…) STORED."

  /// By a pattern in the statement. Apus's own error would name a token, or only the first of several.
  private static let features = [
    (#"^CREATE TABLE \S+ OF "#, "Apus has no typed tables. Run ALTER TABLE … NOT OF."),
    ("(?i)pg_unicode_fast", "Apus lacks the collation pg_unicode_fast. Use COLLATE pg_c_utf8 or COLLATE unicode."),
  ]

  /// By a pattern in the error.
  private static let causes = [
    (#"function \S+.* (does not exist|is not supported)"#, "Use a function of PostgreSQL 15, or one of your own."),
    (#"type \S+.* (does not exist|is not supported)"#, "Use another type, such as text or jsonb."),
    ("language", "Write it in SQL or PL/pgSQL."), ("collation", "Use a collation of ICU without rules, or \"C\"."),
    (
      "syntax error", "The SQL of PostgreSQL 16 to 18 needs a database of dialect 18. A new database gets that dialect."
    ),
  ]

  /// By `pg_dump`'s word for the object.
  private static let kinds = [
    "EXTENSION":
      "Drop it at the source, or leave it out with --skip-refused.",
    "RULE": "Use a trigger.", "EVENT TRIGGER": "Do its work in your migrations.",
    "FOREIGN TABLE": "Copy its rows into a table, or let the application read them.",
    "INDEX": "Use another index, or leave it out with --skip-refused.",
    "DATABASE PROPERTIES": "Reset it at the source, or leave it out with --skip-refused.",
  ]

  private static func texts(_ table: [(String, String)], matching text: String) -> [String] {
    table.filter { (try? Regex($0.0)).map { text.contains($0) } ?? false }.map(\.1)
  }

  static func features(in statement: String) -> [String] { texts(features, matching: statement) }

  static func reason(for error: PostgresError, kind: String) -> String {
    if kind == "ACL", error.state(isOneOf: "42883") {
      return
        "Apus keeps no privileges on the functions of the system and of extensions. Go on without them by --skip-refused."
    }
    let way = kinds[kind] ?? texts(causes, matching: error.message).first
    return [
      error.message, error.state(isOneOf: "42883") ? nil : error.hint,
      way ?? "Change it at the source, or go on without it by --skip-refused.",
    ]
    .compactMap(\.self).joined(separator: "\n")
  }
}
