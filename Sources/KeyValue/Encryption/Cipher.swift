import COpenSSL

/// AES-256 and random bytes, by OpenSSL.
enum Cipher {
  static let keyByteCount = 32
  static let counterByteCount = 16

  // Looked up once, as the lookup takes longer than a small record does. OpenSSL shares it between threads.
  nonisolated(unsafe) private static let counterMode = EVP_CIPHER_fetch(nil, "AES-256-CTR", nil)

  /// Not from `Runtime`: a secret must not follow from a seed.
  static func randomBytes(_ count: Int) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: count)
    precondition(RAND_bytes(&bytes, Int32(count)) == 1, "OpenSSL has no random numbers")
    return bytes
  }

  /// Encrypts or decrypts the bytes from `start` on in counter mode, in place.
  /// - Parameters:
  ///   - counter: of the keystream's first block.
  ///   - skipping: bytes of the keystream.
  static func apply(key: [UInt8], counter: [UInt8], skipping: Int = 0, to bytes: inout [UInt8], from start: Int = 0) {
    let context = EVP_CIPHER_CTX_new()
    defer { EVP_CIPHER_CTX_free(context) }
    func update(_ bytes: inout [UInt8], from start: Int) -> Bool {
      bytes.withUnsafeMutableBufferPointer { buffer in
        guard let first = buffer.baseAddress?.advanced(by: start) else { return true }
        var count: Int32 = 0
        return EVP_EncryptUpdate(context, first, &count, first, Int32(buffer.count - start)) == 1
      }
    }
    var skipped = [UInt8](repeating: 0, count: skipping)
    let isDone =
      context != nil && EVP_EncryptInit_ex2(context, counterMode, key, counter, nil) == 1 && update(&skipped, from: 0)
      && update(&bytes, from: start)
    precondition(isDone, "OpenSSL cannot compute AES-256-CTR")
  }
}
