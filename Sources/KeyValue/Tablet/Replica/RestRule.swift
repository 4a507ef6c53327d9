import Keys
import Raft

/// When the leaders of one loop stop their heartbeats, and leave it to the transport's pings to notice a lost node.
package struct RestRule {
  /// The nodes that this one can send to.
  var connected: Set<NodeID> = []
  /// The loop's replicas that did not rest at its last tick.
  var awakeCount = 0

  package init() {}

  /// Ticks without a request before a group rests. Waking costs a request one round, so a loop with few heartbeats keeps them long.
  /// One with many keeps them as long as the horizon, after which a read needs a round in any case.
  func idleTicks(_ settings: TabletSettings) -> Int {
    awakeCount > settings.awakeReplicasMax ? settings.horizonIdleTicks : settings.restTicks
  }

  /// Whether heartbeats have nothing to bring to a member: it has the whole log, or they cannot reach it.
  func canSpare(_ member: ReplicaProgress, logEnd: LogIndex) -> Bool {
    member.isActive ? member.match == logEnd : !connected.contains(member.id.node)
  }
}
