/// Leadership on its way to another replica.
struct Transfer: Hashable, Sendable {
  var target: ReplicaID
  /// Whether TimeoutNow waits until the target has acknowledged the whole log.
  var awaitsLog: Bool
  /// Whether TimeoutNow was sent.
  var isOffered = false
  /// Whether it was there at the last check: a transfer gets one to two election timeouts.
  var isOld = false
}

extension RaftGroup {
  /// Whether this leader has offered the lead to another replica, and takes no proposals until that is over.
  package var isTransferring: Bool { leadership?.transfer != nil }

  /// Hands leadership to a voter: proposals stop, the target gets what it lacks, this leader gives up its lease and
  /// tells the target to campaign. If that does not happen within two election timeouts, this leader goes on.
  /// - Parameter awaitsLog: false sends TimeoutNow right behind the entries, which saves a round trip. A target that
  ///   lacks entries all the same may lose its election, and the group then holds another one.
  package mutating func transferLeadership(
    to target: ReplicaID, awaitsLog: Bool = true, effects: inout [Effect]
  ) -> TransferResult {
    guard let current = leadership else { return .notLeader(hint: leader) }
    guard current.transfer == nil else { return .transferring }
    guard target != id else { return .alreadyLeader }
    guard configuration.voters.contains(target), let position = current.position(of: target) else { return .notVoter }
    leadership?.transfer = Transfer(target: target, awaitsLog: awaitsLog)
    sendEntries(to: position, effects: &effects)
    continueTransfer(effects: &effects)
    return .started
  }

  mutating func continueTransfer(effects: inout [Effect]) {
    guard let current = leadership, let transfer = current.transfer, !transfer.isOffered,
      !transfer.awaitsLog || current.replication(of: transfer.target)?.match == log.last.index
    else { return }
    leadership?.rounds.release()
    leadership?.transfer?.isOffered = true
    send(.timeoutNow(round: current.rounds.current), to: transfer.target, effects: &effects)
  }

  /// Called by a leader that is about to step down.
  mutating func nameSuccessor(effects: inout [Effect]) {
    let voters = progress().filter { !$0.isLearner && $0.id != id }
    guard let heir = voters.max(by: { ($0.round, $0.match) < ($1.round, $1.match) }) else { return }
    _ = transferLeadership(to: heir.id, awaitsLog: false, effects: &effects)
  }

  /// Called once an election timeout.
  mutating func giveUpTransfer() {
    guard let transfer = leadership?.transfer else { return }
    if transfer.isOld {
      leadership?.transfer = nil
    } else {
      leadership?.transfer?.isOld = true
    }
  }

  /// TimeoutNow: the leader released its lease up to a round and wants this replica to take over.
  mutating func transferOffered(by sender: ReplicaID, releasedRound: UInt64, effects: inout [Effect]) {
    guard !isLeader, sender == leader, configuration.voters.contains(id) else { return }
    guard !promise.holds(at: now) || promise.isReleased(by: term, round: releasedRound, at: now) else { return }
    startCampaign(isPreVote: false, releasedRound: releasedRound, effects: &effects)
  }
}
