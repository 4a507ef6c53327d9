/// Which tokens a node takes.
package struct TokenSettings: Sendable, Equatable {
  /// Files and HTTPS addresses with keys. Without any, the node takes no tokens.
  package var keys: [String] = []
  /// A file with the authorities that certify those addresses; nil for the system's.
  package var authorities: String?
  /// A token has to name one of each. An empty list demands nothing, which only a shared secret allows.
  package var issuers: [String] = []
  package var audiences: [String] = []
  /// The claim with the name of the role.
  package var roleClaim = "role"

  /// A token may name the roles that are granted to this one.
  package static let grantee = "authenticator"

  package init() {}
}
