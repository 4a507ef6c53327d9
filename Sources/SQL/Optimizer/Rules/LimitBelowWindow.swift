import Expressions
import Plan
import SessionState
import Values

/// Gives a window only the first rows of its order, where a limit above it wants no others and no later row changes their values.
struct LimitBelowWindow: RewriteRule {
  static let name = PlanSettings.Rule.limitBelowWindow
  private let planning: Planning

  init(_ planning: Planning) { self.planning = planning }

  func apply(to root: Relation, needing: Set<Int>) -> Relation {
    let relation = root.over(root.inputs.map { apply(to: $0, needing: []) })
    if case .filter(let conditions) = relation.operation, let limit = limit(of: relation.input, by: conditions) {
      return limiting(relation.input, to: limit, sortedBy: nil).map(relation.over) ?? relation
    }
    guard case .limit(let limit) = relation.operation, limit.limit != nil, !relation.isVolatile else { return relation }
    return limiting(relation.input, to: limit, sortedBy: nil).map(relation.over) ?? relation
  }

  /// The limit that a condition such as `row_number() OVER (ORDER BY a) <= 10` sets for the rows of its window.
  private func limit(of window: Relation, by conditions: [Expression]) -> RowLimit? {
    guard case .window(let calls) = window.operation, !window.isVolatile,
      let less = FunctionCatalog.comparison("<", of: .int8)
    else { return nil }
    let numbers = calls.filter { ($0.call.ranks || $0.call.countsRowsSoFar) && $0.call.partition.isEmpty }
    for case .call(let function, var operands, _) in conditions where operands.count == 2 {
      var comparison = Comparison(function)
      if !operands[0].readsColumns {
        operands.reverse()
        comparison = comparison?.commuted
      }
      guard [.less, .lessOrEqual, .equal].contains(comparison) else { continue }
      guard let number = numbers.first(where: { $0.column.value.isSame(as: operands[0]) }), !operands[1].readsColumns,
        [.int2, .int4, .int8].contains(operands[1].type.kind)
      else { continue }
      let count = Expression.cast(operands[1], to: .int8, isExplicit: false)
      let zero = Expression.constant(.int8(0), .int8)
      var limit = RowLimit(
        limit: .when(
          [WhenClause(condition: .call(less, [zero, count], .boolean), result: count)], otherwise: zero, .int8))
      // The peers of the last row have its rank.
      if [.rank, .denseRank].contains(number.call.function) { limit.ties = [] }
      limit.countsTiesOnce = number.call.function == .denseRank
      return limit
    }
    return nil
  }

  /// - Parameter order: that of the limit; nil above its sort.
  private func limiting(_ relation: Relation, to limit: RowLimit, sortedBy order: [OrderKey]?) -> Relation? {
    switch relation.operation {
    case .sort(let keys) where order == nil:
      return limiting(relation.input, to: limit, sortedBy: keys.map { OrderKey($0, in: relation) }).map(relation.over)
    case .compute(let computed):
      let below = order?.map { $0.putting(columns: computed.values) }
      return limiting(relation.input, to: limit, sortedBy: below).map(relation.over)
    case .window(let calls): return firstRows(of: relation.input, for: calls, limit, order ?? []).map(relation.over)
    default: return nil
    }
  }

  private func firstRows(
    of input: Relation, for calls: [(column: PlanColumn, call: WindowCall)], _ given: RowLimit, _ wanted: [OrderKey]
  ) -> Relation? {
    let first = calls[0].call
    let reaches = calls.compactMap(\.call.reach)
    guard reaches.count == calls.count, calls.allSatisfy({ $0.call.hasWindow(of: first) }) else { return nil }
    var own = first.inputOrder(toward: wanted)
    let partition = Array(own.prefix(first.partition.count))
    var order = wanted
    if partition.isEmpty, let key = wanted.first, !key.descending,
      calls.contains(where: { $0.call.ranks && $0.column.value.isSame(as: key.value) })
    {
      order = own + (wanted.count > 1 ? [key] : [])
    }
    // More rows tie in fewer keys.
    if given.ties?.isEmpty == false, order.count < own.count { return nil }
    let readsPartition = reaches.contains(.partition)
    if readsPartition { own = partition }
    guard zip(own, order).allSatisfy({ $0.isSame(as: $1) }) else { return nil }
    var limit = given
    limit.keepsSkippedRows = true
    limit.extraCount += reaches.map(\.rowsAhead).max() ?? 0
    let needsTies = readsPartition || reaches.contains(.peers) || order.count > own.count || given.ties != nil
    if needsTies, own.isEmpty || limit.extraCount > 0 { return nil }
    // The window leaves its rows in its own order, and the sort above keeps that among equal rows.
    if limit.extraCount > 0, !partition.isEmpty { return nil }
    if own.isEmpty { return Relation(.limit(limit), [input]) }
    let keys = own.map { Relation.Computed(column: planning.newColumn(for: $0.value), value: $0.value) }
    let sort = zip(keys, own).map {
      SortKey(column: $0.column.id, descending: $1.descending, nullsFirst: $1.nullsFirst)
    }
    limit.ties = needsTies ? sort : nil
    return Relation(.limit(limit), [Relation(.sort(sort), [input.computing(keys)])])
  }
}

extension WindowCall {
  fileprivate var ranks: Bool { [.rowNumber, .rank, .denseRank].contains(function) }

  /// Whether it is a `count(*)` that is never less than the row's number.
  fileprivate var countsRowsSoFar: Bool {
    guard let aggregate, case .unbounded = start, case .currentRow = end, exclusion == nil else { return false }
    return aggregate.parts.isEmpty && FunctionCatalog.aggregate(aggregate.function)?.name == "count"
  }
}
