import Binder
import CatalogChanges
import Expressions
import Keys
import Schema
import Syntax
import SystemCatalog
import Values

/// What the indexes and the constraints of partitions have in common: their names, their place in the tree, and their end.
extension Definer {
  /// For definitions over a partition's columns, with names that are free for it.
  func constraintBuilder(ofPartition object: TableDescriptor) -> ConstraintBuilder {
    let shown = catalog.presentedInTableOrder(object)
    return ConstraintBuilder(
      context: bindingContext(), table: shown, takenNames: TextSet(shown.keyAndIndexes.map(\.name)))
  }

  /// The name under which the table keeps what a partition has. Errors show it, so it is the user's where that is free.
  func sourceName(for name: String, of object: TableDescriptor, isIndex: Bool, in table: TableDescriptor) -> String {
    func isFree(_ name: String) -> Bool {
      !table.constraintNames.contains(name) && !(isIndex && catalog.relation(schema: table.schema, name: name) != nil)
    }
    if isFree(name), !isIndex || object.schema == table.schema { return name }
    var source = "\(object.name).\(name)"
    while !isFree(source) { source += "_" }
    return source
  }

  func constraint(named name: String, of object: TableDescriptor) -> HeldPart? {
    catalog.parts(ofPartition: object).first {
      $0.part.role != .index && $0.part.state != .missing && $0.part.name.utf8.elementsEqual(name.utf8)
    }
  }

  // MARK: - Names

  func rename(
    _ part: PartitionPart, isOwn: Bool, of object: TableDescriptor, to name: String, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let table = try changes.table(of: object)
    var renamed = part
    renamed.name = name
    if isOwn, part.source != name {
      renamed.source = sourceName(for: name, of: object, isIndex: part.role.isIndex, in: table)
    }
    try await changes.redefine(table.id) { [renamed] table throws(SQLError) in
      if renamed.source != part.source { try table.renameConstraint(part.source, to: renamed.source) }
      table.store(renamed)
    }
  }

  /// `ALTER INDEX … RENAME` and `RENAME CONSTRAINT`.
  func rename(
    _ held: HeldPart, of object: TableDescriptor, to name: String, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if held.part.role == .check, held.part.state == .attached {
      throw SQLError(.invalidTableDefinition, "cannot rename inherited constraint \"\(held.part.name)\"")
    }
    if held.part.role.isIndex, isRelation(name, in: object.schema) {
      throw SQLError(.duplicateTable, "relation \"\(name)\" already exists")
    }
    if held.part.role != .index, catalog.presented(object).constraintNames.contains(name) {
      throw SQLError(.duplicateObject, "constraint \"\(name)\" for relation \"\(object.name)\" already exists")
    }
    try await rename(held.part, isOwn: held.isOwn, of: object, to: name, changes)
  }

  /// Before a partition or a column gets another name: indexes that are named after it keep theirs.
  func keepIndexNames(of partitions: [TableDescriptor], _ changes: SchemaChanges) async throws(SQLError) {
    let parts = partitions.flatMap { catalog.parts(ofPartition: $0) }.map(\.part).filter(\.role.isIndex)
    guard let table = partitions.first?.partition?.table, !parts.isEmpty else { return }
    try await changes.redefine(table) { table in for part in parts { table.store(part) } }
  }

  /// Before an index goes: those of partitions whose names have a number to tell them from it keep that number.
  func keepNumberedIndexNames(in id: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    let table = try changes.table(id)
    let stored = Set(table.partitionParts)
    let parts = changes.catalog.partitions(of: table).flatMap { changes.catalog.parts(ofPartition: $0) }.filter {
      held in
      !held.isOwn && held.part.role.isIndex && held.part.name.last?.isNumber == true && !stored.contains(held.part)
    }
    guard !parts.isEmpty else { return }
    try await changes.redefine(id) { table in for held in parts { table.store(held.part) } }
  }

