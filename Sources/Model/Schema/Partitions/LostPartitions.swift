import Expressions
import Keys
import Values

// A partition that is dropped, detached or emptied leaves its rows where they are. The table forgets the partition's storage. Where the
// rows lie in the table's own storage, their keys are *dead*: the number is never used again, and no search goes there. A
// `RetiredRelation` keeps the rows for earlier snapshots, and then the stores erase those that no other table has taken over.

extension RetiredRelation {
  /// A table as it was until it lost the rows of some partitions, or got those of a table.
  /// - Parameter lost: the number of one that it lost, or the negative number of one that it got.
  package init(_ table: TableDescriptor, losing lost: Int16, until: HybridTime, in catalog: CatalogSnapshot) {
    self.init(table, until: until, partitions: catalog.partitions(of: table))
    indexes = table.indexes.compactMap { catalog.tables[$0.relation] }
    // No storage id is drawn that high, and no table loses a number twice.
    key = StorageID(table: 0x7fff_0000 | UInt32(UInt16(bitPattern: lost)), index: table.id.rawValue)
  }

  package var isForLostPartitions: Bool { key != relation.storage }

  /// The number of the partition whose own storage this was.
  func number(of storage: StorageID) -> Int16? {
    relation.partitionStorages.number(of: storage)
      ?? indexes.lazy.compactMap { $0.partitionStorages.number(of: storage) }.first
  }

  /// Whether it is an earlier state of a table that goes on in this storage, or whose index does.
  fileprivate func goesOn(in storage: StorageID, by catalog: CatalogSnapshot) -> Bool {
    isForLostPartitions
      && (relation.storage == storage || relation.indexes.contains { catalog.tables[$0.relation]?.storage == storage })
  }
}

extension Expression {
  /// The values that an expression for the number of a partition can have; nil where it does not show them.
  package var partitionNumbers: Set<Int16>? {
    switch self {
    case .constant(.int2(let number), _): [number]
    case .constant(.null, _): []
    // As a statement names a partition.
    case .cast(.constant(.int4(let number), _), _, _): Int16(exactly: number).map { [$0] }
    case .when(let clauses, let otherwise, _):
      Self.partitionNumbers(of: clauses.map(\.result) + (otherwise.map { [$0] } ?? []))
    default: nil
    }
  }

  package static func partitionNumbers(of choices: [Expression]) -> Set<Int16>? {
    var all: Set<Int16> = []
    for choice in choices {
      guard let numbers = choice.partitionNumbers else { return nil }
      all.formUnion(numbers)
    }
    return all
  }
}

extension TableDescriptor {
  /// The numbers that a row of this version can have.
  var liveNumbers: Set<Int16>? {
    guard let position = partitionPosition, case .generated(let number, _)? = columns[position].defaultValue else {
      return nil
    }
    return number.partitionNumbers
  }

  /// The numbers that were given out, and that neither a row of this version can have nor another user keeps; in order.
  fileprivate func deadNumbers(besides kept: [Int16]) -> [ClosedRange<Int16>] {
    guard let last = partitioning?.lastNumber, let live = liveNumbers else { return [] }
    var (dead, before): ([ClosedRange<Int16>], Int16) = ([], 0)
    for used in live.union(kept).sorted() where used > 0 && used <= last {
      if used - before > 1 { dead.append((before + 1)...(used - 1)) }
      before = used
    }
    if before < last { dead.append((before + 1)...last) }
    return dead
  }

  /// The keys that a table or an index has in its own storage for the partitions of these numbers.
  fileprivate func ranges(of numbers: [ClosedRange<Int16>]) -> [KeyRange] {
    numbers.compactMap { run in
      guard let first = sharedRange(ofPartition: run.lowerBound), let last = sharedRange(ofPartition: run.upperBound)
      else { return nil }
      return KeyRange(lower: first.lower, upper: last.upper)
    }
  }
}

