import Expressions
import Plan
import Schema
import Values

/// The ways to group rows: by a hash table, at the tablets or above them; as they come, where they have the order of some keys; and
/// for `min` and `max` from the ends of an order.
struct GroupPaths {
  private let relation: Relation
  private let group: Relation.Group
  private let search: Search
  private let rows: Double
  private let inputRows: Double

  /// From so many rows on, grouping columns is quicker than grouping rows.
  private static let columnRowsMin = 2_500.0
  /// A partial group costs as much as a hundred rows in columns. So the tablets send the rows of a large table whose groups have
  /// fewer than this many.
  private static let rowsOfGroupMin = 50.0
  private static let manyRowsMin = 20_000.0
  /// The aggregates that yield one end of their values.
  private static let takesGreatest = ["min": false, "max": true, "bool_and": false, "every": false, "bool_or": true]

  init(_ relation: Relation, _ group: Relation.Group, _ search: Search) {
    self.relation = relation
    self.group = group
    self.search = search
    rows = search.estimator.rows(of: relation)
    inputRows = search.estimator.rows(of: relation.input)
  }

  private var planning: Planning { search.planning }

  private var grouping: Grouping {
    Grouping(by: group.keys.map(\.value), group.aggregates.map(\.call), sets: group.sets)
  }

  /// For one row.
  private var costOfValues: Double { Cost.computed * Double(relation.expressions.count { !$0.operands.isEmpty }) }

  func best(for goal: Goal) -> Path? {
    if !goal.order.isEmpty { return inOrder(goal.order, goal) }
    let input = search.plan(relation.input, goal.all(relation.columnsRead))
    var paths = [Path(node: hashed(input))]
    if let key = group.keys.first, goal.share < 1 || planning.penalty(.hashAggregate) > 0 {
      paths += [inOrder([OrderKey(key.column.value)], goal)].compactMap { $0 }
    }
    if let extremes = extremes(goal) ?? extremesOfGroups(goal) { paths.append(Path(node: hashed(extremes))) }
    return paths.cheapest(for: goal).map { Path(node: $0.node) }
  }

  private func hashed(_ given: PlanNode) -> PlanNode {
    var input = given
    var grouping = grouping
    let count = input.estimate.rows
    let extra = count * costOfValues + (group.keys.isEmpty ? 0 : planning.penalty(.hashAggregate))
    if var scan = input.scan, scan.direction == nil, group.sets == nil, planning.context.optimizes,
      !relation.expressions.contains(where: \.mayNeedCatalog), !relation.expressions.needRecording(forRows: count),
      case .rows(let projection) = scan.output, let below = input.plainColumns(projection)
    {
      let keys = grouping.keys.map { $0.putting(columns: below) }
      guard case .table(let table, _) = scan.access, hasManyGroups(of: table) else {
        scan.output = .groups(by: keys, grouping.aggregates.map { $0.mapped { $0.putting(columns: below) } })
        var estimate = input.estimate
        estimate.total = max(estimate.startup, estimate.total - count * Cost.rowInColumns)
        return PlanNode(
          .scan(scan), columns: relation.columns, estimate.gathered(adding: rows * Cost.row + extra, rows: rows))
      }
      // Groups by the first column of the primary key leave as they are complete.
      let first = table.primaryKey.columns[0].column
      if table.primaryKey.hashColumnCount <= 1,
        let place = keys.firstIndex(where: { $0.isSame(as: .column(first, $0.type)) })
      {
        scan.direction = .forward
        grouping.presorted = [place]
        input = PlanNode(.scan(scan), columns: input.columns, input.estimate)
      }
    }
    if count >= Self.columnRowsMin || group.sets != nil { grouping.method = .columns }
    let cost = count * Cost.hashed * Double(group.sets?.sets.count ?? 1) + extra
    return PlanNode(
      .group(grouping), [input], columns: relation.columns, input.estimate.gathered(adding: cost, rows: rows))
  }

