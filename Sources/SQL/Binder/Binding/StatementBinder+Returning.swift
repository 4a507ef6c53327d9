import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  /// Binds a RETURNING list over the row that is written.
  /// - Parameters:
  ///   - given: the first is the target.
  ///   - width: how many columns they have in the row.
  mutating func bindReturning(
    _ items: [TargetSyntax], _ names: RowVersionNames, _ given: Scopes, width: Int, of table: TableDescriptor,
    isOfMerge: Bool = false
  ) throws(SQLError) -> (plan: BoundReturning, columns: [ResultColumn])? {
    if items.isEmpty { return nil }
    context.changedTables.insert(table.id)
    let versions = RowVersions(behind: width, of: table)
    var scopes = given
    if context.dialect >= .postgres18 { scopes.list += try versions.scopes(named: names, besides: given.list) }
    if isOfMerge { scopes.list.append(versions.scopeOfAction) }
    subqueries = []
    var binder = self.binder(scopes, clause: "RETURNING")
    binder.rowsAreMany = true
    var expanded = inWrittenOrder(try expandStars(items, scopes), of: table, scopes)
    for place in scopes.list.indices.dropFirst(given.list.count) {
      expanded = inWrittenOrder(expanded, of: table, scopes, at: place)
    }
    var expressions: [Expression] = []
    var columns: [ResultColumn] = []
    for item in expanded {
      let bound = try binder.bind(item.value)
      expressions.append(bound)
      columns.append(resultColumn(item, bound, binder))
    }
    absorb(binder)
    var plan = BoundReturning(expressions, subqueries: takeSubqueries())
    let read = expressions + plan.subqueries.flatMap(\.inputs)
    plan.readsVersions = read.contains { $0.columnsUsed.contains { $0 >= width } }
    return (plan, columns)
  }
}

/// What `RETURNING` can read behind the columns of its relations (`Returning.readsVersions`).
struct RowVersions {
  private let width: Int
  private let columnCount: Int

  /// No statement can write this name.
  static let actionName = "\u{1f}action"

  fileprivate init(behind width: Int, of table: TableDescriptor) {
    self.width = width
    columnCount = table.columns.count
  }

  private var action: Expression { .column(width + 2 * columnCount, .text) }

  /// For `merge_action()`, which a subquery may call, too.
  fileprivate var scopeOfAction: Scope {
    Scope(
      name: Self.actionName, columns: [ScopeColumn(name: Self.actionName, type: .text, isHidden: true, value: action)])
  }

  /// `old` and `new`. A relation of that name hides one, unless the statement has chosen the name.
  fileprivate func scopes(named names: RowVersionNames, besides others: [Scope]) throws(SQLError) -> [Scope] {
    var taken = others.filter(\.isNamed).map(\.name)
    for name in [names.old, names.new].compactMap({ $0 }) {
      if taken.contains(name) { throw SQLError("42712", "table name \"\(name)\" specified more than once") }
      taken.append(name)
    }
    let old = names.old ?? (taken.contains("old") ? nil : "old")
    let new = names.new ?? (taken.contains("new") ? nil : "new")
    return [
      old.map { scope(named: $0, like: others[0], from: width, isAbsentIn: "INSERT") },
      new.map { scope(named: $0, like: others[0], from: width + columnCount, isAbsentIn: "DELETE") },
    ].compactMap { $0 }
  }

  private func scope(named name: String, like target: Scope, from offset: Int, isAbsentIn command: String) -> Scope {
    var scope = target
    scope.name = name
    scope.schema = nil
    scope.hiddenName = nil
    scope.isOpen = false
    scope.isOptional = true
    scope.offset = offset
    let isAbsent = Expression.inList(action, [.constant(.text(command), .text)])
    for (place, column) in target.columns.enumerated() {
      // A view computes its columns from those of the table.
      guard let computed = column.value?.mapColumns({ $0 + offset }) else { continue }
      let absent = WhenClause(condition: isAbsent, result: .constant(.null, column.type))
      scope.columns[place].value = .when([absent], otherwise: computed, column.type)
    }
    return scope
  }
}
