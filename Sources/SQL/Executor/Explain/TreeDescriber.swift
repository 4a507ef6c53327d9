import Expressions
import Plan
import Planner
import Schema
import Values

/// Turns a tree of `PlanNode`s into the nodes that EXPLAIN shows. A projection shows as lines of the node below it.
struct TreeDescriber {
  /// With the texts of its columns.
  private typealias Described = (node: ExplainNode, names: [String])

  private var describer: PlanDescriber
  /// What the counters call the tree; nil where it is not counted.
  private let part: String?
  /// The query of a tree that is planned for one execution, which has the estimates.
  private let query: SelectPlan?
  private let isAtGateway: Bool
  /// The nearest one above the node that is being described.
  private var limit: RowLimit?
  private let subplans: [ExplainNode]
  /// Whether columns are shown with their tables.
  private var isQualified = false

  init(
    _ describer: PlanDescriber, part: String?, isAtGateway: Bool = true, query: SelectPlan? = nil,
    subplans: [ExplainNode] = []
  ) {
    self.isAtGateway = isAtGateway
    (self.describer, self.part, self.query, self.subplans) = (describer, part, query, subplans)
  }

  mutating func describe(_ root: PlanNode) -> ExplainNode {
    isQualified = root.nodes.contains { node in
      switch node.operation {
      case .join, .subplan: true
      default: false
      }
    }
    let node = described(root).node
    if case .limit = root.operation { return node }
    return locking(node)
  }

  private func locking(_ node: ExplainNode) -> ExplainNode {
    query?.locking == nil ? node : ExplainNode("LockRows", over: node)
  }

  private func constant(_ expression: Expression?) -> Int? {
    (try? expression?.evaluate(row: [], describer.executor.evaluation))?.integer.map { Int(clamping: $0) }
  }

  /// Rows that pass the filter, and rows of the output.
  private func estimates(of node: PlanNode) -> (input: Int, output: Int) {
    guard let query = query?.overRows else {
      let rows = describer.shown(node.rowCount ?? 1)
      if case .scan(let scan) = node.operation, case .groups = scan.output {
        return (describer.shown(scan.rowsLookedAt), rows)
      }
      return (rows, rows)
    }
    let input = describer.shown(describer.estimator.inputRows(of: query))
    return (input, describer.shown(describer.estimator.shaped(Double(input), query)))
  }

  private mutating func described(_ plan: PlanNode) -> Described {
    let step = part.flatMap { part in plan.step.map { part + $0 } }
    switch plan.operation {
    case .scan(let scan): return output(described(scan, of: plan, step: step), of: plan)
    case .result: return output(described(.nothing, of: plan, step: step), of: plan)
    case .source(let source, _): return output(described(source, of: plan, step: step), of: plan)
    case .relation(let leaf, _): return output(described(leaf.query.source, of: plan, step: step), of: plan)
    case .block(let block): return output(describer.describe(block: block, part, with: subplans), of: plan)
    case .project(let input, let filter, let projection):
      var (node, names) = described(input)
      let deparser = describer.deparser(verbatim: names)
      // Without a relation there is one row, or none.
      let name = if case .result = input.operation { "One-Time Filter" } else { "Filter" }
      if let filter { node.details.append(.init(name: name, value: .text(deparser.text(filter)))) }
      return output((node, projection.map(deparser.text)), of: plan)
    case .group(let input, let keys, let aggregates):
      var (node, names) = described(input)
      let deparser = describer.deparser(verbatim: names)
      names = keys.map(deparser.text) + aggregates.map(deparser.text)
      node = node.aggregated(by: Array(names.prefix(keys.count)), rows: estimates(of: plan).output, step: step)
      return output((node, names), of: plan)
    case .sort(let input, let keys):
      let (child, names) = described(input)
      var node = ExplainNode("Sort", over: child, step: step)
      node.details = [.init(name: "Sort Key", value: .list(Self.texts(of: keys, names)))]
      return (node, names)
    case .unique(let input, _):
      let (child, names) = described(input)
      return (ExplainNode("Unique", over: child), names)
    case .limit(let input, let limit):
      self.limit = limit
      let (child, names) = described(input)
      var node = locking(child)
      if limit.limit != nil || limit.offset != nil {
        node = ExplainNode("Limit", over: node, step: step)
        node.rows = min(constant(limit.limit) ?? node.rows, node.rows)
      }
      return (node, Array(names.prefix(limit.visibleCount)))
    case .append(let branches):
      let all = branches.map { described($0) }
      var node = ExplainNode("Append", over: all[0].node, step: step)
      (node.children, node.rows) = (all.map(\.node), estimates(of: plan).output)
      return (node, all[0].names)
    case .join(let left, let join): return described(join, of: plan, described(left), step: step)
    case .subplan(let input, let subplan): return described(subplan, described(input))
    case .initPlan(let first, let body):
      describer.numbers.latest += 1
      describer.numbers.latestValue += 1
      let (number, name) = (describer.numbers.latest, "$\(describer.numbers.latestValue)")
      var child = described(first.query).node
      child.subplan = ("InitPlan", "InitPlan \(number) (returns \(name))")
      describer.outerNames[first.parameter] = name
      var (node, names) = described(body)
      node.children.insert(child, at: 0)
      return (node, names)
    }
  }

