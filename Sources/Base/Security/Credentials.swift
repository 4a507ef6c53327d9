import Crypto
import Runtime

/// Where a secure node finds its certificates, rules and first password.
package struct SecuritySettings: Sendable {
  package var directory: CertificateDirectory
  package var hostRules: String?
  package var adminPassword: String?

  package init(directory: CertificateDirectory, hostRules: String? = nil, adminPassword: String? = nil) {
    self.directory = directory
    self.hostRules = hostRules
    self.adminPassword = adminPassword
  }
}

/// What a node's files said at one moment, checked as a whole.
package final class Credentials: Sendable {
  package let node: CertifiedNode
  package let nodeTrust: Trust
  let clientTrust: Trust
  package let acceptingNodes: TLSContext
  package let dialingNodes: TLSContext
  let sql: TLSContext
  let http: TLSContext
  /// The one that SQL and HTTP clients see.
  package let served: Certificate
  /// Nil where the node lacks `ca.key`.
  package let authority: Authority?
  /// Nil for the default: TLS, and a certificate or a password.
  let hostRules: HostRules?
  let adminPassword: ScramVerifier?
  /// By file, in seconds since the Unix epoch: when its first certificate stops being valid.
  package let expiries: [(file: String, expiry: Int64)]

  static let fileNames = [
    "ca.crt", "ca.key", "ca.crl", "client-ca.crt", "node.crt", "node.key", "server.crt", "server.key",
  ]

  package init(_ settings: SecuritySettings) throws(SecurityError) {
    let directory = settings.directory
    nodeTrust = try directory.trust("ca.crt")
    clientTrust = directory.has("client-ca.crt") ? try directory.trust("client-ca.crt") : nodeTrust
    var own = try directory.identity("node")
    guard let node = own.chain[0].node else {
      throw SecurityError("\(directory.file("node.crt")) lacks the alternative name URI:apus://CLUSTER/node/NUMBER")
    }
    self.node = node
    do throws(SecurityError) {
      try nodeTrust.verify(own.chain, for: .server)
      try nodeTrust.verify(own.chain, for: .client)
    } catch {
      throw SecurityError("\(directory.file("node.crt")), checked against ca.crt: \(error)")
    }
    let served = directory.has("server.crt") ? try directory.identity("server") : own
    self.served = served.chain[0]
    sql = try TLSContext(.sql, isServer: true, identity: served)
    http = try TLSContext(.http, isServer: true, identity: served)
    dialingNodes = try TLSContext(.nodes, isServer: false, identity: own)
    var expiries = [("ca.crt", nodeTrust.authorities[0].expiry), ("node.crt", own.chain[0].expiry)]
    if directory.has("server.crt") { expiries.append(("server.crt", served.chain[0].expiry)) }
    if directory.has("client-ca.crt") { expiries.append(("client-ca.crt", clientTrust.authorities[0].expiry)) }
    self.expiries = expiries
    // A node that joins looks here for the authority that its token names.
    own.chain += nodeTrust.authorities
    acceptingNodes = try TLSContext(.nodes, isServer: true, identity: own)
    authority = directory.has("ca.key") ? try directory.authority() : nil
    hostRules = try settings.hostRules.map { path throws(SecurityError) in
      try HostRules(lines: try SecretFile.lines(of: try SecretFile.require(path), from: path), from: path)
    }
    adminPassword = try settings.adminPassword.map { path throws(SecurityError) in try Self.password(in: path) }
  }

  package func verifyNode(_ chain: [Certificate], for purpose: Trust.Purpose) throws(SecurityError) {
    try nodeTrust.verify(chain, for: purpose)
    guard chain[0].node != nil else {
      throw SecurityError("the certificate of \"\(chain[0].commonName ?? "")\" is not a node's")
    }
  }

  /// The first line: a password, or its verifier.
  private static func password(in path: String) throws(SecurityError) -> ScramVerifier {
    guard let line = try SecretFile.lines(of: try SecretFile.require(path, isPrivate: true), from: path).first,
      !line.isEmpty
    else { throw SecurityError("the first line of \(path) is empty; it must be the password") }
    let salt = Digest.sha256(Array("\(try Authority.randomNumber())".utf8)).prefix(ScramVerifier.saltByteCount)
    return ScramVerifier(line) ?? ScramVerifier(password: line, salt: Array(salt))
  }
}
