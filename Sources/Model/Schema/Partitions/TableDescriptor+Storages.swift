import Keys
import Values

/// The keys of a relation whose partitions have storages of their own (`PartitionStorage`). Keys of other relations lie between these.
extension TableDescriptor {
  /// Its own storage and those of its partitions, in key order.
  package var storages: [StorageID] {
    var all = partitionStorages.ids
    all.insert(storage, at: all.count(before: storage))
    return all
  }

  /// All its keys, and no others.
  package var allKeys: KeySelection { .ranges(storages.map(\.wholeRange)) }

  /// Whether a document key, or the bound of a tablet, lies in one of its storages.
  package func holds(_ key: [UInt8]) -> Bool {
    key.count >= PrimaryKey.storageIDSize && holds(StorageID(startOf: key))
  }

  package func holds(_ id: StorageID) -> Bool { id == storage || partitionStorages.number(of: id) != nil }

  /// Whether a selection reaches from one of its storages into other keys. A tablet must get it in pieces (`ranges(within:)`).
  package func isStraddled(by selection: KeySelection) -> Bool {
    guard hasPartitionStorages, case .ranges(let ranges) = selection else { return false }
    return ranges.contains {
      !holds($0.lower) || KeyRange.isLess(StorageID(startOf: $0.lower).wholeRange.upper, $0.upper)
    }
  }

  /// Its keys in a range: one piece for each storage.
  package func ranges(within range: KeyRange) -> [KeyRange] {
    storages.overlapping(range).map { $0.wholeRange.intersection(range) }
  }

  /// So many bytes begin all its keys alike.
  package var sharedKeyByteCount: Int { hasPartitionStorages ? 0 : PrimaryKey.storageIDSize }

  package func storage(ofPartition number: Int16) -> StorageID { partitionStorages[number]?.id ?? storage }

  /// The storage that it has for what another relation with the same partitions has around a key.
  package func storage(like key: [UInt8], of other: TableDescriptor) -> StorageID {
    other.partitionStorages.number(of: StorageID(startOf: key)).map(storage(ofPartition:)) ?? storage
  }

  /// Of a partitioned table or its index: the number of the partition that one of its keys lies in.
  package func partitionNumber(at key: [UInt8]) -> Int16? {
    partitionStorages.number(of: StorageID(startOf: key)) ?? Partitioning.number(in: key)
  }

  /// The key columns that one of its keys has values of.
  package func keyColumns(at key: [UInt8]) -> [KeyColumn] {
    guard partitionStorages.number(of: StorageID(startOf: key)) != nil else { return primaryKey.columns }
    return primaryKey.columns.filter { !columns[$0.column].isPartitionNumber }
  }

  /// Its columns, by their positions, as the rows in a partition's own storage have them.
  package func storedColumns(ofPartition number: Int16) -> [StoredColumn] {
    let mapping = partitionStorages[number]?.columns
    var count: UInt16 = 0
    return columns.map { column in
      if column.isPartitionNumber { return StoredColumn(id: 0, missingValue: .int2(number)) }
      guard isIndex else {
        return mapping?.stored(column) ?? StoredColumn(id: column.id, missingValue: column.missingValue)
      }
      count += 1
      return StoredColumn(id: count, missingValue: nil)
    }
  }

  /// As `keyPrefix`; nil unless the values name a partition with a storage of its own.
  func keyPrefix(inOwnStorage values: [Datum]) throws(SQLError) -> [UInt8]? {
    guard case .int2(let number)? = values.first, values.count <= primaryKey.columns.count,
      let own = partitionStorages[number]?.id
    else { return nil }
    var key: [UInt8] = []
    key.reserveCapacity(PrimaryKey.storageIDSize + values.count * 12)
    own.appendPrefix(to: &key)
    for (value, part) in zip(values, keyForm.parts) {
      guard columns[part.column].isPartitionNumber else {
        try part.append(value, to: &key)
        continue
      }
      // An entry has the number again, in the key of its row. No entry has two different ones.
      guard case .int2(number) = value else { return nil }
    }
    return key
  }

  /// The keys that begin with a partition's number, in the relation's own storage.
  func sharedRange(ofPartition number: Int16) -> KeyRange? {
    var key = storage.keyPrefix
    guard (try? appendKey([.int2(number)], to: &key)) != nil else { return nil }
    return KeyRange(prefix: key)
  }
}

extension ColumnDescriptor {
  /// Of a partitioned table, or of one of its indexes.
  package var isPartitionNumber: Bool { isHidden && type.kind == .int2 && name == Partitioning.columnName }
}

extension [StorageID] {
  /// Those of a sorted list that have keys in a range.
  package func overlapping(_ range: KeyRange) -> ArraySlice<StorageID> {
    if range.isEmpty { return [] }
    let last = StorageID(startOf: range.upper)
    var end = count(before: last)
    if end < count, self[end] == last, range.upper.count > PrimaryKey.storageIDSize { end += 1 }
    return self[count(before: StorageID(startOf: range.lower))..<end]
  }
}

extension CatalogSnapshot {
  /// As `parts(of:)`. The storages that follow each other in a tablet make one part.
  func parts(ofStorages storages: [StorageID], within whole: KeyRange) -> [RelationPart] {
    var (parts, rest): ([RelationPart], KeyRange) = ([], whole)
    while let first = storages.overlapping(rest).first?.wholeRange.intersection(rest) {
      guard let part = map.parts(of: first).first, let tablet = tablets[part.tablet],
        let around = map.part(with: part.range.lower)?.range.intersection(rest),
        let last = storages.overlapping(around).last?.wholeRange.intersection(around)
      else {
        rest.lower = first.upper
        continue
      }
      parts.append(RelationPart(tablet: tablet, range: KeyRange(lower: part.range.lower, upper: last.upper)))
      rest.lower = last.upper
    }
    return parts
  }

  /// The keys that a tablet has of a relation, and no others; in order.
  package func ranges(of relation: TableDescriptor, in tablet: TabletID) -> [KeyRange] {
    if let group = relation.storage.group {
      guard let span = tablets[tablet]?.bounds, span.group == group else { return [] }
      let keys = span.keys(in: relation.storage)
      return keys.isEmpty ? [] : [keys]
    }
    let parts = parts(of: relation).filter { $0.tablet.id == tablet }.map(\.range)
    return relation.hasPartitionStorages ? parts.flatMap(relation.ranges(within:)) : parts
  }

  /// The numbers of those among some partitions that get storage of their own when they are made or emptied.
  package func numbersWithStorage(_ partitions: [TableDescriptor]) -> [Int16] {
    partitions.filter { !$0.isDivided && !$0.isRegion }.compactMap(\.partition?.number)
  }

  /// The storages of committed relations, of those that an open transaction has changed, and of those that old snapshots read.
  package var keptStorages: [StorageID] {
    (tables.values + pending.values.flatMap { $0.states.compactMap(\.table) }).flatMap(\.storages)
      + retired.values.flatMap(\.storages)
  }

  /// The storages that a transaction has moved between a relation and others, by `ATTACH` or `DETACH`, and that the relation has now.
  package func transferredStorages(to id: TableID, by owner: TransactionID) -> Set<StorageID> {
    guard let newest = pending[id]?.newest else { return [] }
    var found: Set<StorageID> = []
    for (other, own) in pending where own.owner == owner && other != id {
      for case let state? in [tables[other]] + own.states.map(\.table) {
        if newest.partitionStorages.number(of: state.storage) != nil { found.insert(state.storage) }
        found.formUnion(state.partitionStorages.ids.filter { newest.holds($0) })
      }
    }
    return found
  }
}
