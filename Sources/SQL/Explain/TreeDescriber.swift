import Binder
import Executor
import Expressions
import Plan
import Schema
import Values

/// Turns the trees of one statement into the nodes that EXPLAIN shows. A projection shows as lines of the node below it.
final class TreeDescriber {
  private var scans: ScanDescriber
  private let isAtGateway: Bool
  /// The texts of columns, by their ids.
  private var names: [Int: String] = [:]
  /// Whether columns are shown with their tables.
  private var isQualified = false
  /// The nearest ones above the node that is being described.
  private var limit: RowLimit?
  private var nearest: NearestScan?
  /// Subqueries and their values are numbered as PostgreSQL does it.
  private var subqueryCount = 0
  private var valueCount = 0
  private var shownTables: Set<ObjectIdentifier> = []

  init(_ scans: ScanDescriber, isAtGateway: Bool) {
    self.scans = scans
    self.isAtGateway = isAtGateway
  }

  private var deparser: Deparser {
    var deparser = scans.deparser([])
    deparser.further = names
    return deparser
  }

  // MARK: Statements

  func describe(_ body: PhysicalStatement.Body) -> ExplainNode {
    switch body {
    case .select(let query): return describe(query)
    case .insert(let insert):
      var child: ExplainNode
      switch insert.source {
      case .values(let rows):
        child = rows.count == 1 ? ExplainNode("Result") : ExplainNode("Values Scan", on: "\"*VALUES*\"")
        child.estimate = Estimate(rows: Double(rows.count), startup: 0, total: Double(rows.count))
        child.width = ExplainNode.width(of: insert.table.visibleColumns.map(\.type))
      case .query(let query, _): child = describe(query)
      }
      var node = modify("Insert", insert.table, child)
      switch insert.onConflict {
      case .fail: break
      case .doNothing: node.add("Conflict Resolution", "NOTHING")
      case .update: node.add("Conflict Resolution", "UPDATE")
      }
      if insert.arbiter.isNamed {
        node.add(
          "Conflict Arbiter Indexes",
          insert.arbiter.names(in: insert.table).map(Deparser.quoted).joined(separator: ", "))
      }
      addSubPlans(of: body, to: &node)
      return node
    case .change(let change):
      var node = describe(change)
      addSubPlans(of: body, to: &node)
      return node
    case .explain, .utility, .routine: return ExplainNode("Result")
    }
  }

  private func describe(_ change: PhysicalChange) -> ExplainNode {
    let operation =
      switch change.command {
      case .update: "Update"
      case .delete: "Delete"
      case .merge: "Merge"
      }
    let first = change.fixedValues.compactMap { number, parameter in
      let subquery = change.subqueries[number]
      return initPlan(parameter, subquery.isCall ? nil : subquery.query.tree.root, orCall: subquery)
    }
    var child: ExplainNode
    if let direct = change.direct {
      child = scans.describe(TableScan.Access(direct.rows, of: change.table), filter: direct.filter, isOrdered: false)
      child.estimate = change.search.tree.root.estimate
      child.estimate.rows = direct.rowCount
      child.width = ExplainNode.width(of: change.table.visibleColumns.map(\.type))
    } else {
      child = describe(change.search)
    }
    var node = modify(operation, change.table, child)
    node.children += first
    return node
  }

  /// The subqueries that a write runs itself, apart from its search.
  private func addSubPlans(of write: PhysicalStatement.Body, to node: inout ExplainNode) {
    var searched: Set<Int> = []
    if case .change(let change) = write, change.direct == nil { searched = Set(change.search.bound.subqueriesAsked) }
    let columns = write.changedTable?.columns ?? []
    for (number, subquery) in write.subqueries.enumerated() where !subquery.isPruned && !searched.contains(number) {
      if subquery.isCall { continue }
      for outer in subquery.outer {
        guard case .column(let place, _) = outer.value, place < columns.count, let table = write.changedTable else {
          continue
        }
        scans.parameterNames[outer.parameter] = "\(Deparser.quoted(table.name)).\(Deparser.quoted(columns[place].name))"
      }
      _ = addSubPlan(subquery.query.tree.root, to: &node)
    }
  }

