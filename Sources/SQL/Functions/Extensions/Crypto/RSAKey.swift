private import CLibSSL
import Values

/// RSA with the padding of PKCS #1 v1.5, as OpenSSL computes it. The numbers are big-endian.
struct RSAKey {
  let modulus: [UInt8]
  let publicExponent: [UInt8]
  let secretExponent: [UInt8]?

  /// 16,384 bits, OpenSSL's limit for public keys. It also bounds the time of a decryption, which no cancel request stops.
  private static let byteCountMax = 2048
  /// `EVP_PKEY_KEYPAIR`, a macro that Swift does not import.
  private static let allParts: Int32 = 0x87

  /// A secret key decrypts, and a public key encrypts.
  func run(_ input: [UInt8]) throws(SQLError) -> [UInt8] {
    let parts: [(StaticString, [UInt8]?)] = [("n", modulus), ("e", publicExponent), ("d", secretExponent)]
    var parameters: [OSSL_PARAM] = []
    var key: OpaquePointer?
    let maker = EVP_PKEY_CTX_new_from_name(nil, "RSA", nil)
    defer {
      for parameter in parameters { parameter.data.deallocate() }
      EVP_PKEY_free(key)
      EVP_PKEY_CTX_free(maker)
      // TLS connections on this thread read the same queue of errors.
      ERR_clear_error()
    }
    for case (let name, let number?) in parts {
      guard (1...Self.byteCountMax).contains(number.count) else { throw .corruptMessage }
      // A parameter has the machine's order of bytes, and keeps the addresses of its name and its value.
      let value = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: number.count)
      _ = value.initialize(fromContentsOf: 1.littleEndian == 1 ? Array(number.reversed()) : number)
      let label = UnsafeRawPointer(name.utf8Start).assumingMemoryBound(to: CChar.self)
      parameters.append(OSSL_PARAM_construct_BN(label, value.baseAddress, value.count))
    }
    var list = parameters + [OSSL_PARAM_construct_end()]
    guard EVP_PKEY_fromdata_init(maker) == 1, EVP_PKEY_fromdata(maker, &key, Self.allParts, &list) == 1,
      let state = EVP_PKEY_CTX_new(key, nil)
    else { throw .corruptMessage }
    defer { EVP_PKEY_CTX_free(state) }
    var output = [UInt8](repeating: 0, count: modulus.count)
    var count = output.count
    let hasSucceeded =
      secretExponent == nil
      ? EVP_PKEY_encrypt_init(state) == 1 && EVP_PKEY_encrypt(state, &output, &count, input, input.count) == 1
      : EVP_PKEY_decrypt_init(state) == 1 && EVP_PKEY_decrypt(state, &output, &count, input, input.count) == 1
    guard hasSucceeded else { throw .corruptMessage }
    return Array(output.prefix(count))
  }
}
