import Keys
import Schema
import Values

/// What a serializable transaction has read. Its commit validates that.
struct SerializableReads: Sendable {
  private(set) var byTablet: [TabletID: ReadSelections] = [:]
  /// The partitions that relations had when it first read them.
  private(set) var partitions: [TableID: Set<StorageID>] = [:]

  /// - Parameter replaced: the relation as other transactions see it, where this one has changed it. Until the commit, the catalog has
  ///   the partitions that this transaction has dropped or emptied.
  mutating func add(
    _ shares: [(tablet: TabletDescriptor, selection: KeySelection)], of relation: TableDescriptor,
    replacing replaced: TableDescriptor? = nil, in catalog: CatalogSnapshot
  ) {
    if catalog.isPartitioned(relation), partitions[relation.id] == nil {
      partitions[relation.id] = Set(relation.storages + (replaced?.storages ?? []))
    }
    let parts = catalog.parts(of: relation)
    for (tablet, selection) in shares {
      // Of a relation with partitions, a tablet may have several parts.
      let part = parts.first { $0.tablet.id == tablet.id && selection.firstKey.map($0.range.contains) ?? true }
      guard let part else { continue }
      guard relation.hasPartitionStorages else {
        add(selection, within: part.range, in: tablet.id)
        continue
      }
      // Many reads count as one of a whole storage. Keys of other relations lie between the storages.
      for (storage, selection) in selection.byStorage {
        add(selection, within: storage.wholeRange.intersection(part.range), in: tablet.id)
      }
    }
  }

  /// - Parameter whole: all that the tablet has of the relation.
  mutating func add(_ selection: KeySelection, within whole: KeyRange, in tablet: TabletID) {
    byTablet[tablet, default: ReadSelections()].add(selection, within: whole)
  }

  mutating func add(partitions later: [TableID: Set<StorageID>]) { partitions.merge(later) { first, _ in first } }

  /// The reads say nothing of the rows in a partition that came later.
  /// - Throws: 40001 where a relation has such a partition.
  func requireSamePartitions(in catalog: @autoclosure () -> CatalogSnapshot) throws(SQLError) {
    for (table, known) in partitions {
      guard let newest = catalog().tables[table], !known.isSuperset(of: newest.storages) else { continue }
      throw Gateway.changed(newest.name)
    }
  }
}
