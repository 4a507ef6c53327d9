import Keys
import MVCC
import Raft
import Runtime
import Schema
import Traces

extension TabletHost {
  /// Carries out a step of a transaction at this node's replica, if it leads.
  package func step(_ request: TransactionRequest) async -> TabletAnswer<TransactionAnswer> {
    let span = beginSpan(request.step.name, in: request.tablet)
    defer { span?.end() }
    guard let replica = replicas[request.tablet] else { return absent(request.tablet) }
    if case .validate(_, _, let through) = request.step {
      // From here on nobody writes at or before `through`.
      let begun = await readTime(in: span) {
        replica.beginRead(at: through, of: .points([]), for: request.transaction, token: $0)
      }
      guard case .done = begun else { return begun.map { _ in .done } }
    }
    if case .surrender(let successor, let key) = request.step {
      return await surrender(replica, to: successor, after: key)
    }
    if case .prepare = request.step { await sortWrites(of: request.transaction, in: replica) }
    return await stepAnswer(in: span) { replica.begin(request, token: $0) }
  }

  /// Puts what a large transaction has written into key order, on another thread.
  private func sortWrites(of id: TransactionID, in replica: TabletReplica) async {
    guard let transaction = replica.leader?.transactions[id], transaction.isOpen, !transaction.hasSpilled,
      transaction.overlay.count > 10_000
    else {
      return
    }
    let overlay = transaction.overlay
    let ordered = try? await workOnReader {
      var overlay = overlay
      _ = overlay.writes()
      return overlay
    }
    // No statement comes between the copy and here: the gateway has asked for the end.
    if let ordered, transaction.isOpen { transaction.overlay.adoptOrder(of: ordered) }
  }

  /// The gateway of these transactions is alive.
  package func heard(of transactions: [TransactionID], in tablet: TabletID) {
    guard let replica = replicas[tablet] else { return }
    let now = replica.now
    for transaction in transactions { replica.leader?.transactions[transaction]?.lastHeard = now }
  }

  /// What a tick does for transactions: gives up those whose gateway is silent, asks for the fate of what is staged, and
  /// tells who waits for whom.
  func tendTransactions(among tablets: [TabletID]) {
    var reports: [WaitReport] = []
    let written = tablets.reduce(0) { $0 + (replicas[$1]?.leader?.overlayBytes ?? 0) }
    for id in tablets { heldBytes.set(replicas[id]?.heldByteCount ?? 0, for: id) }
    memoryShare.hold(written + heldBytes.total)
    let isCrowded = written > environment.settings.overlayBytesMax || environment.runtime.memory.isShort
    for id in tablets {
      guard let replica = replicas[id], let leader = replica.leader else { continue }
      leader.isCrowded = isCrowded
      if leader.transactions.isEmpty, replica.ledger.isEmpty { continue }
      guard replica.refusal(Void.self) == nil else { continue }
      leader.expireTransactions()
      leader.tendSpills()
      for stranded in StrandedTransaction.all(at: leader) { stranded.failWaiters(at: leader) }
      reports.append(contentsOf: leader.waitReports())
      for task in leader.recoveries() { recover(task, in: id) }
    }
    if !reports.isEmpty { environment.peers.services?.report(reports) }
  }

  private func recover(_ task: TabletLeader.Recovery, in tablet: TabletID) {
    guard let services = environment.peers.services else { return }
    loop.spawn {
      switch task {
      case .ask(let transaction, let anchor):
        let status = await services.status(transaction, anchor)
        await self.recovered(transaction, in: tablet, status)
      case .inquire(let transaction, let own, let others):
        let states = await others.mapConcurrently { await services.inquire(transaction, $0) }
        await self.inquired(transaction, in: tablet, TransactionStatus(recovering: [.bound(own)] + states))
      case .spread(let decision):
        let isDone = await services.resolve(decision)
        await self.spread(decision, in: tablet, isDone: isDone)
      }
    }
  }

  /// The outcome counts once it is in the anchor's log: the others learn it from there.
  private func inquired(_ transaction: TransactionID, in tablet: TabletID, _ status: TransactionStatus) {
    // The gateway's abort may have dropped a part meanwhile.
    guard replicas[tablet]?.ledger.staged[transaction]?.boundTime != nil else {
      return recovered(transaction, in: tablet, nil)
    }
    switch status {
    case .committed: replicas[tablet]?.probe("an anchor finds that all have prepared")
    case .aborted: replicas[tablet]?.probe("an anchor finds that one never prepares")
    case .pending: break
    }
    recovered(transaction, in: tablet, status == .pending ? nil : status)
  }

  private func recovered(_ transaction: TransactionID, in tablet: TabletID, _ status: TransactionStatus?) {
    guard let replica = replicas[tablet] else { return }
    replica.leader?.recovering.remove(transaction)
    guard replica.refusal(Void.self) == nil else { return }
    switch status {
    case .committed(let time):
      replica.probe("a staged transaction is committed by recovery")
      replica.leader?.resolve(transaction, time, token: nil)
    case .aborted:
      replica.probe("a staged transaction is dropped by recovery")
      replica.leader?.resolve(transaction, nil, token: nil)
    case .pending: replica.leader?.transactions[transaction]?.lastHeard = replica.now
    case nil: break
    }
  }

  private func spread(_ decision: Decision, in tablet: TabletID, isDone: Bool) {
    guard let replica = replicas[tablet] else { return }
    replica.leader?.recovering.remove(decision.transaction)
    guard isDone, replica.refusal(Void.self) == nil, replica.ledger.decisions[decision.transaction] != nil else {
      return
    }
    replica.leader?.forget([decision.transaction])
  }
}
