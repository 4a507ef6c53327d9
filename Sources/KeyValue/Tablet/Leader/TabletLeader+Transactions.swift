import Keys
import MVCC
import Mutants
import Raft
import Schema
import Storage
import Values

/// Statements of transactions: they lock and evaluate as other writes do, and leave what they write in memory.
extension TabletLeader {
  /// A statement's request. The transaction becomes known here with its first one.
  func beginInTransaction(_ request: MutateRequest, found: FoundRows?, token: RequestToken) {
    guard let context = request.transaction, !mustWaitForHeir(context) else {
      return turns.answer(token, .write(.notReady))
    }
    guard let transaction = openTransaction(context) else {
      probe("a transaction's request came to a leader that does not know it")
      return turns.answer(token, .write(.failed(.transactionLost)))
    }
    transaction.lastHeard = now
    guard transaction.isOpen, context.statement > transaction.refusedThrough else {
      return turns.answer(token, .write(.failed(.transactionLost)))
    }
    dropStatements(takenBackBefore: context, of: transaction)
    if let known = transaction.answer(to: request.id) {
      probe("retry of a transaction's statement answered from memory")
      return turns.answer(token, .write(.done(known)))
    }
    if let running = transaction.running[request.id] { return running.join(token) }
    // An old copy of a request that was answered, and whose answer nobody asks for again.
    guard request.id.sequence >= transaction.floor else { return turns.answer(token, .write(.outcomeUnknown)) }
    if let refusal = refusal(of: context, in: transaction) { return turns.answer(token, .write(refusal)) }
    transaction.floor = max(transaction.floor, request.floor)
    if tablet.refusesWrites { return turns.answer(token, .write(.failed(.diskFull))) }
    let timeout = context.lockTimeoutMilliseconds
    let operation = WriteOperation(
      request: request, owner: transaction.owner, transaction: transaction, lockRequest: drawNumber(),
      lockDeadline: timeout == 0 ? .max : now + min(timeout, UInt64(UInt32.max)) * 1_000_000, token: token)
    if let brief = operation.probeMilliseconds {
      operation.lockDeadline = min(operation.lockDeadline, now + UInt64(brief) * 1_000_000)
    }
    transaction.running[request.id] = operation
    transaction.newestStatement = max(transaction.newestStatement, context.statement)
    lock(operation, found: found)
  }

  /// Comes before a statement looks at the transaction's writes. Statements that overlap know nothing of each other's fate, so what is
  /// dropped came before all of them.
  func dropStatements(takenBackBefore context: TransactionContext, of transaction: OpenTransaction) {
    guard transaction.isOpen, context.statement > transaction.refusedThrough,
      context.oldestRunning > transaction.newestStatement
    else { return }
    if context.lastKept >= transaction.newestStatement, transaction.running.isEmpty {
      transaction.refusedThrough = max(transaction.refusedThrough, context.oldestRunning - 1)
      return
    }
    keep(through: context.lastKept, of: transaction, refusingThrough: context.oldestRunning - 1)
  }

  func openTransaction(_ context: TransactionContext) -> OpenTransaction? {
    if let known = transactions[context.id] {
      return context.epoch.map { $0 == known.epoch } ?? true ? known : nil
    }
    return mayOpen(context) ? open(context.id, epoch: drawEpoch(), state: .open) : nil
  }

  /// Whether a transaction that this leader does not know may begin here.
  func mayOpen(_ context: TransactionContext) -> Bool {
    // What a late copy of a request spilled would count as committed beside its transaction's decision.
    context.epoch == nil && tablet.ledger.staged[context.id] == nil && tablet.ledger.decisions[context.id] == nil
      && spilling[context.id] == nil
  }

  private func open(_ id: TransactionID, epoch: UInt64, state: OpenTransaction.State) -> OpenTransaction {
    let transaction = OpenTransaction(id: id, owner: drawNumber(), epoch: epoch, state: state, now: now)
    add(transaction)
    return transaction
  }

  func add(_ transaction: OpenTransaction) {
    transactions[transaction.id] = transaction
    transactionOwners[transaction.owner] = transaction.id
  }

