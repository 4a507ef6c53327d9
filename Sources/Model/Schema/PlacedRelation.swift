import Keys

/// A relation, and where a request finds all of it.
package final class PlacedRelation: Sendable {
  package let relation: TableDescriptor
  /// The tablet that has all of its rows, if one has.
  package let tablet: TabletID?
  /// False while it is rewritten, or a transaction changes its definition.
  package let isSteady: Bool
  /// Whether rows of dropped partitions may be left among its keys.
  package let hasDeadKeys: Bool

  fileprivate init(_ relation: TableDescriptor, in catalog: CatalogSnapshot) {
    let parts = catalog.parts(of: relation)
    (self.relation, tablet) = (relation, parts.count == 1 ? parts[0].tablet.id : nil)
    isSteady = !relation.isFrozen && catalog.pending[relation.id] == nil
    hasDeadKeys = !catalog.rangesOfDroppedPartitions(in: relation).isEmpty
  }
}

extension CatalogSnapshot {
  package func placed(_ id: TableID) -> PlacedRelation? {
    derived.value(for: id) { tables[id].map { PlacedRelation($0, in: self) } }
  }
}
