import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Transport

/// What this node knows of the other nodes' interests. A node whose interests it does not know counts as interested in all.
final class PeerInterests: Sendable {
  private struct Known {
    /// When the connection began over which they came. A node may have restarted, or missed this one, between two connections.
    let connection: UInt64
    var time: UInt64
    var interests: Set<UInt64> = []
  }

  private struct State {
    var known: [NodeID: Known] = [:]
    /// When this node has last asked each for its interests.
    var asked: [NodeID: UInt64] = [:]
  }

  private let peers: Peers
  private let plane: any DataPlane
  private let runtime: Runtime
  private let state = Mutex(State())

  private static var askNanoseconds: UInt64 { 1_000_000_000 }

  init(_ peers: Peers, _ plane: any DataPlane, _ runtime: Runtime) {
    self.peers = peers
    self.plane = plane
    self.runtime = runtime
  }

  /// The connected nodes that may have one of some interests, in ascending order.
  /// - Parameter orAbsent: whether the nodes without a connection count, too.
  func nodes(withOneOf interests: [Interest], orAbsent: Bool = false) -> [NodeID] {
    let statuses = peers.statuses
    return state.withLock { state in
      statuses.keys.sorted().filter { node in
        guard let status = statuses[node], status.isConnected else { return orAbsent }
        guard let known = state.known[node], known.connection == status.sinceNanoseconds else {
          follow(node, &state)
          return true
        }
        return interests.contains { known.interests.contains($0.rawValue) }
      }
    }
  }

  /// - Returns: false where the node has to send all its interests again.
  func take(_ update: InterestUpdate) -> Bool {
    guard let connection = peers.connections[update.node] else { return false }
    return state.withLock { state in
      let kept = state.known.removeValue(forKey: update.node)
      var known = Known(connection: connection, time: 0)
      if let kept = consume kept, kept.connection == connection {
        // An update whose call has timed out may arrive behind later ones.
        guard kept.time < update.time else { return false }
        if update.previous != 0 { known = kept }
      }
      guard known.time == update.previous else { return false }
      known.time = update.time
      known.interests.formUnion(update.added)
      known.interests.subtract(update.removed)
      state.known[update.node] = known
      return true
    }
  }

  private func follow(_ node: NodeID, _ state: inout State) {
    let now = runtime.clock.monotonicNanoseconds()
    guard state.asked[node].map({ now >= $0 + Self.askNanoseconds }) ?? true else { return }
    state.asked[node] = now
    peers.loop.spawn { [peers] in _ = await peers.ask(.follow(by: peers.own), of: [node]) }
  }
}
