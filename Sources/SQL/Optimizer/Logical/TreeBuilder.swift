import Expressions
import Plan
import Schema
import Values

/// Turns a bound query into a logical tree.
///
/// A query in FROM, a view and a table of WITH that one place reads become subtrees. Their output stays a list of expressions, which
/// the query around them uses in place of columns. So nothing is computed that no reader needs.
final class TreeBuilder {
  /// A relation, and a query's output over its columns.
  struct Rows {
    var relation: Relation
    var output: [Expression]
  }

  /// A subquery that runs once, and has yet to get its place in the tree.
  struct InitValue {
    var parameter: Int
    var rows: Rows
  }

  let planning: Planning
  /// Plans a table of WITH that is computed once.
  private let plan: (CommonTable) -> KeptTable
  /// What stands for parameters by which a subquery reads values that are the same for all its runs.
  var substitutes: [Int: Expression] = [:]
  var initValues: [InitValue] = []
  /// Those by which the latest subquery reads its outer row.
  var latestOuterParameters: [Int] = []
  /// How many queries lie around the one at hand.
  private(set) var depth = 0
  /// What the barriers around the query at hand let its reader see of a table.
  private var visibility = NearLookup.Visibility.all

  init(_ planning: Planning, planningTables plan: @escaping (CommonTable) -> KeptTable) {
    self.planning = planning
    self.plan = plan
  }

  func build(_ query: SelectPlan) -> Rows { placingInitValues(from: 0, over: rows(of: query)) { _ in true } }

  // MARK: Queries

  func rows(of query: SelectPlan, isLocked: Bool = false) -> Rows {
    depth += 1
    defer { depth -= 1 }
    let mark = initValues.count
    let rows =
      if query.isSingleRow {
        singleRow(of: query)
      } else if query.locking != nil || !query.joinLocks.isEmpty {
        lockedRows(of: query)
      } else {
        plainRows(of: planning.context.optimizes ? OutputGuards(of: query).query : query, isLocked: isLocked)
      }
    return placingInitValues(from: mark, over: rows) { $0.isVolatile || $0.readsVaryingTable }
  }

  private func singleRow(of query: SelectPlan) -> Rows {
    var plain = query
    plain.isSingleRow = false
    let rows = materialized(rows(of: plain))
    return Rows(relation: Relation(.join(.init(type: .single)), [.oneRow, rows.relation]), output: rows.output)
  }

  private func plainRows(of query: SelectPlan, isLocked: Bool) -> Rows {
    let around = visibility
    defer { visibility = around }
    if query.isBarrier { visibility = around.limited(by: query) }
    var block = Block(query)
    addSource(to: &block)
    if isLocked, case .scan(var scan) = block.relation.operation {
      scan.isLocked = true
      block.relation = Relation(.scan(scan))
    }
    filter(&block, by: query.filter?.conjuncts ?? [], mayWaitForRow: !isLocked && query.locking == nil)
    if case .grouped(let keys, let aggregates, let having, _) = query.shape {
      group(&block, by: keys, aggregates)
      filter(&block, by: having?.conjuncts ?? [])
    }
    let output = query.shape.projection
    let late = block.columnsBehindLimit
    let early = output.indices.filter { !late.contains($0) }
    // The value of a subquery in the order may choose an index.
    if query.limit != nil { fixSubqueries(of: query.sort.map { output[$0.column] }, in: &block) }
    addValues(of: early.map { output[$0] }, at: .output, to: &block)
    var rows = Rows(relation: block.relation, output: early.map { translated(output[$0], in: block) })
    for place in query.sort.compactMap({ early.firstIndex(of: $0.column) }) {
      rows.output[place] = Simplifier(planning: planning).simplified(rows.output[place])
    }
    if query.isDistinct { rows = distinct(rows) }
    let isCut = !query.sort.isEmpty || !query.distinctOn.isEmpty
    rows = materialized(rows) { isCut || $0.isVolatile || $0.isLarger(than: 200) }
    var values = Dictionary(uniqueKeysWithValues: zip(early, rows.output))
    func id(_ place: Int) -> Int { values[place].flatMap(planning.column)?.id ?? 0 }
    let order = query.sort.map { SortKey(column: id($0.column), descending: $0.descending, nullsFirst: $0.nullsFirst) }
    block.relation = order.isEmpty ? rows.relation : Relation(.sort(order), [rows.relation])
    if !query.distinctOn.isEmpty { block.relation = Relation(.unique(query.distinctOn.map(id)), [block.relation]) }
    block.relation = limited(block.relation, as: block, by: order)
    addValues(of: late.map { output[$0] }, at: .behindLimit, to: &block)
    for place in late { values[place] = translated(output[place], in: block) }
    let visible = (0..<query.visibleCount).compactMap { values[$0] }
    return materialized(Rows(relation: block.relation, output: visible)) { $0.isLarger(than: 200) }
  }

