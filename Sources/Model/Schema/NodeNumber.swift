import Coding
import Keys
import Values

/// A node's number that the cluster has given out, and whose node is not among those that it has: it is awaited, or it has left
/// for good. No number is given out twice, since a node's replica of the catalog goes by it.
package struct NodeNumber: Hashable, Sendable {
  package enum State: UInt8, Sendable {
    /// The node asked to join, and has not come yet.
    case awaited = 0
    /// The node was decommissioned. It must not come back.
    case gone = 1
  }

  package var id: NodeID
  /// `host:port` for other nodes.
  package var rpcAddress: String
  package var state: State

  package init(id: NodeID, rpcAddress: String, state: State) {
    self.id = id
    self.rpcAddress = rpcAddress
    self.state = state
  }
}

extension NodeNumber: Record {
  package static var blank: Self { Self(id: NodeID(0), rpcAddress: "", state: .awaited) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(SchemaFormat.version, of: "number of a node")
    try coder.field(&id)
    try coder.field(&rpcAddress)
    try coder.byte(&state)
  }
}

extension CatalogSnapshot {
  /// What a node learns after `CatalogChange.joinNode`: its number, and all members as its settings have them.
  package func admission(of wanted: NodeID?, at address: String) throws(SQLError) -> (node: NodeID, members: String) {
    var members = nodes.mapValues(\.rpcAddress)
    let awaited = drawn.nodes.values.filter { $0.state == .awaited && $0.rpcAddress == address }
    let known = nodes.values.filter { $0.rpcAddress == address }
    guard let node = wanted ?? known.map(\.id).min() ?? awaited.map(\.id).min() else {
      throw SQLError(.objectNotInPrerequisiteState, "the node was removed again", hint: "Try again.")
    }
    members[node] = address
    return (node, members.sorted { $0.key < $1.key }.map { "\($0.key.rawValue)=\($0.value)" }.joined(separator: ","))
  }
}
