import Expressions
import Keys
import Planner
import Schema
import Syntax
import Values

/// Defaults, checks, generated columns and indexes hold a copy of the body of a function that they call. When the function changes,
/// defaults and checks are bound again. As in PostgreSQL, the rows are not checked again.
extension Definer {
  /// - Throws: 0A000 where a copy cannot be renewed. Stored values and index entries would no longer follow from it.
  func tablesWithCopies(of function: TableDescriptor) throws(SQLError) -> [TableID] {
    let users = Dependents(of: [function.id], in: catalog)
    var tables = users.checks.filter { $0.check.expression.hasCopy(of: function.id) }.map(\.table)
    for (table, column) in users.defaults {
      if case .expression(let value, _)? = column.defaultValue, value.hasCopy(of: function.id) { tables.append(table) }
    }
    let indexed = users.indexes.compactMap { $0.indexedTable.flatMap { catalog.tables[$0] } }
    let others = tables.filter { table in
      !table.isTable || table.checks.contains { table.scope(of: $0) != nil && $0.expression.hasCopy(of: function.id) }
    }
    guard let table = (users.columns.map(\.table) + indexed + others).first else {
      return Set(tables.map(\.id)).sorted()
    }
    throw .unsupported(
      "another body for a function that the definition of \(table.shownKind) calls",
      hint: "Drop the default, check, index or generated column first, and add it again afterwards.")
  }

  func renewCopies(of function: TableID, in tables: [TableID], _ changes: SchemaChanges) async throws(SQLError) {
    for id in tables {
      try await changes.redefine(id) { table throws(SQLError) in
        var context = bindingContext()
        context.isStored = true
        do throws(SQLError) { try table.renewCopies(of: function, context) } catch {
          // A place in the stored SQL is none in the statement.
          throw SQLError(error.state, error.message, hint: error.hint)
        }
      }
    }
  }
}

extension TableDescriptor {
  fileprivate mutating func renewCopies(of function: TableID, _ context: BindingContext) throws(SQLError) {
    for (position, column) in columns.enumerated() where !column.isHidden {
      guard case .expression(let value, let sql)? = column.defaultValue, value.hasCopy(of: function) else { continue }
      columns[position].defaultValue = try DefaultBuilder(context: context).value(context.syntax(of: sql), for: column)
    }
    for (place, check) in checks.enumerated() where check.expression.hasCopy(of: function) {
      var binder = try ExpressionBinder(over: self, clause: "check constraints", context)
      binder.storesRoutines = true
      let condition = try binder.bindCondition(try context.syntax(of: check.condition))
      checks[place].expression = binder.stored(condition.leftToSession)
    }
  }
}

extension Expression {
  /// The session runs any other function by its id.
  fileprivate func hasCopy(of function: TableID) -> Bool {
    recordedFunctions.contains(function)
      && !contains { node in
        guard case .call(.routine, let operands, _) = node, case .constant(.oid(let id), _)? = operands.first else {
          return false
        }
        return id == function.rawValue
      }
  }
}
