import Expressions
import Keys
import Plan
import Schema
import Synchronization
import Values

/// The tables that the volatile functions of one statement read.
///
/// In PostgreSQL each call of such a function sees the rows that its statement has changed so far. Here the function's query is
/// part of the statement and reads its snapshot. The statement is refused where that can give another answer.
final class VolatileReads: Sendable {
  private struct Reader {
    var function: String
    var table: TableID
    var columns: Set<Int>
  }

  private let readers = Mutex<[Reader]>([])

  fileprivate func add(_ body: SelectPlan, of function: String) {
    let found = body.tablesRead().map { Reader(function: function, table: $0.table, columns: $0.columns) }
    readers.withLock { $0 += found }
  }

  /// The error for a statement that changes a second row; nil if no volatile function reads what it changes.
  func refusal(of body: StatementPlan.Body, in catalog: CatalogSnapshot) -> SQLError? {
    let readers = readers.withLock { $0 }
    if readers.isEmpty { return nil }
    for table in body.changedTables(in: catalog) {
      let assigned = body.columnsChanged(of: table)
      for reader in readers where reader.table == table.id {
        if let assigned, assigned.isDisjoint(with: reader.columns) { continue }
        return .readsOwnChanges(reader.function, table.name)
      }
    }
    return nil
  }
}

extension StatementPlan.Body {
  /// Nil where rows may come or go, or where the action of a foreign key changes them.
  fileprivate func columnsChanged(of table: TableDescriptor) -> Set<Int>? {
    var assigned: Set<Int>
    switch self {
    case .update(let plan) where plan.table.id == table.id: assigned = Set(plan.assignments.map(\.column))
    case .joinedWrite(let plan) where plan.table.id == table.id && plan.assigned != nil:
      assigned = Set(plan.assigned ?? [])
    default: return nil
    }
    let direct = assigned
    for (position, column) in table.columns.enumerated() {
      guard case .generated(let value, _)? = column.defaultValue else { continue }
      if !value.columnsUsed.isDisjoint(with: direct) { assigned.insert(position) }
    }
    // An action may come back to the table, also by way of others.
    for key in table.foreignKeys where key.onUpdate != .noAction && key.onUpdate != .restrict {
      assigned.formUnion(key.columns)
    }
    return assigned
  }
}

extension BindingContext {
  /// - Throws: 0A000 if the function is volatile and reads a table that an earlier part of the statement changes.
  func noteReads(of function: FunctionDescriptor, _ body: SelectPlan, at location: Int?) throws(SQLError) {
    guard function.volatility == .volatile, !roles.isInPolicy else { return }
    let changed = changedTables.isEmpty ? nil : body.tablesRead().first { changedTables.contains($0.table) }
    if let table = changed.flatMap({ catalog.tables[$0.table] }) {
      throw SQLError.readsOwnChanges(function.name, table.name).at(location)
    }
    volatileReads.add(body, of: function.name)
  }
}

extension SelectPlan {
  /// The tables that it reads, each with the columns that decide its result.
  /// - Parameter outer: of a relation in a join, the columns that the query around it reads.
  fileprivate func tablesRead(outer: Set<Int>? = nil) -> [(table: TableID, columns: Set<Int>)] {
    var own = shape.inputExpressions + windows.flatMap(\.expressions) + sets.map(\.call) + subqueries.flatMap(\.inputs)
    own += filter.map { [$0] } ?? []
    var used = outer.map { $0.union(filter?.columnsUsed ?? []) } ?? Set(own.flatMap(\.columnsUsed))
    let below = subqueries.flatMap { $0.query.tablesRead() }
    switch source {
    case .table(let table, let keys):
      // A condition on the key may have left the filter.
      if !keys.expressions.isEmpty || isSortedBySource { used.formUnion(table.keyPositions) }
      return [(table.id, used)] + below
    case .index(let path):
      let indexed = path.index.keys.map(\.expression) + (path.index.predicate.map { [$0.expression] } ?? [])
      return [(path.table.id, used.union(indexed.flatMap(\.columnsUsed)))] + below
    case .indexOnly(_, let instead): return instead.tablesRead(outer: outer) + below
    case .joined(let tree):
      used.formUnion(tree.conditions.flatMap(\.columnsUsed) + tree.leaves.flatMap(\.columnsRead))
      return below
        + tree.leaves.flatMap { leaf in
          leaf.query.tablesRead(outer: Set(used.filter(leaf.range.contains).map { $0 - leaf.offset }))
        }
    default: return source.queries.flatMap { $0.tablesRead() } + below
    }
  }
}

extension SQLError {
  static func readsOwnChanges(_ function: String, _ table: String) -> SQLError {
    .unsupported(
      "reading \"\(table)\" in the volatile function \(function) during a change of that table",
      hint: "Declare the function STABLE if it need not see these changes, or change one row in each statement.")
  }
}
