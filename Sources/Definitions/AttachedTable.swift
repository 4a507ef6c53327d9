import Expressions
import Keys
import Schema
import Values

/// Compares a table that is to become a partition with the partitioned table.
///
/// A partition has its table's columns, constraints and indexes, and none of its own. So the table must have all that PostgreSQL
/// asks of it, and nothing that it would lose.
struct AttachedTable {
  let given: TableDescriptor
  let table: TableDescriptor
  let catalog: CatalogSnapshot
  /// Whether the table may lack checks and generation expressions. It gets them as a partition.
  let mayLackRules: Bool

  /// - Throws: 42804, as PostgreSQL says it.
  func requireAllOfTheTable() throws(SQLError) {
    for column in given.visibleColumns where position(of: column) == nil {
      throw SQLError(
        .datatypeMismatch,
        "table \"\(given.name)\" contains column \"\(column.name)\" not found in parent \"\(table.name)\"",
        detail: "The new partition may contain only the columns present in parent.")
    }
    for column in table.visibleColumns {
      guard let own = given.visibleColumns.first(where: { $0.name == column.name }) else {
        throw SQLError(.datatypeMismatch, "child table is missing column \"\(column.name)\"")
      }
      try require(own, toBe: column)
    }
    for check in table.checks {
      guard let own = given.checks.first(where: { $0.name == check.name }) else {
        if mayLackRules { continue }
        throw SQLError(.datatypeMismatch, "child table is missing constraint \"\(check.name)\"")
      }
      guard moved(own.expression).isSame(as: check.expression) else {
        throw SQLError(
          .datatypeMismatch,
          "child table \"\(given.name)\" has different definition for check constraint \"\(check.name)\"")
      }
      if check.isValidated, !own.isValidated {
        throw SQLError(
          "42P17", "constraint \"\(check.name)\" conflicts with NOT VALID constraint on child table \"\(given.name)\"")
      }
    }
  }

  private func require(_ own: ColumnDescriptor, toBe column: ColumnDescriptor) throws(SQLError) {
    let name = "column \"\(column.name)\""
    guard own.type == column.type, own.domain?.type == column.domain?.type else {
      throw SQLError(.datatypeMismatch, "child table \"\(given.name)\" has different type for \(name)")
    }
    guard own.collation == column.collation else {
      throw SQLError("42P21", "child table \"\(given.name)\" has different collation for \(name)")
    }
    guard own.isNotNull || !column.isNotNull else {
      throw SQLError(.datatypeMismatch, "\(name) in child table must be marked NOT NULL")
    }
    guard case .generated(let value, _)? = column.defaultValue else { return }
    guard case .generated(let ownValue, _)? = own.defaultValue else {
      if mayLackRules, own.defaultValue == nil { return }
      throw SQLError(.datatypeMismatch, "\(name) in child table must be a generated column")
    }
    guard moved(ownValue).isSame(as: value) else {
      throw SQLError(.datatypeMismatch, "\(name) in child table has a conflicting generation expression")
    }
  }

  /// - Throws: 0A000 for the first thing that the table has and a partition could not keep.
  func requireNothingOfItsOwn(besides bound: BoundImplication) throws(SQLError) {
    guard given.visibleColumns.map(\.name) == table.visibleColumns.map(\.name) else {
      throw .unsupported(
        "a partition with another order of columns than its table",
        hint: "Use CREATE TABLE … PARTITION OF, and copy the rows with INSERT … SELECT.")
    }
    guard let part = ownParts(besides: bound).first else { return }
    throw .unsupported(
      "attaching a table that would lose its \(part)",
      hint: "A partition has only what its table has. Drop it first, or give \"\(table.name)\" the same.")
  }

  /// The checks that the partitioned table lacks, over its columns.
  var ownChecks: [CheckConstraint] {
    given.checks.filter { own in !table.checks.contains { $0.name == own.name } }.map { check in
      var kept = check
      kept.expression = moved(check.expression)
      return kept
    }
  }

  /// The defaults in which the partition differs from its table.
  var ownDefaults: [Partition.OwnDefault] {
    zip(given.visibleColumns, table.visibleColumns).compactMap { own, column in
      // Rows that name the partition take their numbers from the table's identity, too.
      if column.isGenerated || column.defaultValue?.isIdentity ?? false, own.defaultValue == nil || own.isGenerated {
        return nil
      }
      return column.has(default: own.defaultValue)
        ? nil : Partition.OwnDefault(column: column.id, value: own.defaultValue)
    }
  }

