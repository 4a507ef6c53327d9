import Keys
import MVCC
import Mutants
import Schema
import Values

/// The steps by which a transaction as a whole ends: prepare, commit, resolve, abort.
extension TabletLeader {
  func begin(_ request: TransactionRequest, token: RequestToken) {
    guard hasPossibleTimes(request) else {
      return turns.answer(token, .step(.failed(SQLError(.internalError, "a transaction cannot commit at that time"))))
    }
    let known = transactions[request.transaction].flatMap { $0.epoch == request.epoch ? $0 : nil }
    known?.lastHeard = now
    if let unknown = subject(of: request, known).map({ splits(of: $0, after: request.knownSplit) }), !unknown.isEmpty {
      probe("a gateway learns of a split of its transaction")
      return turns.answer(token, .step(.done(.split(unknown))))
    }
    switch request.step {
    case .prepare(let anchor, let lastKept, let binding):
      prepare(request.transaction, known, anchor: anchor, lastKept: lastKept, binding, token: token)
    case .commit(let commit): self.commit(request.transaction, known, commit, token: token)
    case .validate(let selections, let after, let through):
      turns.answer(token, .step(validate(request.transaction, selections, after: after, through: through)))
    case .rollBack(let statement, let through):
      // As with `abort`, of whatever epoch: one that the gateway does not know, it cannot commit either.
      guard let open = transactions[request.transaction], open.isOpen else {
        return turns.answer(token, .step(.failed(.transactionLost)))
      }
      rollBack(open, to: statement, through: through)
      turns.answer(token, .step(.done(.done)))
    case .abort:
      // The gateway may not have heard of an epoch: what it asked for last was not answered.
      if let open = transactions[request.transaction], open.isOpen { letGo(of: open.id) }
      // What is on its way through the log is dropped when it is there (`applied`).
      if spilling[request.transaction] != nil {
        giveUpSpilling(request.transaction)
      } else if tablet.ledger.staged[request.transaction] != nil {
        return resolve(request.transaction, nil, token: token)
      } else if let staging = transactions[request.transaction], keepsLocks(staging) {
        // The gateway asks again, which frees the locks much sooner than a recovery would.
        return turns.answer(token, .step(.notReady))
      } else {
        transactions[request.transaction]?.lastHeard = 0
      }
      turns.answer(token, .step(.done(.done)))
    case .drain: turns.answer(token, .step(drain()))
    // The host reads them.
    case .surrender: turns.answer(token, .step(.notReady))
    case .use: turns.answer(token, .step(.done(.use(tablet.use))))
    case .settle(let id): settle(id, token: token)
    case .resolve(let commitTime): resolve(request.transaction, commitTime, token: token)
    case .forget(let transactions):
      forget(transactions.filter { tablet.ledger.decisions[$0] != nil })
      turns.answer(token, .step(.done(.done)))
    case .status: turns.answer(token, .step(.done(.status(status(of: request.transaction)))))
    case .inquire: turns.answer(token, .step(.done(.prepareState(endPrepare(of: request.transaction)))))
    }
  }

  /// The open transaction that a step prepares, commits or rolls back.
  /// - Parameter known: the one with the request's epoch.
  private func subject(of request: TransactionRequest, _ known: OpenTransaction?) -> OpenTransaction? {
    switch request.step {
    case .prepare, .commit: known
    case .rollBack, .abort: transactions[request.transaction]
    case .validate, .resolve, .forget, .settle, .drain, .surrender, .use, .status, .inquire: nil
    }
  }

  /// A time from outside goes into the log and moves the clock, so it is checked first. The frame that brought it has moved
  /// this node's clock behind the sender's.
  private func hasPossibleTimes(_ request: TransactionRequest) -> Bool {
    let (after, time): (HybridTime, HybridTime?)
    switch request.step {
    case .commit(let commit): (after, time) = (commit.after, commit.time)
    case .resolve(let commitTime): (after, time) = (.zero, commitTime)
    default: return true
    }
    if let time, let staged = tablet.ledger.staged[request.transaction], time < staged.prepareTime ?? .max {
      return false
    }
    return max(after, time ?? .zero) <= environment.clock.latest().adding(microseconds: 3_600_000_000)
  }