  func limited(_ relation: Relation, as block: Block, by order: [SortKey]) -> Relation {
    let query = block.query
    if query.limit == nil, query.offset == nil { return relation }
    var limit = RowLimit(
      limit: query.limit.map { translated($0, in: block) }, offset: query.offset.map { translated($0, in: block) })
    limit.ties = query.hasTies ? order : nil
    limit.keepsSkippedRows = query.keepsSkippedRows
    for count in [limit.limit, limit.offset].compactMap({ $0 }) where planning.values.affects(count) {
      planning.add(ValueProbe { $0.count(count) ?? 1e9 })
    }
    return Relation(.limit(limit), [relation])
  }

  private func group(_ block: inout Block, by keys: [Expression], _ aggregates: [AggregateCall]) {
    addValues(of: keys + aggregates.flatMap(\.parts), at: .groups, to: &block)
    var group = Relation.Group(keys: [], sets: block.query.groupingSets)
    for key in keys.map({ translated($0, in: block) }) {
      // A grouping set gives a key NULL in rows whose input had a value.
      let own = group.sets == nil ? planning.column(key) : nil
      let isFree = !group.keys.contains { $0.column.id == own?.id }
      group.keys.append(.init(column: (isFree ? own : nil) ?? planning.newColumn(for: key), value: key))
    }
    for call in aggregates {
      group.aggregates.append((planning.newColumn(call.type), call.mapped { translated($0, in: block) }))
    }
    block.relation = Relation(.group(group), [block.relation])
    block.row = block.relation.columns.map(\.value)
    block.values = block.values.filter { !$0.value.readsColumns }
  }

  func distinct(_ rows: Rows) -> Rows {
    var keys: [Relation.Computed] = []
    let output = rows.output.map { value -> Expression in
      let own = planning.column(value)
      if let own, keys.contains(where: { $0.column.id == own.id }) { return value }
      keys.append(.init(column: own ?? planning.newColumn(for: value), value: value))
      return keys[keys.count - 1].column.value
    }
    // Without a key there would be a group even of no rows.
    if keys.isEmpty { keys = [.init(column: planning.newColumn(.int4), value: .constant(.int4(0), .int4))] }
    return Rows(relation: Relation(.group(.init(keys: keys)), [rows.relation]), output: output)
  }

  /// The same rows, with columns for the output values that pass a test.
  func materialized(_ rows: Rows, where test: (Expression) -> Bool = { _ in true }) -> Rows {
    var computed: [Relation.Computed] = []
    let output = rows.output.map { value -> Expression in
      guard planning.column(value) == nil, test(value) else { return value }
      computed.append(.init(column: planning.newColumn(for: value), value: value))
      return computed[computed.count - 1].column.value
    }
    return Rows(relation: rows.relation.computing(computed), output: output)
  }

  // MARK: Sources

  private func addSource(to block: inout Block) {
    if let rows = rowsOfRoutine(in: &block) {
      block.relation = rows.relation
      block.row = rows.output
      return
    }
    addFirstValues(of: block.query.subqueries.indices, to: &block)
    if case .joined(let tree) = block.query.source {
      block.row = tree.types.map { .constant(.null, $0) }
      block.relation = relation(of: tree, in: &block)
      return
    }
    let rows = rows(of: block.query.source, alias: block.query.alias, in: block)
    block.relation = rows.relation
    block.row = rows.output
  }

