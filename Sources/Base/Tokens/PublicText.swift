import CLibSSL

/// Recognizes what is public, and so must not serve as a shared secret: everybody could sign tokens with it.
enum PublicText {
  /// The beginnings of PEM, JSON Web Keys, XML, OpenSSH's keys, addresses and Supabase's keys for browsers.
  private static let marks = [
    "-----BEGIN", "\"kty\"", "<Modulus>", "ssh-rsa", "ssh-ed25519", "ecdsa-sha2-", "https://", "http://",
    "sb_publishable_",
  ]

  /// Whether the bytes have a public key, a certificate, an address or a token, also in Base64 or in hexadecimal digits.
  static func isPublic(_ bytes: [UInt8], depth: Int = 0) -> Bool {
    if marks.contains(where: { bytes.contains($0.utf8) }) || isDER(bytes) || isToken(bytes) { return true }
    guard depth < 3, let text = String(validating: bytes, as: UTF8.self) else { return false }
    // A key may have lost its lines to escapes, and stand in quotes or behind a name.
    let joined = text.replacing("\\r", with: "").replacing("\\n", with: "").replacing("\\", with: "")
      .filter { !$0.isNewline }
    let words = joined.split { !($0.isLetter || $0.isNumber || "+/-_".contains($0)) }
    let decoded = words.flatMap { [base64($0), hexadecimal($0)] } + [hexadecimal(joined.filter { $0 != ":" }[...])]
    return decoded.contains { $0.map { isPublic($0, depth: depth + 1) } ?? false }
  }

  private static func isToken(_ bytes: [UInt8]) -> Bool {
    bytes.contains(".eyJ".utf8) && bytes.count { $0 == UInt8(ascii: ".") } == 2
  }

  /// A certificate, a SubjectPublicKeyInfo, or a key of PKCS #1.
  private static func isDER(_ bytes: [UInt8]) -> Bool {
    defer { ERR_clear_error() }
    return bytes.withUnsafeBufferPointer { buffer in
      var cursors = [UnsafePointer<UInt8>?](repeating: buffer.baseAddress, count: 3)
      let certificate = d2i_X509(nil, &cursors[0], buffer.count)
      let keys = [
        d2i_PUBKEY(nil, &cursors[1], buffer.count), d2i_PublicKey(EVP_PKEY_RSA, nil, &cursors[2], buffer.count),
      ]
      X509_free(certificate)
      keys.forEach(EVP_PKEY_free)
      return certificate != nil || keys.contains { $0 != nil }
    }
  }

  private static func base64(_ word: Substring) -> [UInt8]? {
    Base64URL.decode(word.replacing("+", with: "-").replacing("/", with: "_").utf8)
  }

  private static func hexadecimal(_ word: Substring) -> [UInt8]? {
    let digits = word.dropFirst(word.hasPrefix("0x") ? 2 : 0).map(\.hexDigitValue)
    guard digits.count.isMultiple(of: 2), !digits.contains(nil) else { return nil }
    return stride(from: 0, to: digits.count, by: 2).map { UInt8((digits[$0] ?? 0) << 4 | (digits[$0 + 1] ?? 0)) }
  }
}
