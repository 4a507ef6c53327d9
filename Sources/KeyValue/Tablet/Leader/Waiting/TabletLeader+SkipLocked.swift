import Keys
import MVCC
import Operations
import Schema

extension TabletLeader {
  /// The first rows in `locking.order` that the operation can lock without waiting, up to the read's limit.
  /// - Parameter found: the rows that passed the read's filter when they were searched.
  /// - Returns: sorted keys; nil where a lock's holder is prepared, and its client may have been told of the commit already.
  func firstFreeRows(
    of found: [[UInt8]], _ read: TableRead, _ locking: RowLocking, for operation: WriteOperation
  ) -> [[UInt8]]? {
    let limit = read.rowLimit ?? .max
    var left = Set(found)
    var chosen: [[UInt8]] = []
    for key in locking.order where chosen.count < limit && left.remove(key) != nil {
      let wanted = LockRequest(keys: [key], strength: locking.strength)
      if let held = locks.holders(against: wanted, for: operation.owner) {
        // A commit in this tablet alone releases its locks before its client is answered.
        guard held.owners.contains(where: { transactionOwners[$0].flatMap { tablet.ledger.staged[$0] } != nil }) else {
          continue
        }
        handOn(wantedBy: wanted, for: operation.owner)
        if mustAwaitDecision(wanted, for: operation.owner) { return nil }
        if locks.holders(against: wanted, for: operation.owner) != nil { continue }
      }
      if stillPasses(key, read, for: operation) { chosen.append(key) }
    }
    return chosen.sorted(by: KeyRange.isLess)
  }

  /// Whether the newest version of a row passes the filter. Above `READ COMMITTED` a newer version is an error, which the
  /// evaluation reports, as it reports all others.
  private func stillPasses(_ key: [UInt8], _ read: TableRead, for operation: WriteOperation) -> Bool {
    let context = operation.request.transaction
    guard context?.isolation == .readCommitted, let store = tablet.store,
      case .success(let target) = target(of: read.table, version: read.schemaVersion, in: context)
    else { return true }
    let reader = RowReader(
      store: store, codec: target.codec, historyCutoff: .zero,
      overlay: overlay(over: [key], of: operation.transaction))
    var one = read
    one.selection = .points([key])
    return (try? target.findKeys(of: one, reading: reader, at: .max, limited: false))?.keys.isEmpty != true
  }
}