  // MARK: - What only the table has

  private func ownParts(besides bound: BoundImplication) -> [String] {
    var parts: [String] = []
    let keys = Key.all(of: table) { $0 }
    for own in Key.all(of: given, moved) where !keys.contains(where: own.isSame) { parts.append(own.shown) }
    for check in ownChecks where !bound.implies(check.expression) { parts.append("constraint \"\(check.name)\"") }
    for key in given.foreignKeys where !table.foreignKeys.contains(where: { isSame(key, as: $0) }) {
      parts.append("constraint \"\(key.name)\"")
    }
    for (own, column) in zip(given.visibleColumns, table.visibleColumns) {
      if own.isNotNull, !column.isNotNull { parts.append("NOT NULL of column \"\(own.name)\"") }
      if own.isGenerated, !column.isGenerated { parts.append("generation expression of column \"\(own.name)\"") }
      if let comment = given.comments[.column(own.id)], comment != table.comments[.column(column.id)] {
        parts.append("comment on column \"\(own.name)\"")
      }
    }
    parts += catalog.sequences(of: given.id).map { "sequence \"\($0.name)\"" }
    for relation in given.indexes.compactMap({ catalog.tables[$0.relation] })
    where relation.tablespace != given.tablespace {
      parts.append("tablespace of index \"\(relation.name)\"")
    }
    let commented =
      given.constraintNames.filter { given.comments[.constraint($0)] != nil }.sorted()
      + given.indexes.filter { catalog.tables[$0.relation]?.comments[.whole] != nil }.map(\.name)
    parts += commented.map { "comment on \"\($0)\"" }
    if given.comments[.primaryKeyIndex] != nil { parts.append("comment on the primary key") }
    if given.skipsForeignKeys, !table.skipsForeignKeys { parts.append("DISABLE TRIGGER ALL") }
    return parts
  }

  private func position(of column: ColumnDescriptor) -> Int? {
    table.columns.firstIndex { !$0.isHidden && $0.name == column.name }
  }

  /// The same over the columns of the partitioned table.
  private func moved(_ position: Int) -> Int { self.position(of: given.columns[position]) ?? position }

  private func moved(_ expression: Expression) -> Expression { expression.mapColumns { moved($0) } }

  private func isSame(_ own: ForeignKey, as key: ForeignKey) -> Bool {
    (own.columns.map { moved($0) }, own.referencedTable, own.referencedColumns)
      == (key.columns, key.referencedTable, key.referencedColumns)
      && (own.onDelete, own.onUpdate, own.isMatchFull, own.deferral)
        == (key.onDelete, key.onUpdate, key.isMatchFull, key.deferral)
  }

  /// A primary key or an index, by what it demands of the rows and offers to queries.
  private struct Key {
    var shown: String
    var keys: [Expression]
    var descending: [Bool]
    var includes: [Expression] = []
    var predicate: [Expression] = []
    var isUnique = true
    var nullsAreEqual = false
    var deferral = ConstraintDeferral.never

    static func all(of table: TableDescriptor, _ moved: (Expression) -> Expression) -> [Key] {
      func column(_ position: Int) -> Expression { moved(.column(position, table.columns[position].type)) }
      let primary = Key(
        shown: "primary key \"\(table.primaryKey.constraintName)\"", keys: table.userKeyPositions.map(column),
        descending: table.primaryKey.columns.filter { $0.column != table.partitionPosition }.map(\.descending))
      return (table.hasUserKey ? [primary] : [])
        + table.indexes.map { index in
          Key(
            shown: "index \"\(index.name)\"", keys: index.userKeys(of: table).map { moved($0.expression) },
            descending: index.userKeys(of: table).map(\.isDescending), includes: index.includes.map(column),
            predicate: index.predicate.map { [moved($0.expression)] } ?? [],
            isUnique: index.isUnique, nullsAreEqual: index.nullsAreEqual, deferral: index.deferral)
        }
    }

    func isSame(as other: Key) -> Bool {
      (isUnique, nullsAreEqual, deferral, descending) == (
        other.isUnique, other.nullsAreEqual, other.deferral, other.descending
      )
        && zip([keys, includes, predicate], [other.keys, other.includes, other.predicate]).allSatisfy { own, others in
          own.elementsEqual(others) { $0.isSame(as: $1) }
        }
    }
  }
}
