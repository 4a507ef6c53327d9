import Keys
import MVCC
import Mutants
import Operations
import Schema

/// Whom a statement waits for.
extension TabletLeader {
  /// Whether it changes rows of a table by their keys as a statement means them: rows that it does not see are none of them.
  /// Entries of an index are not meant so. Their locks also keep others from keys that have no entry, and one that came after
  /// the snapshot belongs to a row that is in it, if the index is younger.
  func meansRows(_ operation: WriteOperation) -> Bool {
    operation.namesRows && operation.hasOneView && !isOfIndex(operation)
  }

  func isOfIndex(_ operation: WriteOperation) -> Bool {
    operation.request.table.flatMap { environment.catalog.current.anyTable($0.id) }?.isIndex ?? true
  }

  /// Whether somebody's lock stands in the way of one of these rows who may have committed: its client may have the answer
  /// already, and then `NOWAIT` must not fail, nor `SKIP LOCKED` skip the row.
  func mustAwaitDecision(_ wanted: LockRequest, for owner: LockTable.Owner) -> Bool {
    let isDecided = meetsDecided(wanted, for: owner)
    if isDecided { probe("a statement that does not wait for locks awaits a decision") }
    return isDecided
  }

  /// Whether a transaction that is no longer open holds one of the locks.
  func meetsDecided(_ wanted: LockRequest, for owner: LockTable.Owner) -> Bool {
    wanted.keys.contains { key in
      let held = locks.holders(against: LockRequest(keys: [key], strength: wanted.strength), for: owner)
      return held?.owners.contains { holder in
        transactionOwners[holder].flatMap { transactions[$0] }.map { !$0.isOpen && !keepsLocks($0) } ?? false
      } ?? false
    }
  }

  /// Whether nothing is to be decided of a transaction: it has locks, and keeps them.
  func keepsLocks(_ transaction: OpenTransaction) -> Bool {
    (tablet.ledger.staged[transaction.id]?.anchor ?? transaction.pieces?.first?.anchor) == .ofGateway
  }

  /// Whether a statement has to look at locked rows in its snapshot, and that time is not safe yet. It then comes again in a
  /// moment. The lock that it would wait for instead may be held for any time, on a row that it does not even see.
  func mustAwaitSnapshot(of operation: WriteOperation, _ wanted: LockRequest) -> Bool {
    guard let context = operation.request.transaction, context.isolation == .repeatableRead,
      let snapshot = context.readTime, locks.holders(against: wanted, for: operation.owner) != nil,
      meansRows(operation), safeReadTime(wanted: snapshot) == nil,
      Rule.unseenRowsBlockNothing.holds
    else { return false }
    probe("a statement waits until its snapshot is safe")
    askForHorizon(above: snapshot)
    return true
  }

  /// The most locked rows that are looked at before a statement waits for them.
  private static var inspectedKeysMax: Int { 64 }

