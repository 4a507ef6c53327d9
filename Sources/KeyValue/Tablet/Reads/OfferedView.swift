import Keys
import MVCC
import Schema
import Values

/// A read offer as one read uses it.
struct OfferedView {
  var offer: ReadOffer
  var time: HybridTime
  var catalog: CatalogSnapshot
  /// `ReadOffers.rewriteCount` before the offer was taken.
  var rewriteCount: UInt64

  /// Nil unless the relation is current, and the leader has served it under this catalog.
  func reader(of table: TableID, version: UInt32) -> (reader: RowReader, held: TabletReplica.HeldRelation)? {
    guard let held = offer.relations[table], held.catalogVersion == catalog.version,
      held.codec.table.version == version,
      catalog.table(table, version: version) != nil
    else { return nil }
    return (RowReader(store: offer.store, codec: held.codec, historyCutoff: offer.historyCutoff), held)
  }
}
