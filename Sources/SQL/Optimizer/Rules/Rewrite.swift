import Expressions
import Plan
import SessionState

/// What one rule has made of one logical tree.
package struct Rewrite {
  package let rule: PlanSettings.Rule
  package let before: TreeOutline
  package let after: TreeOutline

  /// All steps from the trees of a statement as they are built to those that the search gets.
  package static func all(
    of statement: BoundStatement, _ evaluation: EvaluationContext, in context: PlanningContext,
    assumingNearRows: Bool = false
  ) -> [Rewrite] {
    let values = KnownValues(evaluation, of: statement, isGeneric: false)
    let planning = Planning(
      context, values, parameterCount: statement.parameterCount, assumesNearRows: assumingNearRows)
    planning.rewrites = []
    _ = Optimizer(planning).optimized(statement)
    return planning.rewrites ?? []
  }
}

/// An operator of a logical tree, in a form that can be printed.
package struct TreeOutline {
  package let title: String
  /// Those that it makes, by their ids. Only the columns of tables have names.
  package let columns: [(id: Int, name: String?)]
  package let expressions: [Expression]
  package let inputs: [TreeOutline]

  init(_ relation: Relation) {
    inputs = relation.inputs.map(TreeOutline.init)
    title = Self.title(of: relation)
    expressions = relation.expressions + Self.keys(of: relation)
    guard case .scan(let scan) = relation.operation else {
      let given = Set(relation.inputs.flatMap(\.ids))
      columns = relation.columns.filter { !given.contains($0.id) }.map { ($0.id, nil) }
      return
    }
    columns = zip(relation.columns, scan.table.columns).map { ($0.id, "\(scan.alias ?? scan.table.name).\($1.name)") }
  }

  private static func title(of relation: Relation) -> String {
    // The name of an enumeration's case, without its values.
    func name(_ value: Any) -> String { Mirror(reflecting: value).children.first?.label ?? "\(value)" }
    switch relation.operation {
    case .scan(let scan): return "scan \(scan.table.name)"
    case .source(let source): return name(source.operation)
    case .join(let join): return "\(name(join.type)) \(join.parameters.isEmpty ? "join" : "apply")"
    default: return name(relation.operation)
    }
  }

  private static func keys(of relation: Relation) -> [Expression] {
    switch relation.operation {
    case .sort(let keys): keys.map { OrderKey($0, in: relation).value }
    case .unique(let ids): relation.columns.filter { ids.contains($0.id) }.map(\.value)
    default: []
    }
  }
}