  /// A statement waits only for rows that it would change as it sees them now: as they are committed, or in its snapshot. So
  /// an UPDATE of a row that another transaction has just inserted finds nothing, and one whose condition is not true of a
  /// locked row does not wait for it. (In SERIALIZABLE it does: the lock stands for what it has read.) The costly parts of a
  /// condition count as true here.
  func leaveOut(unmatchedOf operation: WriteOperation, from wanted: inout LockRequest) {
    guard id != .catalog, locks.holders(against: wanted, for: operation.owner) != nil, let store = tablet.store,
      case .rows(let mutation) = operation.request.payload,
      operation.request.transaction?.isolation != .serializable
    else { return }
    let free = Set(locks.free(wanted, for: operation.owner))
    let locked = wanted.keys.filter { !free.contains($0) }
    var snapshot: HybridTime?
    if let context = operation.request.transaction, context.isolation > .readCommitted {
      guard let time = context.readTime, time >= tablet.historyCutoff, safeReadTime(wanted: time) != nil else { return }
      snapshot = time
    }
    // Who is about to commit may have done so for its client.
    guard locked.count <= Self.inspectedKeysMax,
      locked.allSatisfy({ isHeldByOpen($0, wanted.strength, operation.owner) }),
      tablet.blocker(of: .points(locked), at: snapshot ?? .max, except: operation.transaction?.id) == nil,
      case .success(let target) = target(
        of: mutation.table, version: mutation.schemaVersion, in: operation.request.transaction)
    else { return }
    let seen =
      snapshot == nil
      ? overlay(over: locked, of: operation.transaction)
      : operation.transaction.map { view(of: $0, scanning: .points([])) }
    let reader = RowReader(store: store, codec: target.codec, historyCutoff: .zero, overlay: seen)
    let search = mutation.cheapSearch(among: locked)
    // What fails here fails again when the row is evaluated.
    guard
      let found = try? target.findKeys(of: search, reading: reader, at: snapshot ?? .max).keys,
      found.count < locked.count
    else { return }
    var left = Set(locked).subtracting(found)
    if operation.hasFoundKeys {
      // A row that has changed since an index led to it may lie under another key now.
      let changed = try? Evaluation(of: operation, at: self, reading: store).newer(
        among: locked, foundBy: operation, target)
      var all = mutation
      all.mutation = .delete(.points(locked), filter: nil)
      guard let changed, let present = try? target.findKeys(of: all, reading: reader, at: .max).keys
      else { return }
      left = left.intersection(present).subtracting(changed)
    }
    probe("a statement does not wait for rows that it would not change")
    wanted.keys.removeAll { left.contains($0) }
    operation.answeredAfter = unapplied.lastIndex(of: locked)
  }

  /// Whether another transaction stands in the way of a lock, and may have written the row. One that has only locked it leaves the
  /// key taken, however it ends.
  func isWritten(_ key: [UInt8], against strength: RowLockStrength, for owner: LockTable.Owner) -> Bool {
    locks.holders(of: key, against: strength, besides: owner).contains { holder in
      guard let transaction = transactionOwners[holder].flatMap({ transactions[$0] }) else { return true }
      return !transaction.isOpen || transaction.hasSpilled || transaction.overlay.contains(key)
    }
  }

  /// An insert of a taken key fails at once where the row is only locked. Rows behind one that it has to wait for do not count yet.
  func refusal(ofInsert operation: WriteOperation, before wanted: LockRequest) -> TabletAnswer<MutateAnswer>? {
    guard case .rows(var mutation) = operation.request.payload, case .insert(let rows, .fail) = mutation.mutation,
      !mutation.isBlind, id != .catalog, rows.count <= environment.settings.slicedKeysMax,
      !locks.isFree(wanted, for: operation.owner), let store = tablet.store, tablet.refusal(MutateAnswer.self) == nil,
      case .success(let target) = target(
        of: mutation.table, version: mutation.schemaVersion, in: operation.request.transaction),
      target.isCheap(mutation)
    else { return nil }
    let first = rows.prefix { row in
      (try? target.codec.table.documentKey(for: row)).map { !isWritten($0, against: .update, for: operation.owner) }
        ?? false
    }
    if first.isEmpty { return nil }
    mutation.mutation = .insert(rows: Array(first), onConflict: .fail)
    do throws(MVCCError) {
      _ = try target.evaluate(mutation, reading: store, overlay: overlay(over: wanted.keys, of: operation.transaction))
      return nil
    } catch {
      probe("an insert fails without waiting for a lock")
      operation.answeredAfter = max(operation.answeredAfter, unapplied.lastIndex(of: wanted.keys))
      return tablet.answer(for: error)
    }
  }

  func meetsOpenTransaction(_ wanted: LockRequest, for owner: LockTable.Owner) -> Bool {
    wanted.keys.contains { locks.holders(of: $0, against: wanted.strength, besides: owner).contains(where: isOpen) }
  }

  private func isOpen(_ owner: LockTable.Owner) -> Bool {
    transactionOwners[owner].flatMap { transactions[$0] }?.isOpen ?? false
  }

  private func isHeldByOpen(_ key: [UInt8], _ strength: RowLockStrength, _ owner: LockTable.Owner) -> Bool {
    let held = locks.holders(against: LockRequest(keys: [key], strength: strength), for: owner)
    return held?.owners.allSatisfy(isOpen) ?? true
  }
}