  /// Never the same for two leaders of the tablet, nor twice for one; never 0.
  private func drawEpoch() -> UInt64 { tablet.raft.term.raw << 32 | (drawNumber() & 0xffff_ffff) }

  /// A statement was evaluated: what it writes waits for the commit.
  func keep(_ operation: WriteOperation, in transaction: OpenTransaction, _ evaluation: Evaluation) {
    guard put(operation, into: transaction, evaluation) else { return }
    if mustWaitForSpill(transaction) {
      probe("a statement waits until its transaction has spilled")
      return transaction.heldBack.append(operation)
    }
    answerKept(operation, in: transaction)
  }

  func answerKept(_ operation: WriteOperation, in transaction: OpenTransaction) {
    operation.contenderCount += locks.waiterCount(on: operation.keys)
    completeInOrder(operation, operation.answer)
  }

  /// Adds what the operation has written to its transaction's; false, and the operation has failed, if that is too much.
  func put(_ operation: WriteOperation, into transaction: OpenTransaction, _ evaluation: Evaluation) -> Bool {
    guard id != .catalog || transaction.overlay.byteCount < environment.settings.transactionBytesMax else {
      complete(
        operation,
        .failed(
          SQLError(
            .programLimitExceeded, "transaction writes too much",
            detail: "It may write \(environment.settings.transactionBytesMax >> 20) MiB to the catalog.",
            hint: "Write in several transactions.")))
      return false
    }
    guard admitsInMemory(operation, of: transaction) else {
      complete(operation, .failed(.tooMuchBesideEarlyRows))
      return false
    }
    if transaction.hasSpilled, !isOfIndex(operation) {
      do { try settleFates(of: &operation.documents, in: transaction) } catch {
        complete(operation, tablet.answer(for: .storage(error)))
        return false
      }
    }
    let statement = operation.request.transaction?.statement ?? 0
    let untouched = operation.untouchedKeys
    var locked = operation.evaluatedKeys
    if !untouched.isEmpty, !transaction.hasSpilled, operation.onlyWaits || !isOfIndex(operation) {
      run(locks.release(transaction.owner, untouched, takenBy: statement))
      locked.removeAll { untouched.contains($0) }
    }
    if case .lock(_, let locking) = operation.request.payload, let key = locking.keptKey {
      // That still excludes all other sessions, and lets the holder of an exclusive advisory lock add a shared one.
      run(locks.weaken(key, to: .noKeyUpdate, of: transaction.owner))
    }
    // A hand-over logs this list, and the keys of a probe may be values that no replica here is allowed to store.
    if case .lock(_, let locking) = operation.request.payload, locking.probe != nil { locked = [] }
    transaction.note(locked: locked, written: operation.documents)
    if let table = operation.request.table, let storage = operation.storage {
      evaluation.keep(operation.documents, of: table.id, version: table.version, in: storage)
    } else {
      transaction.add(operation.documents, statement: statement, tellsDeletes: tellsDeletes)
    }
    transaction.changeCount += 1
    operation.documents = []
    spillIfLarge(transaction)
    return true
  }

  /// Has new rows of one table say what became of those that the transaction has spilled at their keys.
  func settleFates(of documents: inout [DocumentWrite], in transaction: OpenTransaction) throws(StorageError) {
    guard let spilled = spilledWrites(of: transaction), let store = tablet.store,
      transaction.mayChangeFates(of: documents)
    else { return }
    try spilled.beReplaced(by: &documents, tellsDeletes: tellsDeletes, reading: store)
  }

  /// Whether a row may say that it follows a deleted one. No request follows the catalog's rows.
  var tellsDeletes: Bool { id != .catalog }

  /// What a reading transaction has written here.
  /// - Returns: nil if this leader does not know it (any more).
  func overlay(of reference: TransactionReference, scanning selection: KeySelection, through mark: SavepointMark? = nil)
    -> OverlayView?
  {
    guard let transaction = transactions[reference.id], transaction.epoch == reference.epoch, transaction.isOpen
    else { return nil }
    transaction.lastHeard = now
    return view(of: transaction, scanning: selection, through: mark)
  }

