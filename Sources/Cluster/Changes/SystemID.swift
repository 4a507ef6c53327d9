import Catalog
import CatalogChanges
import Keys
import Node
import Schema
import Transactions

/// PostgreSQL's system identifier, by which consumers tell clusters apart. It is half of the cluster's id. All clusters without the
/// setting `cluster` have the same id, so they take the random number of their first node's data directory.
package struct SystemID: Sendable {
  private let node: NodeCore

  package init(of node: NodeCore) { self.node = node }

  package var value: Int64 {
    if let stored { return stored }
    let first = node.gateway.catalog.nodes.values.min { $0.id < $1.id }
    let drawn = first.map { $0.formerIncarnations.first ?? $0.incarnation } ?? 0
    return Int64((node.identity.cluster.high == 0 ? drawn : node.identity.cluster.high) >> 1)
  }

  private var stored: Int64? {
    node.catalogReplica.note(.systemID).flatMap { Int64(String(decoding: $0, as: UTF8.self)) }
  }

  /// Has the catalog's leader store a drawn one, so that it outlives the first node.
  func keep() async {
    guard node.identity.cluster.high == 0, stored == nil,
      await node.tablets.host(of: .catalog).isServing(.catalog), value != 0
    else { return }
    _ = try? await node.gateway.change(.note(.systemID, Array("\(value)".utf8)), deadline: nil)
  }
}
