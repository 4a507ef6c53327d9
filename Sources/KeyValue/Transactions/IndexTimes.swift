import Keys
import Schema

/// Since when each index of a catalog has all of its entries. An older snapshot has to do without the index.
final class IndexTimes: Sendable {
  /// The newest first.
  private let indexes: [(relation: TableID, since: HybridTime)]

  private init(_ catalog: CatalogSnapshot) {
    indexes = catalog.tables.values.flatMap { table in
      table.indexes.filter { $0.readableFrom > .zero && $0.readableFrom < .max }.map { ($0.relation, $0.readableFrom) }
    }.sorted { $0.1 > $1.1 }
  }

  /// The relations of the indexes that were built after a time.
  static func indexes(of catalog: CatalogSnapshot, after time: HybridTime) -> [TableID] {
    let times = catalog.derived.value(for: TableID(0)) { IndexTimes(catalog) }
    return times?.indexes.prefix { $0.since > time }.map(\.relation) ?? []
  }
}

extension CatalogSnapshot {
  /// The same catalog, in which no plan reads these indexes.
  func avoiding(_ indexes: [TableID]) -> CatalogSnapshot {
    CatalogSnapshot(
      version: version, tables: tables, tablets: tablets, nodes: nodes, tablespaces: tablespaces, pending: pending,
      retired: retired, drawn: drawn, statistics: statistics, isBalancing: isBalancing, clusterVersion: clusterVersion,
      revisions: revisions, incomplete: incomplete.union(indexes))
  }
}
