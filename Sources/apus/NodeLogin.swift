import Foundation
import HTTPClient
import Security

/// How a command logs in on the ports of a secure node where libpq does not. The password leaves only after the node's certificate
/// has been verified.
struct NodeLogin {
  let user: String
  let password: String?
  private let checksName: Bool
  private let authorities: String
  private let identityFiles: (certificate: String, key: String)?
  private let trust: Trust
  private let identity: TLSIdentity?

  /// Reads the files at once, so that a damaged file, or a key that other users can read, gets the same message on each port.
  /// - Parameter parameters: libpq's.
  init(_ parameters: [String: String]) throws {
    func path(_ name: String, or file: String) -> String {
      parameters[name] ?? "\(NSHomeDirectory())/.postgresql/\(file)"
    }
    user = parameters["user"] ?? ""
    password = parameters["password"]
    checksName = parameters["sslmode"] != "verify-ca"
    authorities = path("sslrootcert", or: "root.crt")
    guard let pem = try SecretFile.read(authorities) else {
      throw SecurityError(
        "the node is secure, and there is no \(authorities)\nhint: set PGSSLROOTCERT to the cluster's ca.crt")
    }
    trust = try Trust(try Certificate.read(pem: pem, from: authorities))
    let files = (certificate: path("sslcert", or: "postgresql.crt"), key: path("sslkey", or: "postgresql.key"))
    identityFiles = FileManager.default.fileExists(atPath: files.certificate) ? files : nil
    identity = try identityFiles.map { try TLSIdentity(certificate: $0.certificate, key: $0.key) }
  }

  /// The client's side of TLS on the Redis port.
  func session(with host: String) throws(SecurityError) -> TLSSession {
    TLSSession(try TLSContext(.sql, isServer: false, identity: identity), serverName: host) {
      chain throws(SecurityError) in
      try trust.verify(chain, for: .server)
      guard !checksName || chain[0].names(host) else {
        throw SecurityError("the node's certificate is not for \(host)")
      }
    }
  }

  /// Sets the same rules for the HTTP port.
  func secure(_ options: inout HTTPClient.Options) {
    options.authorities = authorities
    options.checksName = checksName
    options.identity = identityFiles
    // The security level refuses the weak certificates that `Trust` refuses.
    options.ciphers = TLSContext.ciphers + ":@SECLEVEL=2"
  }
}
