import CLibSSL
import Runtime

/// A certificate authority with its key: it issues and revokes certificates.
package struct Authority: Sendable {
  package let certificate: Certificate
  package let key: Key
  /// The intermediate authorities from this one up. A peer that trusts only the root needs them behind an issued certificate.
  package let chain: [Certificate]

  package static let defaultDays = (authority: 3650, node: 730, client: 365)
  /// A new certificate is valid also on a machine whose clock is behind.
  private static let backdatedSeconds = 3600

  /// - Parameter certificates: those of `ca.crt`, of which the key belongs to one.
  package init(_ certificates: [Certificate], key: Key) throws(SecurityError) {
    guard let certificate = certificates.first(where: { $0.belongs(to: key) }) else {
      throw SecurityError("ca.key belongs to no certificate of ca.crt")
    }
    self.certificate = certificate
    self.key = key
    var (chain, next): ([Certificate], Certificate?) = ([], certificate)
    while let last = next, !last.hasIssued(last), chain.count < certificates.count {
      chain.append(last)
      next = certificates.first { $0.hasIssued(last) }
    }
    self.chain = chain
  }

  package static func create(days: Int) throws(SecurityError) -> Authority {
    let key = try Key.generate()
    // Two authorities that are trusted together need different names.
    let name = "Apus authority " + String(try randomNumber() >> 32, radix: 16)
    let certificate = try sign(
      name, key, days: days, by: nil, with: key,
      [(NID_basic_constraints, "critical,CA:TRUE,pathlen:0"), (NID_key_usage, "critical,keyCertSign,cRLSign")])
    return try Authority([certificate], key: key)
  }

  /// - Parameter hosts: the names and addresses by which clients reach the node. Loopback is added.
  package func issue(node: CertifiedNode, hosts: [String], for subject: Key, days: Int) throws(SecurityError)
    -> Certificate
  {
    var names = ["URI:apus://\(node.cluster)/node/\(node.number)"]
    for host in hosts + ["localhost", "127.0.0.1", "::1"] {
      let isName =
        !host.isEmpty && host.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-._*".contains($0)) }
      guard isName || IPAddress(host) != nil else {
        throw SecurityError("\"\(host)\" is no host name and no IP address")
      }
      let name = IPAddress(host) == nil ? "DNS:\(host)" : "IP:\(host)"
      if !names.contains(name) { names.append(name) }
    }
    return try issue(
      "node \(node.number)", subject, days: days,
      [(NID_ext_key_usage, "serverAuth,clientAuth"), (NID_subject_alt_name, names.joined(separator: ","))])
  }

  package func issue(client role: String, for subject: Key, days: Int) throws(SecurityError) -> Certificate {
    try issue(role, subject, days: days, [(NID_ext_key_usage, "clientAuth")])
  }

  private func issue(_ name: String, _ subject: Key, days: Int, _ extensions: [(CInt, String)]) throws(SecurityError)
    -> Certificate
  {
    let common = [
      (NID_basic_constraints, "critical,CA:FALSE"), (NID_key_usage, "critical,digitalSignature"),
      (NID_authority_key_identifier, "keyid,issuer"),
    ]
    return try Self.sign(name, subject, days: days, by: certificate, with: key, common + extensions)
  }

  private static func sign(
    _ name: String, _ subject: Key, days: Int, by issuer: Certificate?, with key: Key, _ extensions: [(CInt, String)]
  ) throws(SecurityError) -> Certificate {
    guard let handle = X509_new() else { throw SecurityError(openSSL: "no certificate can be made") }
    let made = Certificate(owning: handle)
    X509_set_version(handle, Int(X509_VERSION_3))
    ASN1_INTEGER_set_uint64(X509_get_serialNumber(handle), try randomNumber() | 1 << 63)
    X509_gmtime_adj(X509_getm_notBefore(handle), -backdatedSeconds)
    X509_time_adj_ex(X509_getm_notAfter(handle), CInt(clamping: days), 0, nil)
    try SecurityError.require(
      X509_NAME_add_entry_by_NID(
        X509_get_subject_name(handle), NID_commonName, MBSTRING_UTF8, Array(name.utf8), CInt(name.utf8.count), -1, 0),
      "\"\(name)\" cannot be the name in a certificate")
    X509_set_issuer_name(handle, X509_get_subject_name(issuer?.handle ?? handle))
    try SecurityError.require(X509_set_pubkey(handle, subject.handle), "the key cannot be certified")
    var context = X509V3_CTX()
    X509V3_set_ctx(&context, issuer?.handle ?? handle, handle, nil, nil, 0)
    for (kind, value) in [(NID_subject_key_identifier, "hash")] + extensions {
      let field = X509V3_EXT_conf_nid(nil, &context, kind, value)
      defer { X509_EXTENSION_free(field) }
      try SecurityError.require(field == nil ? 0 : X509_add_ext(handle, field, -1), "a certificate cannot say \(value)")
    }
    try SecurityError.require(X509_sign(handle, key.handle, key.digest), "the certificate cannot be signed")
    return made
  }

  /// - Parameter lists: the revocation lists so far, in PEM form. Those of other authorities stay as they are.
  /// - Returns: the same, with the certificate in this authority's list.
  package func revoke(_ revoked: Certificate, in lists: [UInt8]) throws(SecurityError) -> [UInt8] {
    guard certificate.hasIssued(revoked) else { throw SecurityError("another authority has issued this certificate") }
    var (all, isWhole) = MemoryBIO.blocks(in: lists) { PEM_read_bio_X509_CRL($0, nil, nil, nil) }
    let now = X509_gmtime_adj(nil, -Self.backdatedSeconds)
    defer {
      for list in all { X509_CRL_free(list) }
      ASN1_TIME_free(now)
    }
    guard isWhole else { throw SecurityError("the revocation list is damaged") }
    let name = X509_get_subject_name(certificate.handle)
    let known = all.first { X509_NAME_cmp(X509_CRL_get_issuer($0), name) == 0 }
    guard let list = known ?? X509_CRL_new() else { throw SecurityError(openSSL: "no revocation list can be made") }
    if known == nil { all.append(list) }
    let entry = X509_REVOKED_new()
    X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(revoked.handle))
    X509_REVOKED_set_revocationDate(entry, now)
    X509_CRL_add0_revoked(list, entry)
    X509_CRL_set_version(list, Int(X509_CRL_VERSION_2))
    X509_CRL_set_issuer_name(list, name)
    X509_CRL_set1_lastUpdate(list, now)
    X509_CRL_set1_nextUpdate(list, X509_get0_notAfter(certificate.handle))
    X509_CRL_sort(list)
    try SecurityError.require(X509_CRL_sign(list, key.handle, key.digest), "the revocation list cannot be signed")
    return all.flatMap { list in MemoryBIO.writing { PEM_write_bio_X509_CRL($0, list) } }
  }

  static func randomNumber() throws(SecurityError) -> UInt64 {
    var bytes = [UInt8](repeating: 0, count: 8)
    try SecurityError.require(RAND_bytes(&bytes, 8), "the system has no random numbers")
    return bytes.reduce(0) { $0 << 8 | UInt64($1) }
  }
}