  /// Before the table gets a constraint with a name under which it keeps one of a partition.
  func free(_ name: String, in table: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) {
    for object in catalog.partitions(of: table) {
      for held in catalog.parts(ofPartition: object)
      where held.isOwn && !held.part.role.isIndex && held.part.source == name {
        var part = held.part
        part.source = sourceName(for: name, of: object, isIndex: false, in: try changes.table(table.id))
        try await changes.redefine(table.id) { [part] table throws(SQLError) in
          try table.renameConstraint(name, to: part.source)
          table.store(part)
        }
      }
    }
  }

  // MARK: - Belonging to one above

  /// A new index or constraint takes the place of equal ones that the partitions below have, under their names.
  func adopt(
    _ source: String, isIndex: Bool, below object: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let id = object.partition?.table ?? object.id
    for child in changes.catalog.children(of: object) {
      let (table, parts) = (try changes.table(id), changes.catalog.parts(ofPartition: child))
      guard let new = parts.first(where: { $0.part.role.isIndex == isIndex && $0.part.source == source })?.part else {
        continue
      }
      let equal = parts.first { held in
        let part = held.part
        guard part.state == .separate, part.source != source else { return false }
        if new.role == .check { return part.role == .check && part.name == new.name }
        return (part.role == new.role || new.role == .index && part.role.isIndex)
          && table.hasSameDefinition(part, as: source)
      }
      guard let equal else {
        try await adopt(source, isIndex: isIndex, below: child, changes)
        continue
      }
      guard table.hasSameDefinition(equal.part, as: source) else {
        throw SQLError(.duplicateObject, "constraint \"\(new.name)\" for relation \"\(child.name)\" already exists")
      }
      try await link(equal, of: child, to: source, changes)
    }
  }

  /// Has a partition's index or constraint belong to an equal one above, which covers its rows anyway.
  func link(
    _ held: HeldPart, of object: TableDescriptor, to source: String, _ changes: SchemaChanges
  ) async throws(SQLError) {
    var (linked, left): ([PartitionPart], [PartitionPart]) = ([], [])
    for member in [object] + changes.catalog.partitions(below: object) {
      let parts = changes.catalog.parts(ofPartition: member).map(\.part).filter {
        $0.role.isIndex == held.part.role.isIndex
      }
      guard var moved = parts.first(where: { $0.source == held.part.source && $0.state != .missing }),
        var other = parts.first(where: { $0.source == source })
      else { continue }
      if member.id == object.id { moved.state = .attached }
      // The one above may have served another index of the partition, which gets these entries instead.
      if other.state == .attached { other.state = .missing }
      (moved.source, other.source) = (source, held.part.source)
      linked.append(moved)
      if source != held.part.source { left.append(other) }
    }
    let id = try changes.table(of: object).id
    try await changes.redefine(id) { [parts = linked + left] table in for part in parts { table.store(part) } }
    guard held.isOwn, let own = left.first else { return }
    if left.allSatisfy({ $0.state == .missing }) { return try await dropOwn(held.part, of: id, changes) }
    if own.state != .missing { try await rename(own, isOwn: true, of: object, to: own.name, changes) }
  }

  // MARK: - Dropping

  /// One that is attached to none above.
  func drop(_ held: HeldPart, of object: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) {
    guard held.isOwn else { return try await unlist(held.part, of: object, changes) }
    try await dropOwn(held.part, of: try changes.table(of: object).id, changes)
  }

  func unlist(_ part: PartitionPart, of object: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) {
    let below = changes.catalog.partitions(below: object).flatMap { changes.catalog.parts(ofPartition: $0) }.map(\.part)
    let parts = [part] + below.filter { $0.hasSource(of: part) && $0.state == .attached }
    try await changes.redefine(try changes.table(of: object).id) { table in
      for part in parts {
        table.store(
          PartitionPart(partition: part.partition, source: part.source, name: "", role: part.role, state: .missing))
      }
    }
  }

  private func dropOwn(_ part: PartitionPart, of id: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    let table = try changes.table(id)
    if part.role.isIndex {
      guard let index = table.index(named: part.source) else { return }
      return try await drop(index, of: table, cascade: false, changes)
    }
    try await requireNoPendingChecks(of: part.source, in: table, changes)
    try await changes.change(
      .alterTable(id, part.role == .check ? .dropCheck(part.source) : .dropForeignKey(part.source)))
    try await forgetParts(of: part.source, isIndex: false, in: id, changes)
  }

