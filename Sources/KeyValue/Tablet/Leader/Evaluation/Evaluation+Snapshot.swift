import Keys
import MVCC
import Mutants
import Operations
import Schema
import Storage
import Values

/// The second step: whether other transactions have written the statement's rows since it has seen them.
extension Evaluation {
  /// Those of some keys that another transaction has written after a time.
  private func keys(_ keys: [[UInt8]], changedSince time: HybridTime, _ target: WriteTarget) throws(MVCCError)
    -> [[UInt8]]
  {
    // What was deleted after such a snapshot may have left no trace.
    let cutoff = leader.tablet.historyCutoff
    guard time >= cutoff else { throw .statement(.snapshotTooOld) }
    let reader = RowReader(store: store, codec: target.codec, historyCutoff: cutoff)
    var changed: [[UInt8]] = []
    for key in keys {
      let newest = if let own = leader.unapplied.time(of: key) { own } else { try reader.newestTime(of: key) ?? .zero }
      if newest > time, Rule.writesSeeNewerRows.holds { changed.append(key) }
    }
    // What it has written itself was compared with the snapshot then, and is locked since.
    if let transaction { changed.removeAll { transaction.overlay.contains($0) } }
    return changed
  }

  /// Those that have changed since the statement's snapshot. Without one, none has.
  func newer(among keys: [[UInt8]], _ target: WriteTarget) throws(MVCCError) -> [[UInt8]] {
    guard let snapshot = context?.readTime else { return [] }
    return try self.keys(keys, changedSince: snapshot, target)
  }

  /// Those that have changed since a request has found them.
  func newer(among keys: [[UInt8]], foundBy operation: WriteOperation, _ target: WriteTarget) throws(MVCCError)
    -> [[UInt8]]
  {
    guard let time = operation.foundAt else { return [] }
    return try self.keys(keys, changedSince: time, target)
  }

  func requireUnchanged(_ keys: [[UInt8]], _ target: WriteTarget) throws(Obstacle) {
    guard (try? newer(among: keys, target))?.isEmpty == true else { throw .newerRow }
  }

  /// `REPEATABLE READ` and above: what is changed or locked must not have changed since the snapshot.
  /// Leaves the rows that the request is to evaluate in `operation`.
  /// - Throws: 40001.
  func requireSnapshot(_ operation: WriteOperation, _ target: WriteTarget) throws(MVCCError) {
    guard let context, context.isolation > .readCommitted,
      let snapshot = context.readTime
    else { return }
    // The entry's row was compared with the snapshot. A build may have written the entry itself later.
    if operation.isBlind, leader.isOfIndex(operation) { return }
    let changed = try keys(operation.keys, changedSince: snapshot, target)
    if changed.isEmpty { return }
    let reader = RowReader(store: store, codec: target.codec, historyCutoff: leader.tablet.historyCutoff)
    if operation.isInsert {
      let unapplied = leader.unapplied.documents(among: changed)
      var isThere = false
      for key in changed where !isThere {
        isThere =
          if let document = unapplied[key] { document.packedRow != nil } else { try reader.get(key, at: .max) != nil }
      }
      // A row that is gone is in the way of none that takes its key. But a new entry would hide the snapshot's row from its index.
      if !isThere, !leader.isOfIndex(operation) { return }
      if !isThere { throw .statement(.keyInSnapshot(target.codec.table.name)) }
    }
    // Rows that the statement names and its snapshot does not have, or not as its condition says, are none of its own.
    if leader.meansRows(operation), context.isolation != .serializable {
      operation.changedRows = RowEvaluation.ChangedRows(keys: changed, reader: reader, snapshot: snapshot)
      let others = Set(changed)
      operation.keys.removeAll { others.contains($0) }
      return
    }
    // A lock on the key alone minds no other change, and the transaction goes on seeing the row as it was.
    if case .lock(_, let locking) = operation.request.payload, locking.strength == .keyShare {
      let areKept = changed.allSatisfy { leader.unapplied.fate(of: $0, after: snapshot) == .kept }
      if areKept, try reader.fates(of: changed, after: snapshot).isEmpty {
        // The change may have come while a thread read the newest version.
        if operation.readTime == nil { operation.computed = nil }
        operation.readTime = snapshot
        return
      }
    }
    throw .statement(.writeConflict(target.codec.table.name))
  }
}
