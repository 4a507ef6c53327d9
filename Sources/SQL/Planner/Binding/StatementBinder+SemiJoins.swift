import Expressions
import Plan
import Schema
import SessionState
import Values

extension StatementBinder {
  /// Turns `WHERE x IN (SELECT y …)` into `WHERE EXISTS (SELECT … AND y = x)` where the subquery is the costly side: it has more
  /// rows than the relations around it, and subqueries for each; or it has many rows, and a key leads to those of the few values of `x`.
  /// It then runs for the values of `x` only (`SubqueryBatch`).
  ///
  /// The two differ in NULL and FALSE alone, which a condition of WHERE treats alike.
  mutating func correlateCostlyLists(of plan: inout SelectPlan) {
    guard outer.isEmpty, !plan.subqueries.isEmpty else { return }
    let evaluation = EvaluationContext(
      statementTime: context.now, transactionTime: context.now, settings: context.format, isCanceled: { true })
    let estimator = RowEstimator(catalog: context.catalog, context: evaluation)
    let sources = if case .joined(let tree) = plan.source { tree.leaves.map(\.query.source) } else { [plan.source] }
    let (around, isLocking) = (plan, locksRows)
    func isCostly(_ list: SelectPlan) -> Bool {
      guard list.subqueries.contains(where: \.isCorrelated) else {
        // A tablet can test a list for the rows that it locks, but no correlated subquery.
        return !isLocking && estimator.prefersLookups(in: list, for: around)
      }
      return sources.reduce(0, { $0 + estimator.rows(of: $1) }) < estimator.rows(of: list)
    }
    for case .column(let place, _) in plan.filter?.conjuncts ?? [] where place >= SubqueryPlan.valueBase {
      var subquery = plan.subqueries[place - SubqueryPlan.valueBase]
      var query = subquery.query
      if case .indexOnly(_, let instead) = query.source { query = instead }
      query = query.withoutAccess
      guard !subquery.isCorrelated, query.limit == nil,
        !subquery.query.isSingleRow,
        case .quantified(.call(let function, let operands, _), isAll: false) = subquery.kind, operands.count == 2,
        case .column(SubqueryPlan.resultBase, _) = operands[1], case .plain(let output) = query.shape,
        !query.isBarrier || output[0].isLeakproof, !operands[0].isVolatile, !query.isVolatile,
        sources.allSatisfy(\.isTable),
        // A guard or a grouping key that reads its value would see the difference.
        plan.subqueries.allSatisfy(\.guards.isEmpty),
        plan.subqueries.count(where: { $0.writing == subquery.writing }) == 1,
        isCostly(query),
        case .parameter(let number, let type) = parameters.addSlot(.outerColumn, type: operands[0].type)
      else { continue }
      let tie = Expression.call(function, [.parameter(number, type), output[0]], .boolean)
      query.filter = .conjunction((query.filter?.conjuncts ?? []) + [tie])
      (subquery.kind, subquery.query, subquery.whole) = (.exists, query, query)
      subquery.outer = [OuterValue(parameter: number, value: operands[0])]
      guard SubqueryBatch(subquery, behind: plan.source.types.count, evaluation) != nil else { continue }
      if query.subqueries.isEmpty { SelectPlanner.improve(&subquery.query, in: context.catalog) }
      plan.subqueries[place - SubqueryPlan.valueBase] = subquery
    }
  }
}

extension StatementBinder {
  /// The opposite: turns `WHERE EXISTS (SELECT … AND y = x)` into `WHERE x IN (SELECT y …)` where the subquery's own conditions
  /// lead to far fewer rows than the tables around it have. Its rows then choose those of these tables.
  func listFewMatches(of plan: inout SelectPlan) {
    guard outer.isEmpty, plan.hasSubqueryAsCondition,
      plan.subqueries.allSatisfy(\.guards.isEmpty)
    else { return }
    let evaluation = EvaluationContext(
      statementTime: context.now, transactionTime: context.now, settings: context.format, isCanceled: { true })
    let estimator = RowEstimator(catalog: context.catalog, context: evaluation)
    let conditions = plan.filter?.conjuncts ?? []
    // A few rows are tested one by one. So are those of a table without statistics.
    guard let outerRows = estimator.rowsBeforeSubqueries(of: plan), outerRows > RowEstimator.unknownRows else { return }
    // The first rows of a LIMIT may be found before a long list is read.
    let rowsMax = min(outerRows / 4, plan.limit == nil ? .infinity : RowEstimator.unknownRows)
    for case .column(let place, _) in conditions where plan.subqueries.indices.contains(place - SubqueryPlan.valueBase)
    {
      let number = place - SubqueryPlan.valueBase
      guard plan.subqueries.count(where: { $0.writing == plan.subqueries[number].writing }) == 1,
        var list = plan.subqueries[number].asList(behind: plan.source.types.count, evaluation),
        hasFewRows(list.query, below: rowsMax, scanningAtMost: outerRows, estimator)
      else { continue }
      SelectPlanner.improve(&list.query, in: context.catalog)
      plan.subqueries[number] = list
    }
  }

