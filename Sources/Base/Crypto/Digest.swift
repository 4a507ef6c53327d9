import COpenSSL

/// SHA-256 and what is built on it, by OpenSSL.
package enum Digest {
  package static let byteCount = 32

  package static func sha256(_ bytes: [UInt8]) -> [UInt8] {
    var digest = [UInt8](repeating: 0, count: byteCount)
    let status = EVP_Digest(bytes, bytes.count, &digest, nil, EVP_sha256(), nil)
    precondition(status == 1, "OpenSSL cannot compute SHA-256")
    return digest
  }

  package static func hmac(key: [UInt8], _ bytes: some Sequence<UInt8>) -> [UInt8] {
    let message = Array(bytes)
    var code = [UInt8](repeating: 0, count: byteCount)
    let made = EVP_Q_mac(nil, "HMAC", nil, "SHA256", nil, key, key.count, message, message.count, &code, byteCount, nil)
    precondition(made != nil, "OpenSSL cannot compute HMAC")
    return code
  }

  static func pbkdf2(password: [UInt8], salt: [UInt8], iterations: Int) -> [UInt8] {
    var key = [UInt8](repeating: 0, count: byteCount)
    let status = PKCS5_PBKDF2_HMAC(
      password.map { CChar(truncatingIfNeeded: $0) }, Int32(password.count), salt, Int32(salt.count), Int32(iterations),
      EVP_sha256(), Int32(byteCount), &key)
    precondition(status == 1, "OpenSSL cannot compute PBKDF2")
    return key
  }

  package static func hex(_ bytes: [UInt8]) -> String {
    bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
  }

  /// Takes the same time wherever the two differ.
  package static func areEqual(_ first: [UInt8], _ second: [UInt8]) -> Bool {
    first.count == second.count && CRYPTO_memcmp(first, second, first.count) == 0
  }
}
