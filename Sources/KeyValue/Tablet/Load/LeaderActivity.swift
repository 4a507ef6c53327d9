import Coding
import Keys

/// What a tablet's leader is busy with.
package struct LeaderActivity: Sendable {
  /// Whether it resolves the intents of a large transaction, and has begun a new part in the last seconds.
  package var resolvesIntents = false
  /// Whether it has a steady flow of small reads and writes.
  package var servesClients = false

  package init() {}
}

extension TabletHost {
  /// A resolution whose current part is older than this has stalled.
  private static var partMicrosecondsMax: UInt64 { 10_000_000 }

  /// Says no to everything where this node does not lead the tablet.
  package func activity(of tablet: TabletID) -> LeaderActivity {
    var activity = LeaderActivity()
    guard let replica = replicas[tablet], let leader = replica.leader else { return activity }
    let oldest = environment.clock.latest().subtracting(microseconds: Self.partMicrosecondsMax)
    activity.resolvesIntents = leader.resolving.values.contains {
      $0.effect.transactionOfIntents != nil && $0.time > oldest
    }
    activity.servesClients = !replica.isResting && replica.origins.isSteady
    return activity
  }
}

extension LeaderActivity: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&resolvesIntents)
    try coder.field(&servesClients)
  }
}