extension CatalogSnapshot {
  /// The dead numbers of a version of a table, in order.
  package func deadNumbers(of table: TableDescriptor) -> [ClosedRange<Int16>] {
    guard table.partitioning != nil else { return [] }
    return deadNumbers(of: table.id, version: table.version) {
      // A partition that is divided again has no rows. A gap for it would only cut searches into pieces.
      table.deadNumbers(besides: partitions(of: table).filter(\.isDivided).compactMap(\.partition?.number))
    }
  }

  /// The dead keys of a table or an index, in order; none of an index where this catalog has another version of it.
  package func rangesOfDroppedPartitions(in relation: TableDescriptor) -> [KeyRange] {
    guard let id = relation.indexedTable else { return relation.ranges(of: deadNumbers(of: relation)) }
    guard let table = tables[id], table.partitioning != nil, tables[relation.id]?.version == relation.version else {
      return []
    }
    return relation.ranges(of: deadNumbers(of: table))
  }

  /// The dead keys that no transaction and no snapshot can ask for any more. Every later catalog has them, too, while it has
  /// their storage.
  package var erasableRanges: [KeyRange] {
    let divided = tables.values.filter { $0.partitioning != nil && !deadNumbers(of: $0).isEmpty }
    if divided.isEmpty { return [] }
    let others = retired.values.flatMap(\.partitions) + pending.values.flatMap { $0.states.compactMap(\.table) }
    let kept = Dictionary(grouping: others.compactMap(\.partition), by: \.table)
    return divided.flatMap { table in
      let numbers = table.deadNumbers(
        besides: (partitions(of: table).compactMap(\.partition) + kept[table.id, default: []]).map(\.number))
      return ([table] + table.indexes.compactMap { tables[$0.relation] }).flatMap { $0.ranges(of: numbers) }
    }.merged
  }

  /// Whether the table that a document key belongs to, or whose index it belongs to, has lost a partition since.
  package func hasLostPartition(around key: [UInt8], since time: HybridTime) -> Bool {
    guard lastRetired > time else { return false }
    let storage = StorageID(startOf: key)
    return retired.values.contains { old in
      old.isForLostPartitions && old.until > time
        && (old.goesOn(in: storage, by: self) || old.number(of: storage) != nil)
    }
  }

  /// The latest retired state of a table that has, in its own storage, the partition which a tablet was made for.
  func lastKeeper(of tablet: TabletDescriptor) -> RetiredRelation? {
    guard let id = tablet.table, let number = Partitioning.number(in: tablet.lower) else { return nil }
    let storage = StorageID(startOf: tablet.lower)
    return retired.values.filter { old in
      let isMeant = old.relation.id == id || old.relation.index(relation: id) != nil
      return old.isForLostPartitions && isMeant && old.partitions.contains { $0.partition?.number == number }
        && (old.goesOn(in: storage, by: self) || retired[storage] != nil)
    }.max { $0.until < $1.until }
  }

  /// The retired relations that had the storage around a key to themselves, or for one partition. In a colocation group, all.
  func retiredHolders(of key: [UInt8]) -> [RetiredRelation] {
    if let group = GroupID(startOf: key) { return retired.values.filter { $0.key.group == group } }
    let storage = StorageID(startOf: key)
    return retired.values.filter { $0.key == storage || $0.number(of: storage) != nil }
  }

  /// The retired relations that cannot be read without a tablet. The earlier states of a table need all that its later ones do.
  package func retiredKeys(needing tablet: TabletID) -> [StorageID] {
    guard let owner = retiredOwner(of: tablet) else { return [] }
    let earlier = retired.values.filter {
      $0.isForLostPartitions && $0.relation.id == owner.relation.id && $0.until < owner.until
    }
    let others = tablets[tablet].map { retiredHolders(of: $0.lower) } ?? []
    return [owner.key] + Set((earlier + others).map(\.key)).subtracting([owner.key]).sorted()
  }
}
