import Keys
import MVCC
import Schema
import Storage

/// A new row of a regional table may pass through a region that is not its own: its parent comes later, or its rule's column is set
/// later. It waits in the leader's memory meanwhile. The commit must not store its tombstones, whose keys have the row's values.
extension TabletLeader {
  /// What a transaction that has not spilled writes when it commits.
  func committedWrites(of transaction: OpenTransaction) -> [DocumentWrite] {
    let all = transaction.overlay.committedWrites()
    guard all.contains(where: { $0.packedRow == nil }), case let catalog = environment.catalog.current,
      catalog.hasConfiningRule
    else { return all }
    let storages = transaction.written.filter { catalog.hasPassingRows($0.value.relation, in: $0.key) }.map(\.key)
    if storages.isEmpty { return all }
    let passing = transaction.overlay.passingKeys().filter {
      storages.contains(StorageID(startOf: $0)) && isUnwritten($0)
    }
    if passing.isEmpty { return all }
    probe("a row passes through a region without a trace")
    let omitted = Set(passing)
    return all.filter { !omitted.contains($0.documentKey) }
  }

  /// Whether a tombstone would hide nothing. The transaction has the key's lock, so no other one is about to write it.
  private func isUnwritten(_ key: [UInt8]) -> Bool {
    guard unapplied.time(of: key) == nil, !tablet.hasCommittedIntents(among: [key]), let store = tablet.store else {
      return false
    }
    do throws(StorageError) { return try !store.versions(.regular, of: key).isValid } catch { return false }
  }
}

extension CatalogSnapshot {
  /// Whether a relation is a confined regional table or one of its indexes. A load or an index build may still write beneath a tombstone.
  fileprivate func hasPassingRows(_ id: TableID, in storage: StorageID) -> Bool {
    guard let relation = tables[id], let table = tables[relation.indexedTable ?? id], table.isRegional else {
      return false
    }
    return relation.storages.contains(storage) && pending[table.id] == nil && isConfined(table)
      && table.index(relation: id).map { $0.state == .ready } ?? relation.isTable
  }
}