  /// Only of a tablet whose relation is gone, or has its rows elsewhere now.
  private func drain() -> TabletAnswer<TransactionAnswer> {
    let catalog = environment.catalog.current
    guard let known = catalog.tablets[id], !catalog.isCurrent(known) else { return .notReady }
    proposePostponed()
    let isIdle = transactions.isEmpty && tablet.ledger.isEmpty && inFlight.isEmpty && queue.isEmpty
    return isIdle ? .done(.done) : .notReady
  }

  // MARK: Prepare

  private func prepare(
    _ id: TransactionID, _ known: OpenTransaction?, anchor: TabletID, lastKept: UInt32, _ binding: PrepareBinding?,
    token: RequestToken
  ) {
    if let binding, Rule.bindingPreparesRunOnce.holds, let earlier = earlierAnswer(to: binding.id) {
      return turns.answer(token, .step(earlier))
    }
    if let prepared = tablet.ledger.staged[id]?.prepareTime {
      // The prepare in the log is another one, so this request has no part in a commit.
      if binding != nil { return turns.answer(token, .step(.failed(.transactionLost))) }
      probe("prepare answered from the ledger")
      return turns.answer(token, .step(.done(.time(prepared))))
    }
    guard let known, tablet.keepsRows(of: known) else { return turns.answer(token, .step(.failed(.transactionLost))) }
    switch known.state {
    case .staging(let step): return step.join(token)
    case .prepared, .committing: return turns.answer(token, .step(.failed(.transactionLost)))
    case .open: keep(through: lastKept, of: known, refusingThrough: .max)
    }
    guard known.running.isEmpty else {
      return turns.answer(token, .step(.failed(SQLError(.internalError, "prepare while a statement runs"))))
    }
    if tablet.refusesWrites {
      // The client is told "no", so the same request must not succeed where it comes a second time.
      if binding != nil { letGo(of: id) }
      return turns.answer(token, .step(.failed(.diskFull)))
    }
    guard known.lockedKeyBytes <= environment.settings.stagedLockBytesMax else {
      let error = SQLError(
        .programLimitExceeded, "the keys of the rows that the transaction has locked are too long together",
        hint: "Lock fewer rows in one transaction.")
      return turns.answer(token, .step(.failed(error)))
    }
    if known.pieces == nil { known.binding = binding }
    if known.hasSpilled { return prepareSpilled(known, anchor: anchor, token: token) }
    if known.pieces == nil { known.pieces = piecesToStage(of: known, anchor: anchor) }
    stageNext(of: known, waiters: nil)
    if case .staging(let step) = known.state { step.join(token) }
  }

  /// What the transaction has to stage, cut so that no entry of the log gets too large.
  private func piecesToStage(of transaction: OpenTransaction, anchor: TabletID) -> [StagedPiece] {
    let documents = committedWrites(of: transaction)
    var pieces: [StagedPiece] = []
    var piece = StagedPiece(
      transaction: transaction.id, anchor: anchor, documents: [],
      locks: transaction.locksToStage(locks), isLast: false)
    var bytes = 0
    for document in documents {
      if bytes + document.byteCount > environment.settings.stagedPieceBytesMax, !piece.documents.isEmpty {
        pieces.append(piece)
        piece.documents = []
        piece.locks = []
        bytes = 0
      }
      piece.documents.append(document)
      bytes += document.byteCount
    }
    (piece.isLast, piece.participants) = (true, transaction.binding?.participants ?? [])
    return pieces + [piece]
  }

  /// Queues the next piece. One is on its way at a time, so that they cannot arrive in another order.
  private func stageNext(of transaction: OpenTransaction, waiters previous: StepOperation?) {
    guard let piece = transaction.pieces?.first else { return }
    let step = stageStep(piece, of: transaction)
    previous?.handOver(to: step)
    transaction.state = .staging(step)
    queue(step)
  }

  func stageStep(_ piece: StagedPiece, of transaction: OpenTransaction) -> StepOperation {
    let binding = piece.isLast ? transaction.binding : nil
    return StepOperation(
      transaction.id, .stage, .stage(piece), time: environment.clock.now(), id: binding?.id ?? LoggedWrite.nobody,
      floor: binding?.floor ?? 0)
  }

