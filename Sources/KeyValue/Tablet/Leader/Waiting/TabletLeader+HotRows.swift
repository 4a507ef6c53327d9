import DequeModule
import Keys
import MVCC
import Mutants
import Raft
import Schema

/// Row locks are handed on as soon as their holder's commit is proposed (see "Hot rows" on the module's page).
extension TabletLeader {
  // MARK: Handing on

  /// An entry was proposed: locks of it that other operations wait for go to them now.
  func handOn(locksOf entry: InFlightEntry) {
    for operation in entry.operations {
      guard let owner = lastOwner(of: operation), locks.isAwaited(owner) else { continue }
      handOn(operation, of: owner, index: entry.index)
    }
  }

  /// An operation has to wait for locks: it gets those whose holders' commits are proposed.
  func handOn(to waiting: WriteOperation) {
    while waitingForLocks[waiting.lockRequest] === waiting,
      let blockers = locks.blockers(of: waiting.lockRequest), handOn(from: blockers.owners)
    {}
  }

  /// For NOWAIT and SKIP LOCKED: releases blocking locks early, also of transactions whose resolution was postponed.
  func handOn(wantedBy wanted: LockRequest, for owner: LockTable.Owner) {
    guard let held = locks.holders(against: wanted, for: owner) else { return }
    let holders = Set(held.owners.compactMap { transactionOwners[$0] })
    if postponed.contains(where: { holders.contains($0.transaction) }) {
      proposePostponed()
      proposeQueued()
    }
    while let held = locks.holders(against: wanted, for: owner), handOn(from: held.owners) {}
  }

  /// Whether one of the owners had something to hand on.
  func handOn(from owners: [LockTable.Owner]) -> Bool {
    for entry in inFlight {
      for operation in entry.operations {
        guard let owner = lastOwner(of: operation), owners.contains(owner), locks.heldCount(of: owner) > 0 else {
          continue
        }
        handOn(operation, of: owner, index: entry.index)
        return true
      }
    }
    return false
  }

  /// The owner that needs its locks only until this operation is in the log.
  private func lastOwner(of operation: LoggedOperation) -> LockTable.Owner? {
    // The catalog's leader evaluates changes over what is applied.
    if id == .catalog { return nil }
    switch operation {
    case .write(let write): return write.owner
    case .step(let step):
      switch step.kind {
      case .spill, .stage, .forget, .settle, .split, .merge, .roll: return nil
      case .commit: return tablet.ledger.staged[step.transaction] == nil ? transactions[step.transaction]?.owner : nil
      case .resolve:
        guard let staged = tablet.ledger.staged[step.transaction], staged.spill == nil,
          staged.documents.count <= environment.settings.resolvedDocumentsMax
        else { return nil }
        return transactions[step.transaction]?.owner
      }
    }
  }

  private func handOn(_ operation: LoggedOperation, of owner: LockTable.Owner, index: UInt64) {
    probe("locks are handed on before their writes are applied")
    var written: (documents: [DocumentWrite], time: HybridTime) = ([], .zero)
    switch operation {
    case .write(let write): written = (write.documents, write.time)
    case .step(let step):
      switch (step.kind, step.effect) {
      case (.commit(let time), .write(let documents)), (.commit(let time), .decide(_, let documents)):
        written = (documents, time)
      case (.resolve(let time?), _): written = (Array(tablet.ledger.staged[step.transaction]?.documents ?? []), time)
      default: break
      }
    }
    unapplied.handOn(locks.keys(of: owner), writing: written.documents, at: written.time, index: index)
    run(locks.release(owner))
  }

  // MARK: Answering

  /// What an evaluation of these rows, and of no others, sees over the store.
  func overlay(over keys: [[UInt8]], of transaction: OpenTransaction?) -> OverlayView? {
    let own = transaction.flatMap { transaction in
      if let (first, last) = keys.extremes, !transaction.overlay.mayWrite(from: first, through: last) {
        return spilledWrites(of: transaction).map(OverlayView.init(spilled:))
      }
      return view(of: transaction, scanning: .points([]))
    }
    if unapplied.isEmpty { return own }
    return (own ?? OverlayView()).over(unapplied.documents(among: keys))
  }

  /// Answers an operation once the commits of those who had its locks before are applied (I-HOT).
  func completeInOrder(_ operation: WriteOperation, _ answer: TabletAnswer<MutateAnswer>) {
    guard operation.answeredAfter > tablet.raft.appliedIndex.raw, Rule.answersInOrder.holds
    else {
      return finish(operation, answer)
    }
    probe("an answer waits for the log")
    turns.spans.beginConsensus(of: .write(operation), index: operation.answeredAfter)
    late.append((operation.answeredAfter, operation, answer))
  }

  /// Everything through `index` is applied.
  func answerLate(through index: UInt64) {
    guard late.contains(where: { $0.index <= index }) else { return }
    let due = late.filter { $0.index <= index }
    late.removeAll { $0.index <= index }
    for (_, operation, answer) in due where isRunning(operation) { finish(operation, answer) }
  }

  /// Whether it is not answered yet.
  private func isRunning(_ operation: WriteOperation) -> Bool {
    let running = operation.transaction.map { $0.running } ?? operations
    return running[operation.request.id] === operation
  }

  private func finish(_ operation: WriteOperation, _ answer: TabletAnswer<MutateAnswer>) {
    if let transaction = operation.transaction, case .done(let done) = answer {
      transaction.remember(done, of: operation.request.id, floor: operation.request.floor)
    }
    complete(operation, answer)
  }
}
