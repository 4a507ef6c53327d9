import Coding
import Keys
import MVCC
import Mutants
import Raft
import Schema

/// A planned end of a leadership, which costs no transaction ("A planned change of leaders" on the module's page).
struct HandOver {
  enum Phase: Equatable {
    /// New statements are told to come again, and those that run come to their end.
    case draining
    /// The open transactions are in the log, and the heir is asked to take the lead.
    case offered
    /// The heir did not take it. The entry at this index makes the record void.
    case resuming(LogIndex)
  }
  var heir: ReplicaID
  /// How long draining may take, in monotonic nanoseconds.
  var end: UInt64
  /// Whether the leader then goes in any case, and its transactions are lost. Otherwise it stays.
  var isFinal: Bool
  /// Whether its node stops. The leader then never resumes, so the winner of any election inherits.
  var isLeaving = false
  var phase = Phase.draining
}

/// A transaction, or its part in a new tablet, on its way to another leader.
struct HandedTransaction {
  var transaction: OpenTransaction
  var grants: [LockTable.Grant]
}

extension TabletLeader {
  /// The voter that has most of the log, if possible one that can campaign; nil where none is in touch.
  var likelyHeir: ReplicaID? {
    let voters = tablet.raft.progress().filter {
      !$0.isLearner && $0.isActive && $0.state == .streaming && $0.id != tablet.replica
    }
    let able = voters.filter { canCampaign($0.id) }
    return (able.isEmpty ? voters : able).max { ($0.match, $1.id.raw) < ($1.match, $0.id.raw) }?.id
  }

  /// A replica that has just started declines the lead for as long as a lease lasts, and the tablet would serve nothing meanwhile.
  func canCampaign(_ follower: ReplicaID) -> Bool {
    answersSince[follower.node].map { now >= $0 + environment.settings.raft.leaseDuration } ?? false
  }

  /// Whether a successor may go on from what the log says of this leader's memory. It then serves and proposes nothing.
  var isSealed: Bool { handOver.map { $0.phase != .draining } ?? false }

  /// Whether its transactions fit into one entry of the log, and may be stored there.
  var fitsHandOver: Bool {
    !transactions.values.contains(where: \.isPinned)
      && transactions.values.reduce(0) { $0 + size(of: $1) } <= environment.settings.handedOverBytesMax
  }

  /// About how many bytes of memory a transaction has: in all, and in what cannot spill.
  private func size(of transaction: OpenTransaction) -> Int {
    fixedSize(of: transaction) + transaction.overlay.memoryEstimate
  }

  private func fixedSize(of transaction: OpenTransaction) -> Int {
    max(0, locks.heldCount(of: transaction.owner) - transaction.overlay.count) * 100 + transaction.answerBytes
  }

  /// Ends the open transactions that stand in the way of a leader that has to go, so that the others are handed over.
  private func giveUp(where isInTheWay: (OpenTransaction) -> Bool) {
    let open = transactions.values.filter(\.isOpen).map { (size: size(of: $0), transaction: $0) }
    for (_, transaction) in open.sorted(by: { ($1.size, $0.transaction.id) < ($0.size, $1.transaction.id) })
    where isInTheWay(transaction) {
      probe("a hand-over costs a transaction")
      letGo(of: transaction.id)
    }
  }

  func beginHandOver(to heir: ReplicaID, isFinal: Bool) {
    guard tablet.leads, handOver == nil else { return }
    if splitting?.isProposed == false { splitting = nil }
    handOver = HandOver(heir: heir, end: now + environment.settings.drainNanoseconds, isFinal: isFinal)
    preferenceTried = now
    dismissLockWaiters()
    if isFinal { giveUp { fixedSize(of: $0) > environment.settings.handedOverBytesMax } }
    if tablet.servingLeader != nil { tendSpills() }
    proposePostponed()
    turns.mark(tablet)
  }

  /// They wait again at the next leader. The last one goes first, so that its leaving grants no lock.
  func dismissLockWaiters() {
    for request in waitingForLocks.keys.sorted(by: >) {
      if let operation = waitingForLocks[request] { complete(operation, .notReady) }
    }
  }

  /// Whether a transaction's statement has to wait for the next leader, or until the tablet is cut. A merge lets the
  /// transactions finish that have begun.
  func mustWaitForHeir(_ context: TransactionContext) -> Bool {
    guard handOver != nil || splitting != nil else { return false }
    let hasBegun = transactions[context.id] != nil || context.epoch != nil
    if handOver == nil, hasBegun, splitting?.cut.leavesNothing == true { return false }
    probe(splitting == nil ? "a statement waits for the next leader" : "a new transaction waits for a cut")
    return true
  }

  /// Comes with every turn, after the proposals.
  func continueHandOver() {
    guard let current = handOver else { return }
    switch current.phase {
    case .draining:
      let (isLate, mustGo) = (now >= current.end, current.isFinal || current.isLeaving)
      if mustGo { giveUp(where: \.isPinned) }
      if isLate, mustGo { giveUp { !isAtRest($0) || !fitsHandOver } }
      if !(isDrained && logTransactions()) {
        guard isLate else { return }
        guard mustGo else { return handOver = nil }
      }
      handOver?.phase = .offered
      _ = tablet.raft.transferLeadership(to: current.heir, effects: &tablet.effects)
    case .offered:
      guard !tablet.raft.isTransferring, !current.isLeaving,
        let index = Rule.voidsFailedHandOvers.holds ? propose([]) : .zero
      else {
        return
      }
      probe("a leader goes on after a hand-over failed")
      handOver?.phase = .resuming(index)
    case .resuming(let index): if tablet.raft.appliedIndex >= index { handOver = nil }
    }
  }

  /// Whether every transaction is between two requests, so that writes, locks and answers say all about it.
  private var isDrained: Bool {
    tablet.servingLeader != nil && queue.isEmpty && tablet.raft.membershipIsSettled
      && transactions.values.allSatisfy(isAtRest) && fitsHandOver
  }

  private func isAtRest(_ transaction: OpenTransaction) -> Bool {
    transaction.isAtRest && spilling[transaction.id] == nil
  }

  /// - Returns: whether the record is proposed.
  private func logTransactions() -> Bool {
    let all = transactions.values.sorted { $0.id < $1.id }.map { transaction in
      let grants = locks.grants(of: transaction.owner).filter { !transaction.omittedKeys.contains($0.key) }
      return HandedTransaction(transaction: transaction, grants: grants)
    }
    guard let bytes = record(of: all) else {
      handOver?.end = 0
      return false
    }
    let write = LoggedWrite(
      id: LoggedWrite.nobody, floor: 0, time: environment.clock.now(), result: [], effect: .handOver(bytes))
    return propose([write]) != nil
  }

  func propose(_ records: [LoggedWrite]) -> LogIndex? {
    let result = tablet.raft.propose([LogCommand(writes: records).encoded()], effects: &tablet.effects)
    return if case .accepted(let index, _) = result { index } else { nil }
  }
}

extension TabletReplica {
  /// Has another voter take the lead, if this replica has it.
  /// - Parameter isFinal: whether it goes even where that costs transactions.
  package func handOver(to heir: ReplicaID, isFinal: Bool) { leader?.beginHandOver(to: heir, isFinal: isFinal) }
}
