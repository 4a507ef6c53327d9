import Foundation
import Testing

/// Keeps the manual's tables of settings and of `sys` views equal to the catalog. `APUS_REWRITE_SCRIPTS=1` writes them.
@Suite struct ReferencePageTests {
  private static let page = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../../../Sources/apus/apus.docc/Reference.md").standardized

  private static let settings = """
    SELECT format('| `%s` | %s | %s |', name, coalesce('`' || nullif(current_setting(name), '') || '`', 'empty'), short_desc)
    FROM pg_settings WHERE name ~ '^(apus[.]|yb_)' ORDER BY name
    """
  private static let views = """
    SELECT format('| `sys.%s` | PURPOSE | %s |', relname, string_agg('`' || attname || '`', ', ' ORDER BY attnum))
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
    WHERE relnamespace = 'sys'::regnamespace AND attnum > 0 GROUP BY relname ORDER BY relname
    """

  @Test("The reference has every setting of Apus, and every column of its views")
  func page() async throws {
    let old = try String(contentsOf: Self.page, encoding: .utf8)
    var lines = old.components(separatedBy: "\n")
    // The catalog does not say what a view is for, so that cell stays as the page has it.
    let views = try await rows(of: Self.views).map { row in
      let name = row.components(separatedBy: "PURPOSE")[0]
      let purpose = lines.first { $0.hasPrefix(name) }?.components(separatedBy: " | ")[1] ?? ""
      #expect(!purpose.isEmpty, "the page has to describe \(name)")
      return row.replacing("PURPOSE", with: purpose)
    }
    for (header, rows) in [("| setting |", try await rows(of: Self.settings)), ("| view |", views)] {
      let first = try #require(lines.firstIndex { $0.hasPrefix(header) }) + 2
      lines.replaceSubrange(lines[first...].prefix { !$0.isEmpty }.indices, with: rows)
    }
    if ProcessInfo.processInfo.environment["APUS_REWRITE_SCRIPTS"] != nil {
      try lines.joined(separator: "\n").write(to: Self.page, atomically: true, encoding: .utf8)
    } else {
      #expect(lines == old.components(separatedBy: "\n"), "APUS_REWRITE_SCRIPTS=1 updates the page")
    }
  }

  private func rows(of query: String) async throws -> [String] {
    let said = try await TestSession(plane: MemoryDataPlane()).transcript(query)
    let rows = said.components(separatedBy: "\n").filter { $0.hasPrefix("| ") }
    try #require(!rows.isEmpty, "\(said)")
    return rows
  }
}
