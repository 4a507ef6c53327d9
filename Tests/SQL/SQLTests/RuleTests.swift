import Binder
import Expressions
import Foundation
import Keys
import Optimizer
import Plan
import Schema
import SessionState
import Syntax
import Testing

/// Each rule of the optimizer has a script in `Rules`, with the name that `apus.disabled_rule` gives it.
///
/// A query behind `-- changes` stands with its tree before and after the rule. One behind `-- keeps` has a tree that the rule must
/// leave alone. With `APUS_REWRITE_SCRIPTS=1` the test writes the trees into the scripts.
@Suite struct RuleTests {
  private static let directory = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Rules")

  /// An exchange is a choice of the search.
  @Test(
    "A rule makes the trees of its script, and changes no row",
    arguments: PlanSettings.Rule.allCases.filter { $0 != .exchange })
  func script(of rule: PlanSettings.Rule) async throws {
    let session = try await begin()
    let url = Self.directory.appending(path: "\(rule.rawValue).sql")
    let rewrites = ProcessInfo.processInfo.environment["APUS_REWRITE_SCRIPTS"] != nil
    var written = ""
    var outcomes: Set<Bool> = []
    for block in Script.blocks(try String(contentsOf: url, encoding: .utf8)) {
      guard let query = block.statement else {
        written += block.comment + "\n"
        continue
      }
      let (before, after) = try trees(of: query, at: rule, in: session.plane.catalog)
      let changes = query.hasPrefix("-- changes")
      outcomes.insert(changes)
      #expect((before != after) == changes, "\(query)\n\(before)\n=>\n\(after)")
      let shown = changes ? "\(before)\n=>\n\(after)" : before
      #expect(rewrites || shown == block.expected, "\(query)\n\(shown)")
      written += "\(block.source)\n----\n\(shown)\n\n"

      let rows = await session.transcript(query).split(separator: "\n").sorted()
      #expect(!rows.contains { $0.hasPrefix("ERROR") }, "\(query)\n\(rows)")
      _ = await session.transcript("SET apus.disabled_rule = \(rule.rawValue)")
      #expect(await session.transcript(query).split(separator: "\n").sorted() == rows, "\(query)")
      _ = await session.transcript("RESET apus.disabled_rule")
    }
    #expect(outcomes.count == 2, "a script needs both kinds of cases")
    if rewrites { try written.write(to: url, atomically: true, encoding: .utf8) }
  }

  private func begin() async throws -> TestSession {
    let plane = MemoryDataPlane()
    plane.begin(atClusterVersion: ClusterVersion.oldest, regions: ["eu", "us", "us"])
    let session = try await TestSession(plane: plane)
    for statement in try String(contentsOf: Self.directory.appending(path: "schema.sql"), encoding: .utf8).split(
      separator: "\n")
    {
      let said = await session.transcript(String(statement))
      try #require(!said.contains("ERROR"), "\(statement): \(said)")
    }
    return session
  }

  /// Around the first step of a rule that changes anything, or else around its last one.
  private func trees(of query: String, at rule: PlanSettings.Rule, in catalog: CatalogSnapshot) throws -> (
    String, String
  ) {
    let binding = BindingContext(
      catalog: catalog, virtualTables: VirtualTables([]), searchPath: ["public"], format: .standard, now: 0,
      facts: SessionFacts(of: .client("apus"), role: .superuser, database: "apus", processID: 1))
    let bound = try StatementBinder.plan(try SQLParser.parse(query).statements[0], given: [], context: binding)
    var context = PlanningContext(catalog: catalog, settings: PlanSettings(), optimizes: true, readsPast: false)
    context.node = NodeID(1)
    let evaluation = EvaluationContext(statementTime: 0, transactionTime: 0)
    let steps = Rewrite.all(of: bound, evaluation, in: context, assumingNearRows: rule == .nearPartitions)
      .filter { $0.rule == rule }
      .map { step in
        var printer = TreePrinter()
        return (printer.text(step.before), printer.text(step.after))
      }
    return try #require(steps.first { $0 != $1 } ?? steps.last)
  }
}

/// Writes a line for each operator. Computed columns get the names v1, v2 and so on.
private struct TreePrinter {
  private var deparser = Deparser(columns: [])
  private var valueCount = 0

  mutating func text(_ tree: TreeOutline) -> String { lines(tree).joined(separator: "\n") }

  private mutating func lines(_ tree: TreeOutline) -> [String] {
    let below = tree.inputs.flatMap { lines($0) }.map { "  " + $0 }
    for column in tree.columns where deparser.further[column.id] == nil {
      if column.name == nil { valueCount += 1 }
      deparser.further[column.id] = column.name ?? "v\(valueCount)"
    }
    let made = tree.columns.filter { $0.name == nil }.compactMap { deparser.further[$0.id] }
    let parts = [
      tree.title, tree.expressions.map(deparser.text).joined(separator: ", "),
      made.isEmpty ? "" : "-> " + made.joined(separator: ", "),
    ]
    return [parts.filter { !$0.isEmpty }.joined(separator: " ")] + below
  }
}
