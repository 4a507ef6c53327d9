import COpenSSL
import CZstd
import Coding
import Crypto
import Values

/// The secret with which backups are encrypted.
package struct BackupKey: Codable, Sendable, Equatable, CustomStringConvertible {
  private let bytes: [UInt8]
  package var description: String { "(a key)" }

  /// - Parameter text: 32 bytes as hexadecimal digits or in base 64. Blanks do not count.
  package init?(text: String) {
    let digits = Array(text.filter { !$0.isWhitespace })
    let values = digits.compactMap(\.hexDigitValue)
    if digits.count == 64, values.count == 64 {
      bytes = (0..<32).map { UInt8(values[2 * $0] << 4 | values[2 * $0 + 1]) }
    } else if let decoded = Base64.decode(String(digits).utf8), decoded.count == 32 {
      bytes = decoded
    } else {
      return nil
    }
  }

  /// Tells a wrong key from a damaged file.
  fileprivate var fingerprint: [UInt8] { Array(Digest.hmac(key: bytes, "fingerprint".utf8).prefix(8)) }

  /// Each file has a key of its own, so the nonce can be constant.
  fileprivate func derived(from salt: [UInt8]) -> [UInt8] { Digest.hmac(key: bytes, salt) }
}

/// Compresses, encrypts and checksums the contents of one file ("A file" on the module's page).
package enum Envelope {
  private static let magic = Array("APUSBACK".utf8)
  private static let saltByteCount = 32
  private static let tagByteCount = 16
  /// Above the largest catalog, and a file with the largest row.
  private static let contentBytesMax = 1 << 30

  package static func seal(_ content: [UInt8], as name: String, key: BackupKey?) throws(SQLError) -> [UInt8] {
    var file = magic + [Format.backup.version, key == nil ? 0 : 1]
    file += Digest.sha256(Array(name.utf8)).prefix(8)
    let bound = ZSTD_compressBound(content.count)
    var body = [UInt8](unsafeUninitializedCapacity: bound) { buffer, count in
      let size = ZSTD_compress(buffer.baseAddress, bound, content, content.count, 1)
      count = ZSTD_isError(size) == 0 ? size : 0
    }
    guard !body.isEmpty, content.count <= contentBytesMax else {
      throw SQLError(.programLimitExceeded, "\(name) cannot be compressed")
    }
    if let key {
      // From the system, also under simulation: it decides nothing.
      let salt = (0..<saltByteCount / 8).flatMap { _ in
        withUnsafeBytes(of: UInt64.random(in: .min ... .max), Array.init)
      }
      file += key.fingerprint + salt
      var tag = [UInt8](repeating: 0, count: tagByteCount)
      guard cipher(&body, key: key.derived(from: salt), header: file, tag: &tag, encrypts: true) else {
        throw SQLError(.internalError, "\(name) cannot be encrypted")
      }
      file += tag
    }
    file += body
    return file + Digest.sha256(file)
  }

  /// The checksum at the end of a sealed file.
  package static func checksum(of file: [UInt8]) -> [UInt8] { Array(file.suffix(Digest.byteCount)) }

  /// - Parameter shown: how messages call the file.
  package static func open(_ file: [UInt8], as name: String, shown: String, key: BackupKey?) throws(SQLError) -> [UInt8]
  {
    func bad(_ reason: String) -> SQLError { SQLError(.dataCorrupted, "\(shown) \(reason)") }
    guard file.starts(with: magic) else { throw bad("is damaged, or no file of a backup") }
    var body = Array(file.dropLast(Digest.byteCount))
    guard body.count > 18, Digest.sha256(body) == checksum(of: file) else { throw bad("is damaged") }
    guard body[8] <= Format.backup.version else { throw bad("was written by a later release of Apus") }
    guard body[10..<18] == Digest.sha256(Array(name.utf8)).prefix(8) else {
      throw bad("is foreign: it was written under another name")
    }
    switch (body[9] != 0, key) {
    case (false, nil): body.removeFirst(18)
    case (true, nil): throw SQLError(.invalidParameterValue, "\(shown) is encrypted", hint: "Give --key-file.")
    case (false, _?): throw SQLError(.invalidParameterValue, "\(shown) is not encrypted, and a key is given")
    case (true, let key?):
      let end = 26 + saltByteCount
      guard body.count > end + tagByteCount else { throw bad("is damaged") }
      guard Array(body[18..<26]) == key.fingerprint else {
        throw SQLError(.invalidParameterValue, "wrong key: \(shown) is encrypted with another one")
      }
      let header = Array(body[..<end])
      var tag = Array(body[end..<end + tagByteCount])
      body.removeFirst(end + tagByteCount)
      guard cipher(&body, key: key.derived(from: Array(header[26...])), header: header, tag: &tag, encrypts: false)
      else { throw bad("was changed after it was encrypted") }
    }
    guard let size = Int(exactly: ZSTD_getFrameContentSize(body, body.count)), size <= contentBytesMax else {
      throw bad("is damaged")
    }
    var isWhole = false
    let content = [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
      isWhole = ZSTD_decompress(buffer.baseAddress, size, body, body.count) == size
      count = isWhole ? size : 0
    }
    guard isWhole else { throw bad("is damaged") }
    return content
  }

  /// AES-256-GCM, in place. The header is authenticated with the bytes.
  private static func cipher(_ bytes: inout [UInt8], key: [UInt8], header: [UInt8], tag: inout [UInt8], encrypts: Bool)
    -> Bool
  {
    guard let context = EVP_CIPHER_CTX_new(), let length = Int32(exactly: bytes.count) else { return false }
    defer { EVP_CIPHER_CTX_free(context) }
    var count: Int32 = 0
    let (nonce, tagLength) = ([UInt8](repeating: 0, count: 12), Int32(tagByteCount))
    return bytes.withUnsafeMutableBufferPointer { bytes in
      EVP_CipherInit_ex(context, EVP_aes_256_gcm(), nil, key, nonce, encrypts ? 1 : 0) == 1
        && EVP_CipherUpdate(context, nil, &count, header, Int32(header.count)) == 1
        && EVP_CipherUpdate(context, bytes.baseAddress, &count, bytes.baseAddress, length) == 1
        && (encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, tagLength, &tag) == 1)
        && EVP_CipherFinal_ex(context, bytes.baseAddress, &count) == 1
        && (!encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, tagLength, &tag) == 1)
    }
  }
}
