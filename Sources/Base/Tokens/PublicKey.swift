import CLibSSL

/// The public key of an identity provider, in OpenSSL.
final class PublicKey: @unchecked Sendable {
  // `@unchecked`: OpenSSL lets threads share a key that none of them changes.
  private let handle: OpaquePointer

  private init?(_ handle: OpaquePointer?) {
    ERR_clear_error()
    guard let handle else { return nil }
    self.handle = handle
  }

  deinit { EVP_PKEY_free(handle) }

  convenience init?(pem: String) {
    let bio = BIO_new(BIO_s_mem())
    defer { BIO_free(bio) }
    BIO_write(bio, pem, CInt(clamping: pem.utf8.count))
    self.init(PEM_read_bio_PUBKEY(bio, nil, { _, _, _, _ in -1 }, nil))
  }

  convenience init?(modulus: [UInt8], exponent: [UInt8]) {
    let numbers = [modulus, exponent].map { (bytes: [UInt8]) in BN_bin2bn(bytes, CInt(clamping: bytes.count), nil) }
    defer { numbers.forEach(BN_free) }
    self.init(
      Self.make("RSA") { builder in
        OSSL_PARAM_BLD_push_BN(builder, Self.name("n"), numbers[0])
        OSSL_PARAM_BLD_push_BN(builder, Self.name("e"), numbers[1])
      })
  }

  /// - Parameter curve: as `P-256`.
  convenience init?(curve: String, x: [UInt8], y: [UInt8]) {
    // 4 marks a point with both coordinates (SEC 1, section 2.3.3).
    let point = [4] + x + y
    self.init(
      curve.withCString { curve in
        point.withUnsafeBytes { point in
          Self.make("EC") { builder in
            OSSL_PARAM_BLD_push_utf8_string(builder, Self.name("group"), curve, 0)
            OSSL_PARAM_BLD_push_octet_string(builder, Self.name("pub"), point.baseAddress, point.count)
          }
        }
      })
  }

  convenience init?(ed25519 point: [UInt8]) {
    self.init(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nil, point, point.count))
  }

  /// The builder keeps the pointers that `fill` gives it, and reads them before this returns.
  private static func make(_ type: String, _ fill: (OpaquePointer?) -> Void) -> OpaquePointer? {
    let builder = OSSL_PARAM_BLD_new()
    defer { OSSL_PARAM_BLD_free(builder) }
    fill(builder)
    let parameters = OSSL_PARAM_BLD_to_param(builder)
    defer { OSSL_PARAM_free(parameters) }
    let context = EVP_PKEY_CTX_new_from_name(nil, type, nil)
    defer { EVP_PKEY_CTX_free(context) }
    var key: OpaquePointer?
    guard parameters != nil, EVP_PKEY_fromdata_init(context) > 0 else { return nil }
    let publicPart = OSSL_KEYMGMT_SELECT_PUBLIC_KEY | OSSL_KEYMGMT_SELECT_DOMAIN_PARAMETERS
    return EVP_PKEY_fromdata(context, &key, publicPart, parameters) > 0 ? key : nil
  }

  private static func name(_ text: StaticString) -> UnsafePointer<CChar> {
    UnsafeRawPointer(text.utf8Start).assumingMemoryBound(to: CChar.self)
  }

  /// Those that can use it, the usual one first. None for an RSA key below 2,048 bits.
  var algorithms: [String] {
    let bits = EVP_PKEY_get_bits(handle)
    return switch EVP_PKEY_get_base_id(handle) {
    case EVP_PKEY_RSA where bits >= 2048: ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"]
    case EVP_PKEY_EC: [256: ["ES256"], 384: ["ES384"], 521: ["ES512"]][bits] ?? []
    case EVP_PKEY_ED25519: ["EdDSA"]
    default: []
    }
  }

  func hasSigned(_ message: [UInt8], with given: [UInt8], digest: String?, isProbabilistic: Bool) -> Bool {
    defer { ERR_clear_error() }
    guard let signature = EVP_PKEY_get_base_id(handle) == EVP_PKEY_EC ? der(ofPair: given) : given else { return false }
    let context = EVP_MD_CTX_new()
    defer { EVP_MD_CTX_free(context) }
    var options: OpaquePointer?
    guard EVP_DigestVerifyInit_ex(context, &options, digest, nil, nil, handle, nil) > 0 else { return false }
    if isProbabilistic {
      guard EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0,
        EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0
      else { return false }
    }
    return EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
  }

  /// A token has the two numbers of an ECDSA signature side by side, and OpenSSL wants them in DER.
  private func der(ofPair pair: [UInt8]) -> [UInt8]? {
    let half = (EVP_PKEY_get_bits(handle) + 7) / 8
    guard pair.count == 2 * Int(half), let signature = ECDSA_SIG_new() else { return nil }
    defer { ECDSA_SIG_free(signature) }
    ECDSA_SIG_set0(signature, BN_bin2bn(pair, half, nil), BN_bin2bn(Array(pair.suffix(Int(half))), half, nil))
    var bytes = [UInt8](repeating: 0, count: max(0, Int(i2d_ECDSA_SIG(signature, nil))))
    bytes.withUnsafeMutableBufferPointer { buffer in
      var start = buffer.baseAddress
      i2d_ECDSA_SIG(signature, &start)
    }
    return bytes
  }
}
