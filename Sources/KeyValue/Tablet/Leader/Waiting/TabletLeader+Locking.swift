import Keys
import MVCC
import Operations
import Raft
import Runtime
import Schema
import Storage
import Values

/// A request asks for the locks of its rows, and waits for those that others hold.
extension TabletLeader {
  /// Locks the rows that the operation looks at; then it is evaluated.
  func lock(_ operation: WriteOperation, found: FoundRows?) {
    if let whole = operation.request.whole, !admits(whole) { return decline(operation) }
    var wanted: LockRequest
    switch wantedLocks(of: operation, found: found?.keys) {
    case .failure(let refused): return complete(operation, refused.answer)
    case .success(let found): wanted = found
    }
    guard let evaluation = Evaluation(of: operation, at: self) else { return complete(operation, .notReady) }
    do {
      // Also where its search began before a split: all copies of a request get the same answer.
      try evaluation.admit(wanted.keys, foundIn: operation.request.searchedSelection, isRead: operation.isLockingRead)
    } catch { return complete(operation, answer(to: error)) }
    if operation.request.whole != nil, !fitsOneTurn(operation, rowCount: wanted.keys.count) {
      return decline(operation)
    }
    operation.rest = found?.rest
    operation.foundAt = found?.time ?? operation.request.transaction?.readTime
    locks.dissolveRanges(meeting: wanted)
    let adopted: [AdoptedLock]
    do { adopted = try adoptLocksOfIntents(on: wanted.keys, for: operation.owner) } catch {
      return complete(operation, tablet.answer(for: .storage(error)))
    }
    defer { giveUp(adopted) }
    if let refusal = refusal(ofInsert: operation, before: wanted) { return completeInOrder(operation, refusal) }
    var policy = operation.request.payload.proxyLocks?.locking.policy ?? .wait
    if case .lock(let read, let locking) = operation.request.payload {
      policy = locking.policy
      // Only a session that holds an advisory lock asks for it in these strengths, so the waiting requests wait for that session.
      wanted.passesWaiters =
        locking.keptKey != nil && (locking.strength == .keyShare || locking.strength == .noKeyUpdate && policy.waits)
      // Such a lock does not wait for the writer of a row, and the evaluation reads no intents.
      if locking.strength == .keyShare, tablet.hasCommittedIntents(among: wanted.keys) {
        probe("a lock on a key waits until a committed row is resolved")
        return complete(operation, .notReady)
      }
      if !locking.order.isEmpty {
        guard let keys = firstFreeRows(of: wanted.keys, read, locking, for: operation) else {
          return complete(operation, .notReady)
        }
        wanted.keys = keys
      }
    }
    if !policy.waits {
      handOn(wantedBy: wanted, for: operation.owner)
      if mustAwaitDecision(wanted, for: operation.owner) { return complete(operation, .notReady) }
    }
    switch policy {
    case .wait, .waitOnly:
      if mustAwaitSnapshot(of: operation, wanted) { return complete(operation, .notReady) }
      if operation.hasFoundKeys || meansRows(operation) { leaveOut(unmatchedOf: operation, from: &wanted) }
    case .noWait:
      if let held = locks.holders(against: wanted, for: operation.owner) {
        return complete(operation, .failed(lockNotAvailable(held)))
      }
    case .skipLocked:
      wanted.keys = locks.free(wanted, for: operation.owner)
      if case .lock(let read, _) = operation.request.payload, let limit = read.rowLimit {
        wanted.keys = Array(wanted.keys.prefix(limit))
      }
    }
    operation.keys = wanted.keys
    if operation.onlyWaits { wanted.keys.removeAll { !isWritten($0, against: wanted.strength, for: operation.owner) } }
    let mayBeRange = operation.request.whole == nil && !operation.isLockingRead && !operation.onlyWaits
    if evaluation.take(wanted, orQueue: operation.lockRequest, mayBeRange: mayBeRange) { return evaluate(operation) }
    wait(operation, for: wanted)
  }

  private func answer(to obstacle: Obstacle) -> TabletAnswer<MutateAnswer> {
    switch obstacle {
    case .otherTablet: tablet.answerToGivenAway()
    case .limit(let error): .failed(error)
    case .lock, .newerRow, .bulkWrite, .schema, .needsRequest: .notReady
    }
  }

