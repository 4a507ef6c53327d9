import Expressions
import Keys
import Schema
import Values

/// An index to be made; the relation's id, its tablets and replicas are chosen by the placement service.
package struct NewIndex: Sendable {
  package var name: String
  package var isUnique: Bool
  package var nullsAreEqual: Bool
  package var isConstraint: Bool
  package var keys: [IndexKey]
  package var includes: [Int]
  package var predicate: IndexPredicate?
  /// How many of the keys are hashed.
  package var hashColumnCount: Int
  package var sharding: NewTable.Sharding
  /// Nil: that of its table.
  package var tablespace: TableID?
  package var deferral = ConstraintDeferral.never
  package var isPrimaryKey = false
  package var method: IndexMethod?
  /// Set where the index needs no entries.
  package var emptyTable: EmptyTable?

  /// Says that a table was empty at a time, and that its tablets take no more rows under the version that it had then.
  package struct EmptyTable: Sendable {
    /// Of the catalog that named table and tablets. For a later one it proves nothing.
    package var catalogVersion: UInt64
    package var time: HybridTime

    package init(catalogVersion: UInt64, time: HybridTime) {
      self.catalogVersion = catalogVersion
      self.time = time
    }
  }

  package init(
    name: String, isUnique: Bool, nullsAreEqual: Bool = false, isConstraint: Bool = false, keys: [IndexKey],
    includes: [Int] = [], predicate: IndexPredicate? = nil, hashColumnCount: Int, sharding: NewTable.Sharding,
    tablespace: TableID? = nil
  ) {
    self.tablespace = tablespace
    self.name = name
    self.isUnique = isUnique
    self.nullsAreEqual = nullsAreEqual
    self.isConstraint = isConstraint
    self.keys = keys
    self.includes = includes
    self.predicate = predicate
    self.hashColumnCount = hashColumnCount
    self.sharding = sharding
  }

  package func descriptor(relation: TableID, state: IndexState) -> IndexDescriptor {
    var index = IndexDescriptor(
      relation: relation, name: name, isUnique: isUnique, nullsAreEqual: nullsAreEqual, isConstraint: isConstraint,
      keys: keys, includes: includes, predicate: predicate, state: state)
    (index.deferral, index.isPrimaryKey) = (deferral, isPrimaryKey)
    index.method = method
    return index
  }

  /// The relation of the index, in the schema of its table.
  package func relation(_ id: TableID, of table: TableDescriptor, storage: StorageID) -> TableDescriptor {
    let layout = descriptor(relation: id, state: .ready).layout(of: table)
    // A hash has no direction, and that of a descending key would not be the table's.
    let keyColumns = layout.keyColumns.enumerated().map { place, key in
      KeyColumn(column: key.column, descending: key.descending && place >= hashColumnCount)
    }
    var relation = TableDescriptor(
      id: id, schema: table.schema, name: name, version: 1, columns: layout.columns,
      primaryKey: PrimaryKey(
        constraintName: name, hashColumnCount: hashColumnCount, columns: keyColumns),
      checks: [], storage: storage, sequences: [], indexedTable: table.id)
    relation.tablespace = tablespace ?? table.tablespace
    return relation
  }
}

/// A foreign key to be made. It names an index, as that one may be made in the same step.
/// Its referenced table is nil where that is the table itself.
package typealias NewForeignKey = ForeignKeyDefinition<TableID?, String>

extension NewForeignKey {
  /// - Parameter referenced: as it is, or will be after the same step.
  /// - Throws: 42830 if it has no such key any more.
  package func descriptor(to referenced: TableDescriptor, isValidated: Bool) throws(SQLError) -> ForeignKey {
    var relation: TableID?
    if let referencedIndex {
      guard let index = referenced.index(named: referencedIndex), hasPeriod ? index.isTemporal : index.isUnique,
        referenced.ownPredicate(of: index) == nil,
        referenced.scope(of: index).map({ $0.numbers.contains(referencedPartition?.number ?? 0) }) ?? true
      else {
        throw SQLError(
          "42830", "there is no unique constraint matching given keys for referenced table \"\(referenced.name)\"")
      }
      relation = index.relation
    }
    guard referencedColumns.allSatisfy(referenced.columns.indices.contains) else {
      throw SQLError(.internalError, "a foreign key names columns that table \"\(referenced.name)\" has not")
    }
    var key = ForeignKey(
      name: name, columns: columns, referencedTable: referenced.id, referencedColumns: referencedColumns,
      referencedIndex: relation, onDelete: onDelete, onUpdate: onUpdate, isMatchFull: isMatchFull,
      isValidated: isValidated && isEnforced, deferral: deferral)
    (key.scope, key.referencedPartition) = (scope, referencedPartition)
    key.placesSetOnDelete = placesSetOnDelete
    key.isEnforced = isEnforced
    key.hasPeriod = hasPeriod
    return key
  }
}

