import Expressions
import Plan
import Values

/// Makes one query of a view and a locking query that reads it, so that the locking clause finds the view's tables. A table with
/// policies and a query in FROM are such views, too.
///
/// The view's subqueries keep their numbers. Those of the query follow them, and so may read their values.
struct QueryMerge {
  private let view: SelectPlan
  private let query: SelectPlan

  init(_ view: SelectPlan, into query: SelectPlan) { (self.view, self.query) = (view, query) }

  /// Nil where the view's rows have to be made first.
  var merged: SelectPlan? {
    guard isPossible else { return nil }
    let output = view.shape.projection
    var hasOutgrown = false
    func overTables(_ expression: Expression) -> Expression {
      let inner = renumbered(expression).replacing { node in
        guard case .column(let place, _) = node, output.indices.contains(place) else { return nil }
        return output[place]
      }
      hasOutgrown = hasOutgrown || inner.hasOutgrown(expression)
      return inner
    }
    var merged = query
    (merged.source, merged.isBarrier) = (view.source, query.isBarrier || view.isBarrier)
    // The view has yielded its table's row behind its own columns.
    for (place, lock) in query.joinLocks.enumerated() {
      guard case .column(let first, _) = output[lock.offset] else { return nil }
      merged.joinLocks[place].offset = first
    }
    merged.subqueries =
      view.subqueries
      + query.subqueries.map { $0.isOverGroups ? $0.mappingInputs(renumbered) : $0.mappingInputs(overTables) }
    guard add(query.filter.map(overTables)?.conjuncts ?? [], to: &merged) else { return nil }
    (merged.limit, merged.offset) = (query.limit.map(renumbered), query.offset.map(renumbered))
    switch query.shape {
    case .plain(let projection):
      merged.shape = .plain(projection.map(overTables))
      merged.windows = query.windows.map { $0.mapped(overTables) }
      merged.sets = query.sets.map { $0.mapped(overTables) }
    case .grouped(let keys, let aggregates, let having, let projection):
      // What comes behind the groups is over their rows.
      merged.shape = .grouped(
        by: keys.map(overTables), aggregates: aggregates.map { $0.mapped(overTables) }, having: having.map(renumbered),
        projection: projection.map(renumbered))
      merged.windows = query.windows.map { $0.mapped(renumbered) }
      merged.sets = query.sets.map { $0.isInKey ? $0.mapped(overTables) : $0.mapped(renumbered) }
    }
    for number in Set(view.subqueries.indices).subtracting(merged.subqueriesAsked)
    where !view.subqueries[number].runsFirst {
      merged.subqueries[number].isPruned = true
    }
    return hasOutgrown ? nil : merged
  }

  /// Whether the view only filters and computes, and no call could tell when it does so.
  private var isPossible: Bool {
    guard case .plain(let output) = view.shape, !view.isDistinct, view.distinctOn.isEmpty, view.sort.isEmpty,
      view.limit == nil, view.offset == nil, view.windows.isEmpty, view.sets.isEmpty, view.locking == nil,
      view.joinLocks.isEmpty, !output.contains(where: \.isVolatile)
    else { return false }
    if view.subqueries.isEmpty, query.subqueries.isEmpty { return true }
    // A function in FROM is the last subquery of its query.
    if case .functions = view.source { return false }
    return !query.isVolatile && !query.callsVolatile && query.innermostLocking == nil
  }

  /// Makes the filter of the view's conditions and the query's. A barrier keeps its hidden rows from these, and from their subqueries.
  /// - Returns: false where it cannot.
  private func add(_ conditions: [Expression], to merged: inout SelectPlan) -> Bool {
    let admitted = conditions.compactMap { view.admitted($0, asking: merged.subqueries) }
    guard admitted.count == conditions.count else { return false }
    merged.filter = Expression.conjunction((view.filter?.conjuncts ?? []) + admitted)
    guard view.isBarrier else { return true }
    let asked = merged.subqueries.asked(by: conditions)
    for number in asked where merged.subqueries[number].isCorrelated {
      guard case .table = view.source, number >= view.subqueries.count else { return false }
      if let filter = view.filter { merged.subqueries[number].guards.insert(filter, at: 0) }
    }
    return true
  }

  /// An expression of the query, with the numbers that its subqueries have behind the view's.
  private func renumbered(_ expression: Expression) -> Expression {
    if view.subqueries.isEmpty { return expression }
    return expression.replacingSubqueries { .placeholder(.subquery($0 + view.subqueries.count), $1) }
  }
}

extension SelectPlan {
  /// The same query with the views below it merged into it, also those that have subqueries. Its own subqueries get other numbers,
  /// so nothing outside of it may name them.
  var withViewsMerged: SelectPlan {
    var plan = self
    while case .subquery(let view) = plan.source, let merged = QueryMerge(view, into: plan).merged {
      plan = merged
    }
    return plan
  }

  /// The same as far as neither has subqueries.
  var withPlainViewsMerged: SelectPlan {
    var plan = self
    while case .subquery(let view) = plan.source, plan.subqueries.isEmpty, view.subqueries.isEmpty,
      let merged = QueryMerge(view, into: plan).merged
    {
      plan = merged
    }
    return plan
  }

  /// A condition of the query around it as it may join this one's; nil where it could see a row that a barrier hides.
  /// - Parameter subqueries: those that the condition reads.
  fileprivate func admitted(_ condition: Expression, asking subqueries: [BoundSubquery]) -> Expression? {
    guard isBarrier, !([condition] + subqueries.inputs(of: [condition])).allSatisfy(\.isLeakproof) else {
      return condition
    }
    guard case .table = source, case .plain = shape, !isVolatile else { return nil }
    return filter.map { condition.guarded(by: $0) } ?? condition
  }
}

extension Expression {
  /// Whether putting a query's output into an expression has made too much of it. Over many queries depths add up and
  /// sizes multiply.
  fileprivate func hasOutgrown(_ before: Expression) -> Bool {
    isLarger(than: before.isLarger(than: 1_000) ? 200_000 : 10_000) || isDeeper(than: Self.depthMax / 2)
  }
}
