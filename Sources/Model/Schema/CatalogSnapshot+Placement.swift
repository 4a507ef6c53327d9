import Keys
import PlacementRules

extension CatalogSnapshot {
  /// The tablespace whose rule a tablet follows. The catalog's own tablet has
  /// none, nor has a tablet whose relation was dropped or has its rows elsewhere now.
  package func tablespace(of tablet: TabletDescriptor) -> TableID? {
    if tablet.id == .catalog { return nil }
    if let group = tablet.group { return tablespace(of: group) }
    return tablet.home ?? owner(of: tablet)?.tablespace
  }

  /// That of all members of a colocation group, also of those that only a transaction sees. Nil where it has none any more.
  package func tablespace(of group: GroupID) -> TableID? {
    if let first = tables.ids(.stored(in: group)).first { return tables[first]?.tablespace }
    return pending.values.lazy.flatMap(\.states).compactMap(\.table).first { $0.storage.group == group }?.tablespace
  }

  /// The rule of a tablet's tablespace; nil where replicas may be anywhere.
  package func rule(for tablet: TabletDescriptor) -> PlacementRule? {
    tablespace(of: tablet).flatMap { tablespaces[$0]?.rule }
  }

  /// I-PLACE: whether a replica of the tablet may be at a place. The service that decides, the leader that lets the replica
  /// in and the node that makes it all ask this, each of its own copy of the catalog.
  /// - Parameter asReader: whether it is one that never votes.
  package func admits(_ place: Place, for tablet: TabletDescriptor, asReader: Bool) -> Bool {
    // Nobody needs another replica of what was dropped.
    tablespace(of: tablet) != nil && rule(for: tablet)?.admits(place, asReader: asReader) ?? !asReader
  }

  /// The keys that follow the tablespace of a table, an index or a partition, each range with its relation. A partition has a
  /// range in its table and one in each index; a partitioned relation has none of its own.
  package func placedRanges(of object: TableDescriptor) -> [(relation: TableID, range: KeyRange)] {
    guard let partition = object.partition else {
      return object.isStored && !isPartitioned(object) ? [(object.id, object.wholeRange)] : []
    }
    guard partition.partitioning == nil, let table = anyTable(partition.table) else { return [] }
    return ([table] + table.indexes.compactMap { tables[$0.relation] }).compactMap { relation in
      (try? relation.keyRange(prefix: [.int2(partition.number)], lower: nil, upper: nil)).map { (relation.id, $0) }
    }
  }

  /// The tablets that have keys of a range, in key order.
  package func tablets(in range: KeyRange) -> [TabletDescriptor] {
    map.parts(of: range).compactMap { tablets[$0.tablet] }
  }

  /// The shared tablets that a table, an index or a partition has yet to leave, since it was put into another tablespace.
  package func sharedTablets(toBeLeftBy object: TableDescriptor) -> [TabletDescriptor] {
    rangesAwayFromHome(of: object).flatMap { tablets(in: $0.range) }.filter { $0.table == nil }
  }

  /// Those of an object's `placedRanges` that lie in another tablespace's part of the key space.
  package func rangesAwayFromHome(of object: TableDescriptor) -> [(relation: TableID, range: KeyRange)] {
    if object.partition == nil, object.isAtHome { return [] }
    return placedRanges(of: object).filter { StorageID(startOf: $0.range.lower).home != object.tablespace }
  }

  /// The tablet that one can be merged with at its end. Between two shared tablets may lie relations that have left them.
  package func neighbour(after tablet: TabletDescriptor) -> TabletDescriptor? {
    guard !tablet.bounds.isEmpty else { return nil }
    let next = tablets.values.lazy.filter {
      $0.table == tablet.table && $0.home == tablet.home && $0.group == tablet.group && !$0.bounds.isEmpty
        && !KeyRange.isLess($0.lower, tablet.upper)
    }.min { KeyRange.isLess($0.lower, $1.lower) }
    guard let next, tablet.table != nil else { return next }
    return next.lower == tablet.upper && owner(of: next)?.id == owner(of: tablet)?.id ? next : nil
  }

  /// Which node with the data of a tablet is the nearest to a node; of several, the one that `preferred` names.
  package func nearest(to node: NodeID, of replicas: [ReplicaDescriptor], preferred: NodeID?) -> NodeID? {
    guard let place = nodes[node]?.place else { return nil }
    func rank(_ other: NodeID) -> (Int, Int, NodeID) {
      (other == node ? -1 : nodes[other]?.place.distance(to: place) ?? .max, other == preferred ? 0 : 1, other)
    }
    return replicas.lazy.filter { !$0.isJoining }.map(\.node).min { rank($0) < rank($1) }
  }
}
