import CatalogChanges
import Coding
import Keys
import Logging
import MVCC
import Mutants
import Operations
import Raft
import Runtime
import Schema
import Storage
import Values

extension TabletLeader {
  func begin(_ request: MutateRequest, found: FoundRows?, token: RequestToken) {
    if request.transaction != nil { return beginInTransaction(request, found: found, token: token) }
    switch lookUp(request.id) {
    case .done(let result):
      probe("retry answered from the retry table")
      return turns.answer(token, .write(storedAnswer(result)))
    case .forgotten:
      probe("retry below the floor")
      return turns.answer(token, .write(.outcomeUnknown))
    case .refused:
      probe("a request came when it was settled")
      return turns.answer(token, .write(.failed(.withdrawn)))
    case .new: break
    }
    if let running = operations[request.id] {
      probe("retry joined the running write")
      return running.join(token)
    }
    if tablet.refusesWrites {
      probe("write refused on a full disk")
      return turns.answer(token, .write(.failed(.diskFull)))
    }
    guard operations.count < environment.settings.operationsMax, splitting == nil, handOver == nil else {
      return turns.answer(token, .write(.notReady))
    }
    // Documents that are no rows are locked only while they go through the log.
    let operation = WriteOperation(
      request: request, owner: drawNumber(), transaction: nil, lockRequest: drawNumber(),
      lockDeadline: request.table == nil ? .max : now + environment.settings.lockWaitNanoseconds, token: token)
    operations[request.id] = operation
    if case .run(let ingestion) = request.payload { return ingest(ingestion, for: operation) }
    lock(operation, found: found)
  }

  func drawNumber() -> UInt64 {
    defer { nextNumber += 1 }
    return nextNumber
  }

  private static let fewLocks = 1_000

