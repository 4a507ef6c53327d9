import Foundation
import Keys
import Testing
import Values

/// Asks a session for every type, function and operator that PostgreSQL has, and keeps the page that lists what is refused.
/// Run with `APUS_REWRITE_SCRIPTS=1` to write the page.
@Suite struct MissingPageTests {
  static let page = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../../../Sources/SQL/Sessions/Sessions.docc/Missing.md").standardized
  /// They work, but need a cluster or rows of the catalog.
  static let unasked = ["pg_export_snapshot", "_pg_truetypid", "_pg_truetypmod"]

  @Test("The page of what is missing is up to date")
  func page() async throws {
    let session = try await TestSession()
    func isRefused(_ query: String) async -> Bool {
      // One that yields rows of several columns can be asked for in FROM.
      for start in ["SELECT", "SELECT * FROM"] {
        guard await session.transcript("\(start) \(query)").hasPrefix("ERROR: 0A000") else { return false }
      }
      return true
    }
    func works(_ queries: [String]) async -> Bool {
      for query in queries where await !session.transcript("SELECT \(query)").contains("ERROR: ") { return true }
      return false
    }
    _ = await session.transcript("CREATE TABLE \(PostgreSQLFunction.table) (a int)")
    var types: [String] = []
    for entry in TypeCatalog.all where entry.type != "p" && entry.type != "c" && entry.category != "A" {
      let said = await session.transcript("SELECT NULL::\(entry.internalName)")
      if said.hasPrefix("ERROR: 0A000") { types.append(entry.internalName) }
    }
    let missing = Set(types)
    var functions: [String: (refused: Bool, known: Bool)] = [:]
    for function in PostgreSQLFunction.all where !function.types.contains(where: missing.contains) {
      if Self.unasked.contains(function.name) { continue }
      var isMissing = await isRefused(function.call)
      if isMissing, await works(function.otherSpellings) { isMissing = false }
      let isKnown = if isMissing { await works(function.shorterCalls) } else { true }
      let before = functions[function.name] ?? (refused: false, known: false)
      functions[function.name] = (before.refused || isMissing, before.known || isKnown)
    }
    let unknown = functions.filter { $0.value.refused && !$0.value.known }.keys.sorted()
    let partial = functions.filter { $0.value.refused && $0.value.known }.keys.sorted()
    var relations: [String] = []
    for name in Set(CatalogTable.relations.rows { "\($0.text()).\($0.text())" }).sorted() where !name.contains("._") {
      if await session.transcript("SELECT FROM \(name) LIMIT 0").hasPrefix("ERROR: 0A000") {
        relations.append(name.replacing("pg_catalog.", with: ""))
      }
    }
    let text = """
      # What is missing

      Types, functions and system relations of PostgreSQL 15 that this database refuses by name, with SQLSTATE 0A000. A test asks for each of them and writes
      this page. [The manual](../../../apus/apus.docc/Refusals.md) lists the statements.

      ## Types

      \(Self.listed(types))

      ## Functions

      \(Self.listed(unknown))

      Of these, only some forms are missing: \(Self.listed(partial))

      ## System relations

      \(Self.listed(relations))

      """
    if ProcessInfo.processInfo.environment["APUS_REWRITE_SCRIPTS"] != nil {
      try text.write(to: Self.page, atomically: true, encoding: .utf8)
    }
    #expect(try String(contentsOf: Self.page, encoding: .utf8) == text)
  }

  private static func listed(_ names: [String]) -> String {
    var lines = [""]
    for name in names {
      let word = "`\(name)`" + (name == names.last ? "." : ",")
      if lines[lines.count - 1].count + word.count > 125 { lines.append("") }
      lines[lines.count - 1] += (lines[lines.count - 1].isEmpty ? "" : " ") + word
    }
    return lines.joined(separator: "\n")
  }
}

/// A function that people call, by PostgreSQL's own catalog.
private struct PostgreSQLFunction {
  var name: String
  var types: [String]
  var arguments: [String]

  static let table = "some_rows"

  var call: String { call(with: arguments) }

  /// For functions that are key words, need a list of columns or a row type, or take only constants.
  var otherSpellings: [String] {
    let constants = arguments.map { $0 == "NULL::bool" ? "true" : $0 == "1" ? "NULL::\(Self.table)" : $0 }
    let calls = [call(with: constants), "* FROM \(call(with: constants))", "* FROM \(call) AS r (a int)"]
    return arguments.isEmpty ? calls + [name] : calls
  }

  /// Without the last argument, which may have a default.
  var shorterCalls: [String] {
    guard arguments.count > 1 else { return [] }
    let shorter = PostgreSQLFunction(name: name, types: types, arguments: arguments.dropLast())
    return [shorter.call] + shorter.otherSpellings
  }

  private func call(with arguments: [String]) -> String {
    "pg_catalog.\"\(name)\"(\(arguments.joined(separator: ", ")))"
  }

  /// Without those that only types, indexes, operators and the server itself use.
  static let all: [PostgreSQLFunction] = {
    var behindOthers: Set<UInt32> = []
    _ = CatalogTable.operators.rows { row in
      row.skip(10)
      behindOthers.insert(row.number())
    }
    // Those that aggregates are made of.
    _ = CatalogTable.aggregates.rows { row in
      row.skip(3)
      behindOthers.formUnion([row.number(), row.number()])
    }
    return CatalogTable.functions.rows { row -> PostgreSQLFunction? in
      let (id, name) = (row.number(), row.text())
      row.skip()
      let kind = row.character()
      row.skip(4)
      row.skip()
      let result = row.number()
      let types = (row.numbers() + [result]).map { TypeCatalog.entry(oid: $0)?.internalName ?? "internal" }
      let isInternal = types.contains {
        ["internal", "cstring", "trigger", "event_trigger"].contains($0) || $0.hasSuffix("_handler")
      }
      let serves = [
        "pg_stat_get_", "binary_upgrade_", "hash", "in_range", "bt", "gin", "gist", "brin", "spg", "pg_logical",
        "pg_replication",
      ]
      guard kind == "f", !isInternal, !behindOthers.contains(id), !serves.contains(where: name.hasPrefix),
        ![
          "_cmp", "_larger", "_smaller", "sel", "_accum", "_combine", "_transfn", "_finalfn", "send", "_hash",
          "_subdiff", "_canonical", "larger", "smaller", "typmodin", "_validator", "_inv", "_hash_extended",
        ]
        .contains(where: name.hasSuffix)
      else { return nil }
      let arguments = types.dropLast().map { type in
        switch type {
        case "any", "anyelement", "anynonarray", "anycompatible", "anycompatiblenonarray": "1"
        case "anyarray", "anycompatiblearray": "NULL::int4[]"
        case "anyrange", "anycompatiblerange": "NULL::int4range"
        case "anyenum", "anymultirange", "anycompatiblemultirange", "record": "NULL"
        default: "NULL::\(type)"
        }
      }
      return PostgreSQLFunction(name: name, types: types, arguments: arguments)
    }.compactMap { $0 }
  }()
}
