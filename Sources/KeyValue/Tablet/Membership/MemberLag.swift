import DequeModule
import Raft

/// Finds the members of a group whose disks or links are too slow for a leader. The leader feeds it once a tick.
///
/// A member is late if it has answered the round of one tick, and has not synced what was committed a tick before that. Answers to
/// rounds wait for no disk, so a distant member is not late. No member is late where all disks are equally slow.
package struct MemberLag {
  private var ticks: Deque<(round: UInt64, committed: LogIndex)> = []
  /// For each member, one bit for each of the last 32 ticks.
  private var lateTicks: [ReplicaID: UInt32] = [:]
  /// The members that have not answered the round of three ticks ago. Over such a link they could hardly keep a lease.
  private var distant: [ReplicaID] = []

  package init() {}

  /// - Parameter round: the one that the leader has just begun.
  package mutating func tick(_ members: [ReplicaProgress], round: UInt64, committed: LogIndex) {
    if ticks.count == 8 { ticks.removeFirst() }
    ticks.append((round, committed))
    let due = ticks.count > 3 ? ticks[ticks.count - 4].round : 0
    distant = members.filter { $0.round < due }.map(\.id)
    for member in members {
      let answered = ticks.lastIndex { $0.round <= member.round } ?? 0
      let isLate = answered > 0 && member.state != .snapshot && member.match < ticks[answered - 1].committed
      let history = (lateTicks[member.id] ?? 0) << 1 | (isLate ? 1 : 0)
      lateTicks[member.id] = history == 0 ? nil : history
    }
  }

  /// Whether a member should not get the lead.
  package func isSuspect(_ member: ReplicaID) -> Bool {
    distant.contains(member) || (lateTicks[member] ?? 0).nonzeroBitCount >= 2
  }

  /// Whether a member should give the lead away.
  package func isSlow(_ member: ReplicaID) -> Bool { (lateTicks[member] ?? 0).nonzeroBitCount >= 8 }
}
