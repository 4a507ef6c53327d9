import Foundation
import NIOCore
import Security
import TestSupport
import Testing

@Suite("Certificates and TLS")
struct CertificateTests {
  private func pair(_ credentials: Credentials, client: TLSIdentity?) throws -> (TLSSession, TLSSession) {
    (
      TLSSession(try TLSContext(.nodes, isServer: false, identity: client)) { _ in },
      TLSSession(credentials.acceptingNodes) { chain throws(SecurityError) in
        try credentials.verifyNode(chain, for: .client)
      }
    )
  }

  @Test("Data arrives whole, in pieces of any size", arguments: [1, 1000, Int.max])
  func data(pieceBytes: Int) throws {
    let own = try Certificates()
    let (client, server) = try pair(
      try Credentials(.init(directory: own.directory)), client: try own.issueNode(2, as: "two"))
    let data = ByteBuffer(bytes: (0..<40_000).map { UInt8(truncatingIfNeeded: $0 * 7) })
    client.encrypt(data)
    #expect(try converse(client, server, pieceBytes: pieceBytes) == data)
    #expect(server.peer.first?.node?.number == 2 && server.facts.version == "TLSv1.3")
  }

  @Test("The node port passes no data of a peer without a node's valid certificate")
  func strangers() throws {
    let (own, foreign) = (try Certificates(), try Certificates())
    let revoked = try own.issueNode(3, as: "three")
    try SecretFile.write(try own.authority.revoke(revoked.chain[0], in: []), to: own.directory.file("ca.crl"))
    let cases: [(TLSIdentity?, String)] = [
      (nil, "no certificate"), (try own.issueClient("apus"), "not a node's"),
      (try foreign.issueNode(2), "another authority"),
      (try own.issueNode(2, as: "two", days: -1), "expired"), (revoked, "revoked"),
    ]
    for (identity, cause) in cases {
      let (client, server) = try pair(try Credentials(.init(directory: own.directory)), client: identity)
      client.encrypt(ByteBuffer(string: "entry"))
      let error = #expect(throws: SecurityError.self) { try converse(client, server) }
      #expect(error?.description.contains(cause) == true, "\(String(describing: error))")
      #expect(!server.isEstablished)
    }
  }

  @Test("A damaged handshake ends in an error or waits", arguments: Seed.sample(2))
  func damage(seed: Seed) throws {
    var seed = seed
    let own = try Certificates()
    let credentials = try Credentials(.init(directory: own.directory))
    let hello = Array(buffer: try #require(try pair(credentials, client: nil).0.takeOutput()))
    for _ in 0..<300 {
      let server = TLSSession(credentials.acceptingNodes) { _ in }
      let data = try? server.decrypt(ByteBuffer(bytes: seed.damaged(hello)))
      #expect(data?.readableBytes ?? 0 == 0 && !server.isEstablished, "\(seed)")
    }
  }

  @Test("Files that cannot be used leave the earlier ones in force")
  func reload() throws {
    let own = try Certificates()
    try own.write("host all all all trust", to: "rules")
    let files = try SecurityFiles(.init(directory: own.directory, hostRules: own.directory.file("rules")))
    #expect(!files.reload())
    let mistakes: [(String, () throws -> Void)] = [
      ("line 1", { try own.write("host all", to: "rules") }), ("no certificate", { try own.write("", to: "node.crt") }),
      ("expired", { try own.issueNode(1, days: -1) }), ("is for node 2", { try own.issueNode(2) }),
      ("not the key", { try own.write(String(decoding: try Key.generate().pem, as: UTF8.self), to: "node.key") }),
      ("other users", { try SecretFile.write(try Key.generate().pem, to: own.directory.file("node.key")) }),
    ]
    for (cause, make) in mistakes {
      let before = files.current
      try make()
      #expect(files.reload() && files.current === before)
      #expect(files.problem?.description.contains(cause) == true, "\(String(describing: files.problem))")
      try own.write("host all all all trust", to: "rules")
      try own.issueNode(1)
      #expect(files.reload() && files.current !== before && files.problem == nil)
    }
  }

  @Test("A token serves one cluster of one authority, and only whole", arguments: Seed.sample(1))
  func tokens(seed: Seed) throws {
    var seed = seed
    let (own, foreign) = (try Certificates(), try Certificates())
    let token = try JoinToken(by: own.authority, cluster: Certificates.cluster, expiry: 77)
    #expect(JoinToken(" \(token.text)\r\n")?.expiry == 77)
    #expect(token.isSigned(by: try own.directory.authority(), cluster: Certificates.cluster))
    #expect(
      !token.isSigned(by: own.authority, cluster: "b")
        && !token.isSigned(by: foreign.authority, cluster: Certificates.cluster))
    try token.verify(try own.issueNode(1).chain + [own.authority.certificate])
    #expect(throws: SecurityError.self) {
      try token.verify(try foreign.issueNode(1).chain + [own.authority.certificate])
    }
    for _ in 0..<500 {
      guard let other = JoinToken(String(decoding: seed.damaged(Array(token.text.utf8)), as: UTF8.self)) else {
        continue
      }
      #expect(
        other.bytes == token.bytes || !other.isSigned(by: own.authority, cluster: Certificates.cluster), "\(seed)")
    }
  }
}
