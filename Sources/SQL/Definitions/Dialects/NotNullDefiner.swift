import Schema
import Syntax
import SystemCatalog
import Values

/// Statements that name a `NOT NULL` constraint. Dialect 15 knows no such names.
struct NotNullDefiner {
  let definer: Definer
  let changes: SchemaChanges

  /// - Parameter object: a table or a partition.
  func constraint(named name: String, of object: TableDescriptor) -> ListedConstraint? {
    changes.catalog.listedNotNulls(of: object, in: definer.facts.dialect).first { $0.name == name }
  }

  /// `ADD CONSTRAINT name NOT NULL column`, once the column is `NOT NULL`.
  func name(by constraint: ConstraintSyntax, of table: TableDescriptor) async throws(SQLError) {
    guard let name = constraint.name, let column = constraint.column else { return }
    try await changes.redefine(table.id) { table throws(SQLError) in
      let position = try table.requirePosition(of: column)
      if table.columns[position].notNullName == name { return }
      guard table.columns[position].notNullName == nil else {
        throw SQLError(.objectNotInPrerequisiteState, "column \"\(column)\" has a not-null constraint already")
      }
      guard !table.constraintNames.contains(name),
        table.notNullConstraint(named: name)?.position ?? position == position
      else { throw .constraintExists(name, on: table.name) }
      table.columns[position].notNullName = name
    }
  }

  /// `DROP CONSTRAINT`.
  /// - Returns: whether there is such a constraint.
  func drop(_ name: String, of object: TableDescriptor) async throws(SQLError) -> Bool {
    guard let found = constraint(named: name, of: object) else { return false }
    guard found.parent == nil else {
      throw SQLError(
        .invalidTableDefinition, "cannot drop inherited constraint \"\(name)\" of relation \"\(object.name)\"")
    }
    let column = found.table.columns[found.columns[0]]
    if column.defaultValue?.isIdentity == true {
      throw SQLError(
        .objectNotInPrerequisiteState, "column \"\(column.name)\" of relation \"\(object.name)\" is an identity column")
    }
    try await definer.alter(object, .setNotNull(column: column.name, false), isOnly: false, changes)
    return true
  }

  /// Has a table store the derived names, before a statement renames the table or a column.
  func keepNames(of table: TableDescriptor) async throws(SQLError) {
    guard definer.facts.dialect >= .postgres18, table.isTable,
      table.notNullConstraints.contains(where: { table.columns[$0.position].notNullName == nil })
    else { return }
    try await changes.redefine(table.id) { $0.keepNotNullNames() }
  }

  /// The same before a statement renames a constraint or comments on it. It is then among the table's `constraintNames`.
  func keep(_ name: String, of object: TableDescriptor) async throws(SQLError) {
    guard constraint(named: name, of: object) != nil else { return }
    guard object.partition == nil else {
      throw .unsupported("a name or a comment for a NOT NULL constraint of a partition")
    }
    try await keepNames(of: object)
  }
}

extension SQLError {
  static func constraintExists(_ name: String, on table: String) -> SQLError {
    SQLError(.duplicateObject, "constraint \"\(name)\" for relation \"\(table)\" already exists")
  }
}

extension TableDescriptor {
  /// The column whose own mark can take the place of a check, once no row has NULL there.
  func column(markedBy name: String) -> String? {
    let position = columns.indices.first { notNullCheck(at: $0).map { $0.name == name && $0.isInheritable } == true }
    return position.map { columns[$0].name }
  }
}