  /// Sets what a node shows of its output.
  private func output(_ described: Described, of plan: PlanNode) -> Described {
    var node = described.node
    node.width = plan.types.reduce(0) { $0 + PlanDescriber.width(of: $1) }
    node.details.removeAll { $0.name == "Output" }
    if describer.isVerbose { node.details.insert(.init(name: "Output", value: .list(described.names)), at: 0) }
    return (node, described.names)
  }

  private func described(_ source: RowSource, of plan: PlanNode, step: String?) -> Described {
    var (node, names) = describer.describe(source, filter: nil, isOrdered: false, part)
    (node.step, node.rows) = (step, estimates(of: plan).input)
    node.children += subplans
    return (node, names.map(Deparser.quoted))
  }

  private func described(_ planned: TableScan, of plan: PlanNode, step: String?) -> Described {
    let scan = isAtGateway ? planned : planned.atNode
    var (node, columns) = describer.describe(scan.access, filter: scan.filter, isOrdered: scan.direction != nil)
    let rows = estimates(of: plan)
    (node.step, node.rows) = (step, rows.input)
    node.children += subplans
    if scan.direction == .backward { node.turnBackward() }
    if let alias = scan.alias { node.rename(to: alias) }
    let prefix = isQualified ? Deparser.quoted(scan.alias ?? scan.access.table.name) + "." : ""
    let deparser = describer.deparser(verbatim: columns.map { prefix + Deparser.quoted($0) })
    switch scan.output {
    case .rows(let projection): return (node, projection.map(deparser.text))
    case .top(let projection, let keys):
      let names = projection.map(deparser.text)
      if isAtGateway, let count = constant(limit?.limit) {
        // Each tablet sends the first of its rows only.
        node.details.append(.init(name: "Storage Sort Key", value: .list(Self.texts(of: keys, names))))
        node.details.append(.init(name: "Storage Limit", value: .number(count &+ (constant(limit?.offset) ?? 0))))
      }
      return (node, names)
    case .groups(let keys, let aggregates):
      // Of what a tablet groups, only the groups are counted.
      node.step = nil
      let names = keys.map(deparser.text)
      let all = names + aggregates.map(deparser.text)
      node = node.aggregated(by: names, mode: isAtGateway ? "Partial" : "Simple", rows: rows.output, step: step)
      guard isAtGateway else { return (node, all) }
      node = output((node, all), of: plan).node
      return (node.aggregated(by: names, mode: "Finalize", rows: rows.output, step: step.map(PlanStep.merge)), all)
    }
  }

  /// Lets an inner plan show its parameters as the outer row's values.
  private mutating func name(_ parameters: [OuterValue], over outer: Described) {
    let deparser = describer.deparser(verbatim: outer.names)
    for value in parameters { describer.outerNames[value.parameter] = deparser.text(value.value) }
  }

  private mutating func described(_ subplan: Subplan, _ outer: Described) -> Described {
    name(subplan.eachRow.parameters, over: outer)
    describer.numbers.latest += 1
    let name = "SubPlan \(describer.numbers.latest)"
    var (node, child): (ExplainNode, ExplainNode)
    if isAtGateway, let subquery = subplan.inBatches {
      (node, child) = (
        outer.node, describer.describe(subquery.query, part.map { $0 + PlanStep.subplan(subplan) + "/" })
      )
    } else {
      (node, child) = (outer.node, described(subplan.eachRow.plan).node)
    }
    child.subplan = ("SubPlan", name)
    node.children.append(child)
    return (node, outer.names + ["(\(name))"])
  }

  private mutating func described(_ join: JoinStep, of plan: PlanNode, _ outer: Described, step: String?) -> Described {
    if isAtGateway, let all = join.inBatches {
      var names = [String](repeating: "", count: all.types.count)
      for (place, name) in zip(all.leftPlaces, outer.names) { names[place] = name }
      for leaf in all.right.leaves { for (place, name) in zip(leaf.range, leaf.qualifiedNames) { names[place] = name } }
      let node = JoinDescriber(describer: describer, part: part).describe(plan, over: outer.node, names)
      return (node, all.places.map { names[$0] })
    }
    guard let eachRow = join.eachRow else { return outer }
    name(eachRow.parameters, over: outer)
    let inner = described(eachRow.plan)
    let isLeft = join.kind == .left
    let node = ExplainNode(
      title: isLeft ? "Nested Loop Left Join" : "Nested Loop",
      members: [("Node Type", "Nested Loop"), ("Join Type", isLeft ? "Left" : "Inner")],
      rows: estimates(of: plan).output,
      width: 0, step: step, children: [outer.node, inner.node])
    return output((node, outer.names + inner.names), of: plan)
  }

  private static func texts(of keys: [SortKey], _ names: [String]) -> [String] {
    keys.map { key in
      names[key.column] + (key.descending ? " DESC" : "")
        + (key.nullsFirst == key.descending ? "" : key.nullsFirst ? " NULLS FIRST" : " NULLS LAST")
    }
  }
}
