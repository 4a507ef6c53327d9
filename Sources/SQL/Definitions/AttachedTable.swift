import Expressions
import Keys
import Schema
import Values

/// Compares a table that is to become a partition or a child with its parent.
/// It must have all that PostgreSQL asks of it, and nothing that it would lose.
struct AttachedTable {
  let given: TableDescriptor
  let table: TableDescriptor
  let catalog: CatalogSnapshot
  /// Whether the table may lack checks and generation expressions. It gets them as a partition.
  let mayLackRules: Bool
  let dialect: Dialect

  /// - Throws: 42804, as PostgreSQL says it.
  func requireAllOfTheTable() throws(SQLError) {
    for column in given.visibleColumns where position(of: column) == nil {
      throw SQLError(
        .datatypeMismatch,
        "table \"\(given.name)\" contains column \"\(column.name)\" not found in parent \"\(table.name)\"",
        detail: "The new partition may contain only the columns present in parent.")
    }
    try requireInheritedParts()
  }

  /// The same for a child, which may have further columns.
  func requireInheritedParts() throws(SQLError) {
    for column in table.visibleColumns {
      guard let own = given.visibleColumns.first(where: { $0.name == column.name }) else {
        throw SQLError(.datatypeMismatch, "child table is missing column \"\(column.name)\"")
      }
      try require(own, toBe: column)
    }
    for check in table.checks where !check.isNotNull {
      guard let own = given.checks.first(where: { $0.name == check.name }) else {
        if mayLackRules { continue }
        throw SQLError(.datatypeMismatch, "child table is missing constraint \"\(check.name)\"")
      }
      guard moved(own.expression).isSame(as: check.expression) else {
        throw SQLError(
          .datatypeMismatch,
          "child table \"\(given.name)\" has different definition for check constraint \"\(check.name)\"")
      }
      if check.isValidated && !own.isValidated || check.isEnforced && !own.isEnforced {
        let kind = own.isEnforced ? "NOT VALID" : "NOT ENFORCED"
        throw SQLError(
          "42P17", "constraint \"\(check.name)\" conflicts with \(kind) constraint on child table \"\(given.name)\"")
      }
    }
  }

  static func requireType(of own: ColumnDescriptor, in given: TableDescriptor, toBe column: ColumnDescriptor)
    throws(SQLError)
  {
    let name = "column \"\(column.name)\""
    guard own.type == column.type, own.domain?.type == column.domain?.type else {
      throw SQLError(.datatypeMismatch, "child table \"\(given.name)\" has different type for \(name)")
    }
    guard own.collation == column.collation else {
      throw SQLError("42P21", "child table \"\(given.name)\" has different collation for \(name)")
    }
  }

  private func require(_ own: ColumnDescriptor, toBe column: ColumnDescriptor) throws(SQLError) {
    try Self.requireType(of: own, in: given, toBe: column)
    let name = "column \"\(column.name)\""
    try requireNotNull(of: own, like: column)
    guard case .generated(let value, _)? = column.defaultValue else {
      guard own.isGenerated, dialect >= .postgres18 else { return }
      throw SQLError(.datatypeMismatch, "\(name) in child table must not be a generated column")
    }
    guard case .generated(let ownValue, _)? = own.defaultValue else {
      if mayLackRules, own.defaultValue == nil { return }
      throw SQLError(.datatypeMismatch, "\(name) in child table must be a generated column")
    }
    guard own.isVirtual == column.isVirtual else {
      throw SQLError(.datatypeMismatch, "\(name) inherits from generated column of different kind")
    }
    guard moved(ownValue).isSame(as: value) || dialect >= .postgres18 && !table.isDivided else {
      if dialect >= .postgres18 { throw .unsupported("a partition with another generation expression for \(name)") }
      throw SQLError(.datatypeMismatch, "\(name) in child table has a conflicting generation expression")
    }
  }

  private func requireNotNull(of own: ColumnDescriptor, like column: ColumnDescriptor) throws(SQLError) {
    let wanted = table.position(ofColumn: column.id).flatMap(table.notNullCheck)
    guard !own.isNotNull, column.isNotNull || wanted != nil && !mayLackRules else { return }
    guard let check = given.position(ofColumn: own.id).flatMap(given.notNullCheck) else {
      throw SQLError(.datatypeMismatch, "column \"\(column.name)\" in child table must be marked NOT NULL")
    }
    guard check.isInheritable, check.isValidated || !column.isNotNull && wanted?.isValidated == false else {
      let kind = check.isInheritable ? "NOT VALID" : "non-inherited"
      throw SQLError(
        "42P17", "constraint \"\(check.name)\" conflicts with \(kind) constraint on child table \"\(given.name)\"")
    }
  }

  /// - Throws: 0A000 for the first thing that the table has and a partition could not keep.
  func requireNothingToLose() throws(SQLError) {
    var parts: [String] = []
    for own in given.visibleColumns where own.isGenerated && table.column(named: own.name)?.isGenerated == false {
      parts.append("generation expression of column \"\(own.name)\"")
    }
    for relation in given.indexes.compactMap({ catalog.tables[$0.relation] })
    where relation.tablespace != given.tablespace {
      parts.append("tablespace of index \"\(relation.name)\"")
    }
    for own in given.checks
    where own.isEnforced && table.checks.contains(where: { $0.name == own.name && !$0.isEnforced }) {
      parts.append("enforced constraint \"\(own.name)\"")
    }
    for trigger in given.triggers where !trigger.suitsPartition { parts.append("trigger \"\(trigger.name)\"") }
    guard let part = parts.first else { return }
    throw .unsupported(
      "attaching a table that would lose its \(part)", hint: "A partition cannot have that of its own.")
  }

  private func position(of column: ColumnDescriptor) -> Int? {
    table.columns.firstIndex { !$0.isHidden && $0.name == column.name }
  }

  /// The same over the columns of the partitioned table.
  private func moved(_ expression: Expression) -> Expression {
    expression.mapColumns(table.positions(ofColumnsOf: given))
  }
}
