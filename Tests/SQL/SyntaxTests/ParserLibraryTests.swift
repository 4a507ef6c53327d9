import Foundation
import Syntax
import Testing
import Values

/// Every known version of libpg_query has to give the same syntax.
@Suite struct ParserLibraryTests {
  /// Statements of PostgreSQL 15 whose trees, or whose words, differ in a later version.
  private static let common = [
    "GRANT a TO b", "GRANT a TO b WITH ADMIN OPTION GRANTED BY c", "REVOKE ADMIN OPTION FOR a FROM b",
    "REVOKE a FROM b GRANTED BY c CASCADE", "ALTER GROUP a DROP USER b", "ALTER ROLE a CONNECTION LIMIT -1",
    "CREATE TABLE t (a int) PARTITION BY RANGE (a)", "CREATE TABLE t (a int) PARTITION BY LIST (a)",
    "CREATE TABLE t (a int) PARTITION BY HASH (a)",
    "MERGE INTO target USING source ON true WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (1)",
    "DEALLOCATE ALL; DEALLOCATE plan; SAVEPOINT keep; COMMIT", "SELECT Path, -5, - 0, '{}'::JSON[]",
    "SELECT system_user, json_value(a, 'b'), json_object('{}'), json '1', 'path', \"a\"string, u&keys",
    "CREATE TABLE path (keys text PRIMARY KEY) SPLIT AT VALUES ((format('a')))",
  ]
  /// Statements that PostgreSQL 15 refuses.
  private static let refused = [
    "SELECT 0x1f", "SELECT 1_000", "SELECT $1a", "SELECT 'é', path, 1 IS Json", "SELECT json_object('a': 1)",
    "CREATE TABLE t (a text STORAGE PLAIN)",
    "ALTER TABLE t ALTER a SET EXPRESSION AS (1)", "MERGE INTO t USING s ON true WHEN MATCHED THEN DELETE RETURNING *",
    "MERGE INTO t USING s ON true WHEN NOT MATCHED BY SOURCE THEN DELETE",
    "CREATE TABLE t (a int) PARTITION BY MAGIC (a)",
  ]
  private static let otherLibrary = ProcessInfo.processInfo.environment["APUS_PARSER_LIBRARY"]

  @Test("Each version gives the same syntax, at the same positions", arguments: ParserLibrary.knownVersions)
  func sameSyntax(version: Int) throws {
    let library = try RecordedTrees(version: version).library
    try #require(library.version == version)
    for sql in Self.common {
      #expect(!isRefused(sql, by: library), "\(sql)")
      #expect(reading(of: sql, by: library) == reading(of: sql, by: .linked), "\(sql)")
    }
  }

  @Test("Each version refuses the syntax of later ones", arguments: ParserLibrary.knownVersions)
  func laterSyntax(version: Int) throws {
    let library = try RecordedTrees(version: version).library
    for sql in Self.refused { #expect(isRefused(sql, by: library), "\(sql)") }
    let error = #expect(throws: SQLError.self) {
      try SQLParser.parse("SELECT 'é', path, 1 IS Json", in: .postgres15, by: library)
    }
    #expect(error?.message == "syntax error at or near \"Json\"")
    #expect(error?.position == 24)
  }

  @Test("A library of an unknown version is refused", arguments: [14, 18])
  func unknownVersion(version: Int) {
    let library = ParserLibrary { _ in .tree(json: Array(#"{"version":\#(version)0001,"stmts":[]}"#.utf8)) }
    let error = #expect(throws: SQLError.self) { try SQLParser.parse("SELECT 1", by: library) }
    #expect(error?.message == "libpg_query \(version) is not supported")
  }

  @Test(
    "An unknown member refuses its statement",
    arguments: [
      "SELECT 1", "GRANT a TO b", "GRANT SELECT ON t TO b", "CREATE ROLE a", "ALTER ROLE a LOGIN", "DROP OWNED BY a",
      "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO b", "ALTER SCHEMA s OWNER TO a", "CREATE TABLE t (a int)",
    ])
  func unknownMember(sql: String) {
    let library = ParserLibrary { text in
      guard case .tree(let json) = ParserLibrary.linked.parse(text) else { return .tree(json: []) }
      let changed = String(decoding: json, as: UTF8.self).replacing("Stmt\":{", with: "Stmt\":{\"novel\":true,")
      return .tree(json: Array(changed.utf8))
    }
    #expect(!isRefused(sql, by: .linked))
    #expect(reading(of: sql, by: library).contains(#"the clause \"novel\" in this place"#))
  }

  @Test("Another library reads all scripts of the tests as the linked one does", .enabled(if: otherLibrary != nil))
  func allScripts() throws {
    let other = try ParserLibrary.loaded(from: try #require(Self.otherLibrary))
    if ProcessInfo.processInfo.environment["APUS_REWRITE_SCRIPTS"] != nil {
      try RecordedTrees.record(Self.common + Self.refused, by: other)
    }
    let statements = try Self.scriptedStatements()
    try #require(statements.count > 1_000)
    for sql in statements where !(isRefused(sql, by: other) && isRefused(sql, by: .linked)) {
      let isSame = reading(of: sql, by: other) == reading(of: sql, by: .linked)
      #expect(isSame, "\(sql)")
    }
    print(
      "compared \(statements.count) statements with libpg_query \(ParserLibrary.linked.version) and \(other.version)")
  }

  /// What ends with a semicolon in a `.sql` file. That includes the statements inside of function bodies.
  private static func scriptedStatements() throws -> [String] {
    let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../..").path
    var statements: Set<String> = []
    for name in try FileManager.default.subpathsOfDirectory(atPath: tests) where name.hasSuffix(".sql") {
      let text = String(decoding: try Data(contentsOf: URL(fileURLWithPath: "\(tests)/\(name)")), as: UTF8.self)
      // A transcript has a statement and its answer in each paragraph.
      let parts = text.components(separatedBy: "\n\n").map { $0.components(separatedBy: "\n----")[0] }
      for part in parts {
        let lines = part.split(separator: "\n").filter { !$0.hasPrefix("#") && !$0.hasPrefix("\\") }
        let script = lines.joined(separator: "\n")
        statements.insert(script)
        statements.formUnion(script.components(separatedBy: ";"))
      }
    }
    return statements.sorted()
  }

  private func isRefused(_ sql: String, by library: ParserLibrary) -> Bool {
    guard let script = try? SQLParser.parse(sql, in: .postgres15, by: library) else { return true }
    return script.statements.contains { if case .unsupported = $0.syntax { true } else { false } }
  }

  /// The syntax as a text, without the two members that only tell nodes of one tree apart.
  private func reading(of sql: String, by library: ParserLibrary) -> String {
    guard let script = try? SQLParser.parse(sql, in: .postgres15, by: library) else { return "an error" }
    return String(describing: script).replacingOccurrences(
      of: #"number: \d+|writing: \[[0-9, ]*\]"#, with: "", options: .regularExpression)
  }
}