  // MARK: The end of it

  /// Lets go of what a transaction has here, locks and memory; those who waited for it go on.
  func letGo(of id: TransactionID) {
    unresolvedSince[id] = nil
    guard let transaction = transactions.removeValue(forKey: id) else { return }
    transactionOwners[transaction.owner] = nil
    if handOver != nil { turns.mark(tablet) }
    if !transaction.running.isEmpty {
      for (_, operation) in transaction.running.sorted(by: { $0.key < $1.key }) {
        endWait(operation.lockRequest)
        answer(operation, .failed(.transactionLost))
      }
      transaction.running = [:]
    }
    transaction.heldBack = []
    run(locks.release(transaction.owner))
  }

  /// Takes back what statements after `statement` wrote, also those that have not come yet.
  func rollBack(_ transaction: OpenTransaction, to statement: UInt32, through: UInt32) {
    // A cancel's request to go back, or a copy of one that was answered, may come when the transaction has gone back and
    // on since. What it meant is gone, and later statements must not go with it.
    guard transaction.newestStatement <= through else { return probe("a request to go back came too late") }
    keep(through: statement, of: transaction, refusingThrough: through)
  }

  /// Of the statements up to `last`, only those up to `statement` count with the gateway. The others were taken back, maybe
  /// before their request came here: a tablet that does not know a transaction cannot take anything back.
  func keep(through statement: UInt32, of transaction: OpenTransaction, refusingThrough last: UInt32) {
    transaction.rollBack(to: statement, through: last)
    transaction.changeCount += 1
    transaction.refusedThrough = max(transaction.refusedThrough, last)
    if !transaction.running.isEmpty {
      let late = transaction.running.filter { ($0.value.request.transaction?.statement ?? 0) > statement }
      for (_, operation) in late.sorted(by: { $0.key < $1.key }) { complete(operation, .failed(.transactionLost)) }
    }
    giveBackLocks(of: transaction, takenAfter: statement)
  }

  /// Others may have the rows that only statements have locked which were taken back.
  ///
  /// A transaction that has spilled keeps all of its locks: the intents stand for them, also those of statements that were
  /// taken back (`adoptLocksOfIntents`).
  private func giveBackLocks(of transaction: OpenTransaction, takenAfter statement: UInt32) {
    guard !transaction.hasSpilled, locks.hasTaken(transaction.owner, after: statement),
      Rule.savepointsReleaseLocks.holds
    else { return }
    let keys = transaction.locksRows ? locks.keys(of: transaction.owner, takenAfter: statement) : []
    let granted = locks.release(transaction.owner, takenAfter: statement)
    transaction.forgetLocks(on: keys.filter { locks.strength(of: transaction.owner, on: $0) == nil })
    probe("a transaction that goes back gives locks back")
    run(granted)
  }

  /// Locks again, as a new leader, what the ledger says: what was prepared is locked until it is resolved.
  func adoptStaged() {
    hasAdoptedStaged = true
    let adopted = tablet.ledger.staged.sorted { $0.key < $1.key }.filter { transactions[$0.key] == nil }.map {
      id, staged in
      probe("a new leader adopts a staged transaction")
      return (open(id, epoch: 0, state: .prepared), staged)
    }
    // One that is not prepared can never commit, and the leader before may have given its rows to others.
    let prepared = adopted.filter { $0.1.prepareTime != nil }
    // One that has spilled gives up awaited locks while it is resolved, and the ledger still lists them. Later holders keep those.
    let spilled = prepared.filter { $0.1.spill != nil }.sorted { $0.1.prepareTime ?? .zero > $1.1.prepareTime ?? .zero }
    let written = spilled.isEmpty ? [] : Set(prepared.flatMap { $0.1.documents.map(\.documentKey) })
    for (transaction, staged) in prepared.filter({ $0.1.spill == nil }) + spilled {
      for strength in RowLockStrength.allCases {
        var keys = staged.locks.filter { $0.strength == strength }.map(\.key).sorted(by: KeyRange.isLess)
        if staged.spill != nil {
          if strength.conflicts(with: .noKeyUpdate) { keys.removeAll(where: written.contains) }
          keys = locks.free(LockRequest(keys: keys, strength: strength), for: transaction.owner)
        }
        adopt(keys, strength, for: transaction)
      }
    }
    // The ledger does not say how strongly a written row was locked. Where somebody else has locked it too, for its key alone,
    // that was not changed; elsewhere the strongest lock does.
    for (transaction, staged) in prepared {
      let keys = staged.documents.map(\.documentKey)
      let free = locks.free(LockRequest(keys: keys, strength: .update), for: transaction.owner)
      adopt(free, .update, for: transaction)
      if free.count < keys.count {
        probe("a new leader adopts a row beside a lock on its key")
        let adopted = Set(free)
        adopt(keys.filter { !adopted.contains($0) }, .noKeyUpdate, for: transaction)
      }
    }
  }

