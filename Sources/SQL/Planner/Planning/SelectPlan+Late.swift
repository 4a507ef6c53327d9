import Expressions
import Plan
import Schema
import SessionState
import Values

/// Queries of one table whose way to the rows is chosen for each execution.
extension SelectPlan {
  /// The plan for one execution. It is the same plan unless `isPlannedLate`.
  package func plannedLate(in catalog: CatalogSnapshot, _ context: EvaluationContext) -> SelectPlan {
    guard isPlannedLate else { return self }
    var plan = self
    plan.filter = filter?.foldConstants(context)
    SelectPlanner.improve(&plan, in: catalog, isLate: true)
    return plan
  }

  /// Whether `LIKE $1` tests a key. With `'abc%'` a range of that key is read, and with `'%abc'` it is of no use.
  func matchesKeyWithParameter(of table: TableDescriptor) -> Bool {
    func matches(_ condition: Expression) -> Bool {
      switch condition {
      case .and(let parts), .or(let parts): return parts.contains(where: matches)
      default:
        guard let used = PrefixMatch.operandMatchingParameter(in: condition)?.columnsUsed else { return false }
        return !used.isDisjoint(with: table.keyPositions)
          || table.indexes.contains { $0.keys.contains { $0.expression.columnsUsed == used } }
      }
    }
    return filter.map(matches) ?? false
  }

  /// Whether a value can turn a condition off, as in `$1 IS NULL OR id = $1` and `id = coalesce($1, id)`.
  var hasOptionalCondition: Bool {
    func isSwitch(_ value: Expression) -> Bool { !value.readsColumns && !value.isVolatile }
    func isChosen(_ value: Expression) -> Bool {
      switch value {
      case .or(let branches): value.readsColumns && branches.contains(where: isSwitch)
      case .coalesce(let values, _): value.readsColumns && isSwitch(values[0])
      case .when(let clauses, _, _): value.readsColumns && clauses.allSatisfy { isSwitch($0.condition) }
      default: false
      }
    }
    return (filter?.conjuncts ?? []).contains { isChosen($0) || $0.operands.contains(where: isChosen) }
  }

  /// Whether an output column is NULL in no row, so that the place of NULLs in its order does not matter.
  func excludesNulls(in output: Expression) -> Bool {
    guard case .table(let table, _) = source, case .column(let place, _) = output, table.columns.indices.contains(place)
    else { return false }
    return table.columns[place].isNotNull || filter?.rejectsNulls(of: [place]) == true
  }

  /// For the first rows of an order that has NULLs at the other end than an index has them: the first rows with a value and
  /// the first rows without, sorted together. Nil unless an index yields those with a value in order.
  func readingNullsApart(of table: TableDescriptor, in catalog: CatalogSnapshot) -> SelectPlan? {
    guard let first = sort.first, first.nullsFirst != first.descending, let output = outputOfFirstRows,
      case .column = output[first.column], !excludesNulls(in: output[first.column])
    else { return nil }
    let isNull = Expression.isNull(output[first.column])
    let values = firstRows(of: table, by: sort, where: [.not(isNull)], in: catalog)
    guard values.isSortedBySource else { return nil }
    let nulls = firstRows(of: table, by: Array(sort.dropFirst()), where: [isNull], in: catalog)
    return sorting(
      .setOperation(SetOperationPlan(kind: .union, isAll: true, branches: [values, nulls], types: output.map(\.type))))
  }

  /// For the first rows of an order of which an index has only the first column: the first rows by that column with all that tie
  /// with them, sorted. Nil unless an index yields these in order, and few rows tie.
  func readingTies(of table: TableDescriptor, in catalog: CatalogSnapshot) -> SelectPlan? {
    guard sort.count > 1, let output = outputOfFirstRows, case .column = output[sort[0].column] else { return nil }
    let estimator = RowEstimator(catalog: catalog, context: EvaluationContext(statementTime: 0, transactionTime: 0))
    let (rows, values) = (
      estimator.rowCount(of: table), estimator.distinctCount(of: output[sort[0].column], in: source)
    )
    guard rows <= values * Self.tiesMax else { return nil }
    let first = firstRows(of: table, by: [sort[0]], hasTies: true, in: catalog)
    return first.isSortedBySource ? sorting(.subquery(first)) : nil
  }

