import Crypto
import Node
import Schema
import Security
import SessionState
import Tokens

/// The roles in a node's copy of the catalog.
struct CatalogRoles: RoleSource, TokenRoles {
  var node: NodeCore

  func role(named name: String) -> LoginRole? {
    node.catalog.current.role(named: name).map {
      LoginRole(
        canLogin: $0.canLogin, verifier: $0.passwordVerifier.flatMap { ScramVerifier($0) },
        passwordExpiry: $0.validUntilMicroseconds)
    }
  }

  func isMember(_ user: String, of role: String) -> Bool { node.catalog.current.isMember(user, of: role) }

  var version: UInt64 { node.catalog.current.version }

  func mayBeNamedByToken(_ name: String) -> Bool {
    let catalog = node.catalog.current
    return catalog.roleObject(named: name).map { catalog.tokensMayName($0.id) } ?? false
  }

  /// Whether the role may see the HTTP pages.
  func mayMonitor(_ user: String) -> Bool { node.catalog.current.hasPrivileges(user, of: "pg_monitor") }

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