  /// - Parameter block: has the values that the source's own expressions read.
  func rows(of source: RowSource, alias: String?, in block: Block) -> Rows {
    switch source {
    case .nothing: return Rows(relation: .oneRow, output: [])
    case .table(let table):
      let facts = TableFacts(table, in: planning.catalog)
      let columns = zip(table.types, facts.columns).map { planning.newColumn($0, $1) }
      var scan = Relation.Scan(table: table, facts: facts, alias: alias, firstID: columns.first?.id ?? 0)
      scan.visibility = visibility
      return Rows(relation: Relation(.scan(scan)), output: columns.map(\.value))
    case .view(let view):
      let known = SystemRows(of: view, in: planning.catalog)
      let count = known?.count ?? SystemRows.unknownCount
      let facts = view.columns.indices.map { ColumnFacts(distinctCount: known?.count(ofKey: $0).map { count / $0 }) }
      return rows(.systemView(view, filter: nil), source.types, facts, count: count)
    case .values(let given):
      let values = given.map { $0.map { translated($0, in: block) } }
      if values.count == 1, !values[0].contains(where: \.isVolatile) {
        return Rows(relation: .oneRow, output: values[0])
      }
      return rows(.values(values), source.types, count: Double(values.count))
    case .functions(var functions, let hasOrdinality):
      for place in functions.indices { functions[place].call = translated(functions[place].call, in: block) }
      if !hasOrdinality, functions.allSatisfy(\.isOneValue) {
        return Rows(relation: .oneRow, output: functions.map(\.call))
      }
      for call in functions.map(\.call) where planning.values.affects(call) {
        planning.add(ValueProbe { RowEstimator.rows(of: call, $0) })
      }
      let count = functions.map { RowEstimator.rows(of: $0.call, planning.values) }.max() ?? 1
      return rows(.functions(functions, hasOrdinality: hasOrdinality), source.types, count: count)
    case .subquery(var query):
      if query.securedTable != nil { query.alias = alias }
      return rowsInFrom(of: query)
    case .setOperation(let operation): return rows(of: operation)
    case .common(let table):
      guard let query = table.inlined ?? table.rowOfValues else { return rows(ofKept: table, alias: alias) }
      guard query.isVolatile || query.callsVolatile || query.innermostLocking != nil else {
        return rowsInFrom(of: query)
      }
      // As in PostgreSQL, each of its rows has its effects, whatever the reader tests. No condition passes a limit.
      let rows = materialized(rowsInFrom(of: query))
      return Rows(relation: Relation(.limit(RowLimit(limit: nil)), [rows.relation]), output: rows.output)
    case .joined(let tree):
      var own = block
      own.row = tree.types.map { .constant(.null, $0) }
      return Rows(relation: relation(of: tree, in: &own), output: own.row)
    }
  }

  private func rowsInFrom(of query: SelectPlan) -> Rows {
    var rows = rows(of: query)
    // The order of the query around it must not decide which row gets which value of `nextval`. No order passes a sort.
    if query.subqueries.asked(by: query.shape.projection).contains(where: {
      query.subqueries[$0].isOrderedCall
    }), !rows.relation.isSorted {
      rows.relation = Relation(.sort([]), [rows.relation])
    }
    if query.isBarrier { rows.relation = Relation(.barrier, [rows.relation]) }
    return planning.context.optimizes ? rows : materialized(rows)
  }

  func rows(
    _ operation: PlanNode.Operation, _ types: [SQLType], _ facts: [ColumnFacts]? = nil, count: Double, cost: Double = 0
  ) -> Rows {
    let columns = types.indices.map { planning.newColumn(types[$0], facts?[$0] ?? ColumnFacts(distinctCount: count)) }
    let source = Relation.Source(operation: operation, columns: columns, rowCount: count, cost: cost)
    return Rows(relation: Relation(.source(source)), output: columns.map(\.value))
  }