  private func modify(_ operation: String, _ table: TableDescriptor, _ child: ExplainNode) -> ExplainNode {
    var node = ExplainNode("ModifyTable", over: child)
    node.title = "\(operation) on \(scans.shownName(table))"
    node.members += [("Operation", operation), ("Relation Name", table.name), ("Alias", table.name)]
    node.estimate.rows = 0
    node.width = 0
    return node
  }

  private func describe(_ query: PhysicalQuery) -> ExplainNode {
    let root = query.tree.root
    let around = (isQualified, limit)
    defer { (isQualified, limit) = around }
    isQualified = root.nodes.contains(where: \.isJoin)
    limit = nil
    return describe(root)
  }

  /// The plan of a table of WITH, where it is not shown yet.
  func definition(of table: KeptTable) -> [ExplainNode] {
    guard shownTables.insert(ObjectIdentifier(table)).inserted else { return [] }
    var node: ExplainNode
    switch table.rows {
    case .working: return []
    case .query(let query): node = describe(query)
    case .change(let body): node = describe(body)
    }
    node.subplan = ("InitPlan", "CTE \(Deparser.quoted(table.name))")
    return [node]
  }

  // MARK: Operators

  private func describe(_ plan: PlanNode) -> ExplainNode {
    var node = bare(plan)
    node.width = ExplainNode.width(of: plan.types)
    node.details.removeAll { $0.name == "Output" }
    if scans.isVerbose, !plan.columns.isEmpty {
      node.details.insert(.init(name: "Output", value: .list(plan.columns.map { deparser.text($0.value) })), at: 0)
    }
    return node
  }

  private func name(_ columns: some Sequence<PlanColumn>, _ texts: [String]) {
    for (column, text) in zip(columns, texts) { names[column.id] = text }
  }

  /// A node of its own, over those of the plan's inputs.
  private func node(_ type: String, on relation: String? = nil, _ plan: PlanNode) -> ExplainNode {
    var node = ExplainNode(type, on: relation)
    node.children = plan.inputs.map(describe)
    return node.standing(for: plan)
  }

