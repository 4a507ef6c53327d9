import Binder
import Expressions
import Keys
import Schema
import SystemCatalog
import Values

extension TableDescriptor {
  /// - Throws: 42703 where it has no such column.
  package func requirePosition(of name: String) throws(SQLError) -> Int {
    guard let position = position(ofColumnNamed: name), !columns[position].isHidden else {
      try SystemColumns.requireNone(name, in: self, at: nil)
      throw SQLError(.undefinedColumn, "column \"\(name)\" of relation \"\(self.name)\" does not exist")
    }
    return position
  }

  /// Takes a column out of sight, with all that cannot be without it.
  mutating func dropColumn(at position: Int) {
    func isFree(_ expression: Expression) -> Bool { !expression.columnsUsed.contains(position) }
    checks.removeAll { !isFree($0.expression) }
    let id = id
    foreignKeys.removeAll {
      $0.columns.contains(position) || ($0.referencedTable == id && $0.referencedColumns.contains(position))
    }
    indexes.removeAll { index in
      index.includes.contains(position) || !index.keys.allSatisfy { isFree($0.expression) }
        || !(index.predicate.map { isFree($0.expression) } ?? true)
    }
    let column = columns[position]
    comments[.column(column.id)] = nil
    access.columns[column.id] = nil
    columns[position] = .dropped(column, at: position)
    // Running cursors still read it. An array or a row of a user's type names that type, and could outlive it.
    if column.type.ownObject == nil || ![.array, .record].contains(column.type.representation) {
      columns[position].missingValue = column.missingValue
    }
  }

  /// The same column under another id: its values were stored under that one.
  mutating func renumberColumn(at position: Int, to id: UInt16) {
    let old = columns[position].id
    columns[position].id = id
    moveGrantsAndComment(ofColumn: old, to: id)
    if let number = partIDs.removeValue(forKey: .columnDefault(old)) { partIDs[.columnDefault(id)] = number }
  }

  mutating func moveGrantsAndComment(ofColumn old: UInt16, to id: UInt16) {
    if let comment = comments.removeValue(forKey: .column(old)) { comments[.column(id)] = comment }
    if let grants = access.columns.removeValue(forKey: old) { access.columns[id] = grants }
  }

  /// Has the table's expressions read a column in its new type.
  mutating func retype(_ position: Int, as type: SQLType) {
    func retyped(_ expression: Expression) -> Expression {
      expression.replacing { if case .column(position, _) = $0 { .column(position, type) } else { nil } }
    }
    for index in checks.indices { checks[index].expression = retyped(checks[index].expression) }
    for index in indexes.indices {
      for key in indexes[index].keys.indices {
        indexes[index].keys[key].expression = retyped(indexes[index].keys[key].expression)
      }
      if let predicate = indexes[index].predicate {
        indexes[index].predicate?.expression = retyped(predicate.expression)
      }
    }
  }

  /// Gives a column another name, also in the SQL of the table's expressions.
  mutating func renameColumn(at position: Int, to new: String) {
    let name = columns[position].name
    func renamed(_ sql: String) -> String { StoredExpression.renaming(name, to: new, in: sql) }
    columns[position].name = new
    renameInChecks(name, to: new)
    for (place, index) in indexes.enumerated() {
      for key in index.keys.indices { indexes[place].keys[key].sql = renamed(index.keys[key].sql) }
      if let predicate = index.predicate { indexes[place].predicate?.sql = renamed(predicate.sql) }
    }
    for place in columns.indices {
      guard case .generated(let value, let sql)? = columns[place].defaultValue else { continue }
      columns[place].defaultValue = .generated(value, sql: renamed(sql))
    }
  }

  mutating func renameInChecks(_ column: String, to new: String) {
    for place in checks.indices {
      checks[place].sql = "CHECK (\(StoredExpression.renaming(column, to: new, in: checks[place].condition)))"
    }
  }
}

extension ColumnDescriptor {
  /// What is left of a column that was dropped, as PostgreSQL calls it.
  static func dropped(_ column: ColumnDescriptor, at position: Int) -> ColumnDescriptor {
    ColumnDescriptor(
      id: column.id, name: "........pg.dropped.\(position + 1)........", type: column.type, isNotNull: false,
      defaultValue: nil, isHidden: true)
  }
}

extension Expression {
  /// Without the conversion to the type of the column that it is for.
  var beforeAssignment: Expression {
    if case .cast(let operand, _, isExplicit: false) = self { operand.beforeAssignment } else { self }
  }
}

extension TableDescriptor {
  /// For the position of a column of another table, that of the column with its name here.
  func positions(ofColumnsOf other: TableDescriptor) -> (Int) -> Int {
    { position(ofColumnNamed: other.columns[$0].name) ?? $0 }
  }
}
