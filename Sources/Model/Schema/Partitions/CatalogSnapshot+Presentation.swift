import Expressions
import Keys
import Values

/// Partitions as the tables that users take them for. These descriptors serve catalogs and definitions; no row is read by them.
extension CatalogSnapshot {
  /// A partition as a plain table with its own columns, indexes and constraints. A partitioned table without those of single
  /// partitions. Any other object as it is.
  package func presented(_ object: TableDescriptor) -> TableDescriptor {
    guard let partition = object.partition else { return object.withoutScopedParts }
    let table = presentedInTableOrder(object)
    return partition.columnOrder.isEmpty ? table : table.reordered(partition.positions(of: table))
  }

  /// An object with the columns that it shows, in their order. Of a partition, nothing else that reads columns is right.
  package func columns(of object: TableDescriptor) -> TableDescriptor {
    var shape = shape(of: object)
    guard let partition = object.partition, !partition.columnOrder.isEmpty else { return shape }
    shape.columns = partition.positions(of: shape).map { [shape] in shape.columns[$0] }
    return shape
  }

  /// As `presented`, with the columns at the positions that the partitioned table has for them.
  package func presentedInTableOrder(_ object: TableDescriptor) -> TableDescriptor {
    guard let partition = object.partition, let table = tables[partition.table] else {
      return object.withoutScopedParts
    }
    var shown = TableDescriptor(
      id: object.id, schema: object.schema, name: object.name, version: object.version,
      columns: table.withDefaults(of: object).columns, primaryKey: table.primaryKey, checks: object.checks,
      storage: object.storage, sequences: [])
    shown.primaryKey.columns.removeFirst()
    (shown.tablespace, shown.partIDs, shown.comments) = (object.tablespace, object.partIDs, object.comments)
    (shown.storedAccess, shown.traits, shown.triggers) = (object.storedAccess, object.traits, object.triggers)
    for check in table.checks {
      guard let position = check.notNullPosition, table.scope(of: check)?.numbers.contains(partition.number) == true
      else { continue }
      shown.columns[position].isNotNull = true
    }
    for held in parts(ofPartition: object) where held.part.state != .missing { shown.add(held, of: table) }
    return shown
  }
}

extension Partition {
  /// The positions that the table has for the partition's columns, in the partition's order.
  package func positions(of table: TableDescriptor) -> [Int] {
    var positions = Array(table.columns.indices)
    guard columnOrder.allSatisfy(positions.indices.contains) else { return positions }
    for (place, position) in zip(columnOrder.sorted(), columnOrder) { positions[place] = position }
    return positions
  }
}

extension TableDescriptor {
  /// An index of the table as its definition has it: without the number of the partition in keys and predicate.
  package func asWritten(_ index: IndexDescriptor) -> IndexDescriptor {
    var written = index
    (written.keys, written.predicate) = (index.userKeys(of: self), ownPredicate(of: index))
    return written
  }

  fileprivate var withoutScopedParts: TableDescriptor {
    guard partitioning != nil else { return self }
    if isRegional { return withoutRegions }
    var table = self
    table.indexes.removeAll { scope(of: $0) != nil }
    table.checks.removeAll { scope(of: $0) != nil }
    table.foreignKeys.removeAll { $0.scope != nil }
    return table
  }

  fileprivate mutating func add(_ held: HeldPart, of table: TableDescriptor) {
    let part = held.part
    if part.role != .index {
      partIDs[.constraint(part.name)] = held.constraintOID
      comments[.constraint(part.name)] = part.constraintComment
    }
    switch part.role {
    case .check:
      guard var check = table.checks.first(where: { $0.name == part.source }) else { return }
      check.name = part.name
      checks.append(table.withoutScope(check))
    case .foreignKey:
      guard var key = table.foreignKeys.first(where: { $0.name == part.source }) else { return }
      (key.name, key.scope) = (part.name, nil)
      foreignKeys.append(key)
    case .index, .unique, .primaryKey:
      guard var index = table.index(named: part.source).map(table.asWritten) else {
        primaryKey.constraintName = part.name
        (partIDs[.primaryKeyIndex], comments[.primaryKeyIndex]) = (held.indexOID, part.indexComment)
        return
      }
      (index.relation, index.name) = (TableID(held.indexOID), part.name)
      (index.isConstraint, index.isPrimaryKey) = (part.role != .index, part.role == .primaryKey)
      indexes.append(index)
    }
  }

  /// - Parameter positions: for each place, the position of the column that comes there.
  fileprivate func reordered(_ positions: [Int]) -> TableDescriptor {
    var places = positions
    for (place, position) in positions.enumerated() { places[position] = place }
    var table = self
    table.columns = positions.map { columns[$0] }
    for (place, column) in table.columns.enumerated() {
      guard case .generated(let value, let sql)? = column.defaultValue else { continue }
      table.columns[place].defaultValue = .generated(value.mapColumns { places[$0] }, sql: sql)
    }
    for (place, key) in primaryKey.columns.enumerated() { table.primaryKey.columns[place].column = places[key.column] }
    table.primaryKey.includes = primaryKey.includes.filter(places.indices.contains).map { places[$0] }
    table.indexes = indexes.map { $0.mapColumns { places[$0] } }
    for (place, check) in checks.enumerated() {
      table.checks[place].expression = check.expression.mapColumns { places[$0] }
    }
    for (place, key) in foreignKeys.enumerated() { table.foreignKeys[place].columns = key.columns.map { places[$0] } }
    return table
  }
}
