import Keys
import Schema

/// The leader's part of splits and merges.
extension TabletLeader {
  /// Comes with every turn.
  func continueSplit() {
    guard let current = splitting, !current.isProposed else { return }
    guard isQuiet else {
      guard now >= current.end else { return }
      (splitting, tablet.splitTried) = (nil, now)
      return probe("a tablet is too busy to be cut")
    }
    guard tablet.refusal(Void.self) == nil, tablet.mayBeCut else { return splitting = nil }
    splitting?.isProposed = true
    let effect = current.cut.leavesNothing ? LoggedEffect.surrender(to: current.cut.child) : .split(current.cut)
    queue(StepOperation(noTransaction, .split, effect, time: environment.clock.now()))
  }

  /// For how long a cut keeps new transactions waiting. It grows while the cut is put off, to ten times as long: transactions of
  /// clients in other regions take seconds, and there may always be some.
  var cutPatience: UInt64 {
    let least = environment.settings.handOverNanoseconds
    return min(10 * least, least + (wantedCut.map { now - $0.since } ?? 0) / 4)
  }

  /// Whether a transaction has been open for so long that it will hardly end while a cut waits.
  var hasLongTransaction: Bool {
    let now = environment.clock.latest().microseconds
    return transactions.keys.contains { $0.start.microseconds + cutPatience / 1_000 < now }
  }

  /// In place of a transaction, for steps that belong to none.
  var noTransaction: TransactionID { TransactionID(start: .zero, client: 0, gateway: environment.node) }

  /// Whether nothing is in this leader's memory, or on its way, that would have to be cut, too.
  var isQuiet: Bool {
    transactions.isEmpty && operations.isEmpty && tablet.ledger.staged.isEmpty && settling.isEmpty && slicing.isEmpty
      && postponed.isEmpty && queue.isEmpty && inFlight.isEmpty && late.isEmpty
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
