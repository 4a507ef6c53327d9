import Keys

/// Each tablespace has a part of the key space, with tablets that its relations share.
///
/// The cluster's tablespace has the lower half. In the upper half, the first number of a storage id names a tablespace, and the second
/// is drawn for the relation. Keys never change: a relation that is put into another tablespace is split off (`CatalogPlanner.separate`).
extension StorageID {
  /// - Parameter tablespace: not the cluster's.
  package init(_ number: UInt32, in tablespace: TableID) {
    self.init(table: Self.tablespaceMark | tablespace.rawValue, index: number)
  }

  /// The tablespace in whose part of the key space it lies. For a colocation group, which has a part of its own, a number that
  /// no tablespace has.
  package var home: TableID {
    table < Self.tablespaceMark ? TablespaceDescriptor.clusterID : TableID(table - Self.tablespaceMark)
  }

  /// A tablespace's part of the key space.
  package static func keys(of tablespace: TableID) -> KeyRange {
    if tablespace == TablespaceDescriptor.clusterID {
      return KeyRange(lower: [], upper: StorageID(table: tablespaceMark).keyPrefix)
    }
    let first = StorageID(0, in: tablespace)
    // A drain may leave a tablet without keys at the greatest number, which no other follows.
    let end = first.table == .max ? StorageID(table: .max, index: .max) : StorageID(table: first.table + 1)
    return KeyRange(lower: first.keyPrefix, upper: end.keyPrefix)
  }

  private static var tablespaceMark: UInt32 { 1 << 31 }
}

extension TableDescriptor {
  /// Whether the shared tablets around its keys follow its tablespace.
  var isAtHome: Bool { tablespace == storage.home || storage.group != nil }
}

extension TabletDescriptor {
  /// The tablespace whose relations share it; nil for a tablet of one relation, or of a colocation group.
  package var home: TableID? { table == nil && group == nil ? homeOfKeys : nil }
  /// The tablespace in whose part of the key space it lies.
  package var homeOfKeys: TableID { StorageID(startOf: lower).home }
}

extension CatalogSnapshot {
  /// Whether it is the cluster's tablespace, or one that was not dropped.
  package func hasTablespace(_ id: TableID) -> Bool { id == TablespaceDescriptor.clusterID || tablespaces[id] != nil }

  /// Whether the shared tablets of a tablespace are needed. They outlive it until the last relation is split from them.
  func needsSharedTablets(of tablespace: TableID) -> Bool {
    hasTablespace(tablespace)
      || (tables.values + pending.values.flatMap { $0.states.compactMap(\.table) }).contains {
        sharedTablets(toBeLeftBy: $0).contains { $0.home == tablespace }
      }
  }
}
