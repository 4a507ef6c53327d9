import CLibSSL

/// The authorities whose certificates count, and the certificates that they have revoked.
package final class Trust: @unchecked Sendable {
  // `@unchecked`: OpenSSL locks a store.
  private let store = X509_STORE_new()
  package let authorities: [Certificate]

  package enum Purpose: Sendable { case client, server }

  /// - Parameter revocations: the contents of a PEM file with revocation lists, and its path.
  package init(_ authorities: [Certificate], revocations: (pem: [UInt8], path: String)? = nil) throws(SecurityError) {
    self.authorities = authorities
    for authority in authorities {
      try SecurityError.require(X509_STORE_add_cert(store, authority.handle), "an authority cannot be used")
    }
    // An intermediate authority may stand for the cluster.
    var flags = X509_V_FLAG_PARTIAL_CHAIN
    if let (pem, path) = revocations {
      let (lists, isWhole) = MemoryBIO.blocks(in: pem) { PEM_read_bio_X509_CRL($0, nil, nil, nil) }
      defer { for list in lists { X509_CRL_free(list) } }
      guard isWhole, !lists.isEmpty else { throw SecurityError("\(path) is not a revocation list in PEM form") }
      for list in lists { try SecurityError.require(X509_STORE_add_crl(store, list), "\(path) cannot be used") }
      flags |= X509_V_FLAG_CRL_CHECK
    }
    X509_STORE_set_flags(store, UInt(flags))
    // An authority without a list has revoked nothing, and a list that is overdue must not stop the cluster.
    X509_STORE_set_verify_cb(store) { isGood, context in
      [X509_V_ERR_UNABLE_TO_GET_CRL, X509_V_ERR_CRL_HAS_EXPIRED].contains(X509_STORE_CTX_get_error(context))
        ? 1 : isGood
    }
  }

  deinit { X509_STORE_free(store) }

  /// - Parameter chain: a certificate, then those that came with it.
  package func verify(_ chain: [Certificate], for purpose: Purpose) throws(SecurityError) {
    guard let leaf = chain.first else { throw SecurityError("no certificate was presented") }
    let (context, others) = (X509_STORE_CTX_new(), apus_certificates_new())
    defer {
      X509_STORE_CTX_free(context)
      apus_certificates_free(others)
      ERR_clear_error()
      withExtendedLifetime(chain) {}
    }
    for other in chain.dropFirst() { _ = apus_certificates_push(others, other.handle) }
    try SecurityError.require(X509_STORE_CTX_init(context, store, leaf.handle, others), "no certificate can be checked")
    X509_STORE_CTX_set_purpose(context, purpose == .client ? X509_PURPOSE_SSL_CLIENT : X509_PURPOSE_SSL_SERVER)
    // 112 bits: no SHA-1, and no RSA key under 2,048 bits.
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(context), 2)
    guard X509_verify_cert(context) != 1 else { return }
    let code = X509_STORE_CTX_get_error(context)
    let strangers = [
      X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
      X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT,
    ]
    let isStranger = strangers.contains(code)
    let reason =
      isStranger ? "another authority has issued it" : String(cString: X509_verify_cert_error_string(Int(code)))
    var error = SecurityError("the certificate of \"\(leaf.commonName ?? "")\" is not valid: \(reason)")
    error.isOfOtherAuthority = isStranger
    throw error
  }
}
