import Logging
import Runtime
import Security
import Tokens

extension NodeConfiguration {
  /// Where the node's certificates are, or will be when it has joined with its token; nil for a node without security.
  package var certificateDirectory: CertificateDirectory? {
    if !certificates.isEmpty { return CertificateDirectory(certificates) }
    let received = CertificateDirectory(dataDirectory + "/certificates")
    return !joinToken.isEmpty || received.has("node.crt") ? received : nil
  }

  /// Reads and checks the files of a secure node.
  package func securityFiles() throws -> SecurityFiles? {
    guard let directory = certificateDirectory else {
      guard hostRules.isEmpty, adminPasswordFile.isEmpty else {
        throw ConfigurationError("host_rules and admin_password_file need the setting certificates")
      }
      return nil
    }
    let files = try SecurityFiles(
      SecuritySettings(
        directory: directory, hostRules: hostRules.isEmpty ? nil : hostRules,
        adminPassword: adminPasswordFile.isEmpty ? nil : adminPasswordFile))
    let own = CertifiedNode(cluster: cluster.lowercased(), number: node)
    // A node that joins takes both from its certificate.
    guard files.current.node == own || !join.isEmpty && !hasJoined else {
      throw ConfigurationError("\(directory.file("node.crt")) is for \(files.current.node), and this is \(own)")
    }
    return files
  }

  /// The ports on which strangers from other machines can read or change the cluster, by their settings' names.
  var insecureListeners: [String] {
    func isOpen(_ host: String) -> Bool { host != "localhost" && IPAddress(host)?.isLoopback != true }
    let isSecure = certificateDirectory != nil
    return (isOpen(rpcHost) && !(isSecure && requiresNodeTLS) ? ["rpc_port"] : [])
      + (isOpen(httpHost) && !isSecure ? ["http_port"] : [])
  }
}

/// What an operator has to know of a node's security.
struct SecurityStatus: Sendable {
  var insecureListeners: [String]
  var gatekeeper: Gatekeeper?
  var tokens: TokenVerifier?

  private static let warningSeconds: Int64 = 30 * 86_400

  /// - Parameter now: in seconds since the Unix epoch.
  func alarms(now: Int64) -> [String] {
    var alarms = insecureListeners.map { "\($0) listens beyond loopback and asks for no certificate" }
    alarms += (tokens?.problems ?? []).map { "the earlier keys of tokens stay in force: \($0)" }
    guard let files = gatekeeper?.files else { return alarms }
    if let problem = files.problem { alarms.append("the earlier certificates and rules stay in force: \(problem)") }
    for (file, expiry) in files.current.expiries where expiry < now + Self.warningSeconds {
      alarms.append(expiry <= now ? "\(file) has expired" : "\(file) expires in \((expiry - now) / 3600) hours")
    }
    return alarms
  }
}
