import Keys
import Values

/// The partition that a foreign key refers to. It is not divided again.
package struct ReferencedPartition: Hashable, Sendable {
  package var id: TableID
  /// It follows the partition's at a `TRUNCATE`.
  package var number: Int16

  package init(id: TableID, number: Int16) {
    self.id = id
    self.number = number
  }
}

extension ForeignKey {
  /// Whether a row of the referenced table lies where it looks for keys.
  package func mayRefer(to row: Row, of table: TableDescriptor) -> Bool {
    referencedPartition.map { PartitionScope(numbers: [$0.number]).contains(row, of: table) } ?? true
  }
}

extension CatalogSnapshot {
  /// The foreign keys that may refer to the rows of a table, or of a partition that is not divided again.
  package func foreignKeys(
    toRowsOf object: TableDescriptor, besides users: Set<TableID>
  ) -> [(table: TableDescriptor, key: ForeignKey)] {
    guard let table = tables[object.partition?.table ?? object.id] else { return [] }
    return foreignKeys(to: table, besides: users).filter {
      object.partition == nil || $0.key.referencedPartition?.id ?? object.id == object.id
    }
  }

  /// The tables and partitions whose rows may refer to those of an object, unless they or their tables are among the others.
  /// - Parameter countsAll: whether keys count that are `NOT ENFORCED`.
  package func holdersOfKeys(toRowsOf object: TableDescriptor, besides others: Set<TableID>, countsAll: Bool = true)
    -> [TableDescriptor]
  {
    foreignKeys(toRowsOf: object, besides: others).flatMap { user, key -> [TableDescriptor] in
      guard key.isEnforced || countsAll else { return [] }
      guard let scope = key.scope else { return [user] }
      return partitions(of: user).filter { own in
        !own.isDivided && !others.contains(own.id) && own.partition.map { scope.numbers.contains($0.number) } == true
      }
    }
  }

  /// A foreign key that names the partition which it refers to, with the columns and the index that the partition shows.
  package func presentedKey(_ key: ForeignKey) -> ForeignKey {
    guard let object = key.referencedPartition.flatMap({ tables[$0.id] }), let partition = object.partition,
      let table = tables[partition.table]
    else { return key }
    var shown = key
    let order = partition.positions(of: table)
    (shown.referencedTable, shown.referencedPartition) = (object.id, nil)
    shown.referencedColumns = key.referencedColumns.map { order.firstIndex(of: $0) ?? $0 }
    let source = key.referencedIndex.flatMap { table.index(relation: $0)?.name }
    let held = parts(ofPartition: object).first { $0.part.role.isIndex && $0.part.source == source }
    shown.referencedIndex = held.map { TableID($0.indexOID) }
    return shown
  }
}
