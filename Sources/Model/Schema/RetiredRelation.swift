import Keys

/// A relation as it was until it was dropped, emptied or rewritten. Its rows stay for readers of earlier times, as long as
/// history is kept. Where tablets of its own have to go sooner (`DroppedTablets.swift`), it goes with them.
///
/// A table that loses the rows of a partition is retired, too, and keeps its storage (`LostPartitions.swift`).
package struct RetiredRelation: Sendable {
  package var relation: TableDescriptor
  /// What the catalog files it under: its storage, unless the relation goes on there.
  package var key: StorageID
  /// Snapshots before this time see it.
  package var until: HybridTime
  /// Those that a table had then: a query reads only the partitions that its catalog lists.
  package var partitions: [TableDescriptor]
  /// Of a table that keeps its storage: the relations of its indexes, with the storages that they had for these partitions.
  package var indexes: [TableDescriptor] = []

  /// Those that the stores keep for its sake.
  package var storages: [StorageID] { [key] + ([relation] + indexes).flatMap(\.partitionStorages.ids) }

  package init(_ relation: TableDescriptor, until: HybridTime, partitions: [TableDescriptor] = []) {
    self.relation = relation
    key = relation.storage
    self.until = until
    self.partitions = partitions
  }
}

/// The greatest ids that were drawn so far. None is used twice, so what is not greater and not in the catalog is gone for
/// ever; what is greater, this catalog has not heard of.
package struct DrawnIDs: Hashable, Sendable {
  package var table: UInt32
  package var storage: UInt32
  package var tablet: UInt64
  /// Numbers of nodes that have not come yet, or left for good.
  package var nodes: [NodeID: NodeNumber]
  /// The join tokens that were used, by id: a digest of the request that used each.
  package var tokens: [UInt64: [UInt8]]
  package init(
    table: UInt32 = 0, storage: UInt32 = 0, tablet: UInt64 = 0, nodes: [NodeID: NodeNumber] = [:],
    tokens: [UInt64: [UInt8]] = [:]
  ) {
    self.tokens = tokens
    self.tablet = tablet
    self.table = table
    self.storage = storage
    self.nodes = nodes
  }
}

extension CatalogSnapshot {
  /// A version of a relation for readers, and before which time: also one of which only earlier snapshots know.
  package func readableRelation(_ id: TableID, version: UInt32) -> RetiredRelation? {
    if let table = table(id, version: version) { return RetiredRelation(table, until: .max) }
    for var old in retired.values {
      guard let found = ([old.relation] + old.indexes).first(where: { $0.id == id && $0.version == version }) else {
        continue
      }
      old.relation = found
      return old
    }
    return nil
  }

  /// Whether the relation that had its rows around a document key has them elsewhere now, or is gone.
  package func isLeft(_ key: [UInt8]) -> Bool {
    if !retired.isEmpty, leftStorages.contains(StorageID(startOf: key)) { return true }
    guard let tablet = tablet(of: key), let relation = tablet.table, tables[relation] != nil else { return false }
    return !isCurrent(tablet)
  }

  /// The retired relation that a tablet was made for; of a colocation group without members, the last one.
  package func retiredOwner(of tablet: TabletID) -> RetiredRelation? {
    guard let tablet = tablets[tablet], tablet.home == nil, !tablet.isMerged else { return nil }
    if tablet.group != nil, isCurrent(tablet) { return nil }
    return retiredHolders(of: tablet.lower).max { ($0.until, $0.key) < ($1.until, $1.key) } ?? lastKeeper(of: tablet)
  }

  /// The same with all former members of such a group.
  package func retiredOwners(of tablet: TabletID) -> [RetiredRelation] {
    guard let last = retiredOwner(of: tablet) else { return [] }
    return last.key.group == nil ? [last] : retiredHolders(of: last.key.keyPrefix)
  }

  /// The keys of the retired relations that have rows in a tablespace's part of the key space.
  package func retiredKeys(in home: TableID) -> [StorageID] {
    retired.values.filter { $0.storages.contains { $0.home == home } }.map(\.key).sorted()
  }

  /// Whether a relation's rows are still kept where they lay.
  package func keeps(_ storage: StorageID, of relation: TableID) -> Bool {
    isCurrent(storage, of: relation) || retired[storage] != nil
  }

