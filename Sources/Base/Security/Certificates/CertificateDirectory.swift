import Runtime

/// The directory that `apus cert` fills and a node reads.
package struct CertificateDirectory: Sendable {
  package let path: String

  package init(_ path: String) { self.path = path }

  package func file(_ name: String) -> String { "\(path)/\(name)" }

  package func has(_ name: String) -> Bool { PosixFileSystem().exists(file(name)) }

  package func certificates(_ name: String) throws(SecurityError) -> [Certificate] {
    try Certificate.read(pem: try SecretFile.require(file(name)), from: file(name))
  }

  package func key(_ name: String) throws(SecurityError) -> Key {
    try Key.read(pem: try SecretFile.require(file(name), isPrivate: true), from: file(name))
  }

  package func authority() throws(SecurityError) -> Authority {
    try Authority(try certificates("ca.crt"), key: try key("ca.key"))
  }

  /// The authorities of a file, with the revocations of `ca.crl`.
  func trust(_ name: String) throws(SecurityError) -> Trust {
    let path = file("ca.crl")
    return try Trust(try certificates(name), revocations: try SecretFile.read(path).map { ($0, path) })
  }

  /// `NAME.crt` and `NAME.key`.
  func identity(_ name: String) throws(SecurityError) -> TLSIdentity {
    try TLSIdentity(certificate: file("\(name).crt"), key: file("\(name).key"))
  }

  /// Makes `ca.key`, and puts the new authority before those of `ca.crt`.
  package func save(_ authority: Authority) throws(SecurityError) {
    let earlier = try SecretFile.read(file("ca.crt")) ?? []
    try SecretFile.write(authority.certificate.pem + earlier, to: file("ca.crt"))
    try SecretFile.write(authority.key.pem, to: file("ca.key"), isPrivate: true)
  }

  /// The certificate comes last: a directory that has it is complete.
  package func save(_ chain: [Certificate], _ key: Key, as name: String, authorities: [UInt8]) throws(SecurityError) {
    try SecretFile.write(authorities, to: file("ca.crt"))
    try SecretFile.write(key.pem, to: file("\(name).key"), isPrivate: true)
    try SecretFile.write(chain.flatMap(\.pem), to: file("\(name).crt"))
  }
}