  private func hasManyGroups(of table: TableDescriptor) -> Bool {
    !group.keys.isEmpty && planning.context.optimizes && planning.catalog.statistics(of: table) != nil
      && !relation.isVolatile
      && inputRows >= Self.manyRowsMin && rows * Self.rowsOfGroupMin > inputRows
  }

  private func inOrder(_ order: [OrderKey], _ goal: Goal) -> Path? {
    let places = order.map { key in group.keys.firstIndex { $0.column.value.isSame(as: key.value) } }.prefix {
      $0 != nil
    }
    guard group.sets == nil, !places.isEmpty, !relation.isVolatile else { return nil }
    var below = goal
    below.columns = relation.columnsRead
    below.order = order.prefix(places.count).map { $0.putting(columns: group.keys.values) }
    guard let input = search.path(relation.input, below) else { return nil }
    var grouping = grouping
    grouping.presorted = places.prefix(input.sortedCount).compactMap { $0 }
    var estimate = input.node.estimate.streamed(adding: inputRows * (Cost.looped + costOfValues), rows: rows)
    let runs = search.estimator.groupCount(below.order.prefix(input.sortedCount).map(\.value), of: inputRows)
    estimate.startup = estimate.cost(of: 1 / runs)
    return Path(
      node: PlanNode(.group(grouping), [input.node], columns: relation.columns, estimate),
      sortedCount: input.sortedCount)
  }

  /// For one key, and at most one `min` or `max`: the one row of each group that decides.
  private func extremesOfGroups(_ goal: Goal) -> PlanNode? {
    guard group.keys.count == 1, group.sets == nil, group.aggregates.count <= 1,
      let key = planning.column(group.keys[0].value)
    else { return nil }
    var order = [SortKey(column: key.id, descending: false, nullsFirst: false)]
    if let call = group.aggregates.first?.call {
      guard let end = Self.end(for: call), let column = planning.column(end.value) else { return nil }
      order.append(SortKey(column: column.id, descending: end.descending, nullsFirst: false))
    }
    return SkipPaths.firstRows(of: relation.input, by: order, goal.all(relation.columnsRead), search)
  }

  /// The order whose first value an aggregate yields, NULLs aside; nil for an aggregate that needs other values, too.
  private static func end(for call: AggregateCall) -> OrderKey? {
    guard let isGreatest = takesGreatest[FunctionCatalog.aggregate(call.function)?.name ?? ""], call.filter == nil,
      call.order.isEmpty, let value = call.arguments.first?.withoutRelabelling
    else { return nil }
    return OrderKey(value, descending: isGreatest, nullsFirst: isGreatest)
  }

  /// For aggregates that are all `min` or `max`: one row for each, from the end of its order. They have the same values over these
  /// rows as over all.
  private func extremes(_ goal: Goal) -> PlanNode? {
    guard group.keys.isEmpty, group.sets == nil, !group.aggregates.isEmpty, !relation.isVolatile, planning.mayCompare()
    else { return nil }
    let columns = relation.input.columns.filter { relation.columnsRead.contains($0.id) }
    var branches: [PlanNode] = []
    for call in group.aggregates.map(\.call) {
      guard let end = Self.end(for: call) else { return nil }
      let present = FilterPushdown(planning).push([.not(.isNull(end.value))], into: relation.input, everywhere: false)
      var first = goal.all(relation.columnsRead)
      first.order = [end]
      first.share = min(0.99, Search.orderRisk / inputRows)
      guard let node = search.path(present, first)?.node else { return nil }
      let estimate = Estimate(rows: 1, startup: node.estimate.startup, total: node.estimate.cost(of: first.share))
      let own = node.yielding(columns.map { .init(column: $0, value: $0.value) })
      branches.append(PlanNode(.limit(.one), [own], columns: columns, estimate))
    }
    return branches.count == 1 ? branches[0] : .append(branches, columns: columns, order: [])
  }
}
