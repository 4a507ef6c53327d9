import Keys
import MVCC
import Mutants
import Operations
import Schema

/// A proxy lock is for all rows of its table, so both tablets have it after a split.
extension TabletCut {
  func keeps(lockOn key: [UInt8]) -> Bool { ProxyLocks.isProxy(key) || kept.contains(key) }

  func gives(lockOn key: [UInt8]) -> Bool {
    ProxyLocks.isProxy(key) ? Rule.splitsCopyProxyLocks.holds : given.contains(key)
  }
}

/// The leader's part of splits and merges.
extension TabletLeader {
  /// Comes with every turn.
  func continueSplit() {
    guard let current = splitting, !current.isProposed else { return }
    let cut = current.cut
    if !cut.leavesNothing, isIdle, !hasCommittingTransaction { dismissWaitingWrites() }
    guard cut.leavesNothing ? isQuiet : isDivisible else {
      if now >= current.end { putOffSplit() }
      return
    }
    guard tablet.refusal(Void.self) == nil, tablet.mayBeCut else { return splitting = nil }
    var effect = LoggedEffect.surrender(to: cut.child)
    if !cut.leavesNothing {
      let parts = parts(givenBy: cut)
      guard let record = record(of: parts) else { return putOffSplit() }
      splitting?.divided = parts.map(\.transaction.id)
      effect = .split(cut, transactions: parts.isEmpty ? nil : record)
    }
    splitting?.isProposed = true
    queue(StepOperation(noTransaction, .split, effect, time: environment.clock.now()))
  }

  private func putOffSplit() {
    (splitting, tablet.splitTried) = (nil, now)
    probe("a tablet is too busy to be cut")
  }

  /// For how long a cut keeps new statements waiting. It grows while the cut is put off, to ten times as long: commits
  /// across regions may take a second, and there may always be some.
  var cutTimeout: UInt64 {
    let least = environment.settings.handOverNanoseconds
    return min(10 * least, least + (wantedCut.map { now - $0.since } ?? 0) / 4)
  }

  /// Whether a transaction has been open for so long that it will hardly end while a merge waits.
  var hasLongTransaction: Bool { transactions.keys.contains { isOlderThanTimeout($0.start) } }

  private func isOlderThanTimeout(_ time: HybridTime) -> Bool {
    time.microseconds + cutTimeout / 1_000 < environment.clock.latest().microseconds
  }

  // MARK: Open transactions at a split

  /// Whether the work that a split waits for will be over soon. Otherwise an attempt would stall the writers for nothing.
  var drainsSoon: Bool {
    fitsHandOver && slicing.allSatisfy { $0.0.computing == nil }
      && tablet.ledger.staged.allSatisfy {
        transactions[$0.key]?.isOpen == true || !isOlderThanTimeout($0.value.since)
      }
  }

  /// Whether a transaction is between its prepare and its resolution. Its decision lists this tablet and not the new one.
  private var hasCommittingTransaction: Bool {
    transactions.values.contains { !$0.isOpen } || tablet.ledger.staged.keys.contains { transactions[$0] == nil }
  }

  /// Whether every transaction is open and between two requests.
  private var isDivisible: Bool {
    isIdle && operations.isEmpty && !hasCommittingTransaction && transactions.values.allSatisfy(\.isAtRest)
  }

  /// Tells the writes to come again that wait for a lock or a thread. They have written nothing, and may take any time.
  private func dismissWaitingWrites() {
    dismissLockWaiters()
    let running = Array(operations.values) + transactions.values.flatMap(\.running.values)
    for operation in running.filter({ $0.computing != nil }).sorted(by: { $0.lockRequest < $1.lockRequest }) {
      complete(operation, .notReady)
    }
  }

  /// The parts of the transactions that have locks or intents among the new tablet's keys. Each written row has one of the two.
  private func parts(givenBy cut: TabletCut) -> [HandedTransaction] {
    let spilled = tablet.ledger.part(givenBy: cut).staged
    return transactions.values.sorted { $0.id < $1.id }.compactMap { transaction in
      let grants = locks.grants(of: transaction.owner).filter { cut.gives(lockOn: $0.key) }
      let part = transaction.part(givenBy: cut)
      let isEmpty = grants.isEmpty && part.overlay.isEmpty && spilled[transaction.id] == nil
      return isEmpty ? nil : HandedTransaction(transaction: part, grants: grants)
    }
  }

  /// The cut is applied. The leader has served nothing since it proposed it, so the transactions are as the record has them.
  func finishSplit() {
    guard let finished = splitting.take() else { return }
    wantedCut = nil
    for transaction in finished.divided.compactMap({ transactions[$0] }) {
      probe("a split divides a transaction")
      if transaction.hasSpilled { probe("a split divides a transaction that has spilled") }
      let kept = locks.grants(of: transaction.owner).filter { finished.cut.keeps(lockOn: $0.key) }
      let granted = locks.release(transaction.owner)
      precondition(granted.isEmpty, "a request waited for a lock while \(id) was split")
      locks.restore(kept, of: transaction.owner)
      transaction.divide(by: finished.cut)
    }
  }

  /// The tablets that got parts of a transaction from this one, and that its gateway does not know of (I-SPLIT).
  func splits(of transaction: OpenTransaction, after known: TabletID?) -> [TabletID] {
    guard Rule.gatewaysLearnOfSplits.holds else { return [] }
    return transaction.splits.filter { $0 > known ?? id }
  }

  /// Why a statement cannot run before its gateway knows all parts of the transaction; nil if it does.
  func refusal(of context: TransactionContext, in transaction: OpenTransaction) -> TabletAnswer<MutateAnswer>? {
    // The old tablet would have told the gateway of this part, so it has lost the transaction and the answers that it gave. The
    // statement may have run there already.
    if context.knownSplit == nil, transaction.splits.first == id { return .failed(.transactionLost) }
    return splits(of: transaction, after: context.knownSplit).isEmpty ? nil : tablet.answerToGivenAway()
  }

  // MARK: Merges

  /// In place of a transaction, for steps that belong to none.
  var noTransaction: TransactionID { TransactionID(start: .zero, client: 0, gateway: environment.node) }

  /// Whether nothing is in this leader's memory, or on its way, that would have to be cut, too.
  var isQuiet: Bool { isIdle && transactions.isEmpty && operations.isEmpty && tablet.ledger.staged.isEmpty }

  /// Whether no operation is half evaluated, or on its way through the log.
  private var isIdle: Bool {
    settling.isEmpty && slicing.isEmpty && postponed.isEmpty && queue.isEmpty && inFlight.isEmpty && late.isEmpty
  }

  /// Writes rows of others to the log, and answers when they are applied.
  func takeOver(_ rows: TakenRows, token: RequestToken) {
    if let refusal = tablet.refusal(TransactionAnswer.self) { return turns.answer(token, .step(refusal)) }
    if tablet.refusesWrites { return turns.answer(token, .step(.noRoom)) }
    let step = StepOperation(noTransaction, .merge, .takeOver(rows), time: environment.clock.now())
    step.join(token)
    queue(step)
  }

  /// The tablet that was to take this one over is not to be.
  func resume(after successor: TabletID) {
    guard tablet.refusal(Void.self) == nil, !tablet.refusesWrites, inFlight.isEmpty, queue.isEmpty else { return }
    queue(StepOperation(noTransaction, .merge, .resume(successor), time: environment.clock.now()))
  }
}
