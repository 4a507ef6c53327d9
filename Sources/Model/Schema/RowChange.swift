import Expressions
import Values

/// What a mutation made of one row, whole rows in the order of the table's columns.
package struct RowChange: Sendable {
  /// Nil where a row was inserted.
  package var old: Row?
  /// Nil where a row was deleted.
  package var new: Row?
  package init(old: Row?, new: Row?) {
    self.old = old
    self.new = new
  }
}

/// `column = expression`. The expression sees the stored row's columns; in `ON CONFLICT DO UPDATE` the proposed row
/// (`excluded`) follows them, so that column i of it is position `columns.count + i`.
package struct Assignment: Sendable {
  /// Position in the table's column list.
  package var column: Int
  package var value: Expression
  package init(column: Int, value: Expression) {
    self.column = column
    self.value = value
  }
}

extension TableDescriptor {
  /// The assignments of an update, and those of generated columns that follow from them.
  package func completing(_ assignments: [Assignment]) -> [Assignment] {
    var all = assignments
    for (position, column) in columns.enumerated() {
      guard case .generated(let value, _)? = column.defaultValue else { continue }
      // A row that gets another parent may get another region.
      let sources = value.columnsUsed.union(column.isPartitionNumber ? regionalRule?.positions ?? [] : [])
      guard assignments.contains(where: { sources.contains($0.column) }) else { continue }
      all.append(Assignment(column: position, value: value.seeing(assignments)))
    }
    return all
  }
}

extension Expression {
  /// Over the old row, what it is over the new one.
  fileprivate func seeing(_ assignments: [Assignment]) -> Expression {
    if case .column(let position, _) = self {
      return assignments.first { $0.column == position }?.value ?? self
    }
    return mapOperands { $0.seeing(assignments) }
  }
}

/// What an insert does where a row with its key exists.
package enum ConflictAction: Sendable {
  /// `unique_violation` (23505).
  case fail
  case doNothing
  /// No tablet takes a mutation with this.
  case update([Assignment], filter: Expression?)
}