  func queue(_ step: StepOperation) {
    queue.append(.step(step))
    turns.mark(tablet)
  }

  // MARK: Commit

  /// The answer to a commit or a binding prepare that the log knows; nil for a new one.
  private func earlierAnswer(to request: RequestID) -> TabletAnswer<TransactionAnswer>? {
    switch lookUp(request) {
    case .done(let result):
      probe("commit answered from the retry table")
      return CommitResult.time(decoding: result).map { .done(.time($0)) } ?? .outcomeUnknown
    case .forgotten: return .outcomeUnknown
    case .refused: return .failed(.transactionLost)
    case .new: return nil
    }
  }

  private func commit(_ id: TransactionID, _ known: OpenTransaction?, _ commit: CommitStep, token: RequestToken) {
    if let earlier = earlierAnswer(to: commit.id) { return turns.answer(token, .step(earlier)) }
    guard let known, tablet.keepsRows(of: known) else {
      probe("a commit came to a leader that does not know the transaction")
      return turns.answer(token, .step(.failed(.transactionLost)))
    }
    switch (known.state, commit.time) {
    case (.committing(let step), _): return step.join(token)
    case (.open, nil) where known.hasSpilled:
      probe("a commit needs a prepare, since the transaction has spilled")
      return turns.answer(token, .step(.done(.unprepared)))
    case (.open, nil): keep(through: commit.lastKept, of: known, refusingThrough: .max)
    case (.prepared, .some): break
    case (.open, .some), (.staging, _), (.prepared, nil):
      return turns.answer(token, .step(.failed(SQLError(.internalError, "a commit at the wrong stage"))))
    }
    guard known.running.isEmpty else {
      return turns.answer(token, .step(.failed(SQLError(.internalError, "commit while a statement runs"))))
    }
    if tablet.refusesWrites {
      probe("commit refused on a full disk")
      // The client is told "no", so the same request must not succeed where it comes a second time.
      if case .open = known.state { letGo(of: id) } else { known.disown() }
      return turns.answer(token, .step(.failed(.diskFull)))
    }
    if let readSet = commit.readSet {
      // Nothing of others is on its way that could come before this commit's time, drawn below in the same step.
      if let conflict = conflict(of: id, readSet.selections, after: readSet.time, through: .max) {
        // The client is told "no", so the same request must not succeed where it comes a second time.
        if case .failed = conflict { letGo(of: id) }
        return turns.answer(token, .step(conflict))
      }
    }
    if commit.after > environment.clock.latest() { environment.clock.raise(to: commit.after) }
    let time = environment.clock.now()
    let commitTime = commit.time ?? time
    precondition(
      commitTime > commit.after || commit.time != nil, "a commit at \(commitTime), not after \(commit.after)")
    // What was prepared here is resolved as everywhere else.
    let documents = (commit.time == nil ? committedWrites(of: known) : []) + (commit.documents?(commitTime) ?? [])
    let effect: LoggedEffect =
      commit.participants.isEmpty && commit.time == nil
      ? .write(documents)
      : .decide(
        Decision(
          transaction: id, commitTime: commitTime,
          participants: (commit.participants + (commit.time == nil ? [] : [self.id])).sorted()), documents)
    let step = StepOperation(id, .commit(commitTime), effect, time: time, id: commit.id, floor: commit.floor)
    step.answer = commit.answer
    step.join(token)
    known.state = .committing(step)
    queue(step)
  }

  // MARK: Resolve

  /// Commits or drops what is staged, and answers when it is done.
  func resolve(_ id: TransactionID, _ commitTime: HybridTime?, token: RequestToken?) {
    guard let staged = tablet.ledger.staged[id] else { return turns.answer(token, .step(.done(.done))) }
    // A gateway that knows no outcome asks the anchor to abort. Recovery may have committed a part by then.
    let commitTime = commitTime ?? tablet.ledger.decisions[id]?.commitTime
    // No further piece may be staged behind the entry that drops the others.
    if commitTime == nil { transactions[id]?.disown() }
    if let running = resolving[id] {
      if let token { running.join(token) }
      return
    }
    guard let step = resolution(of: id, commitTime) else { return turns.answer(token, .step(.notReady)) }
    if let token { step.join(token) }
    resolving[id] = step
    if isAwaited(staged) { queue(step) } else { postpone(step) }
  }

