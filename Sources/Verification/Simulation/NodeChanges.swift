import Keys
import Node
import Runtime
import Schema
import Synchronization
import Values

/// Nodes that are to join the cluster, or to leave it, as operators ask for it: by requests to any node that runs, until one is
/// answered.
package final class NodeChanges: Sendable {
  private struct State {
    var joining: Set<Int> = []
    var leaving: Set<Int> = []
    var joined: [Int: [NodeID: Address]] = [:]
    var left: Set<Int> = []
    /// Greatest number of a node that asked to join.
    var greatest = 0
    var operatorCount = 0
  }
  private let state = Mutex(State())
  /// Requests to drain a node that are not answered, each by when it was made (nanoseconds of the world).
  let drains = Mutex<Set<UInt64>>([])

  package var isJoining: Bool { state.withLock { !$0.joining.isEmpty } }
  package var isLeaving: Bool { state.withLock { !$0.leaving.isEmpty } }
  package func isLeaving(_ node: Int) -> Bool { state.withLock { $0.leaving.contains(node) } }

  /// What was answered since the last call. A node counts as joining, or leaving, until then.
  func take() -> (joined: [Int: [NodeID: Address]], left: Set<Int>) {
    state.withLock { state in
      defer {
        state.joining.subtract(state.joined.keys)
        state.leaving.subtract(state.left)
        (state.joined, state.left) = ([:], [])
      }
      return (state.joined, state.left)
    }
  }

  fileprivate func beginJoin(after node: Int) -> Int {
    state.withLock { state in
      state.greatest = max(state.greatest, node) + 1
      state.joining.insert(state.greatest)
      return state.greatest
    }
  }

  /// Each request has an operator with a machine of his own.
  fileprivate func nextOperator() -> Int {
    state.withLock { state in
      state.operatorCount += 1
      return state.operatorCount
    }
  }

  fileprivate func beginLeave(_ node: Int) { state.withLock { _ = $0.leaving.insert(node) } }
  fileprivate func joined(_ node: Int, _ members: [NodeID: Address]) { state.withLock { $0.joined[node] = members } }
  fileprivate func left(_ node: Int) { state.withLock { _ = $0.left.insert(node) } }
}

extension SimulatedCluster {
  /// Whether the node's machine is gone for good.
  package func isLost(_ node: Int) -> Bool { changes.isLeaving(node) && !isUp(node) }

  /// Has a new node join.
  /// - Returns: its number. It is a member once it has been let in, and `followChanges` was called.
  @discardableResult
  package func join() -> Int {
    // The number of a founder that has left is not free.
    let node = changes.beginJoin(after: founderCount)
    let address = Self.address(of: node)
    insist { core throws(SQLError) in
      _ = try await core.gateway.change(.joinNode(NodeID(UInt32(node)), rpcAddress: "\(address)"), deadline: nil)
      return core.catalog.current.nodes.compactMapValues { Address($0.rpcAddress) }
    } done: { [changes] members in
      var members = members
      members[NodeID(UInt32(node))] = address
      changes.joined(node, members)
    }
    return node
  }

  /// Takes a node out of the cluster. It leaves once it has nothing left, and `followChanges` was called.
  package func decommission(_ node: Int) {
    changes.beginLeave(node)
    let id = NodeID(UInt32(node))
    insist { core throws(SQLError) in
      if core.catalog.current.nodes[id] != nil {
        _ = try await core.gateway.change(.node(id, isLeaving: true), deadline: nil)
      }
      _ = try await core.gateway.change(.removeNode(id), deadline: nil)
    } done: { [changes] _ in
      changes.left(node)
    }
  }

  /// A node's machine burns down, and an operator has the node leave.
  package func loseForGood(_ node: Int) {
    crash(node)
    lose(.folder, of: node)
    decommission(node)
  }

  /// Runs the world until all nodes that are to come or to leave have done so.
  package func awaitChanges(limitNanoseconds: UInt64 = 600_000_000_000) throws {
    let end = world.nowNanoseconds + limitNanoseconds
    for look in 0... {
      if look % 20 == 0 || !changes.isLeaving { releaseLeavingNodes() }
      guard changes.isJoining || changes.isLeaving else { return }
      guard world.nowNanoseconds < end else {
        throw failed("nodes do not come, or do not leave (L-QUIESCE)\(leftOnLeavingNodes)")
      }
      world.advance(nanoseconds: 50_000_000)
      followChanges()
      if let failure = registry.firstFailure { throw failed(failure) }
    }
  }

  /// For the message of a failure.
  private var leftOnLeavingNodes: String {
    guard let catalog = registry.running.first.flatMap(registry.core)?.catalog.current else { return "" }
    let left = catalog.tablets.values.filter { $0.replicas.contains { changes.isLeaving(Int($0.node.rawValue)) } }
    return left.sorted { $0.id < $1.id }.map { "\n  \(catalog.isCurrent($0) ? "current" : "former") \($0)" }.joined()
  }

  private func insist<Value: Sendable>(
    _ ask: @escaping @Sendable (NodeCore) async throws(SQLError) -> Value,
    done: @escaping @Sendable (Value) -> Void
  ) {
    let client = SimulatedClient(500 + changes.nextOperator(), of: self)
    client.loop.spawn {
      while true {
        if case .answer(let value) = await client.ask(ask) { return done(value) }
        await client.loop.sleep(nanoseconds: 100_000_000)
      }
    }
  }
}
