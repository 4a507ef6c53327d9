import Keys
import Raft

/// An idle group stops its clocks: it sends nothing and writes nothing ("An idle group" on the module's page).
extension TabletReplica {
  /// Whether this leader's next heartbeat may be its last one for now.
  func mayRest(by rule: RestRule) -> Bool {
    let settings = environment.settings
    guard let leader, id != .catalog, ticksUnused >= rule.idleTicks(settings), ticksAwake > settings.raft.electionTicks,
      leader.isQuiet, leader.splitting == nil, leader.handOver == nil, ledger.isEmpty, raft.membershipIsSettled,
      obstacle(Void.self) == nil, leader.leaseHolders?.isSettled ?? true
    else { return false }
    return raft.progress().allSatisfy { rule.canSpare($0, logEnd: raft.appliedIndex) }
  }

  /// Starts the clock again. A leader sends a round at once, for a new lease.
  func wake() {
    ticksAwake = 0
    guard isResting else { return }
    isResting = false
    probe("a replica wakes")
    raft.tick(now: now, mayCampaign: false, effects: &effects)
    turns.mark(self)
  }

  /// Whether this leader has no lease, and had one at its last tick. That is so after a rest, until the first round is answered.
  var expectsLease: Bool {
    guard let leader, leader.ticksWithoutLease == 0, leader.handOver == nil, !raft.isTransferring, !refusesWrites
    else { return false }
    return raft.standing(now: now)?.hasLease == false
  }

  /// A follower rests with its leader, and any message of a replica that is awake wakes the receiver.
  func heard(from sender: ReplicaID, whichRests rests: Bool) {
    if rests, sender == raft.leader {
      isResting = true
    } else if !rests, isResting {
      wake()
      // The sender may not reach the leader. Without heartbeats this follower would soon help to elect another one.
      if sender != raft.leader { raft.acknowledge(effects: &effects) }
    }
  }

  /// Wakes a leader that has a member on a node which has come or gone.
  func wakeIfLeading(_ node: NodeID) {
    if leads, raft.configuration.members.contains(where: { $0.node == node }) { wake() }
  }

  /// The connection to a node broke, or the node fell silent. In a group that rests, no missing heartbeat shows that.
  func disconnected(from node: NodeID) {
    self.leader?.answersSince[node] = nil
    wakeIfLeading(node)
    guard let leader = raft.leader, leader.node == node else { return }
    raft.disconnected(from: leader)
    guard isResting else { return }
    wake()
    // It has heard no heartbeat for long, and need not wait for a whole election timeout again.
    for _ in 1..<environment.settings.raft.electionTicks { tick(mayCampaign: false) }
  }
}
