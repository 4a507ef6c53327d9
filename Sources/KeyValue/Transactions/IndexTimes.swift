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
