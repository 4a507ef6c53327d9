import Expressions
import Plan
import Values

/// A skip scan: reads the first row for each value of a table's column, and seeks past the other rows with that value.
///
/// Its plan is a recursion whose term looks up the first row behind the last value. Each step may cost a round trip, so it pays for few
/// values with many rows each.
struct SkipPaths {
  let search: Search

  private static let rowsOfValueMin = 200.0

  private var planning: Planning { search.planning }

  /// - Parameter order: its first key is the column. The rows come in this order.
  /// - Returns: nil where no key of the table serves.
  func firstRows(of input: Relation, by order: [SortKey], _ goal: Goal) -> PlanNode? {
    guard planning.context.optimizes, let scan = input.scannedTable, scan.facts.isAnalyzed, !scan.isLocked,
      !input.isVolatile, let key = order.first.map({ OrderKey($0, in: input) }),
      KeyPlanner.hasExactKeys(key.value.type.kind), scan.table.columns.indices.contains(order[0].column - scan.firstID)
    else { return nil }
    // A condition may leave few rows, and these may still have all values.
    let valueCount = search.estimator.groupCount([key.value], of: scan.facts.rowCount)
    guard valueCount * Self.rowsOfValueMin <= search.estimator.rows(of: input), planning.mayCompare() else {
      return nil
    }

    let columns = input.columns.filter { goal.columns.contains($0.id) || $0.id == order[0].column }
    func firstRow(where conditions: [Expression]) -> PlanNode {
      let rows = FilterPushdown(planning).push(conditions, into: input, everywhere: false)
      let first = Relation(.limit(.one), [Relation(.sort(order), [rows])])
      return search.plan(first, yielding: columns.map(\.value), Goal(columns: []))
    }
    let parameter = planning.newParameter()
    let last = Expression.parameter(parameter, key.value.type)
    guard let isBehind = try? FunctionCatalog.bindOperator(key.descending ? "<" : ">", left: key.value, right: last),
      case let next = firstRow(where: [isBehind]),
      next.nodes.compactMap(\.scan).allSatisfy({ $0.seeks(by: parameter) }),
      let place = columns.firstIndex(where: { $0.id == order[0].column })
    else { return nil }

    let hasNulls = !scan.table.isNeverNull(scan.onTable(key.value), where: scan.conditionsOnTable)
    let first = firstRow(where: hasNulls ? [.not(.isNull(key.value))] : [])
    let names = columns.map { column in
      let position = column.id - scan.firstID
      let name = scan.table.columns.indices.contains(position) ? scan.table.columns[position].name : "?column?"
      return ScopeColumn(name: name, type: column.type)
    }
    let working = CommonTable(name: scan.alias ?? scan.table.name, columns: names, rows: .working, isMaterialized: true)
    let before = PlanNode(.common(working), columns: columns.map { planning.newColumn($0.type) })
    var loop = NestedLoop(.inner, [OuterValue(parameter: parameter, value: before.columns[place].value)])
    loop.repetition = .each
    let term = PlanNode(.nestedLoop(loop), [before, next], columns: columns, next.estimate)
    let estimate = first.estimate.streamed(adding: valueCount * (next.estimate.total + Cost.read), rows: valueCount)
    let values = PlanNode(.recursion(working: working, isAll: true), [first, term], columns: columns, estimate)
    guard hasNulls else { return values }
    let null = firstRow(where: [.isNull(key.value)])
    return .append(key.nullsFirst ? [null, values] : [values, null], columns: columns, order: [])
  }
}

extension TableScan {
  fileprivate func seeks(by parameter: Int) -> Bool {
    access.searches.allSatisfy { ($0.keys.lower + $0.keys.upper).map(\.value).parametersUsed.contains(parameter) }
  }
}

extension RowLimit {
  static var one: RowLimit { RowLimit(limit: .constant(.int8(1), .int8)) }
}
