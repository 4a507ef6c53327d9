import Expressions
import Plan
import Planner
import Schema
import Values

/// Shows joins as the gateway runs them: in batches.
struct JoinDescriber {
  let describer: PlanDescriber
  /// What the counters call the query; nil where it is not counted.
  let part: String?

  private var executor: Executor { describer.executor }

  /// A FROM in the order that the values of this execution call for, and the names of its wide row.
  func describe(_ tree: JoinTree, filter: Expression?) -> (ExplainNode, names: [String]) {
    let names = tree.leaves.sorted { $0.offset < $1.offset }.flatMap(\.qualifiedNames)
    let (planned, rest) = JoinPlanner(executor.estimator).plan(
      tree, filter?.conjuncts ?? [], read: Set(names.indices))
    var node = describe(planned, names, tree.types)
    if let rest = Expression.conjunction(rest) {
      node.details.append(.init(name: "Filter", value: .text(describer.deparser(names).text(rest))))
    }
    return (node, names)
  }

  private func describe(_ tree: JoinTree, _ names: [String], _ types: [SQLType]) -> ExplainNode {
    describe(PlanNode(joining: tree, types: types, isAlone: false, isCounted: true), names)
  }

  private func describe(_ node: PlanNode, _ names: [String]) -> ExplainNode {
    switch node.operation {
    case .join(let left, _): return describe(node, over: describe(left, names), names)
    case .relation(let leaf, _):
      let own = part.map { $0 + PlanStep.relation(leaf) + "/" }
      var node = describer.describe(leaf.query.improved(in: executor.catalog), own)
      node.rename(to: leaf.name)
      return node
    default: return ExplainNode(title: "Result", members: [("Node Type", "Result")], rows: 1, width: 0)
    }
  }

  /// One join.
  /// - Parameter names: of the wide row.
  func describe(_ plan: PlanNode, over left: ExplainNode, _ names: [String]) -> ExplainNode {
    guard case .join(let input, let step) = plan.operation, let join = step.inBatches else { return left }
    let (leftPlaces, rightPlaces) = (Set(join.leftPlaces), join.right.places)
    let keys = join.conditions.filter { JoinKey(hashing: $0, left: leftPlaces, right: rightPlaces) != nil }
    let others = join.conditions.filter { JoinKey(hashing: $0, left: leftPlaces, right: rightPlaces) == nil }
    let type = keys.isEmpty || join.right.leaf?.lateral.isEmpty == false ? "Nested Loop" : "Hash Join"
    let kind =
      switch step.kind {
      case .inner: ""
      case .left: " Left"
      case .full: " Full"
      }
    let title =
      type == "Hash Join" && step.kind != .inner ? "Hash\(kind) Join" : "\(type)\(kind)\(kind.isEmpty ? "" : " Join")"
    let name = part.flatMap { part in plan.step.map { part + $0 } }
    let inner = JoinDescriber(describer: describer, part: step.eachRow == nil ? part : name.map { $0 + "/" })
    let hasRun = name.flatMap { executor.counters?[$0] } != nil
    var right: ExplainNode
    if step.kind != .full, !join.isLateral, let leaf = join.right.leaf, leaf.query.source.takesConditions {
      let used = inner.lookups(of: leaf, in: join, leftRows: hasRun ? nil : input.rowCount ?? 1)
      right = inner.describe(leaf, lookedUpBy: used, in: join, names)
      if !used.isEmpty { right.rows = describer.shown(min(plan.rowCount ?? 1, leaf.rowCount)) }
    } else {
      right = inner.describe(join.right, names, join.types)
    }
    var node = ExplainNode(
      title: title, members: [("Node Type", type), ("Join Type", kind.isEmpty ? "Inner" : String(kind.dropFirst()))],
      rows: describer.shown(plan.rowCount ?? 1), width: left.width + right.width, step: name, children: [left, right])
    let deparser = describer.deparser(verbatim: names)
    if let condition = Expression.conjunction(keys) {
      node.details.append(.init(name: "Hash Cond", value: .text(deparser.text(condition))))
    }
    if let condition = Expression.conjunction(others) {
      node.details.append(.init(name: "Join Filter", value: .text(deparser.text(condition))))
    }
    return node
  }

  /// The keys by which a right side's rows are looked up.
  /// - Parameter leftRows: the estimate; nil for the keys that the execution has used.
  private func lookups(of leaf: JoinLeaf, in join: BatchJoin, leftRows: Double?) -> [JoinKey] {
    guard let leftRows else { return executor.counters?.lookups(of: (part ?? "") + PlanStep.relation(leaf)) ?? [] }
    return join.conditions.compactMap { JoinKey($0, left: Set(join.leftPlaces), right: join.right.places) }
      .filter { key in leaf.lookup(by: key.right, describer.estimator).map { leftRows <= $0.keysMax } ?? false }
  }

  private func describe(_ relation: JoinLeaf, lookedUpBy keys: [JoinKey], in join: BatchJoin, _ names: [String])
    -> ExplainNode
  {
    var (leaf, inner) = (relation, describer)
    for key in keys {
      guard case .column(let place, let type) = key.right,
        case .call(let equals, _, _)? = join.conditions.first(where: { condition in
          JoinKey(condition, left: Set(join.leftPlaces), right: join.right.places)?.right.isSame(as: key.right) == true
        })
      else { continue }
      // A number that no parameter of the statement has.
      let parameter = max(inner.outerNames.keys.max() ?? 0, Int(Int32.max)) + 1
      inner.outerNames[parameter] = describer.deparser(verbatim: names).text(key.left)
      let sides = [Expression.column(place - leaf.offset, type), .parameter(parameter, type)]
      let test = Expression.call(equals, sides, .boolean)
      leaf.query.filter = Expression.conjunction((leaf.query.filter?.conjuncts ?? []) + [test])
    }
    return JoinDescriber(describer: inner, part: part).describe(.leaf(leaf), names, join.types)
  }
}

extension JoinLeaf {
  var qualifiedNames: [String] { columnNames.map { "\(name).\($0)" } }
}
