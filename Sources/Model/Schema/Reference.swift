import Expressions
import Keys
import Values

/// What one object of the catalog needs of another one.
package struct Reference: Hashable, Sendable {
  package enum Need: Hashable, Sendable {
    case object
    /// By `ColumnDescriptor.id`.
    case column(UInt16)
    /// Stored SQL finds a column by the name that it has in this catalog. A rename has to change the user, too.
    case columnName(UInt16, String)
    /// Stored SQL was bound to the type that the column has in this catalog.
    case columnType(UInt16, SQLType)
    /// The table lists this relation among its indexes.
    case index(TableID)
    /// The columns at these positions are the table's primary key.
    case primaryKey([Int])
    /// A table keeps a copy of the domain's rules and default, or of the enumeration's labels, or of its parent's columns and checks.
    case rules
  }

  package var target: TableID
  package var need: Need

  init(_ target: TableID, _ need: Need = .object) {
    self.target = target
    self.need = need
  }

  /// - Parameter object: a state of the target; nil where it is gone.
  package func resolves(to object: TableDescriptor?) -> Bool {
    guard let object else { return false }
    return switch need {
    case .object, .rules: true
    // A partition has the columns of its table, and a sequence has the same ones always.
    case .column(let id):
      object.column(id: id).map { !$0.isDropped } ?? (object.partition != nil || object.sequence != nil)
    case .columnName(let id, let name): object.column(id: id)?.name == name
    case .columnType(let id, let type): object.column(id: id)?.type == type
    case .index(let relation): object.index(relation: relation) != nil
    case .primaryKey(let columns): object.userKeyPositions.allSatisfy(columns.contains)
    }
  }
}

extension CatalogSnapshot {
  /// All that an object needs, but for its schema and its tablespace.
  package func references(of object: TableDescriptor) -> [Reference] {
    var all = object.indexes.map { Reference($0.relation) }
    if let table = object.indexedTable { all.append(Reference(table, .index(object.id))) }
    if let owner = object.sequenceOwner { all.append(Reference(owner.table, .column(owner.column))) }
    if let partition = object.partition {
      all += [partition.table, partition.parent].compactMap { $0.map { Reference($0) } }
    }
    if let base = object.domain?.base { all.append(Reference(base.id)) }
    all += object.function?.typesOfUsers.sorted().map { Reference($0) } ?? []
    for dependency in object.dependencies + object.traits.policies.flatMap(\.dependencies) {
      all.append(Reference(dependency.relation))
      for id in dependency.columns {
        all.append(Reference(dependency.relation, .column(id)))
        guard let column = tables[dependency.relation]?.column(id: id) else { continue }
        all.append(Reference(dependency.relation, .columnName(id, column.name)))
        all.append(Reference(dependency.relation, .columnType(id, column.type)))
      }
    }
    all += needs(ofAuxiliary: object).map { Reference($0) }
    all += object.triggers.flatMap(\.functions).map { Reference($0) }
    if object.isComposite {
      return all + object.visibleColumns.compactMap(\.type.ownObject).map { Reference(TableID($0)) }
    }
    guard object.isTable else { return all }
    let functions = object.checks.flatMap(\.expression.recordedFunctions) + object.indexes.flatMap(\.recordedFunctions)
    all += functions.map { Reference($0) }
    all += object.fixedEnumerations.sorted().map { Reference(TableID($0), .rules) }
    all += object.traits.parents.map { Reference($0, .rules) }
    for key in object.foreignKeys {
      all.append(
        Reference(key.referencedTable, key.referencedIndex.map { .index($0) } ?? .primaryKey(key.referencedColumns)))
      if let partition = key.referencedPartition { all.append(Reference(partition.id)) }
    }
    for column in object.columns where !column.isHidden {
      if let type = column.type.ownObject { all.append(Reference(TableID(type))) }
      // Each stored value of a composite type has the names and types of its fields.
      if let type = column.type.composite.flatMap({ tables[TableID($0)] }) {
        all += type.visibleColumns.map { Reference(type.id, .columnName($0.id, $0.name)) }
        all += type.visibleColumns.map { Reference(type.id, .columnType($0.id, $0.type)) }
      }
      switch column.defaultValue {
      case .nextValue(let sequence), .identity(_, let sequence): all.append(Reference(sequence))
      case .expression(let value, _), .generated(let value, _): all += value.recordedFunctions.map { Reference($0) }
      case .rowID, nil: break
      }
      var domain = column.domain?.id
      while let id = domain {
        all.append(Reference(id, .rules))
        domain = tables[id]?.domain?.base?.id
      }
    }
    return all
  }
}

extension IndexDescriptor {
  /// Those whose labels its keys and its predicate have copies of.
  package var fixedEnumerations: Set<UInt32> {
    keys.reduce(predicate?.expression.fixedEnumerations ?? []) { $0.union($1.expression.fixedEnumerations) }
  }
}

extension TableDescriptor {
  /// Those whose labels its indexes and generated columns have copies of.
  package var fixedEnumerations: Set<UInt32> {
    var all = Set(indexes.flatMap(\.fixedEnumerations))
    for case .generated(let value, _)? in columns.map(\.defaultValue) { all.formUnion(value.fixedEnumerations) }
    return all
  }

  /// Whether each reference to this state of an object holds for a later state, too. That spares the search for its users.
  package func keepsReferences(in later: TableDescriptor?) -> Bool {
    guard let later, domain == nil, labels == nil, keyPositions == later.keyPositions else { return false }
    return passesOnSame(as: later) && indexes.allSatisfy { later.index(relation: $0.relation) != nil }
      && columns.allSatisfy { column in
        column.isDropped
          || later.column(id: column.id).map { $0.name == column.name && $0.type == column.type } ?? false
      }
  }
}

extension ColumnDescriptor {
  /// The other hidden columns, a row's id and its partition, have a default.
  fileprivate var isDropped: Bool { isHidden && defaultValue == nil }
}
