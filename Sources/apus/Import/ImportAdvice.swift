import PostgresClient

/// Says why Apus refuses a definition, and how to do without it.
enum ImportAdvice {
  static let virtualColumns =
    "Virtual generated columns need a database of dialect 18. Or add the column again as GENERATED ALWAYS AS (…) STORED."

  /// By a pattern in the statement. Apus's own error would name a token, or only the first of several.
  private static let features = [
    ("WITHOUT OVERLAPS", "Apus has no keys WITHOUT OVERLAPS. Use EXCLUDE USING gist (… WITH =, … WITH &&)."),
    (", PERIOD ", "Apus has no foreign keys with a PERIOD. Check the period in a trigger."),
    (" NOT ENFORCED", "Apus has no NOT ENFORCED constraints. Drop the constraint, or enforce it."),
    (
      #"NOT NULL \S+ NOT VALID"#,
      "Apus has no NOT NULL that is NOT VALID. Validate it, or use CHECK (… IS NOT NULL) NOT VALID."
    ),
    (#"NOT NULL (\S+ )?NO INHERIT"#, "Apus has no NOT NULL with NO INHERIT. Use a plain NOT NULL."),
    (#"^CREATE TABLE \S+ OF "#, "Apus has no typed tables. Run ALTER TABLE … NOT OF."),
    (
      "pg_c_utf8|provider = builtin",
      "Apus has no collations of the provider builtin, such as pg_c_utf8. Use COLLATE \"C.utf8\"."
    ),
    (
      #"pg_unicode_fast|COLLATE \S*unicode"#,
      "Apus lacks the collations unicode and pg_unicode_fast. Use COLLATE \"und-x-icu\"."
    ),
    (
      #"JSON_(TABLE|QUERY|VALUE|EXISTS)\("#,
      "Apus lacks JSON_TABLE, JSON_QUERY, JSON_VALUE and JSON_EXISTS. Use jsonb_path_query and its kin."
    ),
    (
      #"JSON(_OBJECT|_ARRAY|_SCALAR|_SERIALIZE)?(AGG)?\(| IS (NOT )?JSON"#,
      "Apus lacks the SQL/JSON constructors and IS JSON. Use jsonb_build_object, jsonb_agg and casts."
    ),
  ]

  /// By a pattern in the error.
  private static let causes = [
    (#"function \S+.* (does not exist|is not supported)"#, "Use a function of PostgreSQL 15, or one of your own."),
    (#"type \S+.* (does not exist|is not supported)"#, "Use another type, such as text or jsonb."),
    ("language", "Write it in SQL or PL/pgSQL."), ("collation", "Use a collation of ICU without rules, or \"C\"."),
    ("syntax error", "Apus has the SQL of PostgreSQL 15. Write it as that release would take it."),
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
