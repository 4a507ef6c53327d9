import CLibSSL

/// A certificate, those of its issuers, and its key.
package struct TLSIdentity: Sendable {
  package var chain: [Certificate]
  let key: Key

  package init(certificate: String, key keyPath: String) throws(SecurityError) {
    chain = try Certificate.read(pem: try SecretFile.require(certificate), from: certificate)
    key = try Key.read(pem: try SecretFile.require(keyPath, isPrivate: true), from: keyPath)
    guard chain[0].belongs(to: key) else { throw SecurityError("\(keyPath) is not the key of \(certificate)") }
  }
}

/// What the connections of one side of one port share.
package final class TLSContext: @unchecked Sendable {
  // `@unchecked`: OpenSSL lets threads share a context that none of them changes.
  package enum Service: Sendable {
    case sql, http, nodes

    /// Its name in ALPN, behind a byte for the length. A peer that offers only other names is refused.
    fileprivate var offer: StaticString {
      switch self {
      case .sql: "\u{a}postgresql"
      case .http: "\u{8}http/1.1"
      case .nodes: "\u{4}apus"
      }
    }
  }

  /// For TLS 1.2, in OpenSSL's notation.
  package static let ciphers = "ECDHE+AESGCM:ECDHE+CHACHA20"

  let handle: OpaquePointer
  let isServer: Bool
  let channelBinding: [UInt8]?

  package init(_ service: Service, isServer: Bool, identity: TLSIdentity?) throws(SecurityError) {
    guard let handle = SSL_CTX_new(isServer ? TLS_server_method() : TLS_client_method()) else {
      throw SecurityError(openSSL: "TLS cannot be set up")
    }
    self.handle = handle
    self.isServer = isServer
    channelBinding = identity?.chain[0].channelBinding
    try SecurityError.require(
      apus_harden(handle, service == .nodes ? TLS1_3_VERSION : TLS1_2_VERSION), "TLS is too old")
    SSL_CTX_set_cipher_list(handle, Self.ciphers)
    SSL_CTX_set_ciphersuites(handle, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256")
    // OpenSSL asks for a certificate, and checks that the peer has its key. `TLSSession` has the certificate itself checked.
    SSL_CTX_set_verify(handle, SSL_VERIFY_PEER, nil)
    SSL_CTX_set_cert_verify_callback(handle, { _, _ in 1 }, nil)
    if isServer {
      SSL_CTX_set_alpn_select_cb(
        handle, Self.selectProtocol, UnsafeMutableRawPointer(mutating: service.offer.utf8Start))
    } else {
      SSL_CTX_set_alpn_protos(handle, service.offer.utf8Start, CUnsignedInt(service.offer.utf8CodeUnitCount))
    }
    guard let identity else { return }
    try SecurityError.require(
      SSL_CTX_use_certificate(handle, identity.chain[0].handle), "the certificate cannot be used")
    try SecurityError.require(SSL_CTX_use_PrivateKey(handle, identity.key.handle), "the key cannot be used")
    for issuer in identity.chain.dropFirst() {
      try SecurityError.require(apus_add_to_chain(handle, issuer.handle), "an issuer's certificate cannot be used")
    }
  }

  deinit { SSL_CTX_free(handle) }

  private static let selectProtocol: SSL_CTX_alpn_select_cb_func = { _, chosen, chosenCount, offers, offersCount, own in
    guard let own = own?.assumingMemoryBound(to: UInt8.self) else { return SSL_TLSEXT_ERR_ALERT_FATAL }
    var match: UnsafeMutablePointer<UInt8>?
    let outcome = SSL_select_next_proto(&match, chosenCount, own, CUnsignedInt(own[0]) + 1, offers, offersCount)
    chosen?.pointee = UnsafePointer(match)
    return outcome == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL
  }
}
