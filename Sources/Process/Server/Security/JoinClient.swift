import Node
import Runtime
import Security
import Transport

/// A new node's side of joining over the node port.
package struct JoinClient {
  private var request: JoinRequest
  private let directory: CertificateDirectory?
  private var token: JoinToken?
  private var key: Key?
  private var credentials: Credentials?

  package init(_ configuration: NodeConfiguration) throws {
    let (sql, rpc, http) = configuration.advertisedAddresses(listedAs: nil)
    request = JoinRequest(address: "\(rpc)", wantedNumber: configuration.nodeIsGiven ? configuration.node : nil)
    directory = configuration.certificateDirectory
    guard let directory else { return }
    if directory.has("node.crt") || configuration.joinToken.isEmpty {
      credentials = try configuration.securityFiles()?.current
      return
    }
    guard let token = JoinToken(configuration.joinToken) else {
      throw NodeStartError("join_token is not a whole token", hint: "apus cert token prints one.")
    }
    // The key is saved first: after a lost answer, only the same request may use the token again.
    let key = directory.has("node.key") ? try directory.key("node.key") : try Key.generate()
    try SecretFile.write(key.pem, to: directory.file("node.key"), isPrivate: true)
    let hosts = [sql, rpc, http].filter { !$0.isWildcard }.map(\.host) + configuration.httpNames
    (request.token, request.publicKey, request.hosts) = (token.bytes, key.publicDER, Set(hosts).sorted())
    (self.token, self.key) = (token, key)
  }

  /// Saves the certificate that a token has brought.
  /// - Throws: `SecurityError` where the other side cannot be trusted; anything else where no node answers.
  package func ask(_ member: Address, on runtime: Runtime) async throws -> JoinAnswer {
    let answer = try JoinAnswer(decoding: try await send(request.encoded(), to: member, seconds: (5, 60), on: runtime))
    if case .admitted(_, _, _, let certificate, let authorities) = answer, let directory, let key {
      let issued = try Certificate.read(pem: certificate, from: "the answer")
      try directory.save(issued, key, as: "node", authorities: authorities)
    }
    return answer
  }

  /// Whether a node belongs to another cluster than that of a lineage; nil where it does not say within a few seconds.
  package func isOfOtherCluster(_ member: Address, than lineage: UInt64, on runtime: Runtime) async -> Bool? {
    do {
      let bytes = try await send(LineageQuestion(lineage: lineage).encoded, to: member, seconds: (2, 2), on: runtime)
      return switch bytes.first.flatMap(LineageQuestion.Answer.init) {
      case .same: false
      case .other: true
      case .unknown, nil: nil
      }
    } catch {
      // Any other fault of a certificate, such as its expiry, may be a member's.
      return (error as? SecurityError)?.isOfOtherAuthority == true ? true : nil
    }
  }

  private func send(
    _ request: [UInt8], to member: Address, seconds: (connect: UInt64, answer: UInt64), on runtime: Runtime
  ) async throws -> [UInt8] {
    let loop = runtime.loops[0]
    let connection = try await runtime.network.connect(
      to: member, loop: loop, timeoutNanoseconds: seconds.connect * 1_000_000_000)
    let secured = try session().map { TLSConnection(dialed: connection, session: $0) }
    do {
      return try await JoinCall.send(
        request, over: secured ?? connection, on: loop, clock: runtime.clock,
        timeoutNanoseconds: seconds.answer * 1_000_000_000)
    } catch {
      if let failure = secured?.failure { throw failure }
      throw error
    }
  }

  private func session() throws(SecurityError) -> TLSSession? {
    if let token {
      return TLSSession(try TLSContext(.nodes, isServer: false, identity: nil)) { chain throws(SecurityError) in
        try token.verify(chain)
      }
    }
    return credentials.map { credentials in
      TLSSession(credentials.dialingNodes) { chain throws(SecurityError) in
        try credentials.verifyNode(chain, for: .server)
      }
    }
  }
}
