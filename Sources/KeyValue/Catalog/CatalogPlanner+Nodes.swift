import Keys
import Schema
import Values

/// Nodes come and go. A node's number is given out once: its replica of the catalog goes by it.
extension CatalogPlanner {
  /// As much as a process id and a replica's number have room for.
  private static let nodeNumberMax: UInt32 = 2047

  func change(_ id: NodeID, isLeaving: Bool) throws(SQLError) -> Plan {
    var node = try node(id)
    var plan = Plan()
    if node.isLeaving == isLeaving { return plan }
    node.isLeaving = isLeaving
    plan.puts = [.node(node)]
    return plan
  }

  /// A node that has left holds no lease.
  func endReadLeases(of id: NodeID, epoch: UInt64) -> Plan {
    guard var node = catalog.nodes[id], node.readLeaseEpoch <= epoch else { return Plan() }
    node.readLeaseEpoch = epoch &+ 1
    return Plan(puts: [.node(node)])
  }

  private func node(_ id: NodeID) throws(SQLError) -> NodeDescriptor {
    if let node = catalog.nodes[id] { return node }
    if catalog.drawn.nodes[id]?.state == .gone { throw .decommissioned(id) }
    throw SQLError(.undefinedObject, "there is no node \(id.rawValue)", hint: "SELECT node FROM sys.nodes shows all.")
  }

  /// Lets a node in that has no data yet. A node that asks again, since it lost the answer, gets the same number.
  func join(_ wanted: NodeID?, at address: String) throws(SQLError) -> Plan {
    var plan = Plan()
    if let wanted, catalog.drawn.nodes[wanted]?.state == .gone { throw .decommissioned(wanted) }
    for node in catalog.nodes.values.sorted(by: { $0.id < $1.id })
    where node.id == wanted || node.rpcAddress == address {
      guard !liveNodes.contains(node.id) else {
        throw SQLError(
          .objectNotInPrerequisiteState, "node \(node.id.rawValue) runs already, at \(node.rpcAddress)",
          hint: node.id == wanted
            ? "Leave the number out, and the cluster gives one. If the node was just stopped, try again in 10 seconds."
            : "Give each node an rpc_host and rpc_port of its own. If the node was just stopped, try again in 10 seconds."
        )
      }
      // It had a data directory before, and comes back with an empty one.
      if node.id == wanted ?? node.id { return plan }
    }
    let awaited = catalog.drawn.nodes.values.filter { $0.state == .awaited && $0.rpcAddress == address }
    if let known = awaited.map(\.id).min(), known == wanted ?? known { return plan }
    let taken = Array(catalog.nodes.keys) + Array(catalog.drawn.nodes.keys) + configuredNodes
    let number = wanted?.rawValue ?? (taken.map(\.rawValue).max() ?? 0) + 1
    guard (1...Self.nodeNumberMax).contains(number) else {
      throw SQLError(
        .programLimitExceeded, "a node's number must be from 1 to \(Self.nodeNumberMax), and \(number) is not",
        hint: "Numbers are not used again. Give one that no node had: apus start --join … --set node=N.")
    }
    plan.puts = [.nodeNumber(NodeNumber(id: NodeID(number), rpcAddress: address, state: .awaited))]
    return plan
  }

  /// The same request may come again, since its answer can be lost.
  func spend(token: UInt64, by request: [UInt8]) throws(SQLError) -> Plan {
    guard let earlier = catalog.drawn.tokens[token] else { return Plan(puts: [.spentToken(token, by: request)]) }
    guard earlier == request else {
      throw SQLError(
        .objectNotInPrerequisiteState, "the token was used before", hint: "apus cert token makes another one.")
    }
    return Plan()
  }

  /// A node leaves for good. Nothing may need it: it is never heard again.
  func remove(_ id: NodeID) throws(SQLError) -> Plan {
    var plan = Plan()
    switch catalog.drawn.nodes[id]?.state {
    case .gone: return plan
    case .awaited:
      // It never came.
      plan.puts = [.nodeNumber(NodeNumber(id: id, rpcAddress: "", state: .gone))]
      return plan
    case nil: break
    }
    let node = try node(id)
    guard node.isLeaving else {
      throw SQLError(
        .objectNotInPrerequisiteState, "node \(id.rawValue) is in use", hint: "apus node decommission empties it first."
      )
    }
    let drain = drain(of: id)
    let left = drain.tablets.filter { !drain.isLost($0) || catalog.holdsRows($0) }
    guard left.isEmpty else {
      throw SQLError(
        .objectNotInPrerequisiteState,
        "node \(id.rawValue) still has \(left.count == 1 ? "1 replica" : "\(left.count) replicas")",
        detail: drain.reasons(hasVote: false).joined(separator: " "))
    }
    plan.removals = [.node(id)]
    plan.puts = [.nodeNumber(NodeNumber(id: id, rpcAddress: node.rpcAddress, state: .gone))]
    remove(lost: drain.tablets, in: &plan)
    return plan
  }

  /// Puts the replica first that should lead a tablet. Where it has gone since, there is nothing to do.
  func prefer(_ node: NodeID, asLeaderOf id: TabletID) -> Plan {
    var plan = Plan()
    guard var tablet = catalog.tablets[id],
      let position = tablet.replicas.firstIndex(where: { $0.node == node && $0.isVoter }), position > 0
    else { return plan }
    tablet.replicas.insert(tablet.replicas.remove(at: position), at: 0)
    plan.puts = [.tablet(tablet)]
    return plan
  }
}

extension SQLError {
  static func decommissioned(_ node: NodeID) -> SQLError {
    SQLError(
      .objectNotInPrerequisiteState, "node \(node.rawValue) was decommissioned, and its number is not used again",
      hint: "Start it with an empty data directory and --join, and leave the number out: it becomes a new node.")
  }
}
