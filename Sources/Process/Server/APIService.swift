import Node
import PostgresWire
import Security
import Sessions
import Tokens
import WebAPI

/// The API's port of a node. It asks for passwords also where the other ports trust their own machine.
struct APIService: Sendable {
  let server: APIServer
  /// Set where the node has none for its other ports.
  private let ownPasswords: PasswordChecker?

  /// - Parameter passwords: nil on a node without certificates, whose gatekeeper has no files.
  init(
    _ settings: APISettings, on node: NodeCore, sessions: SQLSessionFactory, limits: SessionLimits, sql: PostgresServer,
    tokens: TokenVerifier, gatekeeper: Gatekeeper, passwords: PasswordChecker?
  ) async throws {
    let checker = passwords ?? PasswordChecker(for: gatekeeper, runtime: node.runtime)
    ownPasswords = passwords == nil ? checker : nil
    server = try await APIServer(
      APIServices(
        settings, on: node, sessions: sessions, limits: limits, sql: sql, tokens: tokens, gatekeeper: gatekeeper,
        passwords: checker))
  }

  func stop() async {
    await server.stop()
    ownPasswords?.stop()
  }
}