  private func adopt(_ keys: [[UInt8]], _ strength: RowLockStrength, for transaction: OpenTransaction) {
    if keys.isEmpty { return }
    let isGranted = locks.acquire(
      LockRequest(keys: keys, strength: strength), request: drawNumber(), owner: transaction.owner,
      holdsWhileWaiting: true)
    precondition(isGranted, "\(transaction.id) and another transaction have staged the same row of \(id)")
  }

  // MARK: Who is in the way

  func lockNotAvailable(_ held: (key: [UInt8], owners: [LockTable.Owner])) -> SQLError {
    let name = tablet.name(ofRelationWith: held.key)
    var error = SQLError(.lockNotAvailable, "could not obtain lock on row in relation \"\(name)\"")
    error.detail = holderDetail(held)
    error.table = name
    return error
  }

  func blockerDetail(of operation: WriteOperation) -> String? {
    locks.blockers(of: operation.lockRequest).flatMap { holderDetail($0) }
  }

  private func holderDetail(_ held: (key: [UInt8], owners: [LockTable.Owner])) -> String? {
    let catalog = environment.catalog.current
    guard let table = catalog.relation(of: held.key), let values = try? table.keyValues(of: held.key) else {
      return nil
    }
    let names = table.primaryKey.columns.map { table.columns[$0.column].name }.joined(separator: ", ")
    let texts = zip(values, table.primaryKey.columns).map { value, column in
      value.isNull
        ? "null" : TextFormat.text(value, as: table.columns[column.column].type, settings: catalog.labeling())
    }
    let holders = held.owners.compactMap { transactionOwners[$0] }.map { "transaction \($0)" }
    let who = holders.isEmpty ? "another statement" : holders.joined(separator: ", ")
    return "The row with key (\(names))=(\(texts.joined(separator: ", "))) is locked by \(who)."
  }

  /// Transactions that wait here for others, for the search for deadlocks.
  func waitReports() -> [WaitReport] {
    if waitingForLocks.isEmpty { return [] }
    return waitingForLocks.sorted { $0.key < $1.key }.compactMap { request, operation in
      // A write that must not wait has the shortest time-out, and the next tick ends it. It is part of no deadlock.
      if operation.request.transaction?.lockTimeoutMilliseconds == 1 { return nil }
      if operation.probeMilliseconds != nil { return nil }
      guard let waiting = operation.transaction, let blockers = locks.blockers(of: request) else { return nil }
      func others(_ owners: [LockTable.Owner]) -> [TransactionID] {
        Set(owners.compactMap { transactionOwners[$0] }).subtracting([waiting.id]).sorted()
      }
      let shown = others(blockers.owners)
      if shown.isEmpty { return nil }
      // A statement may wait for several rows here, and each of its reports replaces the one before.
      let statement = operation.request.transaction?.statement ?? 0
      let requests = waiting.running.values.filter { $0.request.transaction?.statement == statement }.map(\.lockRequest)
      return WaitReport(
        waiting: waiting.id, statement: statement, blockers: shown,
        holders: others(requests.flatMap { locks.holders(blocking: $0) }), tablet: id,
        table: operation.request.table?.id ?? TableID(0))
    }
  }
}