  private func bare(_ plan: PlanNode) -> ExplainNode {
    switch plan.operation {
    case .scan(let scan): return describe(scan, at: plan)
    case .values(let rows):
      name(
        plan.columns,
        rows.count == 1 ? rows[0].map(deparser.text) : plan.columns.indices.map { "\"*VALUES*\".column\($0 + 1)" })
      guard rows.count < 2 else { return node("Values Scan", on: "\"*VALUES*\"", plan) }
      var result = node("Result", plan)
      if rows.isEmpty { result.add("One-Time Filter", "false") }
      return result
    case .functions(let functions, _):
      name(
        plan.columns,
        functions.flatMap { function in function.types.map { _ in Deparser.quoted(function.name) } } + ["ordinality"])
      return node("Function Scan", on: functions.map(\.name).joined(separator: ", "), plan)
    case .routine(let call, _):
      name(plan.columns, plan.columns.map { _ in Deparser.quoted(call.function.name) })
      return node("Function Scan", on: call.function.name, plan)
    case .systemView(let view, _):
      name(plan.columns, view.columns.map { qualified($0.name, by: view.name) })
      var scan = node("System View Scan", on: "\(view.schema).\(view.name)", plan)
      scan.members.append(("Relation Name", view.name))
      return scan
    case .common(let table, let alias): return describe(table, as: alias, at: plan)
    case .recursion(let working, _):
      defer { name(plan.columns, working.columns.map { qualified($0.name, by: working.name) }) }
      return node("Recursive Union", plan)
    case .project(let filter, let output): return describe(projection: plan, filter, output)
    case .hashJoin(let join): return describe(join, at: plan)
    case .nestedLoop(let loop): return describe(loop, at: plan)
    case .call(let call):
      let input = describe(plan.inputs[0])
      name(plan.columns.suffix(1), [text(of: call)])
      return input
    case .initPlan(let parameters):
      let first = zip(parameters, plan.inputs).compactMap { initPlan($0, $1) }
      var body = describe(plan.inputs[parameters.count])
      body.children = first + body.children
      body.estimate = plan.estimate
      return body
    case .group(let grouping):
      let input = describe(plan.inputs[0])
      let keys = grouping.keys.map(deparser.text)
      name(plan.columns, keys + grouping.aggregates.map(deparser.text))
      let isSorted = !grouping.presorted.isEmpty && grouping.method == .rows
      let mode =
        switch grouping.stage {
        case .whole: "Simple"
        case .partial: "Partial"
        case .merging: "Finalize"
        }
      return input.aggregated(by: Array(keys.prefix(grouping.sets?.keyCount ?? .max)), mode: mode, isSorted: isSorted)
        .standing(for: plan)
    case .window(let calls):
      defer { name(plan.columns.suffix(calls.count), calls.map { _ in "(window)" }) }
      return node("WindowAgg", plan)
    case .expand(let calls):
      defer { name(plan.columns.suffix(calls.count), calls.map { deparser.text($0.call) }) }
      return node("ProjectSet", plan)
    case .sort(let keys, let presortedCount):
      var sort = node(presortedCount > 0 ? "Incremental Sort" : "Sort", plan)
      sort.details = [.init(name: "Sort Key", value: .list(texts(of: keys) { names[$0] }))]
      if presortedCount > 0 {
        sort.details.append(
          .init(name: "Presorted Key", value: .list(keys.prefix(presortedCount).map { names[$0.column] ?? "" })))
      }
      return sort
    case .unique: return node("Unique", plan)
    case .hashed(let keys):
      var lookup = node("Hash", plan)
      lookup.details = [.init(name: "Hash Key", value: .list(keys.map { deparser.text($0.right) }))]
      return lookup
    case .adaptive(let plainRuns):
      // The second plan shows only where it has run.
      var shown = scans.executor.counters?[plan.inputs[1]] == nil ? describe(plan.inputs[0]) : node("Append", plan)
      shown.add("Hash Table After", "\(plainRuns) loops")
      return shown
    case .limit(let own):
      let around = exchange(&limit, with: own)
      defer { limit = around }
      return node("Limit", plan)
    case .append(let order):
      var append = union(order.isEmpty ? "Append" : "Merge Append", plan)
      if !order.isEmpty { append.details = [.init(name: "Sort Key", value: .list(texts(of: order) { names[$0] }))] }
      return append
    case .setOperation(let isExcept, let isAll):
      var operation = union("SetOp", plan)
      let command = (isExcept ? "Except" : "Intersect") + (isAll ? " All" : "")
      operation.title = "HashSetOp \(command)"
      operation.members += [("Strategy", "Hashed"), ("Command", command)]
      return operation
    case .lock:
      let around = limit.take()
      defer { limit = around }
      return ExplainNode("LockRows", over: describe(plan.inputs[0])).standing(for: plan)
    case .nearest(let search):
      nearest = search
      // After a run, the plan that has answered.
      return describe(plan.inputs[scans.executor.counters?[plan.inputs[1]] == nil ? 0 : 1])
    case .exchange:
      var gather = node("Gather", plan)
      gather.reads = plan
      return gather
    case .readAhead: return node("Materialize", plan)
    case .present: return describe(plan.inputs[0])
    }
  }

  private func union(_ type: String, _ plan: PlanNode) -> ExplainNode {
    defer { name(plan.columns, plan.inputs.first?.columns.map { deparser.text($0.value) } ?? []) }
    return node(type, plan)
  }

