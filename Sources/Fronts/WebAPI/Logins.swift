import Keys
import Node
import PostgresWire
import Schema
import Security
import Tokens
import Transactions
import Values

/// A client that has proved who it is.
struct APICaller: Sendable {
  var role: String
  var roleID: RoleID
  /// Nil after a login by password.
  var token: Token?
}

/// Where a connection comes from.
struct Peer: Sendable {
  var address: ClientAddress
  var port: UInt16?
  var tls: TLSFacts?
}

/// Checks the token or the password that each client of the API's port has to bring, also on a node without certificates.
struct Logins: Sendable {
  let node: NodeCore
  let tokens: TokenVerifier
  let gatekeeper: Gatekeeper
  let passwords: PasswordChecker

  /// A node that is cut off does not know whether a role has lost its rights.
  func requireCurrentRoles() async throws(SQLError) {
    if node.gateway.catalogIsCurrent { return }
    guard await gatekeeper.roles.awaitCurrent() else {
      throw SQLError(.cannotConnectNow, "the database system is not accepting connections", hint: "Try another node.")
    }
  }

  /// - Parameter user: the role that the client has named, if any.
  /// - Throws: 28P01 for a bad token, 28000 where a host rule refuses its bearer.
  func bearer(of text: String, as user: String? = nil, in database: String, from peer: Peer) throws(SQLError)
    -> APICaller
  {
    func attempt(_ user: String) -> LoginAttempt {
      LoginAttempt(user: user, database: database, address: peer.address.host, tls: peer.tls, port: "api")
    }
    let token: Token
    do throws(TokenError) {
      if let user { token = try tokens.verify(text, of: user) } else { token = try tokens.verify(text) }
    } catch {
      gatekeeper.conclude(attempt(user ?? ""), tokenProblem: error.description)
      throw SQLError("28P01", error.description)
    }
    if let refusal = gatekeeper.refusal(of: attempt(token.role), bringing: .token) {
      throw refusal.error(for: attempt(token.role))
    }
    return try caller(token.role, token)
  }

  /// For the clients that send SQL. Their secret is a token if it looks like one.
  func user(_ user: String, with secret: String, in database: String, from peer: Peer) async throws(SQLError)
    -> APICaller
  {
    try await requireCurrentRoles()
    if secret.hasPrefix("eyJ"), secret.utf8.count(where: { $0 == UInt8(ascii: ".") }) == 2 {
      return try bearer(of: secret, as: user, in: database, from: peer)
    }
    let attempt = LoginAttempt(user: user, database: database, address: peer.address.host, tls: peer.tls, port: "api")
    var refusal = gatekeeper.refusal(of: attempt, bringing: .password)
    if refusal == nil { refusal = await passwords.check(secret, of: attempt, against: gatekeeper.verifier(of: user)) }
    if let refusal { throw refusal.error(for: attempt) }
    return try caller(user, nil)
  }

  private func caller(_ role: String, _ token: Token?) throws(SQLError) -> APICaller {
    guard let object = node.gateway.catalog.roleObject(named: role) else {
      throw SQLError("28000", "role \"\(role)\" does not exist")
    }
    return APICaller(role: role, roleID: object.id, token: token)
  }
}
