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
/// no answer for it. Wherever a request would wait or fail, the call is blocked and has done nothing.
package struct HeldTablet {
  private let evaluation: Evaluation
  private let context: TransactionContext

  /// Nil where the replica cannot serve the transaction now.
  package init?(_ replica: TabletReplica, for context: TransactionContext) {
    precondition(context.oldestRunning == context.statement, "a call of \(context.id) overlaps with a request")
    guard replica.refusal(Void.self) == nil, let leader = replica.leader, let store = replica.store,
      replica.id != .catalog, !replica.refusesWrites, !leader.mustWaitForHeir(context)
    else { return nil }
    let known = leader.transactions[context.id]
    self.context = context
    evaluation = Evaluation(
      leader: leader, store: store, context: context, transaction: known, owner: known?.owner ?? 0)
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

  private var leader: TabletLeader { evaluation.leader }

  /// Locks the keys that have a row.
  /// - Parameter rows: gets these rows. The answer has none.
  package func lock(_ lock: KeyLock, into rows: inout [LockedRow]) -> CallOutcome {
    CallOutcome { () throws(Obstacle) in
      let target = try evaluation.target(lock.relation.id, version: lock.schemaVersion)
      guard KeySelection.points(lock.keys).isWithin(target.bounds) else { throw .otherTablet }
      let reader = try reader(locking: lock.keys, lock.locking, in: target)
      var byteCount = 0
      do throws(MVCCError) {
        for key in lock.keys where byteCount <= target.limits.memoryMax {
          guard let row = try reader.get(key, at: .max, columns: lock.wantsRows ? nil : []) else { continue }
          byteCount += row.sizeEstimate
          var version = RowVersion.seen
          if let mark = lock.locking.tellsVersionsSince, try reader.hasOwnWrite(of: key, after: mark.sequence) {
            version = .own
          }
          rows.append(LockedRow(lock.wantsRows ? row : [], at: key, version: version))
        }
      } catch { throw .needsRequest }
      guard byteCount <= target.limits.memoryMax else { throw .needsRequest }
      let keys = lock.locking.policy == .waitOnly ? [] : rows.count == lock.keys.count ? lock.keys : rows.map(\.key)
      return keep(.none, locking: keys, lock.locking.strength, writing: [], in: target)
    }
  }

  /// Locks and returns the rows of a read.
  /// - Parameter source: yields the primary keys that take the place of the read's selection.
  package func lock(_ read: TableRead, _ locking: RowLocking, keysFrom source: TableRead?) -> CallOutcome {
    CallOutcome { () throws(Obstacle) in
      guard read.isCheap else { throw .needsRequest }
      let target = try evaluation.target(read.table, version: read.schemaVersion)
      var keys = try keys(of: read, or: source, in: target)
      let reader = try reader(locking: keys, locking, in: target)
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
      } catch { throw .needsRequest }
      if result.affectedCount == 0 || locking.policy == .waitOnly { keys = [] }
      guard keys.isEmpty || result.affectedCount == keys.count else { throw .needsRequest }
      return keep(result, locking: keys, locking.strength, writing: [], in: target)
    }
  }

  /// - Parameter source: yields the primary keys that take the place of the mutation's selection.
  package func write(_ mutation: TableMutation, keysFrom source: TableRead?) -> CallOutcome {
    CallOutcome { () throws(Obstacle) in
      let target = try evaluation.target(mutation.table, version: mutation.schemaVersion)
      guard !mutation.hasEarlyRows, target.isCheap(mutation) else { throw .needsRequest }
      let (keys, areFound) = try keys(of: mutation, or: source, in: target)
      let isIndex = target.codec.table.isIndex
      try requireFree(keys, mutation.lockStrength, isRead: false)
      // The row of an entry was compared with the snapshot. A build may have written the entry itself later.
      if !(mutation.isBlind && isIndex) { try evaluation.requireUnchanged(keys, target) }
      var made =
        try areFound
        ? evaluate(mutation.restricted(to: keys), at: keys, in: target) : evaluate(mutation, at: keys, in: target)
      var locked = keys
      if made.writes.count < keys.count {
        // Only a request finds out whether a missing row has moved.
        if areFound || mutation.hasFoundKeys { throw .needsRequest }
        // Such locks stand for what the statement has read.
        let keepsAll = context.isolation == .serializable || isIndex || mutation.updatesOnConflict
        if !keepsAll { locked = made.writes.map(\.documentKey) }
      }
      if mutation.recordsSteps {
        mutation.recordSteps(in: &made.writes, by: context.id.start.rawValue, statement: context.statement)
      }
      if let known = evaluation.transaction, known.hasSpilled, !isIndex {
        guard (try? leader.settleFates(of: &made.writes, in: known)) != nil else { throw .needsRequest }
      }
      return keep(made.result, locking: locked, mutation.lockStrength, writing: made.writes, in: target)
    }
  }

  // MARK: Before the call has any effect

  /// The transaction has to be able to lock these keys now, and to read their newest versions.
  private func reader(locking keys: [[UInt8]], _ locking: RowLocking, in target: WriteTarget) throws(Obstacle)
    -> RowReader
  {
    guard locking.keptKey == nil, locking.probe == nil, locking.order.isEmpty else { throw .needsRequest }
    // A lock on a key alone does not conflict with a prepared writer, whose commit the read has to see.
    if context.readTime != nil || !leader.tablet.ledger.staged.isEmpty { _ = try readTime(of: .points(keys)) }
    try requireFree(keys, locking.strength, isRead: true)
    try evaluation.requireUnchanged(keys, target)
    return evaluation.reader(of: keys, target.codec)
  }

  private func readTime(of selection: KeySelection) throws(Obstacle) -> HybridTime {
    guard let time = leader.readTimeAtOnce(context.readTime, of: selection, for: context.id) else { throw .lock }
    return time
  }

  private func evaluate(_ mutation: TableMutation, at keys: [[UInt8]], in target: WriteTarget) throws(Obstacle)
    -> EvaluatedMutation
  {
    let overlay = mutation.isBlind ? nil : leader.overlay(over: keys, of: evaluation.transaction)
    do {
      return try target.evaluate(mutation, reading: evaluation.store, overlay: overlay, firstKey: keys.first)
    } catch { throw .needsRequest }
  }

  /// The keys that a mutation names, or those of the rows that a brief search finds.
  private func keys(of mutation: TableMutation, or source: TableRead?, in target: WriteTarget) throws(Obstacle)
    -> (keys: [[UInt8]], areFound: Bool)
  {
    guard let scope = try? target.lockScope(of: mutation) else { throw .needsRequest }
    if let source { return (try keys(foundBy: source, in: target), true) }
    switch scope {
    case .keys(let named): return (named, false)
    case .ranges(let ranges):
      let table = target.codec.table
      let search = table.read(table.keyPositions, of: .ranges(ranges), where: mutation.filter)
      return (try keys(foundBy: search, in: target), true)
    }
  }

  /// The same for a read.
  private func keys(of read: TableRead, or source: TableRead?, in target: WriteTarget) throws(Obstacle) -> [[UInt8]] {
    if let source { return try keys(foundBy: source, in: target) }
    if case .points(let keys) = read.selection {
      guard read.selection.isWithin(target.bounds) else { throw .otherTablet }
      return keys
    }
    let table = target.codec.table
    return try keys(
      foundBy: table.read(table.keyPositions, of: read.selection, where: read.filter, limit: read.rowLimit), in: target)
  }

  /// - Parameter search: yields values of the primary key.
  private func keys(foundBy search: TableRead, in target: WriteTarget) throws(Obstacle) -> [[UInt8]] {
    let table = target.codec.table
    let rows = try evaluation.fewRows(of: search, at: try readTime(of: search.selection))
    guard let keys = try? rows.map({ try table.documentKey(keyValues: $0) }).sorted(by: KeyRange.isLess) else {
      throw .needsRequest
    }
    guard KeySelection.points(keys).isWithin(target.bounds) else { throw .otherTablet }
    return keys
  }

  /// A call's answer cannot wait for the log, so the store has to have the newest versions of its rows.
  private func requireFree(_ keys: [[UInt8]], _ strength: RowLockStrength, isRead: Bool) throws(Obstacle) {
    guard keys.count <= leader.environment.settings.slicedKeysMax else { throw .needsRequest }
    try evaluation.admit(keys, isRead: isRead)
    guard leader.unapplied.lastIndex(of: keys) == 0 || !Rule.briefWritesSeeHotRows.holds,
      evaluation.areFree(LockRequest(keys: keys, strength: strength))
    else { throw .lock }
  }

  // MARK: Its effect

  private func keep(
    _ result: MutationResult, locking keys: [[UInt8]], _ strength: RowLockStrength, writing documents: [DocumentWrite],
    in target: WriteTarget
  ) -> MutateAnswer {
    guard let transaction = evaluation.transaction ?? leader.openTransaction(context) else {
      preconditionFailure("\(context.id) cannot be opened at the end of its call")
    }
    var own = evaluation
    own.transaction = transaction
    own.owner = transaction.owner
    leader.tablet.ticksUnused = 0
    leader.keysOfLastCall = keys
    transaction.noteCall(context.statement, at: leader.now)
    own.take(free: LockRequest(keys: keys, strength: strength), mayBeRange: documents.count == keys.count)
    transaction.note(locked: keys, written: documents)
    if !documents.isEmpty {
      let table = target.codec.table
      own.keep(documents, of: table.id, version: table.version, in: table.storage)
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
