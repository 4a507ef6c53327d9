import Expressions
import Plan
import Values

/// A skip scan: reads the first row for each value of a table's column, and seeks past the other rows with that value.
///
/// Its plan is a recursion whose term looks up the first row behind the last value. Each step may cost a round trip, so it pays for few
/// values with many rows each. Where the values turn out to be more than the statistics say, a last step reads all rows that are left.
struct SkipPaths {
  private let search: Search
  private let input: Relation
  private let scan: Relation.Scan
  private let order: [SortKey]
  private let key: OrderKey
  /// The key's column comes first.
  private let columns: [PlanColumn]
  private let valueCount: Double

  private static let rowsOfValueMin = 200.0
  private static let spareSteps = 16.0

  private var planning: Planning { search.planning }

  /// The first row for each value of the first key of an order, in that order; nil where no key of a table serves.
  static func firstRows(of input: Relation, by order: [SortKey], _ goal: Goal, _ search: Search) -> PlanNode? {
    if let rows = SkipPaths(of: input, by: order, goal, search)?.firstRows() { return rows }
    // Read backward, the key `(a, b)` has the first rows of `a, b DESC`, and only these few need a sort.
    var turned = order
    turned[0] = SortKey(column: order[0].column, descending: !order[0].descending, nullsFirst: !order[0].nullsFirst)
    guard order.count > 1, let rows = SkipPaths(of: input, by: turned, goal, search)?.firstRows() else { return nil }
    let estimate = rows.estimate.gathered(adding: Cost.sort(of: rows.estimate.rows, keeping: rows.estimate.rows))
    return PlanNode(.sort([order[0]], presortedCount: 0), [rows], columns: rows.columns, estimate)
  }

  /// Nil unless the first key of the order is a table's column with few values.
  private init?(of input: Relation, by order: [SortKey], _ goal: Goal, _ search: Search) {
    guard search.planning.context.optimizes, let scan = input.scannedTable, scan.facts.isAnalyzed, !scan.isLocked,
      !input.isVolatile, let key = order.first.map({ OrderKey($0, in: input) }),
      KeyPlanner.hasExactKeys(key.value.type.kind), scan.table.columns.indices.contains(order[0].column - scan.firstID)
    else { return nil }
    // A condition may leave few rows, and these may still have all values.
    valueCount = search.estimator.groupCount([key.value], of: scan.facts.rowCount)
    guard valueCount * Self.rowsOfValueMin <= search.estimator.rows(of: input), search.planning.mayCompare() else {
      return nil
    }
    self.search = search
    self.input = input
    self.scan = scan
    self.order = order
    self.key = key
    let others = input.columns.filter { goal.columns.contains($0.id) && $0.id != order[0].column }
    columns = [PlanColumn(order[0].column, key.value.type)] + others
  }

  private func firstRows() -> PlanNode? {
    let hasNulls = !scan.table.isNeverNull(scan.onTable(key.value), where: scan.conditionsOnTable)
    guard let values = try? recursion(beginningWhere: hasNulls ? [.not(.isNull(key.value))] : []) else { return nil }
    guard hasNulls else { return values }
    let null = firstRow(where: [.isNull(key.value)])
    return .append(key.nullsFirst ? [null, values] : [values, null], columns: columns, order: [])
  }

  private func recursion(beginningWhere conditions: [Expression]) throws(SQLError) -> PlanNode? {
    let parameter = planning.newParameter()
    let isBehind = try FunctionCatalog.bindOperator(
      key.descending ? "<" : ">", left: key.value, right: .parameter(parameter, key.value.type))
    let next = firstRow(where: [isBehind])
    guard next.seeks(by: parameter) else { return nil }
    let sorted = search.plan(rows(where: [isBehind]), Goal(columns: Set(columns.map(\.id)), isRepeated: true))
    let rest = PlanNode(.unique([columns[0].id]), [sorted], columns: sorted.columns, sorted.estimate)

    // The rows of the recursion end with the number of seeks that it may still make.
    func counted(_ node: PlanNode, _ seeks: Expression) -> PlanNode {
      search.yielding(columns.map(\.value) + [seeks], of: node)
    }
    let first = counted(firstRow(where: conditions), .constant(.int8(Int64(2 * valueCount + Self.spareSteps)), .int8))
    let working = workingTable
    let before = PlanNode(.common(working), columns: first.types.map { planning.newColumn($0) })
    func seeksLeft(_ name: String, _ count: Int64) throws(SQLError) -> Expression {
      try FunctionCatalog.bindOperator(
        name, left: before.columns[columns.count].value, right: .constant(.int8(count), .int8))
    }
    func step(_ inner: PlanNode, where condition: Expression, runs: Double) throws(SQLError) -> PlanNode {
      let outer = PlanNode(before.operation, columns: before.columns)
        .yielding(before.columns.map { .init(column: $0, value: $0.value) }, where: condition, rows: runs)
      var loop = NestedLoop(.inner, [OuterValue(parameter: parameter, value: before.columns[0].value)])
      loop.repetition = .each
      let estimate = Estimate(rows: runs, startup: 0, total: runs * (inner.estimate.total + Cost.read))
      let joined = PlanNode(.nestedLoop(loop), [outer, inner], columns: columns + before.columns.suffix(1), estimate)
      return counted(joined, try seeksLeft("-", 1))
    }
    let steps = [try step(next, where: seeksLeft(">", 0), runs: 1), try step(rest, where: seeksLeft("=", 0), runs: 0)]
    let term = PlanNode.append(steps, columns: first.columns, order: [])
    let estimate = first.estimate.streamed(adding: valueCount * term.estimate.total, rows: valueCount)
    let all = PlanNode(.recursion(working: working, isAll: true), [first, term], columns: first.columns, estimate)
    return search.yielding(columns.map(\.value), of: all)
  }

  /// With the names that EXPLAIN shows.
  private var workingTable: KeptTable {
    let stored = scan.table.columns
    let named = columns.map { column in
      let position = column.id - scan.firstID
      return ScopeColumn(
        name: stored.indices.contains(position) ? stored[position].name : "?column?", type: column.type)
    }
    return KeptTable(
      name: scan.alias ?? scan.table.name, columns: named + [ScopeColumn(name: "seeks_left", type: .int8)],
      rows: .working)
  }

  private func rows(where conditions: [Expression]) -> Relation {
    Relation(.sort(order), [FilterPushdown(planning).push(conditions, into: input, everywhere: false)])
  }

  private func firstRow(where conditions: [Expression]) -> PlanNode {
    search.plan(Relation(.limit(.one), [rows(where: conditions)]), yielding: columns.map(\.value), Goal(columns: []))
  }
}

extension PlanNode {
  /// Whether a parameter bounds the keys of all its scans, and these have its order.
  fileprivate func seeks(by parameter: Int) -> Bool {
    if case .sort = operation { return false }
    guard let scan else { return inputs.allSatisfy { $0.seeks(by: parameter) } }
    return scan.access.searches.allSatisfy {
      ($0.keys.lower + $0.keys.upper).map(\.value).parametersUsed.contains(parameter)
    }
  }
}

extension RowLimit {
  static var one: RowLimit { RowLimit(limit: .constant(.int8(1), .int8)) }
}
