import Foundation
import NIOCore
import Runtime
import Security
import TestSupport

/// A directory with an authority and the files of node 1, removed with its last reference.
final class Certificates {
  static let cluster = String(repeating: "a", count: 32)

  let directory = CertificateDirectory(NSTemporaryDirectory() + "/apus-certificates-\(UUID().uuidString)")
  let authority: Authority

  init() throws {
    authority = try Authority.create(days: 2)
    try directory.save(authority)
    try issueNode(1)
  }

  deinit { try? FileManager.default.removeItem(atPath: directory.path) }

  @discardableResult
  func issueNode(_ number: UInt32, as name: String = "node", days: Int = 1) throws -> TLSIdentity {
    try save(name) {
      try authority.issue(
        node: CertifiedNode(cluster: Self.cluster, number: number), hosts: ["db.test"], for: $0, days: days)
    }
  }

  func issueClient(_ role: String, days: Int = 1) throws -> TLSIdentity {
    try save("client") { try authority.issue(client: role, for: $0, days: days) }
  }

  private func save(_ name: String, _ sign: (Key) throws -> Certificate) throws -> TLSIdentity {
    let key = try Key.generate()
    try directory.save([try sign(key)], key, as: name, authorities: authority.certificate.pem)
    return try TLSIdentity(certificate: directory.file("\(name).crt"), key: directory.file("\(name).key"))
  }

  func write(_ text: String, to name: String) throws {
    try SecretFile.write(Array(text.utf8), to: directory.file(name), isPrivate: true)
  }
}

/// Carries bytes both ways until neither side has more.
/// - Returns: the data that the server has received.
@discardableResult
func converse(_ client: TLSSession, _ server: TLSSession, pieceBytes: Int = .max) throws -> ByteBuffer {
  var received = ByteBuffer()
  while var sent = client.takeOutput() {
    while let piece = sent.readSlice(length: min(pieceBytes, sent.readableBytes)), piece.readableBytes > 0 {
      received.writeImmutableBuffer(try server.decrypt(piece))
    }
    if let answer = server.takeOutput() { _ = try client.decrypt(answer) }
  }
  return received
}

extension Seed {
  /// The bytes with a few changed, left out, repeated or cut off.
  mutating func damaged(_ bytes: [UInt8]) -> [UInt8] {
    var bytes = bytes
    for _ in 0...Int.random(in: 0...2, using: &self) where !bytes.isEmpty {
      let place = Int.random(in: bytes.indices, using: &self)
      switch Int.random(in: 0...4, using: &self) {
      case 0: bytes[place] = .random(in: 0...255, using: &self)
      case 1: bytes.remove(at: place)
      case 2: bytes.insert(contentsOf: bytes[place...], at: place)
      case 3: bytes.insert(Array(",=\"#/\\ \0".utf8).randomElement(using: &self) ?? 0, at: place)
      default: bytes.removeSubrange(place...)
      }
    }
    return bytes
  }
}
