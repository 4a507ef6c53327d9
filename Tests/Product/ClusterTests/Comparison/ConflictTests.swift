import PostgresClient
import TestSupport
import Testing

extension ClusterTests {
  @Test("Random INSERT … ON CONFLICT do what PostgreSQL does", arguments: Seed.sample(4))
  func insertsOnConflict(seed: Seed) throws {
    var random = seed
    let both = try Comparison()
    let table = ConflictTable(&random)
    try both.prepare(["DROP TABLE IF EXISTS conflicts"] + table.definition)
    var history = table.definition
    for _ in 0..<120 {
      let (statement, rowCount) = table.insert(&random)
      history.append(statement)
      // Several rows are judged at the end of the statement here, and one after the other by PostgreSQL, which refuses a key
      // that a later row would have set free.
      if rowCount > 1 { try both.prepare(["BEGIN"]) }
      let (ours, reference) = try both.ask(statement)
      let isForgiven = rowCount > 1 && (reference.error == "23505" || ours.error != nil && reference.error != nil)
      guard ours == reference || isForgiven else {
        Issue.record("\(seed):\n\(history.joined(separator: ";\n"));\nApus: \(ours)\nPostgreSQL: \(reference)")
        return
      }
      if rowCount > 1 { try both.prepare([ours == reference && ours.error == nil ? "COMMIT" : "ROLLBACK"]) }
      let rows = try both.ask("SELECT * FROM conflicts ORDER BY id")
      guard rows.ours == rows.reference else {
        Issue.record(
          "\(seed):\n\(history.joined(separator: ";\n"));\nApus: \(rows.ours)\nPostgreSQL: \(rows.reference)")
        return
      }
    }
  }
}

/// A table with some unique indexes, and statements that often meet its rows.
private struct ConflictTable {
  private struct Key {
    var index: String
    var target: String
  }
  private static let keys = [
    Key(index: "UNIQUE INDEX conflicts_u ON conflicts (u)", target: "(u)"),
    Key(index: "UNIQUE INDEX conflicts_v ON conflicts (v, u)", target: "(u, v)"),
    Key(index: "UNIQUE INDEX conflicts_n ON conflicts (v) NULLS NOT DISTINCT", target: "(v)"),
    Key(index: "UNIQUE INDEX conflicts_p ON conflicts (v) WHERE w = 'a'", target: "(v) WHERE w = 'a'"),
    Key(index: "UNIQUE INDEX conflicts_e ON conflicts ((u + v))", target: "((u + v))"),
    Key(index: "UNIQUE INDEX conflicts_w ON conflicts (lower(w), v)", target: "(v, lower(w))"),
  ]
  private let chosen: [Key]

  init(_ random: inout Seed) {
    chosen = Array(Self.keys.shuffled(using: &random).prefix(Int.random(in: 0...3, using: &random)))
  }

  var definition: [String] {
    ["CREATE TABLE conflicts (id int PRIMARY KEY, u int, v int CHECK (v < 9), w text)"]
      + chosen.map { "CREATE \($0.index)" }
  }

  func insert(_ random: inout Seed) -> (statement: String, rowCount: Int) {
    func number() -> String {
      Int.random(in: 0..<8, using: &random) == 0 ? "NULL" : "\(Int.random(in: 0..<10, using: &random))"
    }
    let rowCount = [1, 1, 2, 2, 3, 5].randomElement(using: &random) ?? 1
    let rows = (0..<rowCount).map { _ in
      let text = ["'a'", "'A'", "'b'", "NULL"].randomElement(using: &random) ?? "NULL"
      return "(\(Int.random(in: 0..<20, using: &random)), \(number()), \(number()), \(text))"
    }
    let target = (["(id)"] + chosen.map(\.target)).randomElement(using: &random) ?? "(id)"
    let action: String
    if Bool.random(using: &random) {
      action = "\(Bool.random(using: &random) ? target : "") DO NOTHING"
    } else {
      let assignments = [
        "u = excluded.u", "v = excluded.v", "u = c.u + 1", "v = excluded.v + c.v", "w = excluded.w",
        "w = c.w || 'x', u = NULL", "u = excluded.v, v = excluded.u",
      ]
      let conditions = ["", "", " WHERE c.u < excluded.v", " WHERE excluded.w = 'a' OR c.v IS NULL"]
      action =
        "\(target) DO UPDATE SET \(assignments.randomElement(using: &random) ?? "")"
        + (conditions.randomElement(using: &random) ?? "")
    }
    let returning = Bool.random(using: &random) ? " RETURNING *" : ""
    return (
      "INSERT INTO conflicts AS c VALUES \(rows.joined(separator: ", ")) ON CONFLICT \(action)\(returning)", rowCount
    )
  }
}