  private func qualified(_ column: String, by relation: String) -> String {
    (isQualified ? Deparser.quoted(relation) + "." : "") + Deparser.quoted(column)
  }

  private func describe(_ table: KeptTable, as alias: String?, at plan: PlanNode) -> ExplainNode {
    if table.name.isEmpty, let root = table.query?.tree.root {
      return ExplainNode("Materialize", over: describe(root)).standing(for: plan)
    }
    var scan = node(table.isWorking ? "WorkTable Scan" : "CTE Scan", on: Deparser.quoted(table.name), plan)
    scan.children = definition(of: table)
    scan.members += [("CTE Name", table.name), ("Alias", table.name)]
    if let alias { scan.rename(to: alias) }
    name(plan.columns, table.columns.map { qualified($0.name, by: alias ?? table.name) })
    return scan
  }

  private func describe(projection plan: PlanNode, _ filter: Expression?, _ output: [Expression]) -> ExplainNode {
    var node = describe(plan.inputs[0])
    if let filter {
      if !node.takesFilter { node = ExplainNode("Subquery Scan", over: node) }
      // Without a relation there is one row, or none.
      node.add(node.title == "Result" ? "One-Time Filter" : "Filter", deparser.text(filter))
      node.counted = plan
    }
    node.estimate = plan.estimate
    name(plan.columns, output.map(deparser.text))
    return node
  }

  private func describe(_ planned: TableScan, at plan: PlanNode) -> ExplainNode {
    let scan = isAtGateway ? planned : planned.atNode
    var node = scans.describe(
      scan.access, filter: scan.filter, isOrdered: scan.direction != nil, proposedBy: scan.isProposed ? nearest : nil)
    node = node.standing(for: plan)
    node.reads = plan
    if scan.direction == .backward { node.turnBackward() }
    if let fallback = scan.fallback, isAtGateway { node.add("Table Scan Beyond", "\(fallback.entriesMax) entries") }
    if let alias = scan.alias { node.rename(to: alias) }
    let table = scan.alias ?? scan.access.table.name
    let deparser = scans.deparser(verbatim: scan.access.relation.columns.map { qualified($0.name, by: table) })
    switch scan.output {
    case .rows(let projection): name(plan.columns, projection.map(deparser.text))
    case .top(let projection, let keys):
      let output = projection.map(deparser.text)
      name(plan.columns, output)
      guard isAtGateway, let count = constant(limit?.limit) else { break }
      // Each tablet sends the first of its rows only.
      node.details.append(.init(name: "Storage Sort Key", value: .list(texts(of: keys) { output[$0] })))
      node.details.append(.init(name: "Storage Limit", value: .number(count &+ (constant(limit?.offset) ?? 0))))
    case .groups(let keys, let aggregates):
      let shown = keys.map(deparser.text)
      name(plan.columns, shown + aggregates.map(deparser.text))
      // Of what a tablet groups, only the groups are counted.
      node.counted = nil
      node.reads = nil
      node.estimate = Estimate(rows: scan.rowsPassing, startup: 0, total: plan.estimate.startup)
      node.width = ExplainNode.width(
        of: Set(scan.output.expressions.flatMap(\.columnsUsed)).map { scan.access.relation.columns[$0].type })
      node = node.aggregated(by: shown, mode: isAtGateway ? "Partial" : "Simple")
      node.estimate = plan.estimate
      node.width = ExplainNode.width(of: plan.types)
      node.reads = plan
      if isAtGateway { node = node.aggregated(by: shown, mode: "Finalize") }
      node.counted = plan
    }
    return node
  }

  private func constant(_ expression: Expression?) -> Int? {
    (try? expression?.evaluate(row: [], scans.executor.evaluation))?.integer.map { Int(clamping: $0) }
  }

  private func texts(of keys: [SortKey], _ name: (Int) -> String?) -> [String] {
    keys.map { key in
      (name(key.column) ?? "") + (key.descending ? " DESC" : "")
        + (key.nullsFirst == key.descending ? "" : key.nullsFirst ? " NULLS FIRST" : " NULLS LAST")
    }
  }

