import Expressions
import Keys
import Plan
import Planner
import Schema
import Values

/// Turns a plan into the nodes that EXPLAIN shows: what runs at the gateway above, what the tablets do below.
package struct PlanDescriber {
  package let executor: Executor
  package let isVerbose: Bool
  /// How expressions call the values of subqueries, and what these read of the rows around them.
  var subqueryNames: [Int: String] = [:]
  var outerNames: [Int: String] = [:]
  /// Whether the parameters have no values.
  var isGeneric = false
  package let numbers = SubqueryNumbers()

  package init(executor: Executor, isVerbose: Bool) {
    self.executor = executor
    self.isVerbose = isVerbose
  }

  var estimator: RowEstimator { executor.estimator }

  package func describe(_ plan: StatementPlan) -> ExplainNode {
    switch plan.body {
    case .select(let select): return describe(select, "")
    case .insert(let insert):
      let child: ExplainNode =
        switch insert.source {
        case .values(let rows) where rows.count == 1: node("Result", rows: 1, width: width(of: insert.table))
        case .values(let rows):
          node("Values Scan", on: "\"*VALUES*\"", rows: rows.count, width: width(of: insert.table))
        case .query(let select, _): describe(select, nil)
        }
      var node = modify("Insert", insert.table, child)
      switch insert.onConflict {
      case .fail: break
      case .doNothing: node.details.append(.init(name: "Conflict Resolution", value: .text("NOTHING")))
      case .update: node.details.append(.init(name: "Conflict Resolution", value: .text("UPDATE")))
      }
      if insert.arbiter.isNamed {
        let names = insert.arbiter.names(in: insert.table).map { Deparser.quoted($0) }
        node.details.append(.init(name: "Conflict Arbiter Indexes", value: .text(names.joined(separator: ", "))))
      }
      return node
    case .change(let change):
      let operation =
        switch change.command {
        case .update: "Update"
        case .delete: "Delete"
        case .merge: "Merge"
        }
      guard let direct = change.direct else { return modify(operation, change.table, describe(change.search, nil)) }
      return modify(operation, change.table, scan(change.table, direct.rows, filter: direct.filter))
    case .explain, .utility, .routine: return node("Result", rows: 1, width: 0)
    }
  }

  private func modify(_ operation: String, _ table: TableDescriptor, _ child: ExplainNode) -> ExplainNode {
    ExplainNode(
      title: "\(operation) on \(shownName(table))",
      members: [
        ("Node Type", "ModifyTable"), ("Operation", operation), ("Relation Name", table.name), ("Alias", table.name),
      ], rows: 0, width: 0, children: [child])
  }

  private func node(_ type: String, on relation: String? = nil, rows: Int = 0, width: Int) -> ExplainNode {
    ExplainNode(
      title: relation.map { "\(type) on \($0)" } ?? type, members: [("Node Type", type)], rows: rows, width: width)
  }

  private func shownName(_ table: TableDescriptor) -> String {
    let name = Deparser.quoted(table.name)
    return isVerbose || table.schema != "public" ? "\(Deparser.quoted(table.schema)).\(name)" : name
  }

  // MARK: - Queries

  /// - Parameter part: how the counters call the query's part of the plan; nil where it is not counted by itself.
  package func describe(_ plan: SelectPlan, _ part: String?) -> ExplainNode {
    var describer = self
    let subplans = describer.nameSubqueries(of: plan, part)
    let late = executor.plannedLate(plan)
    // After a run, only if the index has answered.
    let mayBeNearest = executor.counters == nil || part.map { executor.counters?.narrowed($0) != nil } ?? true
    if mayBeNearest, let (search, _) = executor.nearestSearch(of: late) {
      return describer.describe(search.restricted(to: []), part, with: subplans)
    }
    guard let (bound, _) = executor.firstRowsBound(of: late) else {
      return describer.describe(late, part, with: subplans)
    }
    // The values of its subqueries are written into the query that has run.
    let narrowed = late.subqueries.isEmpty ? part.flatMap { executor.counters?.narrowed($0) } : nil
    var node = describer.describe(narrowed ?? late, part, with: subplans)
    node.details.append(.init(name: "First Rows By", value: .text(Deparser.quoted(bound.columnName))))
    return node
  }

  private func describe(_ plan: SelectPlan, _ part: String?, with subplans: [ExplainNode]) -> ExplainNode {
    var tree = TreeDescriber(self, part: part, query: plan, subplans: subplans)
    return tree.describe(executor.steps(of: plan))
  }

  /// The stages of a block, and the names of its output columns.
  func describe(block plan: SelectPlan, _ part: String?, with subplans: [ExplainNode]) -> (ExplainNode, names: [String])
  {
    let (way, filter, rest) = way(to: plan)
    var (node, names) = describe(way, filter: filter, isOrdered: plan.isSortedBySource, part)
    let deparser = if case .joined = plan.source { self.deparser(verbatim: names) } else { self.deparser(names) }
    if let rest { node.details.append(.init(name: "Filter", value: .text(deparser.text(rest)))) }
    node.children += subplans
    if case .joined = plan.source {} else { node.rows = shown(estimator.inputRows(of: plan)) }
    let groupRows = shown(estimator.shaped(Double(node.rows), plan))
    var step = part.map { $0 + PlanStep.group }
    var upper = deparser
    if case .grouped(let keys, let aggregates, let having, _) = plan.shape {
      let shown = keys.prefix(plan.groupingSets?.keyCount ?? keys.count).map { deparser.text($0) }
      node = node.aggregated(by: shown, rows: groupRows, step: step.take())
      upper = self.deparser(verbatim: keys.map { deparser.text($0) } + aggregates.map { deparser.text($0) })
      if let having { node.details.append(.init(name: "Filter", value: .text(upper.text(having)))) }
    }
    if !plan.windows.isEmpty { node = ExplainNode("WindowAgg", over: node) }
    names = plan.shape.projection.map { upper.text($0) }
    return (plan.isDistinct ? node.aggregated(by: names, rows: groupRows, step: step) : node, names)
  }

  func shown(_ rows: Double) -> Int { Int(min(max(1, rows.rounded()), 1e15)) }

  /// How a query reads its only table. Where the gateway does the rest, that is chosen when the query runs; conditions with
  /// subqueries are tested behind it.
  private func way(to plan: SelectPlan) -> (RowSource, filter: Expression?, rest: Expression?) {
    guard plan.needsBlock, case .table(let table, _) = plan.source else { return (plan.source, plan.filter, nil) }
    let conditions = plan.filter?.conjuncts ?? []
    func hasSubquery(_ condition: Expression) -> Bool {
      condition.columnsUsed.contains { $0 >= SubqueryPlan.valueBase }
    }
    let all = table.types.enumerated().map { Expression.column($0.offset, $0.element) }
    let query = SelectPlan(
      source: plan.source, filter: Expression.conjunction(conditions.filter { !hasSubquery($0) }), shape: .plain(all),
      sort: [], isDistinct: false, limit: nil, offset: nil, visibleCount: all.count, columns: []
    ).improved(in: executor.catalog)
    return (query.source, query.filter, Expression.conjunction(conditions.filter(hasSubquery)))
  }

  func describe(
    _ source: RowSource, filter: Expression?, isOrdered: Bool, _ part: String?
  ) -> (ExplainNode, names: [String]) {
    var node: ExplainNode
    var names: [String] = []
    switch source {
    case .table, .index, .indexOnly:
      guard let access = TableScan.Access(source) else { return (self.node("Result", width: 0), []) }
      (node, names) = describe(access, filter: filter, isOrdered: isOrdered)
      node.step = part.map { $0 + PlanStep.scan }
      return (node, names)
    case .nothing: node = self.node("Result", rows: 1, width: 0)
    case .view(let view):
      names = view.columns.map(\.name)
      node = self.node("System View Scan", on: "\(view.schema).\(view.name)", width: 0)
      node.members.append(("Relation Name", view.name))
    case .functions(let functions, _):
      names = functions.flatMap { function in function.types.map { _ in function.name } }
      node = self.node(
        "Function Scan", on: functions.map(\.name).joined(separator: ", "),
        width: functions.flatMap(\.types).reduce(0) { $0 + Self.width(of: $1) })
    case .values(let rows):
      names = rows.first?.indices.map { "column\($0 + 1)" } ?? []
      node = self.node("Values Scan", on: "\"*VALUES*\"", rows: rows.count, width: 0)
    case .subquery(let plan):
      names = plan.columns.map(\.name)
      node = self.node("Subquery Scan", width: 0)
      node.children = [describe(plan, part.map { $0 + PlanStep.subquery + "/" })]
    case .joined(let tree): return JoinDescriber(describer: self, part: part).describe(tree, filter: filter)
    case .setOperation(let operation):
      names = operation.branches[0].columns.map(\.name)
      node = self.node(operation.title, width: 0)
      node.children = operation.branches.enumerated().map { number, branch in
        describe(branch, part.map { $0 + PlanStep.branch(number) + "/" })
      }
    case .common(let table):
      names = table.columns.map(\.name)
      node = self.node("CTE Scan", on: Deparser.quoted(table.name), width: 0)
      node.children = table.queries.map { query in
        var child = describe(query, nil)
        child.subplan = ("InitPlan", "CTE \(Deparser.quoted(table.name))")
        return child
      }
    }
    node.step = part.map { $0 + PlanStep.scan }
    if let filter {
      // Without a relation there is one row, or none.
      let name = if case .nothing = source { "One-Time Filter" } else { "Filter" }
      node.details.append(.init(name: name, value: .text(deparser(names).text(filter))))
    }
    return (node, names)
  }

  /// A scan, and the names of the columns that its expressions read.
  func describe(_ access: TableScan.Access, filter: Expression?, isOrdered: Bool) -> (ExplainNode, names: [String]) {
    switch access {
    case .table(let table, let keys):
      (scan(table, keys, filter: filter, isOrdered: isOrdered), table.columns.map(\.name))
    case .index(let path): (scan(path, filter: filter, isIndexOnly: false), path.table.columns.map(\.name))
    case .indexOnly(let path): (scan(path, filter: filter, isIndexOnly: true), path.relation.columns.map(\.name))
    }
  }

  /// The branches of an OR, each by its own key, and the rows that they lead to.
  private func scan(_ table: TableDescriptor, anyOf ways: [RowChoice], filter: Expression?) -> ExplainNode {
    var union = node("BitmapOr", width: 0)
    union.children = ways.map { way in
      var (name, found) =
        switch way {
        case .keys(let keys): (table.primaryKey.constraintName, scan(table, keys, filter: nil))
        case .index(let path): (path.index.name, scan(alone: path, filter: nil, isIndexOnly: false))
        }
      found.title = "Bitmap Index Scan on \(Deparser.quoted(name))"
      (found.members, found.width) = ([("Node Type", "Bitmap Index Scan"), ("Index Name", name)], 0)
      return found
    }
    var rows = node("Bitmap Heap Scan", on: shownName(table), width: width(of: table))
    rows.members += [("Relation Name", table.name), ("Alias", table.name)]
    rows.addFilter("Storage Filter", filter, besides: [], deparser(table.columns.map(\.name)))
    rows.children = ways.count == 1 ? union.children : [union]
    return rows
  }

  private func scan(_ table: TableDescriptor, _ rows: RowChoice, filter: Expression?) -> ExplainNode {
    switch rows {
    case .keys(let keys): estimated(scan(table, keys, filter: filter), .table(table, keys), filter)
    case .index(let path): estimated(scan(path, filter: filter, isIndexOnly: false), .index(path), filter)
    }
  }

  private func estimated(_ node: ExplainNode, _ source: RowSource, _ filter: Expression?) -> ExplainNode {
    var node = node
    let query = SelectPlan(
      source: source, filter: filter, shape: .plain([]), sort: [], isDistinct: false, limit: nil, offset: nil,
      visibleCount: 0, columns: [])
    node.rows = shown(estimator.inputRows(of: query))
    return node
  }

  /// A read of entries, and of the rows that they lead to.
  private func scan(_ path: IndexPath, filter: Expression?, isIndexOnly: Bool) -> ExplainNode {
    if path.isOneRead { return scan(alone: path, filter: filter, isIndexOnly: isIndexOnly) }
    return scan(path.table, anyOf: [.index(path)] + path.others, filter: filter)
  }

  private func scan(alone path: IndexPath, filter: Expression?, isIndexOnly: Bool) -> ExplainNode {
    let type = isIndexOnly ? "Index Only Scan" : "Index Scan"
    let selection = selection(of: path.keys, path.relation)
    let entries = deparser(verbatim: path.relation.columns.map { shownColumn($0.name, of: path) })
    let read = PartitionsRead(of: path.table, by: path.keys, executor)
    let index = read.name(ofIndex: path.index.name)
    var node = ExplainNode(
      title: "\(type) using \(Deparser.quoted(index)) on \(shownName(read.relation))",
      members: [
        ("Node Type", type), ("Scan Direction", "Forward"), ("Index Name", index),
        ("Relation Name", read.relation.name), ("Alias", path.table.name),
      ],
      rows: 0, width: width(of: path.table))
    let terms = path.termCondition?.conjuncts.map { deparser(path.table.columns.map(\.name)).text($0) }
    let conditions = terms ?? (path.keys.isWhole ? [] : conditions(of: path.keys, path.relation, entries))
    node.details += read.details(conditions: conditions, areOfKey: terms == nil) { $0.shown }
    if isIndexOnly {
      node.addFilter("Storage Filter", filter, besides: conditions, entries)
    } else {
      node.addFilter("Index Filter", path.entryFilter, besides: conditions, entries)
      let deparser = self.deparser(path.table.columns.map(\.name))
      node.addFilter("Storage Filter", filter, besides: conditions, deparser)
    }
    addReach(of: selection, path.relation, to: &node)
    // The rows lie where their entries do.
    if !isIndexOnly { node.remoteReads *= 2 }
    return node
  }

  /// An expression's column is named by the expression already.
  private func shownColumn(_ name: String, of path: IndexPath) -> String {
    path.index.keys.contains { $0.column == nil && $0.sql == name } ? name : Deparser.quoted(name)
  }

  private func selection(of keys: KeyPlan, _ table: TableDescriptor) -> KeySelection? {
    (try? keys.selection(in: table, executor.evaluation)).flatMap { $0 }
  }

  private func tabletCount(of table: TableDescriptor) -> Int { executor.dataPlane.catalog.parts(of: table).count }

  /// How many of the table's tablets are asked; in a subquery that may depend on the row around it.
  private func addReach(of selection: KeySelection?, _ table: TableDescriptor, to node: inout ExplainNode) {
    if selection == nil, isGeneric || !outerNames.isEmpty {
      node.remoteReads += reachesOtherRegion(table.allKeys) ? 1 : 0
      return
    }
    let reached = selection.map { executor.dataPlane.tabletCount(of: $0, in: table) } ?? 0
    if let selection { node.remoteReads += reachesOtherRegion(selection) ? 1 : 0 }
    node.details.append(.init(name: "Tablets", value: .text("\(reached) of \(tabletCount(of: table))")))
  }

  /// A read of a table's rows, with all that its tablets do.
  private func scan(_ table: TableDescriptor, _ keys: KeyPlan, filter: Expression?, isOrdered: Bool = false)
    -> ExplainNode
  {
    let read = PartitionsRead(of: table, by: keys, executor)
    let (name, index) = (shownName(read.relation), read.name(ofIndex: table.primaryKey.constraintName))
    let selection = selection(of: keys, table)
    let deparser = self.deparser(table.columns.map(\.name))
    var node: ExplainNode
    var conditions: [String] = []
    if let proposed = keys.proposed {
      node = ExplainNode(
        title: "Index Scan using \(Deparser.quoted(proposed.index)) on \(name)",
        members: [
          ("Node Type", "Index Scan"), ("Scan Direction", "Forward"), ("Index Name", proposed.index),
          ("Relation Name", table.name), ("Alias", table.name),
        ], rows: 0, width: width(of: table))
      node.details.append(.init(name: "Order By", value: .text(deparser.text(proposed.order))))
      node.addFilter("Storage Filter", filter, besides: [], deparser)
      return node
    }
    if !isOrdered, keys.isWhole || read.isWhole || selection == table.allKeys {
      if read.isWhole { conditions = self.conditions(of: keys, table, deparser) }
      node = ExplainNode(
        title: "Seq Scan on \(name)",
        members: [("Node Type", "Seq Scan"), ("Relation Name", read.relation.name), ("Alias", table.name)],
        rows: 0, width: width(of: table))
    } else {
      conditions = self.conditions(of: keys, table, deparser)
      node = ExplainNode(
        title: "Index Scan using \(Deparser.quoted(index)) on \(name)",
        members: [
          ("Node Type", "Index Scan"), ("Scan Direction", "Forward"), ("Index Name", index),
          ("Relation Name", read.relation.name), ("Alias", table.name),
        ], rows: 0, width: width(of: table))
    }
    node.details += read.details(conditions: conditions) { $0.shown }
    node.addFilter("Storage Filter", filter, besides: conditions, deparser)
    addReach(of: selection, table, to: &node)
    return node
  }

  private func conditions(of keys: KeyPlan, _ table: TableDescriptor, _ deparser: Deparser) -> [String] {
    if !keys.alternatives.isEmpty {
      return ["(\(keys.alternatives.map { conditions(of: $0, table, deparser).shown }.joined(separator: " OR ")))"]
    }
    var parts: [String] = []
    func column(_ index: Int) -> (Expression, isShown: Bool) {
      let position = table.primaryKey.columns[index].column
      // The tie of a unique index is nobody's column.
      return (.column(position, table.columns[position].type), !table.isIndex || table.columns[position].name != "tie")
    }
    func add(_ lower: [KeyPlan.Bound], _ upper: [KeyPlan.Bound], on expression: Expression) {
      let name = deparser.text(expression)
      for bound in lower { parts.append("(\(name) \(bound.isInclusive ? ">=" : ">") \(deparser.text(bound.value)))") }
      for bound in upper { parts.append("(\(name) \(bound.isInclusive ? "<=" : "<") \(deparser.text(bound.value)))") }
    }
    for (index, candidate) in keys.candidates.enumerated() {
      let (expression, isShown) = column(index)
      guard isShown else { continue }
      switch candidate {
      case .values(let values) where values.count == 1:
        parts.append("(\(deparser.text(expression)) = \(deparser.text(values[0])))")
      case .values(let values): parts.append(deparser.text(.inList(expression, values)))
      case .elements(let array):
        parts.append("(\(deparser.text(expression)) = ANY (\(deparser.text(array))))")
      case .null: parts.append(deparser.text(.isNull(expression)))
      case .span(let span): add(span.lower, span.upper, on: expression)
      }
    }
    if keys.candidates.count < table.primaryKey.columns.count {
      add(keys.lower, keys.upper, on: column(keys.candidates.count).0)
    }
    return parts
  }

  private func width(of table: TableDescriptor) -> Int {
    table.visibleColumns.reduce(0) { $0 + Self.width(of: $1.type) }
  }

  /// Bytes that PostgreSQL takes a value to have where it knows no better.
  static func width(of type: SQLType) -> Int {
    let length = Int(TypeCatalog.entry(type.kind).length)
    if length > 0 { return length }
    if case .length(let count) = type.modifier { return Int(count) + 4 }
    return 32
  }
}

extension [String] {
  /// Conditions that must all hold.
  fileprivate var shown: String { count == 1 ? self[0] : "(\(joined(separator: " AND ")))" }
}

extension ExplainNode {
  /// What is tested of each row; not what the keys that are read say already.
  fileprivate mutating func addFilter(
    _ name: String, _ filter: Expression?, besides conditions: [String], _ deparser: Deparser
  ) {
    let tested = (filter?.conjuncts ?? []).map(deparser.text).filter { !conditions.contains($0) }
    if !tested.isEmpty { details.append(.init(name: name, value: .text(tested.shown))) }
  }
}

extension SelectPlan {
  /// The same over the table's rows, where an index has all that it reads: only there are statistics.
  var overRows: SelectPlan { if case .indexOnly(_, let instead) = source { instead } else { self } }
}

extension SetOperationPlan {
  fileprivate var title: String {
    switch kind {
    case .union: isAll ? "Append" : "HashAggregate"
    case .intersect: "HashSetOp Intersect\(isAll ? " All" : "")"
    case .except: "HashSetOp Except\(isAll ? " All" : "")"
    }
  }
}
