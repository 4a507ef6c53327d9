import Keys
import MVCC
import Mutants
import Operations
import Schema
import Storage
import Values

/// A tablet for the length of one call of a transaction that runs on its leader's loop.
///
/// The call locks or writes a few keys that are free, and unchanged since the transaction's snapshot. It has no id, and the leader keeps
/// no answer for it. Wherever a request would wait or fail, the call returns nil and has done nothing.
package struct HeldTablet {
  private let leader: TabletLeader
  private let store: any Store
  private let context: TransactionContext
  /// Nil before the transaction's first statement in this tablet.
  private let known: OpenTransaction?

  /// Nil where the replica cannot serve the transaction now.
  package init?(_ replica: TabletReplica, for context: TransactionContext) {
    precondition(context.oldestRunning == context.statement, "a call of \(context.id) overlaps with a request")
    guard replica.refusal(Void.self) == nil, let leader = replica.leader, let store = replica.store,
      replica.id != .catalog, !replica.refusesWrites, !leader.mustWaitForHeir(context)
    else { return nil }
    self.leader = leader
    self.store = store
    self.context = context
    known = leader.transactions[context.id]
    guard let known else {
      if leader.mayOpen(context) { return } else { return nil }
    }
    guard context.epoch ?? known.epoch == known.epoch, known.isOpen,
      context.statement > max(known.refusedThrough, known.newestStatement)
    else { return nil }
    leader.dropStatements(takenBackBefore: context, of: known)
    guard known.running.isEmpty, known.pin == nil, known.overlay.memoryEstimate <= leader.spillBytes,
      leader.refusal(of: context, in: known) == nil
    else { return nil }
  }

  /// Locks the keys that have a row.
  /// - Parameter rows: gets these rows. The answer has none.
  package func lock(_ lock: KeyLock, into rows: inout [LockedRow]) -> MutateAnswer? {
    guard let target = target(lock.relation.id, lock.schemaVersion),
      KeySelection.points(lock.keys).isWithin(target.bounds),
      let reader = reader(locking: lock.keys, lock.locking, in: target)
    else { return nil }
    var byteCount = 0
    do throws(MVCCError) {
      for key in lock.keys {
        guard let row = try reader.get(key, at: .max, columns: lock.wantsRows ? nil : []) else { continue }
        byteCount += row.sizeEstimate
        guard byteCount <= target.limits.memoryMax else { return nil }
        var version = RowVersion.seen
        if let mark = lock.locking.tellsVersionsSince, try reader.hasOwnWrite(of: key, after: mark.sequence) {
          version = .own
        }
        rows.append(LockedRow(lock.wantsRows ? row : [], at: key, version: version))
      }
    } catch { return nil }
    let keys = lock.locking.policy == .waitOnly ? [] : rows.count == lock.keys.count ? lock.keys : rows.map(\.key)
    return keep(.none, locking: keys, lock.locking.strength, writing: [], in: target)
  }

  /// Locks and returns the rows of a read.
  /// - Parameter source: yields the primary keys that take the place of the read's selection.
  package func lock(_ read: TableRead, _ locking: RowLocking, keysFrom source: TableRead?) -> MutateAnswer? {
    guard read.isCheap, let target = target(read.table, read.schemaVersion),
      var keys = keys(of: read, or: source, in: target), let reader = reader(locking: keys, locking, in: target)
    else { return nil }
    let result: MutationResult
    do throws(MVCCError) {
      if keys.count > 1 {
        var search = read
        search.selection = .points(keys)
        keys = try target.findKeys(of: search, reading: reader, at: .max, limited: true).keys
      }
      var versions: [RowVersion: [[UInt8]]]?
      if let mark = locking.tellsVersionsSince { versions = try reader.versions(of: keys, since: mark, newer: []) }
      result = try target.readLocked(read, keys: keys, versions: versions, by: reader)
    } catch { return nil }
    if result.affectedCount == 0 || locking.policy == .waitOnly { keys = [] }
    guard keys.isEmpty || result.affectedCount == keys.count else { return nil }
    return keep(result, locking: keys, locking.strength, writing: [], in: target)
  }

  /// - Parameter source: yields the primary keys that take the place of the mutation's selection.
  package func write(_ mutation: TableMutation, keysFrom source: TableRead?) -> MutateAnswer? {
    guard !mutation.hasEarlyRows, let target = target(mutation.table, mutation.schemaVersion), target.isCheap(mutation),
      let scope = try? target.lockScope(of: mutation)
    else { return nil }
    let isIndex = target.codec.table.isIndex
    let keys: [[UInt8]]
    var areFound = true
    switch scope {
    case .keys(let named) where source == nil:
      keys = named
      areFound = false
    case .keys:
      guard let source, let found = self.keys(foundBy: source, in: target) else { return nil }
      keys = found
    case .ranges(let ranges):
      let table = target.codec.table
      let search = source ?? table.read(table.keyPositions, of: .ranges(ranges), where: mutation.filter)
      guard let found = self.keys(foundBy: search, in: target) else { return nil }
      keys = found
    }
    let strength = mutation.lockStrength
    // The row of an entry was compared with the snapshot. A build may have written the entry itself later.
    guard areFree(keys, strength, isRead: false), mutation.isBlind && isIndex || areUnchanged(keys, target),
      var made = areFound
        ? evaluate(mutation.restricted(to: keys), at: keys, in: target) : evaluate(mutation, at: keys, in: target)
    else { return nil }
    var locked = keys
    if made.writes.count < keys.count {
      // Only a request finds out whether a missing row has moved.
      if areFound || mutation.hasFoundKeys { return nil }
      // Such locks stand for what the statement has read.
      let keepsAll = context.isolation == .serializable || isIndex || mutation.updatesOnConflict
      if !keepsAll { locked = made.writes.map(\.documentKey) }
    }
    if mutation.recordsSteps {
      mutation.recordSteps(in: &made.writes, by: context.id.start.rawValue, statement: context.statement)
    }
    if let known, known.hasSpilled, !isIndex {
      guard (try? leader.settleFates(of: &made.writes, in: known)) != nil else { return nil }
    }
    return keep(made.result, locking: locked, strength, writing: made.writes, in: target)
  }

  // MARK: Before the call has any effect

  private func target(_ relation: TableID, _ version: UInt32) -> WriteTarget? {
    if case .success(let target) = leader.target(of: relation, version: version, in: context) { target } else { nil }
  }

  /// Nil unless the transaction can lock these keys now, and read their newest versions.
  private func reader(locking keys: [[UInt8]], _ locking: RowLocking, in target: WriteTarget) -> RowReader? {
    guard locking.keptKey == nil, locking.probe == nil, locking.order.isEmpty,
      passesPreparedWriters(of: keys), areFree(keys, locking.strength, isRead: true), areUnchanged(keys, target)
    else { return nil }
    let overlay = leader.overlay(over: keys, of: known)
    return RowReader(store: store, codec: target.codec, historyCutoff: .zero, overlay: overlay)
  }

  /// A lock on a key alone does not conflict with a prepared writer, whose commit the read has to see.
  private func passesPreparedWriters(of keys: [[UInt8]]) -> Bool {
    if context.readTime == nil, leader.tablet.ledger.staged.isEmpty { return true }
    return leader.readTimeAtOnce(context.readTime, of: .points(keys), for: context.id) != nil
  }

  private func evaluate(_ mutation: TableMutation, at keys: [[UInt8]], in target: WriteTarget) -> EvaluatedMutation? {
    let overlay = mutation.isBlind ? nil : leader.overlay(over: keys, of: known)
    return try? target.evaluate(mutation, reading: store, overlay: overlay, firstKey: keys.first)
  }

  /// The keys that a read names, or those of the rows that a brief search finds.
  private func keys(of read: TableRead, or source: TableRead?, in target: WriteTarget) -> [[UInt8]]? {
    if let source { return keys(foundBy: source, in: target) }
    if case .points(let keys) = read.selection { return read.selection.isWithin(target.bounds) ? keys : nil }
    let table = target.codec.table
    return keys(
      foundBy: table.read(table.keyPositions, of: read.selection, where: read.filter, limit: read.rowLimit), in: target)
  }

  /// - Parameter search: yields values of the primary key.
  private func keys(foundBy search: TableRead, in target: WriteTarget) -> [[UInt8]]? {
    let table = target.codec.table
    guard let time = leader.readTimeAtOnce(context.readTime, of: search.selection, for: context.id),
      let rows = leader.fewRows(of: search, at: time, in: context),
      let keys = try? rows.map({ try table.documentKey(keyValues: $0) }).sorted(by: KeyRange.isLess),
      KeySelection.points(keys).isWithin(target.bounds)
    else { return nil }
    return keys
  }

  /// Whether the transaction can have these locks now, and the store has the newest versions of their rows.
  private func areFree(_ keys: [[UInt8]], _ strength: RowLockStrength, isRead: Bool) -> Bool {
    // No owner has the number 0.
    let owner = known?.owner ?? 0
    guard keys.count <= leader.environment.settings.slicedKeysMax, !leader.tablet.hasGivenAway(.points(keys)),
      !leader.isBeingIngested(oneOf: keys),
      leader.unapplied.lastIndex(of: keys) == 0 || !Rule.briefWritesSeeHotRows.holds,
      known.flatMap({ leader.refusal(ofLocks: keys.count, isRead: isRead, for: $0) }) == nil,
      leader.locks.admits(LockTable.Wish(keys: keys, strength: strength), for: owner)
    else { return false }
    if leader.tablet.ledger.staged.isEmpty { return true }
    guard let adopted = try? leader.adoptLocksOfIntents(on: keys, for: owner) else { return false }
    leader.giveUp(adopted)
    return adopted.isEmpty && !leader.tablet.hasCommittedIntents(among: keys)
  }

  private func areUnchanged(_ keys: [[UInt8]], _ target: WriteTarget) -> Bool {
    guard let snapshot = context.readTime else { return true }
    return (try? leader.keys(keys, changedSince: snapshot, besides: known, target, store))?.isEmpty == true
  }

  // MARK: Its effect

  private func keep(
    _ result: MutationResult, locking keys: [[UInt8]], _ strength: RowLockStrength, writing documents: [DocumentWrite],
    in target: WriteTarget
  ) -> MutateAnswer {
    guard let transaction = known ?? leader.openTransaction(context) else {
      preconditionFailure("\(context.id) cannot be opened at the end of its call")
    }
    leader.tablet.ticksUnused = 0
    leader.keysOfLastCall = keys
    transaction.noteCall(context.statement, at: leader.now)
    let wish = LockTable.Wish(keys: keys, strength: strength)
    let undoneWith = transaction.hasSpilled ? nil : context.statement
    let isRange = documents.count == keys.count && keys.count >= leader.environment.settings.rangeLockKeysMin
    if !isRange || !leader.locks.acquireRange(wish, owner: transaction.owner, statement: undoneWith) {
      leader.locks.take(free: wish, owner: transaction.owner, statement: undoneWith)
    }
    transaction.note(locked: keys, written: documents)
    if !documents.isEmpty {
      let table = target.codec.table
      transaction.note(writing: table.id, version: table.version, in: table.storage, statement: context.statement)
      transaction.add(documents, statement: context.statement, tellsDeletes: leader.tellsDeletes)
      leader.spillIfLarge(transaction)
    }
    return MutateAnswer(
      result: result, epoch: transaction.epoch, pendingBytes: transaction.pendingBytes,
      locksRows: transaction.locksRows,
      contenderCount: leader.waitingForLocks.isEmpty ? 0 : leader.locks.waiterCount(on: keys))
  }
}

extension TableMutation {
  fileprivate var updatesOnConflict: Bool { if case .insert(_, .update) = mutation { true } else { false } }
}
