import Expressions
import Keys
import Schema

extension SubqueryPlan {
  /// Whether it is a call that may see what its statement has written. Any other subquery sees the statement's snapshot.
  package var isVolatileCall: Bool {
    guard case .call = kind else { return false }
    return routineCall?.function.volatility ?? .volatile == .volatile
  }
}

extension SelectPlan {
  /// The outputs that volatile functions of the session compute, and that can wait until all rows are found and sorted.
  package var outputsOfVolatileCalls: [Int] {
    guard case .plain(let output) = shape, !subqueries.isEmpty, !isDistinct, distinctOn.isEmpty, windows.isEmpty,
      sets.isEmpty, groupingSets == nil, locking == nil
    else { return [] }
    return output.indices.filter { place in
      let asked = subqueries.asked(by: output[place].columnsUsed).map { subqueries[$0] }
      return asked.contains { $0.routineCall != nil } && asked.allSatisfy { $0.isVolatileCall && !$0.runsFirst }
        && !sort.contains { $0.column == place }
    }
  }
}