  private static let tiesMax = 100.0

  /// For the first rows of a partitioned table: the first rows of each partition, sorted together. Nil unless a key or an index yields
  /// these in order, and the query has enough rows to pay for a read of each partition.
  func readingPartitionsApart(of table: TableDescriptor, in catalog: CatalogSnapshot) -> SelectPlan? {
    guard let position = table.partitionPosition, !sort.isEmpty, let output = outputOfFirstRows,
      filter?.columnsUsed.contains(position) != true, catalog.statistics(of: table) != nil,
      let listed = PartitionPruning(table: table, catalog: catalog)(filter)?.conjuncts.last,
      let count = table.partitions(leftBy: listed)?.count, count > 0, count <= Self.partitionsMax
    else { return nil }
    // This runs on the session's loop. A call that may take long fails, and the estimator guesses.
    let context = EvaluationContext(statementTime: 0, transactionTime: 0, isCanceled: { true })
    let rows = RowEstimator(catalog: catalog, context: context).inputRows(of: self)
    guard rows * Cost.scanned > Double(count - 1) * Cost.roundTrip else { return nil }
    var branches: [SelectPlan] = []
    for partition in table.eachPartition(leftBy: listed) {
      let first = firstRows(of: table, by: sort, where: [partition], in: catalog)
      guard first.isSortedBySource else { return nil }
      branches.append(first)
    }
    if branches.count == 1 { return sorting(.subquery(branches[0])) }
    return sorting(
      .setOperation(SetOperationPlan(kind: .union, isAll: true, branches: branches, types: output.map(\.type))))
  }

  /// Each is planned at each execution.
  private static let partitionsMax = 100

  /// The output of a plain query with a LIMIT, whose rows may come from other queries with the same limit; nil for any other.
  private var outputOfFirstRows: [Expression]? {
    guard let limit, case .plain(let output) = shape, !keepsSkippedRows, !isDistinct, distinctOn.isEmpty, !hasTies,
      locking == nil, !limit.isVolatile, offset?.isVolatile != true
    else { return nil }
    return output
  }

  /// The rows up to its limit in another order, with all output columns and with those that OFFSET skips.
  private func firstRows(
    of table: TableDescriptor, by sort: [SortKey], where conditions: [Expression] = [], hasTies: Bool = false,
    in catalog: CatalogSnapshot
  ) -> SelectPlan {
    let columns = shape.projection.map { value in
      let name = if case .column(let place, _) = value { table.columns[place].name } else { "?column?" }
      return ResultColumn(name: name, type: value.type)
    }
    var part = SelectPlan(
      source: source, filter: Expression.conjunction((filter?.conjuncts ?? []) + conditions), shape: shape, sort: sort,
      isDistinct: false, limit: limit, offset: offset, hasTies: hasTies, visibleCount: columns.count, columns: columns)
    part.keepsSkippedRows = true
    SelectPlanner.improve(&part, in: catalog, isLate: true)
    return part
  }

  /// The same order and limit over rows that have its output already.
  private func sorting(_ rows: RowSource) -> SelectPlan {
    var plan = self
    (plan.source, plan.filter) = (rows, nil)
    plan.shape = .plain(shape.projection.enumerated().map { .column($0.offset, $0.element.type) })
    return plan
  }
}

extension AccessPlanner.Access {
  /// Whether it names whole keys.
  var isPoints: Bool {
    switch self {
    case .table(let keys, _): keys.isPoints
    case .index(let path): path.keys.isPoints
    }
  }

  /// Whether it has values for the first column of a key.
  var hasEquality: Bool {
    switch self {
    case .table(let keys, _): keys.candidates.contains { !$0.isSpan }
    case .index(let path): !path.isOneRead || path.keys.candidates.contains { !$0.isSpan }
    }
  }
}
