/// A small table for random queries, with NULLs and duplicates, or empty. Views and changes rely on its first columns. The widths
/// of its integers, its further columns, its indexes, its rows and whether it has statistics are random.
struct RandomTable {
  enum Kind {
    case number, text, date, array, json

    func constant(using random: inout SplitMix) -> String {
      let choices =
        switch self {
        case .number: (0..<7).map { "\($0)" }
        case .text: ["'x'", "'y'", "'xx'", "''"]
        case .date: (27...29).map { "'2024-02-\($0)'" }
        case .array: ["'{1,2}'", "'{}'", "'{3,NULL}'", "'{2}'"]
        case .json: [#"'{"a":1}'"#, #"'[1,2,"x"]'"#, "'3'", #"'{"a":{"b":[2]},"c":null}'"#, "'null'"]
        }
      return random.pick(choices)
    }
  }
  typealias Column = (name: String, type: String, kind: Kind)

  var name: String
  var columns: [Column]

  static func schema(using random: inout SplitMix) -> [RandomTable] {
    func integer(_ name: String, _ constraint: String = "") -> Column {
      (name, random.pick(["smallint", "int", "int", "bigint"]) + constraint, .number)
    }
    let beginnings: [[Column]] = [
      [integer("a"), integer("b"), ("t", "text", .text)],
      [integer("a"), integer("c"), ("t", "varchar(5)", .text)],
      [integer("k", " PRIMARY KEY"), ("b", "numeric", .number), integer("z")],
      [integer("a")],
      [integer("a"), ("x", "float8", .number), ("s", "char(3)", .text), ("d", "date", .date)],
      [integer("k", " PRIMARY KEY"), ("g", "int[]", .array), ("j", "jsonb", .json)],
      [integer("a"), integer("r"), ("m", "timestamp", .date)],
    ]
    return beginnings.enumerated().map { number, columns in
      let further = (0..<random.below(3)).map { place -> Column in
        let name = "e\(place)"
        let choices: [Column] = [integer(name), (name, "text", .text), (name, "date", .date), (name, "int[]", .array)]
        return random.pick(choices)
      }
      return RandomTable(name: "f\(number + 1)", columns: columns + further)
    }
  }

  /// The statements that make and fill it.
  func definition(using random: inout SplitMix) -> [String] {
    var statements = ["CREATE TABLE \(name) (\(columns.map { "\($0.name) \($0.type)" }.joined(separator: ", ")))"]
    if name == "f7" {
      statements[0] += " PARTITION BY LIST (r)"
      statements += [
        "CREATE TABLE f7a PARTITION OF f7 FOR VALUES IN (1, 2, 3)", "CREATE TABLE f7b PARTITION OF f7 DEFAULT",
      ]
    }
    if name != "f4", random.below(15) > 0 {
      let rows = (0..<random.below(12) + 3).map { row($0, using: &random) }
      statements.append("INSERT INTO \(name) VALUES \(rows.joined(separator: ", "))")
    }
    if random.below(2) == 0 {
      let keys = columns.filter { $0.kind != .json && $0.kind != .array }.shuffled(using: &random)
      let list = keys.prefix(1 + random.below(2)).map { $0.name + random.pick(["", "", " DESC"]) }
      statements.append("CREATE INDEX ON \(name) (\(list.joined(separator: ", ")))")
    }
    return statements + (random.below(3) == 0 ? ["ANALYZE \(name)"] : [])
  }

  private func row(_ number: Int, using random: inout SplitMix) -> String {
    let values = columns.map { column -> String in
      if column.type.contains("KEY") { return "\(number)" }
      if random.below(5) == 0 { return "NULL" }
      return column.kind.constant(using: &random) + (column.type == "float8" ? random.pick(["", ".5"]) : "")
    }
    return "(\(values.joined(separator: ", ")))"
  }
}
