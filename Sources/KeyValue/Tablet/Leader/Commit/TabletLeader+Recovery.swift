import Keys
import Mutants
import Schema

/// What a leader does about transactions whose coordinator is silent.
extension TabletLeader {
  enum Recovery: Sendable {
    /// What is staged here: was it committed?
    case ask(TransactionID, anchor: TabletID)
    /// This anchor has a binding prepare: have the others?
    case inquire(TransactionID, own: HybridTime, others: [TabletID])
    /// The participants of a decision may not know of it.
    case spread(Decision)
  }

  /// Gives up transactions whose gateway was silent for too long.
  func expireTransactions() {
    let limit = environment.settings.transactionExpiryNanoseconds
    let time = now
    guard transactions.contains(where: { time - min(time, $0.value.lastHeard) > limit }) else { return }
    for (id, transaction) in transactions.sorted(by: { $0.key < $1.key })
    where time - min(time, transaction.lastHeard) > limit {
      switch transaction.state {
      case .open:
        probe("a silent transaction is given up")
        letGo(of: id)
      case .prepared: transaction.disown()
      case .staging, .committing: break
      }
    }
  }

  /// What has been left unresolved for long enough to do something about it.
  func recoveries() -> [Recovery] {
    if tablet.ledger.isEmpty {
      unresolvedSince.removeAll()
      return []
    }
    let time = now
    // Where a read waits for the outcome, it is asked for at once.
    let timeout = readWaiters.isEmpty ? environment.settings.recoveryNanoseconds : 0
    unresolvedSince = unresolvedSince.filter {
      tablet.ledger.staged[$0.key] != nil || tablet.ledger.decisions[$0.key] != nil
    }
    var tasks: [Recovery] = []
    for (id, staged) in tablet.ledger.staged.sorted(by: { $0.key < $1.key }) {
      // Reads may wait for it in other tablets, and its client may have the answer.
      let isUrgent = staged.boundTime != nil && transactions[id]?.epoch == 0
      guard isLate(id, by: isUrgent ? 0 : timeout, at: time), resolving[id] == nil else { continue }
      if let decision = tablet.ledger.decisions[id] {
        resolve(id, decision.commitTime, token: nil)
      } else if staged.prepareTime == nil {
        // Not all of it is here, and only the leader that began could have gone on.
        if transactions[id]?.epoch ?? 0 == 0, spilling[id] == nil {
          if staged.spill != nil { probe("what an abandoned transaction has spilled is removed") }
          resolve(id, nil, token: nil)
        }
      } else if staged.anchor == .ofGateway, isHeard(id) {
        // The gateway reports that it is alive, as long as it knows the leader.
        continue
      } else if staged.anchor == self.id {
        guard transactions[id]?.epoch ?? 0 == 0 else { continue }
        if let time = staged.boundTime {
          let others = staged.participants.filter { $0 != self.id }
          if recovering.insert(id).inserted { tasks.append(.inquire(id, own: time, others: others)) }
        } else {
          resolve(id, nil, token: nil)
        }
      } else if let anchor = staged.anchor, recovering.insert(id).inserted {
        tasks.append(.ask(id, anchor: anchor))
      }
    }
    let late = tablet.ledger.decisions.values.filter {
      isLate($0.transaction, by: environment.settings.decisionNanoseconds, at: time)
    }
    for decision in late.sorted(by: { $0.transaction < $1.transaction })
    where recovering.insert(decision.transaction).inserted {
      tasks.append(.spread(decision))
    }
    return tasks
  }

  /// What an anchor tells a participant.
  func status(of id: TransactionID) -> TransactionStatus {
    if let decision = tablet.ledger.decisions[id] { return .committed(decision.commitTime) }
    // All others may have prepared, too, and the client may have its answer.
    if tablet.ledger.staged[id]?.boundTime != nil, Rule.boundAnchorsStayPending.holds { return .pending }
    // Epoch 0 marks a transaction of a former leader, which its gateway cannot commit any more.
    if let known = transactions[id], known.epoch != 0 { return .pending }
    return .aborted
  }

  /// What a participant tells the anchor. No binding prepare can begin afterwards.
  func endPrepare(of id: TransactionID) -> PrepareState {
    if let decision = tablet.ledger.decisions[id] { return .committed(decision.commitTime) }
    if let time = tablet.ledger.staged[id]?.boundTime { return .bound(time) }
    switch transactions[id]?.state {
    case .staging where transactions[id]?.epoch != 0: return .unknown
    case .open where Rule.inquiriesEndOpenTransactions.holds:
      probe("an inquiry ends an open transaction")
      letGo(of: id)
    default: break
    }
    return .never
  }

  private func isHeard(_ id: TransactionID) -> Bool {
    guard let transaction = transactions[id] else { return false }
    return now - min(now, transaction.lastHeard) <= environment.settings.transactionExpiryNanoseconds
  }

  private func isLate(_ id: TransactionID, by limit: UInt64, at time: UInt64) -> Bool {
    guard let since = unresolvedSince[id] else {
      unresolvedSince[id] = time
      return false
    }
    return time - min(time, since) > limit
  }
}
