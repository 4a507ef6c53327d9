import HTTPClient
import Security
import Values

/// A file or an HTTPS address with keys: a JSON Web Key Set (RFC 7517), public keys in PEM form, or a shared secret on one line.
struct TokenKeySource: Sendable {
  let location: String

  private static let byteCountMax = 1 << 20

  var isRemote: Bool { location.contains("://") }

  /// Blocks.
  /// - Parameter authorities: a file with those that may certify a remote source; nil for the system's.
  func read(authorities: String?) throws(SecurityError) -> [UInt8] {
    isRemote ? try download(authorities: authorities) : try SecretFile.require(location)
  }

  func keys(in bytes: [UInt8]) throws(SecurityError) -> [TokenKey] {
    let lines = try SecretFile.lines(of: bytes, from: location).filter { !$0.allSatisfy(\.isWhitespace) }
    let text = lines.joined(separator: "\n")
    let keys: [TokenKey]
    if text.drop(while: \.isWhitespace).hasPrefix("{") || isRemote {
      keys = try keySet(text)
    } else if text.contains("-----BEGIN") {
      keys = try publicKeys(lines)
    } else {
      guard lines.count == 1, let key = TokenKey(.secret(Array(text.utf8))) else {
        throw SecurityError(
          "\(location) must have a key set, a public key, or one line with a secret of \(TokenKey.secretBytesMin) bytes or more"
        )
      }
      guard !text.contains(where: \.isWhitespace), !text.hasPrefix("[") else {
        throw SecurityError("the secret in \(location) has a blank, or is a list; a key set is as {\"keys\": […]}")
      }
      keys = [key]
    }
    guard keys.contains(where: \.isSecret) else { return keys }
    guard !isRemote else { throw SecurityError("\(location) publishes a secret") }
    for case .secret(let secret) in keys.map(\.material) where PublicText.isPublic(secret) {
      throw SecurityError(
        "the secret in \(location) is a public key, a certificate, an address or a token, with which everybody could sign;"
          + " give a public key in PEM form, or in a key set")
    }
    _ = try SecretFile.require(location, isPrivate: true)
    return keys
  }

  /// Reads each block. Words and comments may stand between them (RFC 7468, section 2), but no key of another form.
  private func publicKeys(_ lines: [String]) throws(SecurityError) -> [TokenKey] {
    var keys: [TokenKey] = []
    var block: [String] = []
    func unusable() -> SecurityError {
      SecurityError(
        "block \(keys.count + 1) of \(location) is no PUBLIC KEY of RSA with 2,048 bits or more, of ECDSA or of Ed25519"
      )
    }
    for line in lines.map({ $0.split(whereSeparator: \.isWhitespace).joined(separator: " ") })
    where !line.hasPrefix("#") {
      guard !block.isEmpty || line.contains("-----BEGIN") else {
        guard !line.hasPrefix("{"), line.contains(" ") || line.utf8.count < TokenKey.secretBytesMin else {
          throw SecurityError("\(location) has another key beside those in PEM form; give each kind a file of its own")
        }
        continue
      }
      block.append(line)
      guard line.contains("-----END") else { continue }
      let pem = exchange(&block, with: []).joined(separator: "\n") + "\n"
      // OpenSSL would skip a damaged block, and take the next one.
      guard pem.ranges(of: "-----BEGIN").count == 1, let key = PublicKey(pem: pem).flatMap({ TokenKey(.publicKey($0)) })
      else { throw unusable() }
      keys.append(key)
    }
    guard block.isEmpty, !keys.isEmpty else { throw unusable() }
    return keys
  }

  /// Leaves out the keys for other purposes and algorithms, which providers list in the same set.
  private func keySet(_ text: String) throws(SecurityError) -> [TokenKey] {
    let document: JSONValue
    do { document = try JSONValue.parse(text, depthMax: 16) } catch {
      throw SecurityError("\(location) is not a key set in JSON: \(error.detail ?? error.message)")
    }
    let entries = if case .array(let entries)? = document["keys"] { entries } else { [document] }
    let keys = entries.compactMap(Self.key)
    guard !keys.isEmpty else { throw SecurityError("\(location) has no key for signatures of a known algorithm") }
    return keys
  }

  private static func key(_ entry: JSONValue) -> TokenKey? {
    func bytes(_ name: String) -> [UInt8] { entry[name]?.textValue.flatMap { Base64URL.decode($0.utf8) } ?? [] }
    guard entry["use"]?.textValue ?? "sig" == "sig" else { return nil }
    if case .array(let uses)? = entry["key_ops"], !uses.contains(where: { $0.textValue == "verify" }) { return nil }
    let curve = entry["crv"]?.textValue ?? ""
    let material: TokenKey.Material? =
      switch entry["kty"]?.textValue {
      case "oct": .secret(bytes("k"))
      case "RSA": PublicKey(modulus: bytes("n"), exponent: bytes("e")).map { .publicKey($0) }
      case "EC" where curve.hasPrefix("P-"):
        PublicKey(curve: curve, x: bytes("x"), y: bytes("y")).map { .publicKey($0) }
      case "OKP" where curve == "Ed25519": PublicKey(ed25519: bytes("x")).map { .publicKey($0) }
      default: nil
      }
    return material.flatMap { TokenKey(id: entry["kid"]?.textValue, algorithm: entry["alg"]?.textValue, $0) }
  }

  private func download(authorities: String?) throws(SecurityError) -> [UInt8] {
    var options = HTTPClient.Options(deadline: .total(seconds: 10), bodyBytesMax: Self.byteCountMax)
    options.authorities = authorities
    options.usesProxy = true
    let response = HTTPClient(options).send("GET", location)
    if let failure = response.failure { throw SecurityError("\(location) cannot be read: \(failure)") }
    guard (200..<300).contains(response.status) else {
      throw SecurityError("\(location) cannot be read: status \(response.status)")
    }
    return response.body
  }
}