  /// Whether somebody waits for what a transaction has staged, or soon will, as it is much, or for every node to know.
  private func isAwaited(_ staged: TransactionLedger.Staged) -> Bool {
    if staged.spill != nil { return true }
    if id == .catalog || !readWaiters.isEmpty || staged.documents.count + staged.locks.count > 64 { return true }
    return locks.waiterCount(on: staged.documents.map(\.documentKey) + staged.locks.map(\.key)) > 0
  }

  /// No request waits for the step, so it can go with what is proposed next, which spares the log an entry of its own.
  private func postpone(_ step: StepOperation) {
    if postponed.isEmpty { turns.markLater(tablet) }
    postponed.append(step)
  }

  /// Puts what was postponed behind what is to be proposed.
  func queuePostponed() {
    for step in postponed {
      step.time = environment.clock.now()
      queue.append(.step(step))
    }
    postponed.removeAll(keepingCapacity: true)
  }

  /// Whether a transaction whose resolution was postponed stands in the operation's way.
  func waitsForPostponed(_ operation: WriteOperation) -> Bool {
    if postponed.isEmpty { return false }
    let blockers = locks.blockers(of: operation.lockRequest)?.owners.compactMap { transactionOwners[$0] } ?? []
    return postponed.contains { blockers.contains($0.transaction) }
  }

  /// Somebody has come to wait for what was postponed, or it is time.
  func proposePostponed() {
    if postponed.isEmpty { return }
    queuePostponed()
    turns.mark(tablet)
  }

  private func resolution(of id: TransactionID, _ commitTime: HybridTime?) -> StepOperation? {
    // Who has the rows next writes later.
    if let commitTime { environment.clock.raise(to: commitTime) }
    let effect: LoggedEffect
    if let spill = tablet.ledger.staged[id]?.spill {
      guard let part = nextPart(of: spill, id) else { return nil }
      effect = .resolveSpilled(id, commitTime: commitTime, part)
    } else {
      effect = .resolve(id, commitTime: commitTime, count: environment.settings.resolvedDocumentsMax)
    }
    return StepOperation(id, .resolve(commitTime), effect, time: environment.clock.now())
  }

  /// Decisions that nobody will ask for again.
  func forget(_ transactions: [TransactionID]) {
    guard let first = transactions.first else { return }
    postpone(StepOperation(first, .forget, .forget(transactions), time: environment.clock.now()))
  }

  // MARK: Through the log

  /// A step of this leader is in the log and applied.
  func applied(_ step: StepOperation) {
    switch step.kind {
    case .stage:
      guard let transaction = transactions[step.transaction] else { return answer(step, .outcomeUnknown) }
      transaction.pieces?.removeFirst()
      if transaction.pieces?.isEmpty == false {
        // An abort or a fence came between its pieces. Recovery drops what is staged.
        guard transaction.epoch != 0, tablet.passesFences(transaction) else {
          transaction.disown()
          return answer(step, .failed(.transactionLost))
        }
        return stageNext(of: transaction, waiters: step)
      }
      transaction.state = .prepared
      answer(step, .done(.time(step.time)))
    case .spill(let intents): spilled(intents, of: step.transaction)
    case .commit(let time):
      answer(step, .done(.time(time)))
      if tablet.ledger.staged[step.transaction] == nil {
        letGo(of: step.transaction)
      } else {
        resolve(step.transaction, time, token: nil)
      }
    case .resolve(let commitTime):
      resolving[step.transaction] = nil
      if case .resolveSpilled(_, _, let part) = step.effect, let owner = transactions[step.transaction]?.owner {
        run(locks.release(owner, awaitedIn: part.range))
      }
      guard tablet.ledger.staged[step.transaction] != nil else { return answer(step, .done(.done)) }
      guard let next = resolution(of: step.transaction, commitTime) else { return answer(step, .notReady) }
      step.handOver(to: next)
      resolving[step.transaction] = next
      queue(next)
    case .forget, .merge, .roll: answer(step, .done(.done))
    case .split: finishSplit()
    case .settle:
      settling[step.id] = nil
      answer(step, .done(.settled(hasRun: false)))
    }
  }

