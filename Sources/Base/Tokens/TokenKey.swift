import CLibSSL
import Crypto

/// A key that checks the signatures of one algorithm. A token cannot choose another algorithm for it.
struct TokenKey: Sendable {
  enum Material: Sendable {
    case secret([UInt8])
    case publicKey(PublicKey)
  }

  /// The `kid` by which a token may name it.
  let id: String?
  let algorithm: String
  let material: Material

  static let secretBytesMin = 32

  /// Nil where the algorithm does not go with the material.
  /// - Parameter algorithm: nil for the usual one of the material.
  init?(id: String? = nil, algorithm: String? = nil, _ material: Material) {
    let possible: [String] =
      switch material {
      case .secret(let bytes): bytes.count < Self.secretBytesMin ? [] : ["HS256", "HS384", "HS512"]
      case .publicKey(let key): key.algorithms
      }
    guard let chosen = algorithm ?? possible.first, possible.contains(chosen) else { return nil }
    self.id = id
    self.algorithm = chosen
    self.material = material
  }

  var isSecret: Bool { if case .secret = material { true } else { false } }

  /// Nil for a public key.
  func signature(of message: [UInt8]) -> [UInt8]? {
    guard case .secret(let secret) = material else { return nil }
    var code = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
    var count = 0
    let made = EVP_Q_mac(
      nil, "HMAC", nil, digestName, nil, secret, secret.count, message, message.count, &code, Int(EVP_MAX_MD_SIZE),
      &count)
    precondition(made != nil, "OpenSSL cannot compute HMAC")
    return Array(code.prefix(count))
  }

  func hasSigned(_ message: [UInt8], with given: [UInt8]) -> Bool {
    switch material {
    case .secret: signature(of: message).map { Digest.areEqual($0, given) } ?? false
    case .publicKey(let key):
      key.hasSigned(message, with: given, digest: digestName, isProbabilistic: algorithm.hasPrefix("PS"))
    }
  }

  private var digestName: String? { algorithm == "EdDSA" ? nil : "SHA" + algorithm.suffix(3) }
}
