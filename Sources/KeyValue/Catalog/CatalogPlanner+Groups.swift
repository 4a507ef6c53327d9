import CatalogChanges
import Keys
import Schema
import Values

/// New relations get their storage in the tablets of a colocation group ("Colocation" on the module's page).
extension CatalogPlanner {
  /// The group that a new table joins or founds; nil where it gets other tablets.
  func group(for new: NewTable, in plan: inout Plan, counters: inout CatalogCounters) throws(SQLError) -> GroupID? {
    guard new.partitioning == nil, new.primaryKey.hashColumnCount == 1 else { return nil }
    switch new.sharding {
    case .hash, .range: return nil
    case .like(let id): return catalog.tables[id].flatMap { $0.tablespace == new.tablespace ? $0.storage.group : nil }
    case .group(let count):
      let hashes = KeyHash.evenBounds(count: try tabletCount(count)).map { Int($0) }
      return try foundGroup(splitAt: hashes, in: new.tablespace, &plan, counters: &counters)
    }
  }

  /// An index lies in no other group than its table's.
  func group(for new: NewIndex, of table: TableDescriptor) -> GroupID? {
    guard new.hashColumnCount == 1, new.tablespace ?? table.tablespace == table.tablespace else { return nil }
    return switch new.sharding {
    case .hash, .range: nil
    case .like(let id): catalog.tables[id]?.storage.group == nil ? nil : table.storage.group
    case .group: table.storage.group
    }
  }

  /// Makes the tablets of a new group.
  func foundGroup(
    splitAt hashes: [Int], in tablespace: TableID, _ plan: inout Plan, counters: inout CatalogCounters
  ) throws(SQLError) -> GroupID {
    let group = counters.drawGroup()
    let starts = Set([0] + hashes).sorted().map { TabletSpan.bound(at: HashBound.key($0, in: group.storage(0))) }
    let positions = zip(starts, starts.dropFirst() + [group.keys.upper]).map { KeyRange(lower: $0, upper: $1) }
    plan.puts += try makeTablets(for: nil, positions, in: tablespace, counters: &counters).map { .tablet($0) }
    return group
  }
}

extension CatalogCounters {
  mutating func drawGroup() -> GroupID {
    storage += 1
    return GroupID(drawn: storage)
  }

  mutating func drawStorage(in group: GroupID) -> StorageID {
    storage += 1
    return group.storage(storage)
  }
}
