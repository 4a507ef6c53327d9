import Crypto
import Foundation

/// Lets one new node into a cluster, and tells that node which authority to trust.
///
/// Bytes: id (8) · expiry (8) · the authority's fingerprint (32) · HMAC of these and the cluster's id (16), under a key that
/// follows from the authority's. The text is `apus1.` and their Base64 for URLs.
package struct JoinToken: Sendable {
  package let bytes: [UInt8]

  private static let prefix = "apus1."
  private static let signedByteCount = 48
  private static let byteCount = 64

  /// - Parameter expiry: in seconds since the Unix epoch.
  package init(by authority: Authority, cluster: String, expiry: UInt64) throws(SecurityError) {
    let numbers = [try Authority.randomNumber(), expiry].flatMap { withUnsafeBytes(of: $0.bigEndian) { Array($0) } }
    let signed = numbers + authority.certificate.fingerprint
    bytes = signed + Self.signature(of: signed, authority, cluster)
  }

  package init?(bytes: [UInt8]) {
    guard bytes.count == Self.byteCount else { return nil }
    self.bytes = bytes
  }

  package init?(_ text: String) {
    let word = text.trimmingCharacters(in: .whitespacesAndNewlines)
    let standard = word.dropFirst(Self.prefix.count).replacing("-", with: "+").replacing("_", with: "/") + "=="
    guard word.hasPrefix(Self.prefix), let bytes = Base64.decode(standard.utf8) else { return nil }
    self.init(bytes: bytes)
  }

  package var text: String {
    Self.prefix + Base64.encode(bytes).replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
  }

  package var id: UInt64 { number(at: 0) }
  package var expiry: UInt64 { number(at: 8) }

  package func isSigned(by authority: Authority, cluster: String) -> Bool {
    Digest.areEqual(
      Array(bytes[Self.signedByteCount...]),
      Self.signature(of: Array(bytes[..<Self.signedByteCount]), authority, cluster))
  }

  /// Checks a node's certificates against the authority that the token names, which the node sends along.
  package func verify(_ chain: [Certificate]) throws(SecurityError) {
    guard let authority = chain.first(where: { $0.fingerprint.elementsEqual(bytes[16..<Self.signedByteCount]) }) else {
      throw SecurityError("the token is from another authority than the node's certificate")
    }
    try Trust([authority]).verify(chain, for: .server)
    guard chain[0].node != nil else { throw SecurityError("the other side has no node's certificate") }
  }

  private func number(at offset: Int) -> UInt64 { bytes[offset..<offset + 8].reduce(0) { $0 << 8 | UInt64($1) } }

  private static func signature(of signed: [UInt8], _ authority: Authority, _ cluster: String) -> [UInt8] {
    let key = Digest.hmac(key: authority.key.pem, "join token".utf8)
    return Array(Digest.hmac(key: key, signed + cluster.lowercased().utf8).prefix(byteCount - signedByteCount))
  }
}
