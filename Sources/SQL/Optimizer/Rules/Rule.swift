import SessionState

/// A rewrite of the logical tree that changes no result.
protocol RewriteRule {
  static var name: PlanSettings.Rule { get }

  init(_ planning: Planning)

  /// - Parameter needed: the columns that the reader of the tree needs.
  func apply(to root: Relation, needing needed: Set<Int>) -> Relation
}

enum Rules {
  /// In the order in which they run. Conditions go down a second time, as those of subqueries have come up in between.
  private static var all: [any RewriteRule.Type] {
    [
      FilterPushdown.self, Decorrelation.self, ListedSubqueries.self, FilterPushdown.self, KnownValuesAsConstants.self,
      NearPartitions.self,
      Pruning.self, LimitBelowWindow.self, LateSubqueries.self, LateRows.self,
    ]
  }

  static func apply(to root: Relation, needing needed: Set<Int>, _ planning: Planning) -> Relation {
    // Without any rule, the tables of a comma-separated FROM would be multiplied before their first condition.
    let chosen = planning.context.optimizes ? all : [FilterPushdown.self]
    assert(
      TreeChecker.fault(in: root, needing: needed) == nil,
      "as built: \(TreeChecker.fault(in: root, needing: needed) ?? "")")
    return chosen.filter { $0.name != planning.context.settings.disabledRule }.reduce(root) { tree, rule in
      let rewritten = rule.init(planning).apply(to: tree, needing: needed)
      assert(
        TreeChecker.fault(in: rewritten, needing: needed) == nil,
        "after \(rule.name): \(TreeChecker.fault(in: rewritten, needing: needed) ?? "")")
      planning.rewrites?.append(Rewrite(rule: rule.name, before: TreeOutline(tree), after: TreeOutline(rewritten)))
      return rewritten
    }
  }
}

/// Checks what every logical tree has to keep.
enum TreeChecker {
  /// Nil where each operator reads only columns that its inputs have, and no two columns of a row have one id.
  static func fault(in relation: Relation, needing needed: Set<Int>) -> String? {
    guard needed.isSubset(of: relation.ids) else {
      return "the columns \(needed.subtracting(relation.ids)) are missing"
    }
    guard relation.ids.count == relation.columns.count else { return "a column comes twice" }
    let offered = relation.inputs.isEmpty ? relation.ids : relation.inputs.reduce(into: []) { $0.formUnion($1.ids) }
    let unknown = relation.columnsRead.subtracting(offered)
    guard unknown.isEmpty else { return "an operator reads the columns \(unknown), which its inputs lack" }
    return relation.inputs.lazy.compactMap { fault(in: $0, needing: []) }.first
  }
}
