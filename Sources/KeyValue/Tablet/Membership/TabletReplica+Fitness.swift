import Keys
import Raft
import Runtime
import WriteAheadLog

extension TabletEnvironment {
  /// Whether the log has waited for one sync for so long that the node gives up its duties.
  var isDiskStalled: Bool { log.stallNanoseconds >= settings.stallNanoseconds }
}

extension TabletHost {
  nonisolated package var isDiskStalled: Bool { environment.isDiskStalled }
}

extension TabletReplica {
  /// Gives the lead away if this replica's disk or links hold the group up, or its store is damaged. Comes with each tick of a leader.
  func leaveIfUnfit() {
    let (members, settings) = (raft.progress(), environment.settings)
    // A damaged replica may have let its `TabletLeader` go while it still leads the group.
    guard let leader, !isDamaged else {
      if isDamaged, abandonLead(to: members) { probe("a leader with a damaged store hands over") }
      return
    }
    let round = members.first { $0.id == replica }?.round ?? 0
    leader.lag.tick(members, round: round, committed: raft.commitIndex)
    leader.ticksWithoutLease = raft.isTransferring || now < raft.leaseEnd ?? 0 ? 0 : leader.ticksWithoutLease + 1
    if raft.commitIndex > raft.persistedIndex,
      environment.log.stallNanoseconds >= settings.leaderStallNanoseconds
    {
      // The followers have committed without this disk, so theirs are sound.
      if abandonLead(to: members) { probe("a leader with a stalled disk hands over") }
    } else if leader.ticksWithoutLease >= settings.raft.electionTicks {
      // Answers come, but too late for a lease. Heartbeats go on arriving too, so no follower would campaign.
      if abandonLead(to: members, awaitsLog: false) { probe("a leader with slow links hands over") }
    } else if leader.lag.isRemote, leader.lag.wasNear || !leader.followsHandOver, let heir = leader.heirOfUnfit {
      // Where all links are slow, the heir stays.
      probe("a leader that is far from the others hands over")
      leader.beginHandOver(to: heir, isFinal: false)
    } else if leader.lag.isSlow(replica), let heir = leader.heirOfUnfit, !leader.lag.isSuspect(heir) {
      probe("a leader with a slow disk hands over")
      leader.beginHandOver(to: heir, isFinal: false)
    }
  }

  /// Transfers the leadership without a planned hand-over, which needs the log, the store and a lease. Open transactions are lost,
  /// as in a crash.
  /// - Returns: whether a transfer has begun.
  private func abandonLead(to members: [ReplicaProgress], awaitsLog: Bool = true) -> Bool {
    let voters = members.filter { $0.isActive && !$0.isLearner && $0.id != replica && $0.match >= raft.commitIndex }
    guard !voters.isEmpty, !raft.isTransferring else { return false }
    // By chance: the likeliest heir may decline again and again, as it is unfit too.
    let heir = voters[Int(environment.runtime.random.next() % UInt64(voters.count))].id
    return raft.transferLeadership(to: heir, awaitsLog: awaitsLog, effects: &effects) == .started
  }
}

extension TabletLeader {
  /// Nil where a planned change cannot begin now, or has failed lately.
  fileprivate var heirOfUnfit: ReplicaID? {
    guard handOver == nil, fitsHandOver,
      preferenceTried.map({ now >= $0 + 2 * environment.settings.drainNanoseconds }) ?? true
    else { return nil }
    return likelyHeir
  }
}