  /// The catalog as a snapshot of that time sees it: with the relations that were dropped, emptied or rewritten since, as they
  /// were. Other changes of the catalog count for all snapshots.
  /// - Parameter isReadOnly: only then does a table have its lost partitions. A writer could refer to their keys in its indexes.
  /// - Parameter isPast: whether its reader has asked for that time, and so for tables without the partitions that came later.
  package func asOf(_ time: HybridTime, isReadOnly: Bool, isPast: Bool) -> CatalogSnapshot {
    var earlier: [TableID: RetiredRelation] = [:]
    for retired in retired.values where retired.until > time && (isReadOnly || !retired.isForLostPartitions) {
      let id = retired.relation.id
      if earlier[id].map({ retired.until < $0.until }) ?? true { earlier[id] = retired }
    }
    if !isReadOnly {
      // A writer must not bind to the former type of a column. Today's table refuses its snapshot with 40001.
      earlier = earlier.filter { id, retired in
        guard let newest = self.tables[id], newest.readableFrom > time else { return true }
        return retired.relation.convertedColumns(in: newest).isEmpty
      }
    }
    // An index that was dropped alone is missed by nobody, and its table does not list it.
    earlier = earlier.filter { id, retired in
      retired.relation.indexedTable.map { earlier[$0]?.relation.index(relation: id) != nil } ?? true
    }
    if earlier.isEmpty { return self }
    // A table that became a partition, or the reverse, is in two of them.
    var seen: Set<TableID> = []
    let objects = earlier.values.sorted { ($0.until, $0.key) < ($1.until, $1.key) }
      .flatMap { [$0.relation] + $0.partitions + $0.indexes }.filter { seen.insert($0.id).inserted }
    // What took the name of one of them is newer than the snapshot.
    var tables = tables
    for object in objects {
      for id in tables.ids(.name(QualifiedName(schema: object.schema, name: object.name))) { tables[id] = nil }
    }
    lazy var states = Dictionary(
      grouping: retired.values.flatMap { old in ([old.relation] + old.partitions).map { (object: $0, until: old.until) }
      },
      by: { $0.object.id })
    func lastState(of object: TableDescriptor) -> TableDescriptor? {
      states[object.id]?.filter { $0.object.hasColumnIDs(of: object) }.max { $0.until < $1.until }?.object
    }
    for var object in objects {
      // Privileges are today's, also for a read of the past; of a dropped relation, its last ones.
      let newest = self.tables[object.id].flatMap { $0.hasColumnIDs(of: object) ? $0 : nil } ?? lastState(of: object)
      object.storedAccess = newest?.storedAccess
      if let newest { object.takeRules(of: newest) }
      tables[object.id] = object
    }
    return with(tables, revisions: Revisions(), incomplete: isPast ? [] : parents(ofAttached: objects, at: time))
  }
}

extension CatalogSnapshot {
  /// The tables and partitions that have got rows by `ATTACH` which a snapshot of that time sees elsewhere.
  package func parentsOfAttached(since time: HybridTime) -> Set<TableID> {
    guard lastRetired > time else { return [] }
    return parents(
      ofAttached: retired.values.filter { $0.until > time }.flatMap { [$0.relation] + $0.partitions }, at: time)
  }

  /// - Parameter former: states of objects that ended after that time.
  fileprivate func parents(ofAttached former: [TableDescriptor], at time: HybridTime) -> Set<TableID> {
    var parents: Set<TableID> = []
    for old in former where old.readableFrom <= time {
      guard var partition = tables[old.id]?.partition, partition.table != old.partition?.table else { continue }
      parents.insert(partition.table)
      while let id = partition.parent, let above = tables[id]?.partition {
        parents.insert(id)
        partition = above
      }
    }
    return parents
  }
}

extension TableDescriptor {
  /// The ids of the columns whose values a later state has written anew.
  fileprivate func convertedColumns(in later: TableDescriptor) -> [(old: UInt16, new: UInt16)] {
    guard isTable, later.hasColumnIDs(of: self) else { return [] }
    return zip(columns, later.columns).filter { $0.name == $1.name && $0.id != $1.id }.map { ($0.id, $1.id) }
  }

  /// Takes what a later state says about who may read its rows and columns, and as of when.
  fileprivate mutating func takeRules(of later: TableDescriptor) {
    traits = later.traits
    for (old, new) in convertedColumns(in: later) { storedAccess?.columns[old] = later.access.columns[new] }
    for column in later.columns where column.readableFrom > .zero {
      guard let position = position(ofColumn: column.id) else { continue }
      columns[position].readableFrom = max(columns[position].readableFrom, column.readableFrom)
    }
  }

  /// Whether it is a state of the same object, which was neither attached nor detached in between. Grants name columns by id.
  fileprivate func hasColumnIDs(of other: TableDescriptor) -> Bool {
    id == other.id && partition?.table == other.partition?.table
  }
}
