import Expressions
import Plan
import Values

/// A query in FROM does not compute the output columns that the outer query ignores: they might fail.
extension SelectPlan {
  /// The same query over a source that yields NULL for the columns that are not read.
  package var pruningSource: SelectPlan {
    // A block opens each relation as a query of its own, which is pruned then.
    if source.isTable || needsBlock { return self }
    var read: Set<Int> { Set(shape.inputExpressions.flatMap(\.columnsUsed)).union(filter?.columnsUsed ?? []) }
    var plan = self
    switch source {
    case .subquery(let query): plan.source = .subquery(query.computing(only: read))
    case .setOperation(var operation) where operation.kind == .union && operation.isAll:
      operation.branches = operation.branches.map { [read] in $0.computing(only: read) }
      plan.source = .setOperation(operation)
    case .common(let table):
      guard let query = table.inlined?.computing(only: read) else { break }
      plan.source = .common(
        CommonTable(name: table.name, columns: table.columns, rows: .query(query), isMaterialized: false))
    default: break
    }
    return plan
  }

  /// The same rows, with NULL in other output columns. A column stays if it has side effects or decides which rows come.
  package func computing(only read: Set<Int>) -> SelectPlan { computing(only: read, keepsEffects: true) }

  /// For `EXISTS`. As in PostgreSQL, a simple query there does not even call the volatile functions of its output.
  var withoutOutput: SelectPlan {
    guard case .plain = shape, sets.isEmpty, windows.isEmpty, offset == nil else { return self }
    return computing(only: [], keepsEffects: false)
  }

  private func computing(only read: Set<Int>, keepsEffects: Bool) -> SelectPlan {
    guard !isDistinct, locking == nil, joinLocks.isEmpty else { return self }
    let needed = read.union(sort.map(\.column) + distinctOn)
    var output = shape.projection
    for place in output.indices where !needed.contains(place) && !(keepsEffects && hasEffects(output[place])) {
      output[place] = .constant(.null, output[place].type)
    }
    var plan = self
    switch shape {
    case .plain: plan.shape = .plain(output)
    case .grouped(let keys, let aggregates, let having, _):
      plan.shape = .grouped(by: keys, aggregates: aggregates, having: having, projection: output)
    }
    for number in subqueriesAsked.subtracting(plan.subqueriesAsked) { plan.subqueries[number].isPruned = true }
    return plan
  }

  private func hasEffects(_ value: Expression) -> Bool {
    value.isVolatile || value.readsSets
      || subqueries.asked(by: value.columnsUsed).contains {
        subqueries[$0].isOrderedCall || subqueries[$0].query.isVolatile
      }
  }
}