  private func wait(_ operation: WriteOperation, for wanted: LockRequest) {
    operation.waitBegan = now
    if operation.namesRows, meetsOpenTransaction(wanted, for: operation.owner) { operation.hasWaitedForOpen = true }
    // A prepared transaction may have committed before the request came, at a time that this clock has not reached.
    if operation.followsRows, operation.foundAt == nil, !meetsDecided(wanted, for: operation.owner) {
      operation.waitsSince = environment.clock.now()
    }
    probe("write waits for a row lock")
    operation.contenderCount = 1
    waitingForLocks[operation.lockRequest] = operation
    turns.spans.beginLockWait(
      of: operation,
      holder: locks.blockers(of: operation.lockRequest)?.owners.compactMap { transactionOwners[$0] }.first)
    if waitsForPostponed(operation) { proposePostponed() }
    handOn(to: operation)
  }

  private func wantedLocks(of operation: WriteOperation, found: [[UInt8]]?) -> Result<LockRequest, Refused> {
    do throws(MVCCError) {
      switch operation.request.payload {
      case .documents(let documents):
        let keys = documents.map(\.documentKey).sorted { KeyRange.isLess($0, $1) }
        return .success(LockRequest(keys: keys, strength: .update))
      case .rows(let mutation):
        let strength = mutation.lockStrength
        if let found { return .success(LockRequest(keys: found, strength: strength)) }
        switch target(of: mutation.table, version: mutation.schemaVersion, in: operation.request.transaction) {
        case .failure(let refused): return .failure(refused)
        case .success(let target):
          guard case .keys(let keys) = try target.lockScope(of: mutation) else {
            return .failure(Refused(answer: .notReady))
          }
          return .success(LockRequest(keys: keys, strength: strength))
        }
      case .hold(let held):
        if let refusal = refusal(ofProxyLocks: operation) { return .failure(Refused(answer: refusal)) }
        return .success(LockRequest(keys: held.keys, strength: held.locking.strength))
      // The host takes them apart.
      case .entries: return .failure(Refused(answer: .notReady))
      case .run: return .failure(Refused(answer: .notReady))
      case .lock(_, let locking):
        guard let found else { return .failure(Refused(answer: .notReady)) }
        return .success(LockRequest(keys: found, strength: locking.strength))
      }
    } catch {
      return .failure(Refused(answer: tablet.answer(for: error)))
    }
  }

  /// Proxy locks count only in the tablet that has the rows which they are for, under the table's newest version.
  private func refusal(ofProxyLocks operation: WriteOperation) -> TabletAnswer<MutateAnswer>? {
    guard let held = operation.request.payload.proxyLocks, let context = operation.request.transaction else {
      return nil
    }
    let rows = KeySelection.ranges(held.proxyRanges)
    switch target(of: held.table, version: held.schemaVersion, in: context) {
    case .failure(let refused): return refused.answer
    case .success(let target):
      if tablet.hasGivenAway(rows) { return tablet.answerToGivenAway() }
      guard rows.isWithin(target.bounds) else { return .moved }
      // The fence of a later version ends the transaction.
      operation.transaction?.note(
        writing: held.table, version: held.schemaVersion, in: target.codec.table.storage, statement: context.statement)
      return nil
    }
  }

  /// Evaluates the requests that have got their locks.
  func run(_ granted: [LockTable.RequestNumber]) {
    for request in granted {
      if let next = endWait(request) { evaluate(next) }
    }
  }

  /// - Returns: the operation, if it was waiting.
  @discardableResult
  func endWait(_ request: LockTable.RequestNumber) -> WriteOperation? {
    guard let operation = waitingForLocks.removeValue(forKey: request) else { return nil }
    environment.counters.waitedForLock(nanoseconds: now &- operation.waitBegan)
    turns.spans.endLockWait(of: operation)
    return operation
  }

  func expireWaiters(now: UInt64) {
    if !fencedSince.isEmpty { liftAbandonedFences() }
    if waitingForLocks.contains(where: { $0.value.lockDeadline < now }) {
      let late = waitingForLocks.filter { $0.value.lockDeadline < now }
      for (_, operation) in late.sorted(by: { $0.key < $1.key }) where waitingForLocks[operation.lockRequest] != nil {
        var error = SQLError(.lockNotAvailable, "canceling statement due to lock timeout")
        error.detail = blockerDetail(of: operation) ?? "The rows have been locked by other statements for too long."
        complete(operation, .failed(error))
      }
    }
    if readWaiters.contains(where: { $0.deadline < now }) {
      let expired = readWaiters.filter { $0.deadline < now }
      readWaiters.removeAll { $0.deadline < now }
      for read in expired { turns.answer(read.token, .readTime(.notReady)) }
    }
  }
}

extension TableMutation {
  /// How strongly it locks its rows. A row that keeps its key may stay referenced.
  var lockStrength: RowLockStrength {
    switch mutation {
    case .update, .insert(_, .update): .noKeyUpdate
    case .insert: isBlind ? .noKeyUpdate : .update
    case .delete: .update
    }
  }
}