  /// Locks the rows that the operation looks at; then it is evaluated.
  func lock(_ operation: WriteOperation, found: FoundRows?) {
    if let whole = operation.request.whole, !admits(whole) { return decline(operation) }
    var wish: LockTable.Wish
    switch wishedLocks(of: operation, found: found?.keys) {
    case .failure(let refused): return complete(operation, refused.answer)
    case .success(let found): wish = found
    }
    // Also where its search began before the split: all copies of a request get the same answer.
    let selection = operation.request.searchedSelection ?? .points(wish.keys)
    if tablet.hasGivenAway(selection) { return complete(operation, tablet.answerToGivenAway()) }
    if isBeingIngested(oneOf: wish.keys) { return complete(operation, .notReady) }
    if operation.request.whole != nil, !fitsOneTurn(operation, rowCount: wish.keys.count) { return decline(operation) }
    operation.rest = found?.rest
    operation.foundAt = found?.time ?? operation.request.transaction?.readTime
    if let transaction = operation.transaction,
      let error = refusal(ofLocks: wish.keys.count, isRead: operation.isLockingRead, for: transaction)
    {
      return complete(operation, .failed(error))
    }
    locks.dissolveRanges(meeting: wish)
    let adopted: [AdoptedLock]
    do { adopted = try adoptLocksOfIntents(on: wish.keys, for: operation.owner) } catch {
      return complete(operation, tablet.answer(for: .storage(error)))
    }
    defer { giveUp(adopted) }
    if let refusal = refusal(ofInsert: operation, before: wish) { return completeInOrder(operation, refusal) }
    var policy = operation.request.payload.proxyLocks?.locking.policy ?? .wait
    if case .lock(let read, let locking) = operation.request.payload {
      policy = locking.policy
      // Only a session that holds an advisory lock asks for it in these strengths, so the waiting requests wait for that session.
      wish.passesWaiters =
        locking.keptKey != nil && (locking.strength == .keyShare || locking.strength == .noKeyUpdate && policy.waits)
      // Such a lock does not wait for the writer of a row, and the evaluation reads no intents.
      if locking.strength == .keyShare, tablet.hasCommittedIntents(among: wish.keys) {
        probe("a lock on a key waits until a committed row is resolved")
        return complete(operation, .notReady)
      }
      if !locking.order.isEmpty {
        guard let keys = firstFreeRows(of: wish.keys, read, locking, for: operation) else {
          return complete(operation, .notReady)
        }
        wish.keys = keys
      }
    }
    if !policy.waits {
      handOn(wishedBy: wish, for: operation.owner)
      if mustAwaitDecision(wish, for: operation.owner) { return complete(operation, .notReady) }
    }
    switch policy {
    case .wait, .waitOnly:
      if mustAwaitSnapshot(of: operation, wish) { return complete(operation, .notReady) }
      if operation.hasFoundKeys || meansRows(operation) { leaveOut(unmatchedOf: operation, from: &wish) }
    case .noWait:
      if let held = locks.holders(against: wish, for: operation.owner) {
        return complete(operation, .failed(lockNotAvailable(held)))
      }
    case .skipLocked:
      wish.keys = locks.free(wish, for: operation.owner)
      if case .lock(let read, _) = operation.request.payload, let limit = read.rowLimit {
        wish.keys = Array(wish.keys.prefix(limit))
      }
    }
    operation.keys = wish.keys
    if operation.onlyWaits { wish.keys.removeAll { !isWritten($0, against: wish.strength, for: operation.owner) } }
    let statement = operation.transaction?.hasSpilled == false ? operation.request.transaction?.statement : nil
    if wish.keys.count >= environment.settings.rangeLockKeysMin, operation.request.whole == nil,
      !operation.isLockingRead, !operation.onlyWaits,
      locks.acquireRange(wish, owner: operation.owner, statement: statement)
    {
      probe("many rows have one lock")
      return evaluate(operation)
    }
    let isGranted = locks.acquire(
      wish, request: operation.lockRequest, owner: operation.owner, holdsWhileWaiting: operation.transaction != nil,
      statement: statement)
    if isGranted { return evaluate(operation) }
    operation.waitBegan = now
    if operation.namesRows, meetsOpenTransaction(wish, for: operation.owner) { operation.hasWaitedForOpen = true }
    // A prepared transaction may have committed before the request came, at a time that this clock has not reached.
    if operation.followsRows, operation.foundAt == nil, !meetsDecided(wish, for: operation.owner) {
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

  /// Why a transaction cannot have so many more locks.
  func refusal(ofLocks more: Int, isRead: Bool, for transaction: OpenTransaction) -> SQLError? {
    let countMax = environment.settings.rowLocksMax
    if locks.lockedCount + more <= min(Self.fewLocks, countMax) { return nil }
    // Those of rows that it has written go with the rows when it spills.
    let count = locks.heldCount(of: transaction.owner) - transaction.overlay.count + more
    // A transaction at its limit can still write.
    if count > (isRead ? countMax : countMax + countMax / 10) { return .tooManyLocks(countMax) }
    // Transactions of a few rows go on where the others have taken all.
    guard count > Self.fewLocks, environment.runtime.memory.isSpent else { return nil }
    return .noMemory(for: "the row locks of a transaction", environment.runtime.memory)
  }

  struct Refused: Error {
    var answer: TabletAnswer<MutateAnswer>
  }

  private func wishedLocks(of operation: WriteOperation, found: [[UInt8]]?) -> Result<LockTable.Wish, Refused> {
    do throws(MVCCError) {
      switch operation.request.payload {
      case .documents(let documents):
        let keys = documents.map(\.documentKey).sorted { KeyRange.isLess($0, $1) }
        return .success(LockTable.Wish(keys: keys, strength: .update))
      case .rows(let mutation):
        let strength = mutation.lockStrength
        if let found { return .success(LockTable.Wish(keys: found, strength: strength)) }
        switch target(of: mutation.table, version: mutation.schemaVersion, in: operation.request.transaction) {
        case .failure(let refused): return .failure(refused)
        case .success(let target):
          guard case .keys(let keys) = try target.lockScope(of: mutation) else {
            return .failure(Refused(answer: .notReady))
          }
          return .success(LockTable.Wish(keys: keys, strength: strength))
        }
      case .hold(let held):
        if let refusal = refusal(ofProxyLocks: operation) { return .failure(Refused(answer: refusal)) }
        return .success(LockTable.Wish(keys: held.keys, strength: held.locking.strength))
      // The host takes them apart.
      case .entries: return .failure(Refused(answer: .notReady))
      case .run: return .failure(Refused(answer: .notReady))
      case .lock(_, let locking):
        guard let found else { return .failure(Refused(answer: .notReady)) }
        return .success(LockTable.Wish(keys: found, strength: locking.strength))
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

  /// The search for the rows that a request does not name. It can run on any thread.
  func search(for request: MutateRequest, at time: HybridTime) -> Result<RowSearch, Refused> {
    guard let table = request.table else { return .failure(Refused(answer: .notReady)) }
    switch target(of: table.id, version: table.version, in: request.transaction) {
    case .failure(let refused): return .failure(refused)
    case .success(let target):
      let selection = request.searchedSelection ?? .points([])
      guard let reader = reader(of: selection, target.codec, at: time, for: request.transaction) else {
        return .failure(Refused(answer: .notReady))
      }
      return .success(
        RowSearch(
          request: request, target: target, reader: reader, time: time,
          countMax: environment.settings.searchedKeysMax))
    }
  }

  /// What a search sees; nil where the store is not ready for it.
  func reader(
    of selection: KeySelection, _ codec: RowCodec, at time: HybridTime, for context: TransactionContext?
  ) -> RowReader? {
    let transaction = context.flatMap { transactions[$0.id] }
    if let context, let transaction, context.epoch ?? transaction.epoch == transaction.epoch, !mustWaitForHeir(context)
    {
      dropStatements(takenBackBefore: context, of: transaction)
    }
    guard let store = tablet.store,
      let committed = tablet.committedIntents(in: selection, at: time, except: transaction?.id)
    else { return nil }
    var overlay = transaction.map { view(of: $0, scanning: selection) }
    if !committed.isEmpty { overlay = (overlay ?? OverlayView()).over(committed: committed) }
    return RowReader(store: store, codec: codec, historyCutoff: tablet.historyCutoff, overlay: overlay)
  }

  /// This tablet's rows of a relation, if the request and this node mean the same version of it.
  func target(
    of id: TableID, version: UInt32, in transaction: TransactionContext?
  ) -> Result<WriteTarget, Refused> {
    let catalog = environment.catalog.current
    if transaction != nil, let known = recentTargets[id], known.target.catalog === catalog, known.version == version,
      known.held === tablet.relations[id], tablet.isCurrent(id, version)
    {
      return .success(known.target)
    }
    guard let table = catalog.table(id, version: version) else {
      return .failure(Refused(answer: tablet.mismatch(id)))
    }
    // Its gateway knew nothing of the transaction that is changing the table, and has to look again. What that transaction
    // has made of the table only its own gateway knows.
    if catalog.holder(of: id, besides: transaction?.id) != nil, catalog.tables[id]?.version == version {
      return .failure(Refused(answer: .schemaMismatch(version: table.version)))
    }
    guard tablet.isCurrent(id, version) else {
      if fencedSince[id] == nil { fencedSince[id] = now }
      return .failure(Refused(answer: .notReady))
    }
    guard let held = tablet.held(table) else { return .failure(Refused(answer: tablet.answerToUnheld(table))) }
    guard !table.isFrozen else { return .failure(Refused(answer: .failed(.beingRewritten(table.name)))) }
    let target = WriteTarget(
      codec: held.codec, bounds: held.bounds, evaluator: held.evaluator,
      limits: transaction == nil ? MutationLimits() : .ofTransaction, catalog: catalog)
    // The leader keeps no target of a relation that a transaction is changing: it must refuse all other transactions.
    if transaction != nil, catalog.pending[id] == nil { recentTargets[id] = (version, held, target) }
    return .success(target)
  }

  // MARK: With the locks

  /// The operation holds its locks: computes what it writes, at the newest versions. A write of its own is queued for
  /// consensus; a transaction's waits for the commit.
  func evaluate(_ operation: WriteOperation) {
    if let refusal = tablet.refusal(MutateAnswer.self) {
      probe("leadership or lease lost while a write waited")
      return complete(operation, refusal)
    }
    guard let store = tablet.store else { return complete(operation, .notReady) }
    operation.answeredAfter = max(operation.answeredAfter, unapplied.lastIndex(of: operation.keys))
    do throws(MVCCError) {
      if case .documents(let documents) = operation.request.payload {
        for document in documents {
          if let fence = SchemaFence(document) { raise(fence) }
        }
        operation.documents = documents
        operation.result = MutationResult(affectedCount: documents.count, returned: [])
      } else if operation.onlyHolds {
        operation.evaluatedKeys = operation.keys
      } else if let table = operation.request.table {
        switch target(of: table.id, version: table.version, in: operation.request.transaction) {
        case .failure(let refused): return complete(operation, refused.answer)
        case .success(let target):
          if !operation.isInsert {
            try requireSnapshot(operation, target, store)
            if isSliced(operation) {
              return evaluateInSlices(operation, target)
            }
          }
          guard try evaluate(operation, keys: operation.keys, target, store) else { return }
          // A key that is taken is said to be, also where it was taken after the snapshot.
          if operation.isInsert { try requireSnapshot(operation, target, store) }
        }
      }
    } catch {
      return completeInOrder(operation, tablet.answer(for: error))
    }
    guard runProgram(of: operation, reading: store) else { return decline(operation) }
    if let transaction = operation.transaction { return keep(operation, in: transaction) }
    if operation.documents.isEmpty { return completeInOrder(operation, operation.answer) }
    operation.time = environment.clock.now()
    queue.append(.write(operation))
    turns.mark(tablet)
  }

  /// - Returns: false where a thread has begun to evaluate the rows.
  private func evaluate(
    _ operation: WriteOperation, keys: [[UInt8]], _ target: WriteTarget, _ store: any Store
  ) throws(MVCCError) -> Bool {
    let overlay: OverlayView? =
      if operation.isBlind {
        nil
      } else if operation.readTime == nil {
        self.overlay(over: keys, of: operation.transaction)
      } else {
        operation.transaction.map { view(of: $0, scanning: .points([])) }
      }
    let reader = RowReader(store: store, codec: target.codec, historyCutoff: .zero, overlay: overlay)
    let found = FoundRowCheck(operation, of: target.codec.table, reading: reader, at: self)
    let present = try found.remaining(of: keys)
    let rows = RowEvaluation(
      payload: operation.request.payload, keys: present, target: target, store: store, overlay: overlay,
      readTime: operation.readTime, changedRows: operation.changedRows,
      versions: try versions(of: present, for: operation, target, reader))
    guard let evaluated = try result(of: rows, for: operation) else { return false }
    if evaluated.result.returned.isEmpty { try found.requireUnchangedDuringProbe(keys, target) }
    operation.changedRows = nil
    operation.evaluatedKeys = keys
    operation.storage = target.codec.table.storage
    operation.documents = evaluated.writes
    if case .rows(let mutation) = operation.request.payload, mutation.recordsSteps {
      operation.request.recordSteps(of: mutation, in: &operation.documents)
    }
    operation.add(evaluated.result)
    let missesRows =
      if case .lock = operation.request.payload {
        evaluated.result.affectedCount < keys.count && operation.readTime == nil && !operation.onlyWaits
      } else {
        // What a request names by key it does not mean under another one.
        evaluated.writes.count < keys.count && !operation.isInsert && !operation.namesRows
      }
    if missesRows { try found.requireUnmoved(keys) }
    return true
  }

  /// - Returns: nil unless the request asks for the versions of its rows.
  private func versions(
    of keys: [[UInt8]], for operation: WriteOperation, _ target: WriteTarget, _ reader: RowReader
  ) throws(MVCCError) -> [RowVersion: [[UInt8]]]? {
    guard case .lock(_, let locking) = operation.request.payload, let mark = locking.tellsVersionsSince else {
      return nil
    }
    var newer: Set<[UInt8]> = []
    // Above READ COMMITTED, `requireSnapshot` has dealt with newer rows.
    if let context = operation.request.transaction, context.isolation == .readCommitted, let snapshot = context.readTime
    {
      newer = Set(try self.keys(keys, changedSince: snapshot, besides: operation.transaction, target, reader.store))
    }
    return try reader.versions(of: keys, since: mark, newer: newer)
  }

  /// Whether an operation has more rows than one turn should evaluate.
  private func isSliced(_ operation: WriteOperation) -> Bool {
    let settings = environment.settings
    return operation.keys.count > (operation.transaction == nil ? settings.evaluatedKeysMax : settings.slicedKeysMax)
  }

  /// A statement of many rows, some with each turn: in between, the loop sees to everything else. The rows are locked, so
  /// they do not change meanwhile.
  private func evaluateInSlices(_ operation: WriteOperation, _ target: WriteTarget) {
    // What is more than one entry of the log should take is done as a transaction, says the gateway.
    guard let transaction = operation.transaction else {
      return complete(operation, .failed(target.limits.error))
    }
    // A fence that comes before the first slice has to end it, too.
    let table = target.codec.table
    if case .rows = operation.request.payload {
      transaction.note(
        writing: table.id, version: table.version, in: table.storage,
        statement: operation.request.transaction?.statement ?? 0)
    }
    slicing.append((operation, target))
    turns.mark(tablet)
  }

  /// The next slice of each large statement.
  func evaluateNextSlices() {
    if slicing.isEmpty { return }
    let all = slicing
    slicing = []
    for (operation, target) in all {
      // It may have been taken back, or its transaction is over.
      guard let transaction = operation.transaction, transaction.running[operation.request.id] === operation else {
        continue
      }
      if tablet.refusesWrites {
        complete(operation, .failed(.diskFull))
        continue
      }
      // Some of it may be done, so it cannot be told to come again.
      guard operation.computing == nil, tablet.refusal(Void.self) == nil, let store = tablet.store,
        !mustWaitForSpill(transaction), !outrunsSpill(transaction)
      else {
        slicing.append((operation, target))
        continue
      }
      let end = min(operation.evaluatedCount + environment.settings.slicedKeysMax, operation.keys.count)
      do throws(MVCCError) {
        let slice = Array(operation.keys[operation.evaluatedCount..<end])
        guard try evaluate(operation, keys: slice, target, store) else {
          slicing.append((operation, target))
          continue
        }
      } catch {
        completeInOrder(operation, tablet.answer(for: error))
        continue
      }
      operation.evaluatedCount = end
      if operation.resultBytes > environment.settings.answerBytes || splitting != nil { operation.leaveRest() }
      if operation.resultBytes > 2 * target.limits.memoryMax {
        completeInOrder(operation, .failed(target.limits.error))
      } else if end == operation.keys.count {
        keep(operation, in: transaction)
      } else if put(operation, into: transaction) {
        slicing.append((operation, target))
        turns.mark(tablet)
      }
    }
  }

  /// Those of some keys that another transaction has written after a snapshot.
  func keys(
    _ keys: [[UInt8]], changedSince snapshot: HybridTime, besides transaction: OpenTransaction?,
    _ target: WriteTarget, _ store: any Store
  ) throws(MVCCError) -> [[UInt8]] {
    // What was deleted after such a snapshot may have left no trace.
    guard snapshot >= tablet.historyCutoff else { throw .statement(.snapshotTooOld) }
    let reader = RowReader(store: store, codec: target.codec, historyCutoff: tablet.historyCutoff)
    var changed: [[UInt8]] = []
    for key in keys {
      let newest = if let time = unapplied.time(of: key) { time } else { try reader.newestTime(of: key) ?? .zero }
      if newest > snapshot { changed.append(key) }
    }
    // What it has written itself was compared with the snapshot then, and is locked since.
    if let transaction { changed.removeAll { transaction.overlay.contains($0) } }
    return changed
  }

  /// `REPEATABLE READ` and above: what is changed or locked must not have changed since the snapshot.
  private func requireSnapshot(
    _ operation: WriteOperation, _ target: WriteTarget, _ store: any Store
  ) throws(MVCCError) {
    guard let context = operation.request.transaction, context.isolation > .readCommitted,
      let snapshot = context.readTime
    else { return }
    // The entry's row was compared with the snapshot. A build may have written the entry itself later.
    if operation.isBlind, isOfIndex(operation) { return }
    let changed = try keys(operation.keys, changedSince: snapshot, besides: operation.transaction, target, store)
    if changed.isEmpty { return }
    let reader = RowReader(store: store, codec: target.codec, historyCutoff: tablet.historyCutoff)
    if operation.isInsert {
      let unapplied = unapplied.documents(among: changed)
      var isThere = false
      for key in changed where !isThere {
        isThere =
          if let document = unapplied[key] { document.packedRow != nil } else { try reader.get(key, at: .max) != nil }
      }
      // A row that is gone is in the way of none that takes its key. But a new entry would hide the snapshot's row from its index.
      if !isThere, !isOfIndex(operation) { return }
      if !isThere { throw .statement(.keyInSnapshot(target.codec.table.name)) }
    }
    // Rows that the statement names and its snapshot does not have, or not as its condition says, are none of its own.
    if meansRows(operation), context.isolation != .serializable {
      operation.changedRows = RowEvaluation.ChangedRows(keys: changed, reader: reader, snapshot: snapshot)
      let others = Set(changed)
      operation.keys.removeAll { others.contains($0) }
      return
    }
    // A lock on the key alone minds no other change, and the transaction goes on seeing the row as it was.
    if case .lock(_, let locking) = operation.request.payload, locking.strength == .keyShare {
      let areKept = changed.allSatisfy { unapplied.fate(of: $0, after: snapshot) == .kept }
      if areKept, try reader.fates(of: changed, after: snapshot).isEmpty {
        // The change may have come while a thread read the newest version.
        if operation.readTime == nil { operation.computed = nil }
        operation.readTime = snapshot
        return
      }
    }
    throw .statement(.writeConflict(target.codec.table.name))
  }

  /// Answers an operation and lets its locks go, which lets others run.
  func complete(_ operation: WriteOperation, _ answer: TabletAnswer<MutateAnswer>) {
    endWait(operation.lockRequest)
    let granted: [LockTable.RequestNumber]
    if let transaction = operation.transaction {
      // Its locks stay until the transaction ends, also those of a statement that failed.
      transaction.running[operation.request.id] = nil
      granted = locks.cancel(operation.lockRequest)
    } else {
      operations.removeValue(forKey: operation.request.id)
      if operation.run != nil { ingesting[operation.request.id] = nil }
      granted = locks.release(operation.owner)
    }
    self.answer(operation, answer)
    run(granted)
  }

  /// Those who have their locks now go on.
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

  private func storedAnswer(_ bytes: [UInt8]) -> TabletAnswer<MutateAnswer> {
    // Its rows were erased.
    if bytes.isEmpty { return .outcomeUnknown }
    var reader = ByteReader(bytes)
    do {
      return .done(MutateAnswer(result: try reader.readMutationResult()))
    } catch {
      environment.logger.error("stored result cannot be read", metadata: ["tablet": "\(id)", "error": "\(error)"])
      return .outcomeUnknown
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

extension WriteOperation {
  var encodedResult: [UInt8] {
    var writer = ByteWriter()
    writer.write(result ?? MutationResult(affectedCount: 0, returned: []))
    return writer.bytes
  }

  var answer: TabletAnswer<MutateAnswer> {
    .done(
      MutateAnswer(
        result: result ?? MutationResult(affectedCount: 0, returned: []), epoch: transaction?.epoch ?? 0,
        pendingBytes: transaction?.pendingBytes ?? 0, locksRows: transaction?.locksRows ?? false,
        contenderCount: contenderCount, rest: rest))
  }
}
