import Keys
import Schema
import Values

/// A relation that the writes of a table or partition have to ask, for a foreign key.
package struct ForeignKeyLink {
  package var key: ForeignKey
  /// Whether the other relation has the referenced keys. Otherwise it has the referring rows.
  package var isToReferenced: Bool
  /// A table, an index or a partition. A partitioned table stands for all its partitions.
  package var other: TableDescriptor

  /// Whether a delete, or a change of the key, also writes to the other relation.
  package var hasAction: Bool {
    !isToReferenced && [key.onDelete, key.onUpdate].contains { $0 != .noAction && $0 != .restrict }
  }

  /// - Parameter object: a table without partitions, or a partition that has rows.
  package static func all(of object: TableDescriptor, in catalog: CatalogSnapshot) -> [ForeignKeyLink] {
    let table = object.partition.flatMap { catalog.tables[$0.table] } ?? object
    var links: [ForeignKeyLink] = []
    for key in table.foreignKeys where key.isEnforced && key.binds(object) {
      guard let parent = catalog.tables[key.referencedTable] else { continue }
      var others =
        key.referencedPartition.flatMap { catalog.tables[$0.id] }.map { [$0] }
        ?? catalog.regions(of: parent, beside: object)
        ?? catalog.partitions(of: parent, at: key.referencedColumns, matching: object, at: key.columns) ?? [parent]
      if parent.partitioning == nil, let index = key.referencedIndex.flatMap({ catalog.tables[$0] }) {
        others.append(index)
      }
      links += others.map { ForeignKeyLink(key: key, isToReferenced: true, other: $0) }
    }
    for child in catalog.referencing(table.id) {
      for key in child.foreignKeys
      where key.isEnforced && key.referencedTable == table.id && (key.referencedPartition?.id ?? object.id) == object.id
      {
        let follows = child.regionalRule?.alignedFrom != nil && child.parentKey?.name == key.name
        let others =
          (follows ? catalog.regions(of: child, beside: object) : nil)
          ?? catalog.partitions(of: child, at: key.columns, matching: object, at: key.referencedColumns)
          ?? (key.scope == nil ? [child] : catalog.partitions(of: child))
        links += others.filter(key.binds).map { ForeignKeyLink(key: key, isToReferenced: false, other: $0) }
      }
    }
    return links
  }
}

extension ForeignKey {
  fileprivate func binds(_ object: TableDescriptor) -> Bool {
    object.partition.flatMap { scope?.numbers.contains($0.number) } ?? true
  }
}

extension CatalogSnapshot {
  /// The partitions of a regional table that lie where another object does; nil for any other table. A check finds a key there
  /// without asking the others.
  fileprivate func regions(of table: TableDescriptor, beside object: TableDescriptor) -> [TableDescriptor]? {
    table.isRegional ? partitions(of: table).filter { $0.tablespace == object.tablespace } : nil
  }

  /// The partitions of a table that can have the values in some columns which a partition by list has in others.
  /// - Returns: nil where all can, as far as lists tell.
  fileprivate func partitions(
    of table: TableDescriptor, at columns: [Int], matching object: TableDescriptor, at ownColumns: [Int]
  ) -> [TableDescriptor]? {
    let above = ancestors(of: object)
    guard let own = above.last else { return nil }
    var numbers: Set<Int16>?
    for (level, parent) in zip([object] + above, above) {
      guard case .values(let values)? = level.partition?.bound,
        let partitioning = parent.partitioning ?? parent.partition?.partitioning, partitioning.expressions.isEmpty,
        let place = own.positions(of: partitioning).first.flatMap(ownColumns.firstIndex),
        // Many texts equal one value of `char(n)`.
        (own.columns[ownColumns[place]].type.kind == .char) == (table.columns[columns[place]].type.kind == .char),
        let finder = PartitionFinder(of: table, by: [columns[place]], in: self)
      else { continue }
      let keys = values.filter { !$0.isNull }.compactMap {
        $0.converted(from: own.columns[ownColumns[place]].type, toKeyOf: table.columns[columns[place]].type)
      }
      let found = Set(keys.flatMap { finder.numbers(for: [$0]) })
      numbers = numbers?.intersection(found) ?? found
    }
    return numbers.map { partitions(of: table, numbered: $0) }
  }

  package func partitions(of table: TableDescriptor, numbered numbers: Set<Int16>) -> [TableDescriptor] {
    partitions(of: table).filter { $0.partition.map { numbers.contains($0.number) } ?? false }
  }
}