  /// A step was not proposed: the transaction is where it was before.
  func refused(_ step: StepOperation) {
    switch step.kind {
    case .stage: transactions[step.transaction]?.state = .open
    case .spill: spillRefused(of: step.transaction)
    case .commit:
      transactions[step.transaction]?.state = tablet.ledger.staged[step.transaction] == nil ? .open : .prepared
    case .resolve: resolving[step.transaction] = nil
    case .settle: settling[step.id] = nil
    case .forget, .merge, .roll: break
    case .split: splitting = nil
    }
  }

  // MARK: Validation

  /// Whether what a serializable transaction read at `after` is still so at `through`. The caller has made sure that
  /// nobody can write at or before `through` any more (`TabletHost`).
  private func validate(
    _ id: TransactionID, _ selections: [KeySelection], after: HybridTime, through: HybridTime
  ) -> TabletAnswer<TransactionAnswer> {
    conflict(of: id, selections, after: after, through: through) ?? .done(.done)
  }

  /// Why a transaction cannot be as if it ran at `through`: somebody changed what it read, or is about to.
  private func conflict(
    of id: TransactionID, _ selections: [KeySelection], after: HybridTime, through: HybridTime
  ) -> TabletAnswer<TransactionAnswer>? {
    guard let store = tablet.store else { return .notReady }
    guard Rule.validatesReads.holds else { return nil }
    guard after >= tablet.historyCutoff else { return .failed(.snapshotTooOld) }
    let catalog = environment.catalog.current
    do throws(MVCCError) {
      for selection in selections {
        // Where the relation was emptied, moved or dropped since, others write elsewhere.
        if let key = selection.firstKey, catalog.isLeft(key) || catalog.hasLostPartition(around: key, since: after) {
          probe("what a transaction has read lies elsewhere by now")
          return .failed(.readConflict(tablet.name(ofRelationWith: key)))
        }
        if tablet.hasGivenAway(selection) { return tablet.answerToGivenAway() }
        // One that is prepared may yet commit before `through`; waiting for it could be waiting for each other.
        if tablet.blocker(of: selection, at: through, exceptThrough: after, exceptAfter: through, except: id) != nil {
          return .failed(.readConflict(tablet.name(ofRelationWith: selection.firstKey)))
        }
        if try ChangeSearch(store: store).hasChange(in: selection, after: after, through: through) {
          return .failed(.readConflict(tablet.name(ofRelationWith: selection.firstKey)))
        }
        if through == .max, isWritten(selection, except: id) {
          return .failed(.readConflict(tablet.name(ofRelationWith: selection.firstKey)))
        }
      }
      return nil
    } catch {
      return tablet.answer(for: error)
    }
  }

  /// Whether a write on its way through the log touches the selection.
  private func isWritten(_ selection: KeySelection, except id: TransactionID) -> Bool {
    let operations = inFlight.flatMap(\.operations) + queue
    return operations.contains { operation in
      switch operation {
      case .write(let write): write.documents.contains { selection.contains($0.documentKey) }
      case .step(let step):
        switch step.effect {
        case .write(let documents), .decide(_, let documents):
          step.transaction != id && documents.contains { selection.contains($0.documentKey) }
        case .stage(let piece):
          step.transaction != id
            && (piece.documents.contains { selection.contains($0.documentKey) }
              || tablet.hasSpilled(piece.transaction, in: selection))
        // It is not prepared yet.
        case .spill: false
        case .resolve, .resolveSpilled, .forget, .split, .surrender, .resume, .takeOver, .handOver, .ingest: false
        }
      }
    }
  }
}

extension KeySelection {
  fileprivate func contains(_ key: [UInt8]) -> Bool {
    switch self {
    case .points(let keys): keys.contains(key)
    case .ranges(let ranges): ranges.contains { $0.contains(key) }
    }
  }
}
