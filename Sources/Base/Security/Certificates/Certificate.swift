import CLibSSL
import Crypto
import Runtime

/// An X.509 certificate.
package final class Certificate: @unchecked Sendable {
  // `@unchecked`: OpenSSL lets threads share a certificate that none of them changes.
  let handle: OpaquePointer

  init(owning handle: OpaquePointer) { self.handle = handle }

  convenience init(sharing handle: OpaquePointer) {
    X509_up_ref(handle)
    self.init(owning: handle)
  }

  deinit { X509_free(handle) }

  /// All certificates of a file; at least one.
  package static func read(pem: [UInt8], from path: String) throws(SecurityError) -> [Certificate] {
    let (blocks, isWhole) = MemoryBIO.blocks(in: pem) { PEM_read_bio_X509($0, nil, nil, nil) }
    let all = blocks.map { Certificate(owning: $0) }
    guard isWhole else { throw SecurityError("certificate \(all.count + 1) of \(path) is damaged") }
    guard !all.isEmpty else {
      throw SecurityError("\(path) has no certificate in PEM form; convert DER or UTF-16 to PEM in ASCII")
    }
    return all
  }

  package var pem: [UInt8] { MemoryBIO.writing { PEM_write_bio_X509($0, handle) } }
  package var fingerprint: [UInt8] { Digest.sha256(MemoryBIO.writing { i2d_X509_bio($0, handle) }) }

  /// Nil unless the subject has exactly one, in valid text.
  package var commonName: String? {
    let subject = X509_get_subject_name(handle)
    let index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1)
    guard index >= 0, X509_NAME_get_index_by_NID(subject, NID_commonName, index) < 0 else { return nil }
    var text: UnsafeMutablePointer<UInt8>?
    let count = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)))
    defer { CRYPTO_free(text, nil, 0) }
    guard count >= 0 else { return nil }
    return String(validating: UnsafeBufferPointer(start: text, count: Int(count)), as: UTF8.self)
  }

  /// In seconds since the Unix epoch.
  package var expiry: Int64 {
    var parts = tm()
    return ASN1_TIME_to_tm(X509_get0_notAfter(handle), &parts) == 1 ? Int64(timegm(&parts)) : 0
  }

  /// The node that its alternative name `apus://CLUSTER/node/NUMBER` stands for.
  package var node: CertifiedNode? {
    var uri = [UInt8](repeating: 0, count: 256)
    var index: CInt = 0
    while case let count = apus_copy_uri(handle, index, &uri, CInt(uri.count)), count >= 0 {
      let parts = String(decoding: uri[..<Int(count)], as: UTF8.self).split(separator: "/")
      if parts.count == 4, parts[0] == "apus:", parts[2] == "node", let number = UInt32(parts[3]) {
        return CertifiedNode(cluster: parts[1].lowercased(), number: number)
      }
      index += 1
    }
    return nil
  }

  /// Whether it was issued for a host name or an IP address.
  package func names(_ host: String) -> Bool {
    X509_check_ip_asc(handle, host, 0) == 1 || X509_check_host(handle, host, host.utf8.count, 0, nil) == 1
  }

  func belongs(to key: Key) -> Bool {
    defer { ERR_clear_error() }
    return X509_check_private_key(handle, key.handle) == 1
  }

  func hasIssued(_ other: Certificate) -> Bool {
    defer { ERR_clear_error() }
    return X509_check_issued(handle, other.handle) == X509_V_OK
      && X509_verify(other.handle, X509_get0_pubkey(handle)) == 1
  }

  /// `tls-server-end-point` of RFC 5929; nil where the signature names no digest.
  var channelBinding: [UInt8]? {
    var kind: CInt = 0
    guard X509_get_signature_info(handle, &kind, nil, nil, nil) == 1, kind != NID_undef,
      let digest = [NID_md5, NID_sha1].contains(kind) ? EVP_sha256() : EVP_get_digestbyname(OBJ_nid2sn(kind))
    else { return nil }
    var (bytes, count) = ([UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE)), CUnsignedInt(0))
    return X509_digest(handle, digest, &bytes, &count) == 1 ? Array(bytes[..<Int(count)]) : nil
  }
}
