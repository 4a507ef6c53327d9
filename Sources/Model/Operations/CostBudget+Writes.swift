import Expressions
import Schema

extension CostBudget {
  package mutating func charge(_ assignments: [Assignment]) {
    for assignment in assignments { charge(assignment.value) }
  }

  package mutating func charge(_ action: ConflictAction) {
    guard case .update(let assignments, let filter) = action else { return }
    charge(assignments)
    charge(filter)
  }

  /// The checks of a table and of its columns' domains.
  package mutating func charge(checksOf table: TableDescriptor) {
    for check in table.checks { charge(check.expression) }
    for position in table.columns.indices {
      for rule in table.columns[position].domain?.rules ?? [] { charge(rule.check?.expression) }
    }
  }

  /// What the entries of these indexes are made of.
  package mutating func charge(_ indexes: [IndexDescriptor]) {
    for index in indexes {
      for key in index.keys { charge(key.expression) }
      charge(index.predicate?.expression)
      // A row is compared with the whole model.
      if index.nearest != nil { exhaust() }
    }
  }
}

extension TableMutation {
  /// Whether an event loop may evaluate its own expressions.
  package var isCheap: Bool {
    var budget = CostBudget()
    budget.charge(returning ?? [])
    budget.charge(filter)
    switch mutation {
    case .insert(_, let onConflict): budget.charge(onConflict)
    case .update(_, _, let assignments): budget.charge(assignments)
    case .delete: break
    }
    return budget.holds
  }

  /// The condition of an update or a delete.
  package var filter: Expression? {
    switch mutation {
    case .insert: nil
    case .update(_, let filter, _), .delete(_, let filter): filter
    }
  }
}
