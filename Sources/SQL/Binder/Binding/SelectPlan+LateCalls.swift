import Expressions
import Plan
import SessionState
import Values

extension SelectPlan {
  /// The same query, in which the output calls `nextval` and its kin last: in the order of the result, and for its rows only.
  /// A query around this one computes those columns.
  var callingLast: SelectPlan {
    // PostgreSQL computes a column before the sort, unless it is volatile, or costly and the query has a limit.
    func isLate(_ subquery: BoundSubquery) -> Bool {
      if sort.isEmpty { return subquery.isOrderedCall }
      // There `currval` is volatile, too.
      if subquery.isOrderedCall, case .call(let source) = subquery.kind, source.reads.overlaps(.sequences) {
        return true
      }
      return subquery.hasEffects || subquery.isOrderedCall && limit != nil && subquery.routineCall != nil
    }
    if !joinLocks.isEmpty, hasEffectsBehindSort { return self }
    guard !isDistinct, !sort.isEmpty || limit != nil || !sets.isEmpty, subqueries.contains(where: isLate) else {
      return self
    }
    var output = shape.projection
    let late = (0..<visibleCount).filter { place in
      !sort.contains { $0.column == place }
        && subqueries.asked(by: [output[place]]).contains { isLate(subqueries[$0]) }
    }
    if late.isEmpty { return self }
    // The rows that OFFSET skips get their calls, too. Only this query can tell ties.
    let counts = [limit, offset].compactMap { $0 }
    let counting = subqueries.asked(by: counts)
    // It keeps its limit if both queries can compute the counts.
    let keepsLimit =
      !counts.contains(where: \.isVolatile)
      && !counting.contains { subqueries[$0].hasEffects || subqueries[$0].isVolatile }
    let skipsLast = offset != nil && (keepsLimit || !hasTies)
    let moved = subqueries.asked(by: late.map { output[$0] }).union(skipsLast ? counting : [])
      .sorted()
    /// Has the inner query yield each column that the expression reads.
    func lifted(_ expression: Expression) -> Expression {
      expression.replacing { node in
        if case .placeholder(.subquery(let old), let type) = node, let number = moved.firstIndex(of: old) {
          return .placeholder(.subquery(number), type)
        }
        guard node.operands.isEmpty, !node.readsOnlySubqueryRow else { return nil }
        output.append(node)
        return .column(output.count - 1, node.type)
      }
    }
    var (inner, outer) = (self, SelectPlan(allOf: .nothing, columns))
    for place in late {
      outer.shape.projection[place] = lifted(shape.projection[place])
      output[place] = .constant(.null, output[place].type)
    }
    outer.subqueries = moved.map { subqueries[$0].mappingInputs(lifted) }
    for number in moved.indices { outer.subqueries[number].isOverGroups = false }
    inner.shape.projection = output
    inner.showAllColumns()
    if skipsLast {
      (outer.limit, outer.offset) = (hasTies ? nil : limit.map(lifted), offset.map(lifted))
      if keepsLimit {
        inner.keepsSkippedRows = true
      } else {
        (inner.limit, inner.offset) = (nil, nil)
        for number in counting { inner.subqueries[number].isPruned = true }
      }
    }
    outer.source = .subquery(inner)
    return outer
  }

  /// Has it yield the columns behind its visible ones, too.
  mutating func showAllColumns() {
    columns += shape.projection[visibleCount...].map { ResultColumn(name: "?column?", type: $0.type) }
    visibleCount = columns.count
  }
}