  // MARK: Joins and subqueries

  private func describe(_ join: HashJoin, at plan: PlanNode) -> ExplainNode {
    var left = describe(plan.inputs[0])
    if case .quantified(let column, _, _) = join.type {
      let number = addSubPlan(plan.inputs[1], to: &left)
      names[column.id] = "(hashed SubPlan \(number))"
      return left
    }
    var right = ExplainNode(join.keys.isEmpty ? "Materialize" : "Hash", over: describe(plan.inputs[1]))
    right.counted = plan.inputs[1]
    var node = ExplainNode(join: join.type, isHashed: !join.keys.isEmpty, of: [left, right]).standing(for: plan)
    let keys = join.keys.map { "(\(deparser.text($0.left)) = \(deparser.text($0.right)))" }
    if !keys.isEmpty { node.add("Hash Cond", keys.shown) }
    if let condition = join.condition { node.add("Join Filter", deparser.text(condition)) }
    if let column = join.type.value { names[column.id] = "(mark)" }
    return node
  }

  private func describe(_ loop: NestedLoop, at plan: PlanNode) -> ExplainNode {
    var outer = describe(plan.inputs[0])
    for value in loop.parameters { scans.parameterNames[value.parameter] = deparser.text(value.value) }
    let around = limit.take()
    defer { limit = around }
    guard loop.type.value != nil || loop.type.partnersWanted == 2 else {
      return ExplainNode(join: loop.type, isHashed: false, of: [outer, describe(plan.inputs[1])]).standing(for: plan)
    }
    let text = "(SubPlan \(addSubPlan(plan.inputs[1], to: &outer)))"
    for column in loop.type.value.map({ [$0] }) ?? plan.inputs[1].columns { names[column.id] = text }
    outer.estimate = plan.estimate
    return outer
  }

  /// - Returns: its number.
  private func addSubPlan(_ plan: PlanNode, to node: inout ExplainNode) -> Int {
    subqueryCount += 1
    let number = subqueryCount
    var child = describe(plan)
    child.subplan = ("SubPlan", "SubPlan \(number)")
    node.children.append(child)
    return number
  }

  /// Names a parameter that is computed once.
  /// - Returns: nil for the call of a function, which shows in the expressions that read it.
  private func initPlan(_ parameter: Int, _ given: PlanNode?, orCall call: PhysicalSubquery? = nil) -> ExplainNode? {
    var plan = given
    while case .project(nil, _)? = plan?.operation, call == nil { plan = plan?.inputs[0] }
    if case .call(let own)? = plan?.operation, call == nil { return initPlan(parameter, nil, orCall: own) }
    guard var plan else {
      scans.parameterNames[parameter] = call.map(text)
      return nil
    }
    if call == nil, plan.isJoin, case .values = plan.inputs[0].operation { plan = plan.inputs[1] }
    subqueryCount += 1
    let label = "InitPlan \(subqueryCount) (returns $\(valueCount))"
    scans.parameterNames[parameter] = "$\(valueCount)"
    valueCount += 1
    var node = describe(plan)
    node.subplan = ("InitPlan", label)
    return node
  }

  private func text(of call: PhysicalSubquery) -> String {
    let arguments = call.outer.map { deparser.text($0.value) }
    guard case .call(let source) = call.kind else { return "(SubPlan)" }
    if case .underSettings(let value, _) = source { return scans.deparser(verbatim: arguments).text(value) }
    // A call without arguments has a constant in their place.
    return
      "\(source.functionName ?? "session_call")(\(arguments.prefix(source.arguments.count).joined(separator: ", ")))"
  }
}

extension PlanNode {
  fileprivate var isJoin: Bool {
    switch operation {
    case .hashJoin, .nestedLoop: true
    default: false
    }
  }
}
