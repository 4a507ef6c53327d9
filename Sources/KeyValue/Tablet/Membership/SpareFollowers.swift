import Raft

/// Holds appends back for the voters that a commit does not need, so that these take many in one frame and one sync.
///
/// The voters that acknowledged an entry first get the next one at once. The others get it when the replica's delay ends, or with
/// any other message, in order. To Raft that is a slow link. So a quick voter that stalls costs one delay, and then another one is
/// first.
package struct SpareFollowers {
  /// The greatest index that a follower has acknowledged, and the first of those that did.
  private var index = LogIndex.zero
  private var quickest: [ReplicaID] = []
  /// Whether these are a majority together with the leader.
  private var areEnough = false
  private var held: [(to: ReplicaID, message: Message)] = []

  /// A larger entry is worth a sync of its own.
  private static let entryBytesMax = 16 << 10

  package init() {}

  package mutating func acknowledged(_ match: LogIndex, by follower: ReplicaID, in configuration: Configuration) {
    guard match >= index, configuration.outgoing.isEmpty, configuration.voters.contains(follower) else { return }
    if match > index { raceAgain() }
    index = match
    guard !areEnough, !quickest.contains(follower) else { return }
    quickest.append(follower)
    areEnough = quickest.count >= configuration.voters.count / 2
  }

  /// All followers get the next message at once: a spare one may be the nearest by now.
  package mutating func raceAgain() {
    quickest.removeAll(keepingCapacity: true)
    areEnough = false
  }

  /// - Returns: whether the message is held back. If not, `release` has to come before it.
  package mutating func hold(_ message: Message, to follower: ReplicaID) -> Bool {
    guard areEnough, !quickest.contains(follower), case .append(let append) = message.body, append.entries.count == 1,
      case .command(let command) = append.entries[0].payload, command.count <= Self.entryBytesMax
    else { return false }
    held.append((follower, message))
    return true
  }

  /// What was held back for one follower, or for all, in order.
  package mutating func release(to follower: ReplicaID? = nil) -> [(to: ReplicaID, message: Message)] {
    let due = held.filter { $0.to == follower ?? $0.to }
    if !due.isEmpty { held.removeAll { $0.to == follower ?? $0.to } }
    return due
  }
}
