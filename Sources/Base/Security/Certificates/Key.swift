import CLibSSL

/// A private key with its public half, or a public key alone.
package final class Key: @unchecked Sendable {
  // `@unchecked`: OpenSSL lets threads share a key that none of them changes.
  let handle: OpaquePointer

  private init(_ handle: OpaquePointer) { self.handle = handle }

  deinit { EVP_PKEY_free(handle) }

  /// A new one on the curve P-256.
  package static func generate() throws(SecurityError) -> Key {
    guard let handle = apus_generate_key() else { throw SecurityError(openSSL: "no key can be made") }
    return Key(handle)
  }

  package static func read(pem: [UInt8], from path: String) throws(SecurityError) -> Key {
    // Without a callback OpenSSL would ask the terminal for a passphrase.
    guard let handle = MemoryBIO.reading(pem, { PEM_read_bio_PrivateKey($0, nil, { _, _, _, _ in -1 }, nil) }) else {
      ERR_clear_error()
      throw SecurityError("\(path) is not a private key in PEM form without a passphrase")
    }
    return Key(handle)
  }

  package static func read(publicDER: [UInt8]) throws(SecurityError) -> Key {
    guard let handle = MemoryBIO.reading(publicDER, { d2i_PUBKEY_bio($0, nil) }) else {
      throw SecurityError(openSSL: "the public key cannot be read")
    }
    return Key(handle)
  }

  package var pem: [UInt8] { MemoryBIO.writing { PEM_write_bio_PrivateKey($0, handle, nil, nil, 0, nil, nil) } }
  package var publicDER: [UInt8] { MemoryBIO.writing { i2d_PUBKEY_bio($0, handle) } }

  /// SHA-256, or nil for the kinds of keys that bring their own.
  var digest: OpaquePointer? {
    [EVP_PKEY_ED25519, EVP_PKEY_ED448].contains(EVP_PKEY_get_base_id(handle)) ? nil : EVP_sha256()
  }
}
