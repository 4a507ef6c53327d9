import Keys
import Schema

/// What a leader does about transactions whose coordinator is silent.
extension TabletLeader {
  enum Recovery: Sendable {
    /// What is staged here: was it committed?
    case ask(TransactionID, anchor: TabletID)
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
    let patience = readWaiters.isEmpty ? environment.settings.recoveryNanoseconds : 0
    unresolvedSince = unresolvedSince.filter {
      tablet.ledger.staged[$0.key] != nil || tablet.ledger.decisions[$0.key] != nil
    }
    var tasks: [Recovery] = []
    for (id, staged) in tablet.ledger.staged.sorted(by: { $0.key < $1.key }) {
      guard isLate(id, by: patience, at: time), resolving[id] == nil else { continue }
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
        if transactions[id]?.epoch ?? 0 == 0 { resolve(id, nil, token: nil) }
      } else if let anchor = staged.anchor, recovering.insert(id).inserted {
        tasks.append(.ask(id, anchor: anchor))
      }
    }
    for (id, decision) in tablet.ledger.decisions.sorted(by: { $0.key < $1.key }) {
      guard isLate(id, by: environment.settings.decisionNanoseconds, at: time) else { continue }
      if recovering.insert(id).inserted { tasks.append(.spread(decision)) }
    }
    return tasks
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
