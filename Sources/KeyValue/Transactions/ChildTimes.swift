import Keys
import Schema

/// When each table with parents was created. An older snapshot has none of its rows and cannot read it, so its parents leave it out.
final class ChildTimes: Sendable {
  /// The newest first.
  private let children: [(table: TableID, birth: HybridTime)]

  private init(_ catalog: CatalogSnapshot) {
    // The catalog may hear of a commit later than its rows count.
    children = catalog.tables.values.filter { !$0.traits.parents.isEmpty }
      .map { ($0.id, min($0.readableFrom, catalog.revisions.objects[$0.id]?.birth ?? .zero)) }.sorted { $0.1 > $1.1 }
  }

  /// Those that were surely created after a time.
  static func children(of catalog: CatalogSnapshot, after time: HybridTime) -> [TableID] {
    guard time < catalog.revisions.lastBirth else { return [] }
    let times = catalog.derived.value(for: TableID(0)) { ChildTimes(catalog) }
    return times?.children.prefix { $0.birth > time }.map(\.table) ?? []
  }
}

extension CatalogSnapshot {
  /// The same catalog, in which these tables have no parents.
  func detaching(_ children: [TableID]) -> CatalogSnapshot {
    var tables = tables
    for id in children { tables[id]?.traits.parents = [] }
    return with(tables)
  }
}