/// One change of a table's descriptor. What it is about is named by itself, not by the table's version, so that an index
/// that is built for hours does not keep others from changing the table meanwhile.
package indirect enum TableAlteration: Sendable {
  case setIndexState(relation: TableID, IndexState, readableFrom: HybridTime)
  /// Removes an index and its relation.
  case dropIndex(relation: TableID)
  /// From here on kept by every new row; of older rows nothing is known yet.
  case addForeignKey(NewForeignKey)
  case validateForeignKey(String)
  case dropForeignKey(String)
  case addCheck(CheckConstraint)
  case dropCheck(String)
  /// The last column; older rows have NULL in it.
  case addColumn(ColumnDescriptor)
  /// Its replicas go to where that one's rule says. No row is written for it.
  case setTablespace(TableID)
}

extension TableAlteration {
  /// The table as it is afterwards, under a new version.
  /// - Throws: where what the alteration is about is there already, or is not there any more.
  package func applied(to table: TableDescriptor, in catalog: CatalogSnapshot) throws(SQLError) -> TableDescriptor {
    var table = table
    switch self {
    case .setTablespace(let tablespace):
      table.tablespace = tablespace
      // Readers and writers need not know.
      return table
    case .setIndexState(let relation, let state, let readableFrom):
      guard let position = table.indexes.firstIndex(where: { $0.relation == relation }) else {
        throw Self.missing("index", of: table)
      }
      table.indexes[position].state = state
      table.indexes[position].readableFrom = readableFrom
    case .dropIndex(let relation):
      guard let index = table.index(relation: relation) else { throw Self.missing("index", of: table) }
      if let (user, key) = catalog.foreignKey(on: index, of: table) {
        throw SQLError.hasDependents(
          index.isConstraint
            ? "constraint \(index.name) on table \(table.name)" : "index \(index.name)",
          dependents: ["constraint \(key.name) on table \(user.name)"], on: "index \(index.name)")
      }
      table.indexes.removeAll { $0.relation == relation }
    case .addForeignKey(let key):
      try Self.requireFree(key.name, of: table)
      let referenced: TableDescriptor
      if let id = key.referencedTable, id != table.id {
        guard let other = catalog.tables[id] else {
          throw SQLError(.undefinedTable, "the referenced table was dropped by another statement")
        }
        referenced = other
      } else {
        referenced = table
      }
      var added = try key.descriptor(to: referenced, isValidated: false)
      added.enabledIn = catalog.enabledObjects(ofKeyFrom: table, to: referenced)
      table.foreignKeys.append(added)
    case .validateForeignKey(let name):
      guard let position = table.foreignKeys.firstIndex(where: { $0.name == name }) else {
        throw Self.missing("constraint", of: table)
      }
      table.foreignKeys[position].isValidated = table.foreignKeys[position].isEnforced
    case .dropForeignKey(let name):
      guard table.foreignKeys.contains(where: { $0.name == name }) else {
        throw Self.missing("constraint", of: table)
      }
      table.foreignKeys.removeAll { $0.name == name }
    case .addCheck(let check):
      try Self.requireFree(check.name, of: table)
      table.checks.append(check)
    case .dropCheck(let name):
      guard table.checks.contains(where: { $0.name == name }) else { throw Self.missing("constraint", of: table) }
      table.checks.removeAll { $0.name == name }
    case .addColumn(let column):
      guard table.column(named: column.name) == nil else {
        throw SQLError(
          .duplicateColumn, "column \"\(column.name)\" of relation \"\(table.name)\" already exists")
      }
      var column = column
      column.id = (table.columns.map(\.id).max() ?? 0) + 1
      table.columns.append(column)
    }
    table.version += 1
    return table
  }

  /// The table on the other side, whose writers have to hear of the change, too.
  package func otherTable(of table: TableDescriptor) -> TableID? {
    let other: TableID? =
      switch self {
      case .addForeignKey(let key): key.referencedTable
      case .dropForeignKey(let name): table.foreignKeys.first { $0.name == name }?.referencedTable
      default: nil
      }
    return other == table.id ? nil : other
  }

  private static func missing(_ kind: String, of table: TableDescriptor) -> SQLError {
    SQLError(.undefinedObject, "the \(kind) of table \"\(table.name)\" was dropped by another statement")
  }

  private static func requireFree(_ name: String, of table: TableDescriptor) throws(SQLError) {
    guard !table.constraintNames.contains(name) else {
      throw SQLError(
        .duplicateObject, "constraint \"\(name)\" for relation \"\(table.name)\" already exists")
    }
  }
}

extension SQLError {
  /// 2BP01, as PostgreSQL lists what stands in the way.
  /// - Parameter part: what the dependents need, if it is only a part of the object, as the index of a constraint.
  package static func hasDependents(_ object: String, dependents: [String], on part: String? = nil) -> SQLError {
    SQLError(
      "2BP01", "cannot drop \(object) because other objects depend on it",
      detail: dependents.map { "\($0) depends on \(part ?? object)" }.joined(separator: "\n"),
      hint: "Use DROP ... CASCADE to drop the dependent objects too.")
  }
}
