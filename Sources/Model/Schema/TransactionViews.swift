import Keys
import Synchronization

/// The objects as some transactions have last seen them. The snapshots of one replica share this, so that a transaction's next view costs
/// what has changed since, and not all that it has defined.
package final class TransactionViews: Sendable {
  private struct View {
    var owner: TransactionID
    /// What it was made from.
    var committed: ObjectTable
    var pending: [TableID: PendingTable]
    var tables: ObjectTable
  }

  /// The newest last.
  private let recent = Mutex<[View]>([])

  private static let countMax = 8

  package init() {}

  func tables(of owner: TransactionID, over committed: ObjectTable, _ pending: [TableID: PendingTable]) -> ObjectTable {
    let last = recent.withLock { $0.last { $0.owner == owner } }
    var tables = last?.tables ?? committed
    var changed = last.map { committed.ids(changedSince: $0.committed) } ?? []
    var keptCount = 0
    for (id, own) in pending where own.owner == owner {
      guard let former = last?.pending[id], former.owner == owner else {
        changed.append(id)
        continue
      }
      keptCount += 1
      if !own.hasSameNewest(as: former) { changed.append(id) }
    }
    // A rollback to a savepoint has ended some.
    if let last, keptCount < last.pending.values.count(where: { $0.owner == owner }) {
      changed += last.pending.keys.filter { pending[$0]?.owner != owner }
    }
    // In this order each new id goes to the end of its lists.
    for id in changed.sorted() {
      tables[id] = if let own = pending[id], own.owner == owner { own.newest } else { committed[id] }
    }
    let view = View(owner: owner, committed: committed, pending: pending, tables: tables)
    recent.withLock { $0 = $0.filter { $0.owner != owner }.suffix(Self.countMax - 1) + [view] }
    return tables
  }
}

extension PendingTable {
  fileprivate func hasSameNewest(as other: PendingTable) -> Bool {
    guard let own = newest, let others = other.newest else { return (newest == nil) == (other.newest == nil) }
    return own.isUnchangedCopy(of: others)
  }
}
