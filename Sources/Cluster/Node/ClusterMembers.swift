import Keys
import Runtime
import Schema
import Synchronization

/// Which nodes belong to the cluster, and where they are reached, as far as this node knows.
///
/// The catalog says who belongs. Until this node's catalog is current it may not know of nodes that came meanwhile, nor they be
/// reached without it: they vote on the catalog perhaps. So the configuration, and what nodes say themselves when they connect,
/// count until then. A node that is configured alone waits with this until its catalog shows other voters: if it has begun a cluster
/// of its own with an empty disk, the nodes of its former cluster would draw it into their Raft groups.
final class ClusterMembers: Sendable {
  private struct State {
    var registered: [NodeID: Address] = [:]
    var gone: Set<NodeID> = []
    /// Of nodes that introduced themselves: what a node says itself is the newest.
    var said: [NodeID: Address] = [:]
    var admitsStrangers: Bool
    var changed: @Sendable () -> Void = {}
  }
  private let state: Mutex<State>
  /// Those of the configuration, this node included.
  private let configured: [NodeID: Address]
  /// The configured addresses are from the time when this node joined, so the catalog's are newer.
  private let areRemembered: Bool

  init(_ configured: [NodeID: Address], areRemembered: Bool) {
    self.configured = configured
    self.areRemembered = areRemembered
    state = Mutex(State(admitsStrangers: configured.count > 1))
  }

  /// Calls `body` when anything is not as it was; from any thread.
  func onChange(_ body: @escaping @Sendable () -> Void) { state.withLock { $0.changed = body } }

  /// The nodes that may talk to this one, and itself.
  var addresses: [NodeID: Address] { state.withLock { addresses($0) } }
  var nodes: [NodeID] { addresses.keys.sorted() }
  /// With those that have left for good.
  var everyone: [NodeID] { state.withLock { Set(addresses($0).keys).union($0.gone).sorted() } }

  private func addresses(_ state: State) -> [NodeID: Address] {
    var all = state.registered.merging(configured) { areRemembered ? $0 : $1 }
    for (node, address) in state.said where all[node] != nil || state.admitsStrangers { all[node] = address }
    return all.filter { !state.gone.contains($0.key) }
  }

  /// Why a node may not talk to this one; nil if it may.
  func objection(to node: NodeID) -> String? {
    state.withLock { state in
      if state.gone.contains(node) { return "node \(node.rawValue) was decommissioned" }
      if !state.admitsStrangers, addresses(state)[node] == nil {
        return "node \(node.rawValue) is not a member of this cluster; a new node starts with --join"
      }
      return nil
    }
  }

  private func change(_ body: (inout State) -> Void) {
    let isNews = state.withLock { state in
      let before = (addresses(state), state.admitsStrangers)
      body(&state)
      return before != (addresses(state), state.admitsStrangers)
    }
    if isNews { state.withLock { $0.changed }() }
  }

  func follow(_ catalog: CatalogSnapshot) {
    change { state in
      state.registered = catalog.nodes.compactMapValues { Address($0.rpcAddress) }
      for number in catalog.drawn.nodes.values where number.state == .awaited {
        state.registered[number.id] = Address(number.rpcAddress)
      }
      state.gone = Set(catalog.drawn.nodes.values.filter { $0.state == .gone }.map(\.id))
    }
  }

  func introduced(_ node: NodeID, at address: Address) { change { $0.said[node] = address } }

  /// This node cannot bring its catalog up to date alone.
  func catalogNeedsOthers() { change { $0.admitsStrangers = true } }

  /// From now on the catalog alone says who belongs to the cluster, beside the configuration.
  func catalogIsCurrent() { change { $0.admitsStrangers = false } }
}
