import Expressions
import Plan
import Schema
import Values

/// Names the steps of a plan for EXPLAIN ANALYZE, each within the query that it belongs to.
package enum PlanStep {
  package static let scan = "scan"
  package static let group = "group"
  package static let sort = "sort"
  package static let limit = "limit"
  package static let subquery = "subquery"
  package static let common = "common"
  package static let expression = "expression"
  /// The merging of a scan's groups.
  package static func merge(of scan: String) -> String { scan + " merged" }
  package static func subplan(_ subplan: Subplan) -> String {
    "subplan \(subplan.eachRow.plan.nodes.compactMap(\.step).first ?? "")"
  }
  package static func branch(_ number: Int) -> String { "branch \(number)" }
  package static func relation(_ leaf: JoinLeaf) -> String { "relation \(leaf.offset)" }
  package static func join(_ tree: JoinTree) -> String { "join \(tree.leaves.map(\.offset).sorted())" }
}

extension PlanNode {
  /// The steps of a query whose way to its rows is chosen. Each tablet filters, projects and groups its own rows.
  /// - Parameter isBlock: whether the gateway is to do that, although the tablets could.
  package init(of plan: SelectPlan, isBlock: Bool = false) {
    let rows: PlanNode
    if isBlock || plan.needsBlock {
      var isGrouped = plan.isDistinct
      if case .grouped = plan.shape { isGrouped = true }
      rows = PlanNode(.block(plan), step: isGrouped ? PlanStep.group : nil)
    } else if let access = TableScan.Access(plan.source) {
      rows = Self.shaping(plan) { output in
        var scan = TableScan(access, filter: plan.filter, output: output, direction: plan.direction)
        scan.locking = plan.locking
        return PlanNode(.scan(scan), step: PlanStep.scan)
      }
    } else {
      var source = PlanNode(.source(plan.source, filter: plan.filter), step: PlanStep.scan)
      if case .nothing = plan.source { source.operation = .result }
      rows = Self.shaping(plan) { source.yielding($0, where: plan.filter) }
    }
    self = rows.finishing(plan)
  }

  /// The steps of joins whose order is chosen. They yield the columns of `tree.yieldedPlaces`.
  /// - Parameters:
  ///   - types: of the wide row.
  ///   - isAlone: whether the tree is all of a FROM.
  package init(joining tree: JoinTree, types: [SQLType], isAlone: Bool, isCounted: Bool) {
    let (first, joins) = tree.steps
    self.init(.relation(first, isAlone: isAlone && joins.isEmpty), rowCount: first.rowCount)
    var places = JoinTree.leaf(first).yieldedPlaces
    for join in joins {
      let all = BatchJoin(join, behind: places, types: types)
      self = PlanNode(
        .join(self, JoinStep(join.kind, eachRow: nil, inBatches: all)), rowCount: join.rowCount,
        step: isCounted ? PlanStep.join(.join(join)) : nil)
      places = all.places
    }
  }

  /// The output rows of a query, before its order and its limit.
  /// - Parameter read: gives what is asked of the rows that pass the query's filter.
  static func shaping(_ plan: SelectPlan, _ read: (TableScan.Output) -> PlanNode) -> PlanNode {
    switch plan.shape {
    case .plain(let projection) where plan.isDistinct: return read(.groups(by: projection, []))
    case .plain(let projection):
      let isTop =
        !plan.sort.isEmpty && !plan.isSortedBySource && plan.limit != nil && plan.locking == nil && !plan.hasTies
        && plan.distinctOn.isEmpty
      return read(isTop ? .top(projection, plan.sort) : .rows(projection))
    case .grouped(let keys, let aggregates, let having, let projection):
      let rows = read(.groups(by: keys, aggregates)).yielding(.rows(projection), where: having)
      return plan.isDistinct ? rows.distinct(step: "distinct") : rows
    }
  }

  /// What a scan would make of these rows.
  func yielding(_ output: TableScan.Output, where filter: Expression?) -> PlanNode {
    switch output {
    case .rows(let projection), .top(let projection, _):
      let changesNothing = filter == nil && projection.elementsEqual(columns) { $0.isSame(as: $1) }
      return changesNothing ? self : PlanNode(.project(self, filter: filter, projection), rowCount: rowCount)
    case .groups(let keys, let aggregates):
      return PlanNode(
        .group(keeping(filter), by: keys, aggregates),
        rowCount: keys.isEmpty ? rowCount.map { _ in 1 } : rowCount,
        step: PlanStep.group)
    }
  }

  func keeping(_ filter: Expression?) -> PlanNode { yielding(.rows(columns), where: filter) }

  func distinct(step: String) -> PlanNode {
    PlanNode(.group(self, by: columns, []), rowCount: rowCount, step: step)
  }

  private var columns: [Expression] { types.enumerated().map { .column($0.offset, $0.element) } }

  /// Adds a query's order and limit to its output rows.
  func finishing(_ plan: SelectPlan) -> PlanNode {
    var node = self
    if !plan.sort.isEmpty, !plan.isSortedBySource {
      node = PlanNode(.sort(node, plan.sort), rowCount: rowCount, step: PlanStep.sort)
    }
    if !plan.distinctOn.isEmpty { node = PlanNode(.unique(node, plan.distinctOn), rowCount: rowCount) }
    if plan.limit == nil, plan.offset == nil, plan.shape.projection.count == plan.visibleCount { return node }
    return PlanNode(.limit(node, RowLimit(of: plan)), rowCount: rowCount, step: PlanStep.limit)
  }
}
