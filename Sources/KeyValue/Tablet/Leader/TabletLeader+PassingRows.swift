import Keys
import MVCC
import Operations
import Schema
import Storage
import Values

/// A new row of a regional table may pass through a region that is not its own: its parent comes later, or its rule's column is set
/// later. It waits in the leader's memory meanwhile. The commit must not store its tombstones, whose keys have the row's values.
extension TabletLeader {
  /// What a transaction may add to its overlay once that is pinned. A crowded leader lets any other one keep as much.
  private static var pinnedBytesMax: Int { 8 << 20 }

  /// Pins a transaction at its first early rows.
  /// - Returns: false where it is pinned, and has no room for an operation's writes.
  func admitsInMemory(_ operation: WriteOperation, of transaction: OpenTransaction) -> Bool {
    if transaction.pin == nil {
      guard case .rows(let mutation) = operation.request.payload, mutation.hasEarlyRows else { return true }
      let statement = operation.request.transaction?.statement ?? 0
      transaction.pin = (statement, transaction.overlay.memoryEstimate + Self.pinnedBytesMax)
      probe("early rows pin a transaction")
    }
    return operation.documents.isEmpty || transaction.overlay.memoryEstimate <= transaction.pin?.bytesMax ?? .max
  }

  /// What a transaction that has not spilled writes when it commits.
  func committedWrites(of transaction: OpenTransaction) -> [DocumentWrite] {
    let all = transaction.overlay.committedWrites()
    guard all.contains(where: { $0.packedRow == nil }), notePassingRows(of: transaction) else { return all }
    return all.filter { !transaction.omittedKeys.contains($0.documentKey) }
  }

  /// Comes before a pinned transaction spills the rest of its writes for its prepare.
  func omitPassingRows(of transaction: OpenTransaction) {
    guard transaction.omittedKeys.isEmpty, notePassingRows(of: transaction) else { return }
    let omitted = transaction.omittedKeys
    transaction.overlay = transaction.overlay.part { !omitted.contains($0) }
    transaction.forgetLocks(on: omitted.sorted(by: KeyRange.isLess))
  }

  /// Sets a transaction's `omittedKeys`.
  /// - Returns: whether it has any.
  private func notePassingRows(of transaction: OpenTransaction) -> Bool {
    let catalog = environment.catalog.current
    guard catalog.hasConfiningRule else { return false }
    let storages = transaction.written.filter { catalog.hasPassingRows($0.value.relation, in: $0.key) }.map(\.key)
    if storages.isEmpty { return false }
    let passing = transaction.overlay.passingKeys().filter {
      storages.contains(StorageID(startOf: $0)) && isUnwritten($0)
        && !tablet.hasSpilled(transaction.id, in: .points([$0]))
    }
    if passing.isEmpty { return false }
    probe("a row passes through a region without a trace")
    transaction.omittedKeys = Set(passing)
    return true
  }

  /// Whether a tombstone would hide nothing. The transaction has the key's lock, so no other one is about to write it.
  private func isUnwritten(_ key: [UInt8]) -> Bool {
    guard unapplied.time(of: key) == nil, !tablet.hasCommittedIntents(among: [key]), let store = tablet.store else {
      return false
    }
    do throws(StorageError) { return try !store.versions(.regular, of: key).isValid } catch { return false }
  }
}

extension SQLError {
  static var tooMuchBesideEarlyRows: SQLError {
    SQLError(
      .programLimitExceeded, "the transaction writes too much after rows that came before their parents",
      detail: "The region of such a row is not known, so the writes to its tablet have to stay in memory.",
      hint: "Insert the parents first.")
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