  /// Drops all that the table keeps for the sake of partitions that go.
  func dropOwnParts(of partitions: [TableDescriptor], _ changes: SchemaChanges) async throws(SQLError) {
    for object in partitions {
      let table = try changes.table(of: object)
      func isOwn(_ scope: PartitionScope?) -> Bool { scope?.isOwned(by: object) ?? false }
      var alterations: [TableAlteration] = table.foreignKeys.filter { isOwn($0.scope) }.map { .dropForeignKey($0.name) }
      alterations += table.checks.filter { isOwn(table.scope(of: $0)) }.map { .dropCheck($0.name) }
      alterations += table.indexes.filter { isOwn(table.scope(of: $0)) }.map { .dropIndex(relation: $0.relation) }
      for alteration in alterations { try await changes.change(.alterTable(table.id, alteration)) }
    }
  }

  /// What partitions have said of an index or a constraint must not hold for the next one of that name.
  func forgetParts(of source: String, isIndex: Bool, in id: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    func isMeant(_ part: PartitionPart) -> Bool { part.role.isIndex == isIndex && part.source == source }
    guard changes.catalog.tables[id]?.partitionParts.contains(where: isMeant) ?? false else { return }
    try await changes.redefine(id) { $0.partitionParts.removeAll(where: isMeant) }
  }
}

extension SchemaChanges {
  /// The table that has a partition's rows; any other object itself.
  func table(of object: TableDescriptor) throws(SQLError) -> TableDescriptor {
    try table(object.partition?.table ?? object.id)
  }
}

extension TableDescriptor {
  /// Whether it keeps an index or a constraint for the sake of a single partition.
  var hasScopedParts: Bool {
    indexes.contains { scope(of: $0) != nil } || checks.contains { scope(of: $0) != nil }
      || hasScopedKeys
  }

  var hasScopedKeys: Bool { foreignKeys.contains { $0.scope != nil } }

  /// Whether a part and another one of its kind are the same for the rows that both cover.
  func hasSameDefinition(_ part: PartitionPart, as source: String) -> Bool {
    let names = [part.source, source]
    switch part.role {
    case .index, .unique, .primaryKey:
      let both = names.compactMap { name in keyAndIndexes.first { $0.name == name } }.map(asWritten)
      return both.count == 2 && both[0].isSame(as: both[1])
    case .check:
      let both = names.compactMap { name in checks.first { $0.name == name } }.map(withoutScope)
      return both.count == 2 && both[0].expression.isSame(as: both[1].expression)
        && both[0].isEnforced == both[1].isEnforced
    case .foreignKey:
      let both = names.compactMap { name in foreignKeys.first { $0.name == name } }
      return both.count == 2 && both[0].isSame(as: both[1])
    }
  }
}

extension ForeignKey {
  func isSame(as other: ForeignKey) -> Bool {
    (columns, referencedTable, referencedColumns) == (other.columns, other.referencedTable, other.referencedColumns)
      && referencedPartition == other.referencedPartition && isEnforced == other.isEnforced
      && hasPeriod == other.hasPeriod
      && (onDelete, onUpdate, isMatchFull, deferral) == (
        other.onDelete, other.onUpdate, other.isMatchFull, other.deferral
      )
  }

  /// For adding it again, or to another table.
  func definition(to referenced: TableDescriptor) -> NewForeignKey {
    var new = NewForeignKey(
      name: name, columns: columns, referencedTable: referenced.id, referencedColumns: referencedColumns,
      referencedIndex: referencedIndex.flatMap { referenced.index(relation: $0)?.name }, onDelete: onDelete,
      onUpdate: onUpdate, isMatchFull: isMatchFull, deferral: deferral)
    (new.scope, new.referencedPartition) = (scope, referencedPartition)
    new.placesSetOnDelete = placesSetOnDelete
    new.isEnforced = isEnforced
    new.hasPeriod = hasPeriod
    return new
  }
}
