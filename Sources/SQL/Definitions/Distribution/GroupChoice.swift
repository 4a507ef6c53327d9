import CatalogChanges
import Keys
import Schema
import Syntax
import Values

/// The colocation group that a table joins or founds.
struct GroupChoice {
  var colocation: Colocation
  /// A table of the group; nil for a new group.
  var member: TableDescriptor?

  /// - Parameters:
  ///   - column: the position of the column that the table is distributed by, or is to be.
  ///   - tabletCount: what the table has or asks for; nil leaves it to the cluster.
  /// - Returns: nil where the statement names a table with another type of column, or in another tablespace.
  init?(
    _ syntax: ColocationSyntax, for table: TableDescriptor, column: Int, tabletCount: Int?, in catalog: CatalogSnapshot
  ) {
    let others = catalog.tables.objects(.colocated).filter { $0.id != table.id }
    func isAlike(_ other: TableDescriptor) -> Bool {
      other.keyLayout.distributionColumn.map { ColocationKey(number: 0, of: other, column: $0) }
        == ColocationKey(number: 0, of: table, column: column)
    }
    func founded(by founder: TableDescriptor, defaultCount: Int) -> Colocation {
      // The founder of a group may have left it, and a dump brings the numbers of another cluster.
      let taken = Set(others.compactMap(\.keyLayout.colocation?.number))
      var number = founder.id.rawValue
      while taken.contains(number) { number &+= 1 }
      return Colocation(number: number, defaultCount: defaultCount)
    }
    switch syntax {
    case .alone: colocation = founded(by: table, defaultCount: 0)
    case .standard:
      let count = tabletCount ?? min(3, catalog.nodes.count)
      member = others.first { other in
        guard isAlike(other), let first = other.keyLayout.colocation?.defaultCount, first > 0 else { return false }
        return first == count || catalog.hashRangeCount(of: other) == count
      }
      colocation = member?.keyLayout.colocation ?? founded(by: table, defaultCount: count)
    case .table(let id):
      guard let other = catalog.tables[TableID(id)], isAlike(other) else { return nil }
      member = other
      colocation = other.keyLayout.colocation ?? founded(by: other, defaultCount: catalog.hashRangeCount(of: other))
    case .dumped(let number, let defaultCount):
      member = others.first { isAlike($0) && $0.keyLayout.colocation?.number == number }
      colocation = member?.keyLayout.colocation ?? Colocation(number: number, defaultCount: defaultCount)
    }
  }
}

extension CatalogSnapshot {
  /// The tablets of a hash-sharded relation, but for those that begin within the rows of one hash.
  func hashRangeCount(of relation: TableDescriptor) -> Int {
    max(1, parts(of: relation).count { HashBound.hash(at: $0.range.lower) != nil })
  }

  /// New tablets for a hash-sharded table. Those of a colocated one are its group's.
  func sharding(of layout: KeyLayout, tabletCount: Int?) -> NewTable.Sharding {
    layout.colocation != nil ? .group(tabletCount: tabletCount) : .hash(tabletCount: tabletCount)
  }

  /// The tablets of a table's colocation group, which are new where no other table lies in any.
  func sharding(inGroupOf table: TableDescriptor) -> NewTable.Sharding {
    if let host = host(for: table) { return .like(host.id) }
    return sharding(of: table.keyLayout, tabletCount: min(hashRangeCount(of: table), TableBuilder.tabletCountMax))
  }

  /// Whether a table lies in the tablets of the colocation group that it names.
  func liesInGroup(_ table: TableDescriptor) -> Bool {
    guard let group = table.storage.group else { return false }
    return host(for: table).map { $0.storage.group == group }
      ?? tables.objects(.stored(in: group)).allSatisfy { $0.indexedTable ?? $0.id == table.id }
  }

  /// The indexes of a table that could be in its group, and lie elsewhere.
  func scatteredIndexes(of table: TableDescriptor) -> [IndexDescriptor] {
    table.indexes.filter { index in
      guard index.state == .ready, let relation = tables[index.relation] else { return false }
      let isApart = relation.primaryKey.hashColumnCount == 1 && relation.storage.group != table.storage.group
      return (!relation.isHashSharded || isApart) && table.canColocate(index, in: relation.tablespace)
    }
  }
}

extension NewIndex {
  /// The same index in its table's colocation group; nil where it cannot be there, or its statement asks for other tablets.
  func colocated(with table: TableDescriptor) -> NewIndex? {
    guard hashColumnCount <= 1,
      table.canColocate(descriptor(relation: TableID(0), state: .ready), in: tablespace ?? table.tablespace)
    else { return nil }
    if case .range(let splits) = sharding, !splits.isEmpty { return nil }
    var colocated = self
    (colocated.hashColumnCount, colocated.sharding) = (1, .like(table.id))
    return colocated
  }
}
