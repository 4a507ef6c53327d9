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
  /// The members that have not answered the round of two ticks ago. A transaction over such a link takes seconds.
  private var distant: [ReplicaID] = []
  /// The round that each member had answered at the last tick.
  private var answered: [ReplicaID: UInt64] = [:]
  /// Ticks in a row at which a majority was distant and went on answering. A member that stalls or is down does not count.
  private var remoteTicks = 0
  /// Whether a majority was ever near.
  private(set) var wasNear = false

  package init() {}

  /// - Parameter round: the one that the leader has just begun.
  package mutating func tick(_ members: [ReplicaProgress], round: UInt64, committed: LogIndex) {
    if ticks.count == 8 { ticks.removeFirst() }
    ticks.append((round, committed))
    let due = ticks.count > 2 ? ticks[ticks.count - 3].round : 0
    distant = members.filter { $0.round < due }.map(\.id)
    let voters = members.filter { !$0.isLearner }
    let slow = voters.count { $0.round < due && $0.round > answered[$0.id] ?? 0 }
    remoteTicks = 2 * slow > voters.count ? remoteTicks + 1 : 0
    if due > 0, 2 * voters.count(where: { $0.round >= due }) > voters.count { wasNear = true }
    for member in members {
      answered[member.id] = member.round
      let latest = ticks.lastIndex { $0.round <= member.round } ?? 0
      let isLate = latest > 0 && member.state != .snapshot && member.match < ticks[latest - 1].committed
      let history = (lateTicks[member.id] ?? 0) << 1 | (isLate ? 1 : 0)
      lateTicks[member.id] = history == 0 ? nil : history
    }
  }

  /// Whether a member should not get the lead.
  package func isSuspect(_ member: ReplicaID) -> Bool {
    distant.contains(member) || (lateTicks[member] ?? 0).nonzeroBitCount >= 2
  }

  /// Whether the leader's own links are slow: the others could form a majority without it.
  package var isRemote: Bool { remoteTicks >= 3 }

  /// Whether a member should give the lead away.
  package func isSlow(_ member: ReplicaID) -> Bool { (lateTicks[member] ?? 0).nonzeroBitCount >= 8 }
}
