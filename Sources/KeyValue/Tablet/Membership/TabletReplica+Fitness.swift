import Keys
import Raft
import WriteAheadLog

extension TabletEnvironment {
  /// Whether the log has waited for one sync for so long that the node gives up its duties.
  var isDiskStalled: Bool { log.stallNanoseconds >= settings.stallNanoseconds }
}

extension TabletHost {
  nonisolated package var isDiskStalled: Bool { environment.isDiskStalled }
}

extension TabletReplica {
  /// Gives the lead away if this replica's disk holds the group up, or its store is damaged. Comes with each tick of a leader.
  func leaveIfUnfit() {
    let members = raft.progress()
    let round = members.first { $0.id == replica }?.round ?? 0
    leader?.disks.tick(members, round: round, committed: raft.commitIndex)
    // The followers have committed without this disk, so theirs are sound.
    if isDamaged || raft.commitIndex > raft.persistedIndex && environment.isDiskStalled {
      // A planned hand-over needs the log and the store. Open transactions are lost, as in a crash.
      let voters = members.filter {
        $0.isActive && !$0.isLearner && $0.id != replica && $0.match >= raft.commitIndex
      }
      guard !voters.isEmpty, !raft.isTransferring else { return }
      // By chance: the likeliest heir may decline again and again, as it is unfit too.
      let heir = voters[Int(environment.runtime.random.next() % UInt64(voters.count))].id
      guard raft.transferLeadership(to: heir, effects: &effects) == .started else { return }
      probe(isDamaged ? "a leader with a damaged store hands over" : "a leader with a stalled disk hands over")
    } else if let leader, leader.disks.isSlow(replica), leader.handOver == nil, let heir = leader.likelyHeir,
      !leader.disks.isSuspect(heir), leader.fitsHandOver,
      leader.preferenceTried.map({ now >= $0 + 2 * environment.settings.drainNanoseconds }) ?? true
    {
      probe("a leader with a slow disk hands over")
      leader.beginHandOver(to: heir, isFinal: false)
    }
  }
}
