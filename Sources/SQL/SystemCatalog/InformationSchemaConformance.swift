import Plan
import SessionState
import Values

/// The tables of `information_schema` in which an implementation describes itself, under the standard's numbers and names.
/// They list a selection: Apus claims no level of conformance.
enum InformationSchemaConformance {
  static let all = [
    table(
      "sql_parts", "feature", "is_supported",
      [
        ("1", "Framework (SQL/Framework)", no), ("2", "Foundation (SQL/Foundation)", no),
        ("11", "Information and Definition Schema (SQL/Schemata)", no),
      ]),
    table(
      "sql_features", "feature", "is_supported",
      [
        ("E011", "Numeric data types", yes), ("E081", "Basic Privileges", no), ("E101", "Basic data manipulation", yes),
        ("E141", "Basic integrity constraints", yes), ("E151", "Transaction support", yes),
        ("F041", "Basic joined table", yes),
        ("F312", "MERGE statement", no), ("F721", "Deferrable constraints", yes), ("T131", "Recursive query", yes),
        ("T175", "Generated columns", yes), ("T211", "Basic trigger capability", no), ("T271", "Savepoints", yes),
        ("T491", "LATERAL derived table", yes), ("T613", "Sampling", no),
      ]),
    VirtualTable(
      "sql_implementation_info", in: schema, from: .program,
      ["implementation_info_id", "implementation_info_name", "character_value"]
    ) { input in
      let rows = [
        ["17", "DBMS NAME", "PostgreSQL"], ["18", "DBMS VERSION", input.facts.dialect.version],
        ["10003", "CATALOG NAME", "Y"],
      ]
      return rows.map { $0.map(Datum.text) }
    },
    VirtualTable("sql_sizing", in: schema, from: .program, ["sizing_id", "sizing_name", "supported_value"]) { _ in
      let names: [(Int32, String)] = [
        (30, "COLUMN NAME"), (31, "CURSOR NAME"), (32, "SCHEMA NAME"), (35, "TABLE NAME"), (10_005, "IDENTIFIER"),
      ]
      return names.map { [.int4($0), .text("MAXIMUM \($1) LENGTH"), .int4(63)] }
    },
  ]

  private static let schema = "information_schema"
  private static let yes = InformationSchema.yes(true)
  private static let no = InformationSchema.yes(false)

  private static func table(_ name: String, _ subject: String, _ value: String, _ rows: [(String, String, Datum)])
    -> VirtualTable
  {
    VirtualTable(name, in: schema, from: .program, ["\(subject)_id", "\(subject)_name", value]) { _ in
      rows.map { [.text($0), .text($1), $2] }
    }
  }
}
