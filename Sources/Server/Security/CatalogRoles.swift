import Node
import Passwords
import Schema
import Security

/// The roles in a node's copy of the catalog.
struct CatalogRoles: RoleSource {
  var node: NodeCore

  func role(named name: String) -> LoginRole? {
    name == Gatekeeper.admin ? LoginRole(canLogin: true) : nil
  }

  func isMember(_ user: String, of role: String) -> Bool { user == role }

  /// Whether the role may see the HTTP pages.
  func mayMonitor(_ user: String) -> Bool { user == Gatekeeper.admin }

  func awaitCurrent() async -> Bool {
    guard node.readiness.isReady else { return false }
    return (try? await node.gateway.requireCurrentCatalog(deadline: nil)) != nil
  }

  /// The oldest node's incarnation is a random number that only nodes know.
  var secret: [UInt8] {
    let oldest = node.catalog.current.nodes.min { $0.key < $1.key }?.value.incarnation
    return Array("\(oldest ?? node.identity.incarnation)".utf8)
  }
}
