import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// A parent in FROM stands for the union of its family. Only the parent's privileges and policies count.
extension StatementBinder {
  /// - Parameter given: the parent's entry.
  mutating func entry(of family: TableFamily, _ given: Scope, named relation: RelationSyntax) throws(SQLError)
    -> (RowSource, Scope)
  {
    let parent = family.parent
    let isLocked = lockedEntries.contains(relation.alias ?? parent.name)
    var query = isLocked ? try family.lockableRows() : family.rows
    var scope = given.withTableOID(of: parent)
    scope.witness = parent.columns.count
    scope.columns += query.columns[scope.columns.count...].map { ScopeColumn(name: "", type: $0.type, isHidden: true) }

    let locked = isLocked ? try context.rules(of: parent, for: .update) : []
    let rules = try context.rules(of: parent, for: .select).adding(locked)
    if rules.isEmpty { return (.subquery(query), scope) }
    let around = subqueries
    subqueries = []
    defer { subqueries = around }
    var conditions: [Expression] = []
    for rule in rules { conditions += try bind(rule.mappingScopes { $0.withTableOID(of: parent) }).conjuncts }
    query = SelectPlan(allOf: .subquery(query), query.columns)
    query.filter = .conjunction(conditions)
    query.subqueries = subqueries ?? []
    query.isBarrier = true
    return (.subquery(query), scope)
  }
}

extension Scope {
  /// The entry of a parent, with a last column that tells the table of each row.
  func withTableOID(of parent: TableDescriptor) -> Scope {
    var column = ScopeColumn(name: "tableoid", type: .oid, isHidden: true, tableOID: parent.id.rawValue)
    column.targetOf = columns.first?.targetOf
    column.isForbidden = columns.contains(where: \.isForbidden)
    var scope = self
    scope.columns.append(column)
    scope.parent = parent.id
    return scope
  }
}

extension RowRule {
  func mappingScopes(_ map: (Scope) -> Scope) -> RowRule {
    var rule = self
    for place in choices.indices { rule.choices[place].scope = map(choices[place].scope) }
    return rule
  }
}

extension BindingContext {
  /// The parent that an entry of FROM names, and the places of its primary key there. PostgreSQL lets a query group by that key,
  /// although the children may repeat its values.
  func keyedParent(_ scope: Scope) -> (TableID, key: [Int])? {
    guard let id = scope.parent, let parent = catalog.tables[id], parent.hasPrimaryKey else { return nil }
    return parent.immediateKeyPositions.map { (id, $0) }
  }
}

extension RowSource {
  /// Of a family in a locking query, also below views: the tables whose columns are its last ones.
  var lockedTables: [TableDescriptor] {
    if case .setOperation(let union) = self { return union.lockedTables }
    guard case .subquery(let query) = self, query.keepsRows, query.limit == nil, query.offset == nil else { return [] }
    let tables = query.source.lockedTables
    let count = tables.reduce(0) { $0 + $1.columns.count }
    let last = query.shape.projection.prefix(query.visibleCount).suffix(count)
    let hasRows = last.elementsEqual(query.source.types.indices.suffix(count)) { $0.isSame(as: .column($1, $0.type)) }
    return hasRows ? tables : []
  }
}
