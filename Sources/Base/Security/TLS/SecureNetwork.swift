import Runtime
import Synchronization

/// The network between the nodes of a secure cluster: TLS 1.3, and a certificate on each side. The transport compares the node
/// that a certificate names with the one that the peer says it is.
package final class SecureNetwork: Network {
  private let inner: any Network
  private let files: SecurityFiles
  private let audit: AuditLog
  private let allowsPlainText: Bool
  /// Peers that have just ignored TLS. The next attempt goes without it, and the one after that with it again.
  private let plainPeers = Mutex<Set<Address>>([])

  /// - Parameter allowsPlainText: for a cluster that is made secure node by node.
  package init(_ inner: any Network, files: SecurityFiles, audit: AuditLog, allowsPlainText: Bool) {
    self.inner = inner
    self.files = files
    self.audit = audit
    self.allowsPlainText = allowsPlainText
  }

  package func listen(
    on address: Address, loop: any Loop, accept: @escaping @Sendable (any Connection) -> Void
  ) async throws -> any Listener {
    try await inner.listen(on: address, loop: loop) { [self] plain in
      let credentials = files.current
      let connection = TLSConnection(accepted: plain) { [allowsPlainText] isTLS throws(SecurityError) in
        if isTLS {
          return TLSSession(credentials.acceptingNodes) { chain throws(SecurityError) in
            try Self.verify(chain, .client, credentials)
          }
        }
        guard allowsPlainText else { throw SecurityError("the peer does not use TLS; has it no certificates?") }
        return nil
      }
      accept(watched(connection, .client, since: credentials))
    }
  }

  package func connect(to address: Address, loop: any Loop, timeoutNanoseconds: UInt64) async throws -> any Connection {
    let plain = try await inner.connect(to: address, loop: loop, timeoutNanoseconds: timeoutNanoseconds)
    if plainPeers.withLock({ $0.remove(address) }) != nil { return plain }
    let credentials = files.current
    let session = TLSSession(credentials.dialingNodes) { chain throws(SecurityError) in
      try Self.verify(chain, .server, credentials)
    }
    let connection = TLSConnection(dialed: plain, session: session)
    if allowsPlainText { connection.wasIgnored = { [self] in _ = plainPeers.withLock { $0.insert(address) } } }
    return watched(connection, .server, since: credentials)
  }

  /// A connection ends once new files no longer trust its peer.
  private func watched(_ connection: TLSConnection, _ purpose: Trust.Purpose, since first: Credentials) -> TLSConnection
  {
    var checked = first
    connection.check = { [files] session throws(SecurityError) in
      let current = files.current
      guard current !== checked else { return }
      try Self.verify(session.peer, purpose, current)
      checked = current
    }
    connection.failed = { [audit, host = connection.remote.host] in
      audit.refused("node", ["address": "\(host)", "reason": "\($0)"])
    }
    return connection
  }

  private static func verify(_ chain: [Certificate], _ purpose: Trust.Purpose, _ credentials: Credentials)
    throws(SecurityError)
  {
    // A new node has no certificate yet. The transport lets it ask to join, and nothing else.
    if chain.isEmpty, purpose == .client { return }
    try credentials.verifyNode(chain, for: purpose)
  }
}