  /// Whether a query over analyzed tables has few rows, and one of its filtered tables leads to them without a long scan.
  private func hasFewRows(
    _ query: SelectPlan, below rowsMax: Double, scanningAtMost scannedMax: Double, _ estimator: RowEstimator
  ) -> Bool {
    let tree = JoinPlanner(catalog: context.catalog, estimator.context)
      .push(query.filter?.conjuncts ?? [], into: query.joinTree).0
    var (largest, isReachable) = (1.0, false)
    for var leaf in tree.leaves {
      guard case .table(let table, _) = leaf.query.source, context.catalog.statistics(of: table) != nil else {
        return false
      }
      largest = max(largest, estimator.rowCount(of: table))
      guard leaf.query.filter != nil || tree.leaves.count == 1 else { continue }
      SelectPlanner.improve(&leaf.query, in: context.catalog)
      isReachable = isReachable || !leaf.query.hasNoWay || estimator.rowCount(of: table) <= scannedMax
    }
    return isReachable && largest * estimator.share(of: tree) < rowsMax
  }
}

extension SelectPlan {
  fileprivate var hasSubqueryAsCondition: Bool {
    !subqueries.isEmpty && (filter?.columnsUsed ?? []).contains { $0 >= SubqueryPlan.valueBase }
  }
}

extension RowEstimator {
  /// The rows that a query's joins and its conditions without subqueries leave; nil unless it reads a few analyzed tables.
  fileprivate func rowsBeforeSubqueries(of query: SelectPlan) -> Double? {
    let tree = query.joinTree
    guard tree.leaves.count <= JoinOrder.exhaustiveMax else { return nil }
    for leaf in tree.leaves {
      guard case .table(let table, _) = leaf.query.source, catalog.statistics(of: table) != nil else { return nil }
    }
    let conditions = (query.filter?.conjuncts ?? []).filter {
      $0.columnsUsed.allSatisfy { $0 < SubqueryPlan.valueBase }
    }
    return JoinPlanner(catalog: catalog, context).plan(tree, conditions, read: []).0.rowCount
  }

  /// Whether looking up the value of each of a query's few rows in a list costs less than reading the list.
  fileprivate func prefersLookups(in list: SelectPlan, for query: SelectPlan) -> Bool {
    guard list.hasNoWay, list.sort.isEmpty, list.subqueries.isEmpty, let value = list.shape.projection.first,
      let listed = rowsBeforeSubqueries(of: list), listed > Self.unknownRows,
      let count = rowsBeforeSubqueries(of: query), count <= Self.unknownRows,
      let way = list.joinTree.leaves.compactMap({ $0.lookup(by: value, self) }).first
    else { return false }
    return way.cost(ofKeys: count) < listed * Cost.row
  }
}

extension SubqueryPlan {
  /// An EXISTS that one equality ties to the row around it, as an IN whose query has no way to its rows yet.
  fileprivate func asList(behind width: Int, _ context: EvaluationContext) -> SubqueryPlan? {
    func readsOuter(_ expression: Expression) -> Bool {
      expression.contains { node in
        if case .parameter(let number, _) = node { outer.contains { $0.parameter == number } } else { false }
      }
    }
    guard case .exists = kind, !isOverGroups, let batch = SubqueryBatch(self, behind: width, context),
      batch.query.subqueries.isEmpty, let ties = whole?.filter?.conjuncts.filter(readsOuter), ties.count == 1,
      case .call(let function, let operands, _) = ties[0], Comparison(function) == .equal, operands.count == 2,
      let place = operands.firstIndex(where: { !$0.readsColumns }), !readsOuter(operands[1 - place]),
      let equality = place == 0 ? function : FunctionCatalog.commutator(of: function)
    else { return nil }
    let listed = operands[1 - place]
    let tested = operands[place].replacing { node in
      if case .parameter(let number, _) = node { outer.first { $0.parameter == number }?.value } else { nil }
    }
    var list = self
    list.kind = .quantified(.call(equality, [tested, .column(Self.resultBase, listed.type)], .boolean), isAll: false)
    (list.query, list.whole, list.outer) = (batch.query, nil, [])
    (list.query.shape, list.query.isDistinct, list.query.visibleCount) = (.plain([listed]), false, 1)
    list.query.columns = [ResultColumn(name: "?column?", type: listed.type)]
    return list
  }
}
