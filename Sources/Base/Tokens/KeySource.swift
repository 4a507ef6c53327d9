import CCurl
import Security
import Values

/// A file or an HTTPS address with keys: a JSON Web Key Set (RFC 7517), a public key in PEM form, or a shared secret on one line.
struct KeySource: Sendable {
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
      guard let key = PublicKey(pem: text + "\n").flatMap({ TokenKey(.publicKey($0)) }) else {
        throw SecurityError("\(location) has no PUBLIC KEY of RSA with 2,048 bits or more, of ECDSA or of Ed25519")
      }
      keys = [key]
    } else {
      guard lines.count == 1, let key = TokenKey(.secret(Array(text.utf8))) else {
        throw SecurityError(
          "\(location) must have a key set, a public key, or one line with a secret of \(TokenKey.secretBytesMin) bytes or more"
        )
      }
      // As a secret, a public key would let everybody sign.
      let pem = "-----BEGIN PUBLIC KEY-----\n\(text)\n-----END PUBLIC KEY-----\n"
      guard !text.contains(where: \.isWhitespace), !text.hasPrefix("["), PublicKey(pem: pem) == nil else {
        throw SecurityError(
          "the secret in \(location) has a blank, or is a public key in another form than PEM or a key set")
      }
      keys = [key]
    }
    guard keys.contains(where: \.isSecret) else { return keys }
    guard !isRemote else { throw SecurityError("\(location) publishes a secret") }
    _ = try SecretFile.require(location, isPrivate: true)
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

  private final class Received {
    var bytes: [UInt8] = []
  }

  private func download(authorities: String?) throws(SecurityError) -> [UInt8] {
    guard let handle = curl_easy_init() else { throw SecurityError("libcurl cannot start") }
    defer { curl_easy_cleanup(handle) }
    let received = Received()
    curl_set_text(handle, CURLOPT_URL, location)
    curl_set_text(handle, CURLOPT_PROTOCOLS_STR, "https")
    if let authorities {
      curl_set_text(handle, CURLOPT_CAINFO, authorities)
      curl_set_pointer(handle, CURLOPT_CAPATH, nil)
    }
    curl_set_number(handle, CURLOPT_NOSIGNAL, 1)
    curl_set_number(handle, CURLOPT_TIMEOUT, 10)
    curl_set_number(handle, CURLOPT_FAILONERROR, 1)
    curl_set_pointer(handle, CURLOPT_WRITEDATA, Unmanaged.passUnretained(received).toOpaque())
    curl_set_writer(handle) { bytes, _, count, context in
      guard let context else { return 0 }
      let received = Unmanaged<Received>.fromOpaque(context).takeUnretainedValue()
      received.bytes += UnsafeRawBufferPointer(start: bytes, count: count)
      return received.bytes.count <= KeySource.byteCountMax ? count : 0
    }
    let result = curl_easy_perform(handle)
    guard result == CURLE_OK else {
      throw SecurityError("\(location) cannot be read: \(String(cString: curl_easy_strerror(result)))")
    }
    return received.bytes
  }
}