  private func rows(ofKept table: CommonTable, alias: String?) -> Rows {
    let planned = plan(table)
    let types = table.columns.map(\.type)
    // The step of a recursion is taken to be small.
    guard let root = planned.query?.tree.root else {
      return rows(.common(planned, alias: alias), types, count: planned.changedRowCount ?? 10)
    }
    let count = root.estimate.rows
    let facts = root.columns.map { column in
      var known = planning.facts[column.id].detached
      known.distinctCount = min(count, known.distinctCount ?? count)
      return known
    }
    var kept = rows(.common(planned, alias: alias), types, facts.count == types.count ? facts : nil, count: count)
    guard case .recursion = table.rows, table.references == 1, root.onlyReads,
      case let expressions = root.nodes.flatMap(\.expressions), !expressions.contains(where: \.isVolatile),
      case .source(var source) = kept.relation.operation
    else { return kept }
    source.recursion = (root, !expressions.parametersUsed.isDisjoint(with: latestOuterParameters))
    kept.relation = Relation(.source(source))
    return kept
  }

  private func rows(of operation: SetOperationPlan) -> Rows {
    let branches = operation.branches.map { rowsInFrom(of: $0) }
    let columns = operation.types.enumerated().map { place, type in
      let facts = branches.map { planning.selectivity.distinctCount(of: $0.output[place]) }
      return planning.newColumn(type, ColumnFacts(distinctCount: facts.compactMap { $0 }.max()))
    }
    var all = Relation.SetOperation(columns: columns, branches: branches.map(\.output))
    all.kind = operation.kind
    all.isAll = operation.isAll || operation.kind == .union
    let rows = Rows(relation: Relation(.setOperation(all), branches.map(\.relation)), output: columns.map(\.value))
    return operation.kind == .union && !operation.isAll ? distinct(rows) : rows
  }

  /// The rows of a function of the session whose set is all that a query reads; nil for any other query.
  private func rowsOfRoutine(in block: inout Block) -> Rows? {
    let subqueries = block.query.subqueries
    guard case .functions(let functions, hasOrdinality: false) = block.query.source, functions.count == 1,
      let last = subqueries.last, case .call(.routine(let call, let parameters)) = last.kind, call.function.returnsSet,
      case .call(_, let operands, _) = functions[0].call, operands.count == 1,
      case .placeholder(.subquery(subqueries.count - 1), _) = operands[0]
    else { return nil }
    addFirstValues(of: subqueries.indices.dropLast(), to: &block)
    let arguments = last.outer.prefix(parameters.count).map { translated($0.value, in: block) }
    return rows(.routine(call, arguments: arguments), functions[0].types, count: 100, cost: Cost.sessionCall)
  }
}

extension FunctionSource {
  /// Whether it is a plain value that may stand wherever its column does, as `FROM docs, to_tsquery('a') q`.
  fileprivate var isOneValue: Bool {
    guard types.count == 1, call.type.kind == .tsquery, !call.isVolatile else { return false }
    guard case .call(let id, _, _) = call else { return true }
    return FunctionCatalog.function(id)?.returnsSet == false
  }
}

extension CommonTable {
  /// The query of a table that only names some values. Each reader may compute them, and choose keys by them.
  fileprivate var rowOfValues: SelectPlan? {
    guard case .query(let query) = rows, !varies, references > 1, query.isRowOfValues, query.subqueries.isEmpty,
      query.shape.projection.allSatisfy({ $0.isCheap && !$0.isVolatile })
    else { return nil }
    return query
  }
}

extension KeptTable {
  /// The rows that a write in WITH is expected to return.
  fileprivate var changedRowCount: Double? {
    guard case .change(let body) = rows else { return nil }
    if case .insert(let plan) = body, case .values(let rows) = plan.source { return Double(rows.count) }
    if case .change(let plan) = body { return plan.search.tree.root.estimate.rows }
    return body.queries.first?.tree.root.estimate.rows
  }
}
