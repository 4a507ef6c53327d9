import Expressions
import Keys
import Schema
import Values

extension SubqueryPlan {
  /// Whether it is a call that may see what its statement has written. Any other subquery sees the statement's snapshot.
  package var isVolatileCall: Bool {
    guard case .call(let source) = kind else { return false }
    return switch source {
    case .routine, .fold, .domain: source.isVolatile
    default: true
    }
  }
}

extension [SubqueryPlan] {
  /// The volatile calls that can wait for their row's turn, and the calls that read their values.
  /// - Parameter early: those that have to run before the first row is written.
  /// - Returns: nil where a query reads such a value. It would see the rows that the statement has written.
  package func lateCalls(besides early: Set<Int> = []) -> Set<Int>? {
    var late: Set<Int> = []
    for (number, subquery) in enumerated() where !early.contains(number) {
      let read = subquery.inputs.flatMap(\.columnsUsed)
      guard subquery.isVolatileCall || read.contains(where: { late.contains($0 - SubqueryPlan.valueBase) }) else {
        continue
      }
      guard case .call = subquery.kind else { return nil }
      late.insert(number)
    }
    return late
  }
}

extension SelectPlan {
  /// The subqueries that a statement which writes the rows of this query can run for one row after the other, when all are found.
  package var lateCalls: Set<Int> {
    guard case .plain(let output) = shape, !subqueries.isEmpty, !isDistinct, distinctOn.isEmpty, windows.isEmpty,
      sets.isEmpty, groupingSets == nil, locking == nil
    else { return [] }
    var early = sort.map { output[$0.column] }
    if let filter, !sort.isEmpty || limit != nil || offset != nil { early.append(filter) }
    let first = subqueries.indices.filter { subqueries[$0].runsFirst }.map { SubqueryPlan.valueBase + $0 }
    let late = subqueries.lateCalls(besides: subqueries.asked(by: Set(early.flatMap(\.columnsUsed) + first))) ?? []
    let used = subqueries.asked(by: Set(ownExpressions.flatMap(\.columnsUsed)))
    return late.intersection(used)
  }
}

extension Expression {
  /// The functions of users that a stored expression leaves to the session.
  package var routines: [TableID] {
    guard case .call(.routine, let arguments, _) = self, case .constant(.oid(let id), _)? = arguments.first else {
      return operands.flatMap(\.routines)
    }
    return [TableID(id)] + arguments.flatMap(\.routines)
  }
}
