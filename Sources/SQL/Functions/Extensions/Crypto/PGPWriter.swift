import Expressions
import Values

/// Encrypts a message of OpenPGP: a packet that yields the session key, and a packet with the data (RFC 4880, 11.3).
struct PGPWriter {
  let options: PGPOptions
  let isText: Bool

  /// The header of the packet that ends protected data. The SHA-1 of all before it follows.
  static let detectionCodeHeader: [UInt8] = [0xd3, 20]

  func message(_ data: [UInt8], password: [UInt8], _ context: EvaluationContext) throws(SQLError) -> [UInt8] {
    let derivation = try StringToKey(options)
    var cipher = try BlockCipher(number: options.passwordCipher ?? options.cipher)
    var key = try derivation.key(for: cipher, password: password, context)
    var header = [4, cipher.rawValue] + derivation.encoded
    if options.hasSessionKey {
      let dataCipher = try BlockCipher(number: options.cipher)
      let sessionKey = try secretRandomBytes(dataCipher.keySize)
      header += try cipher.feedback([dataCipher.rawValue] + sessionKey[...], encrypts: true, key: key)
      cipher = dataCipher
      key = sessionKey
    }
    return try message(data, after: PGPPacket.encode(.sessionKeyForPassword, header), cipher, key: key, context)
  }

  func message(_ data: [UInt8], for recipient: PGPKey, _ context: EvaluationContext) throws(SQLError) -> [UInt8] {
    let cipher = try BlockCipher(number: options.cipher)
    let key = try secretRandomBytes(cipher.keySize)
    let number = try recipient.rsa().run([cipher.rawValue] + key + sumOfBytes(key)).drop { $0 == 0 }
    var header = [3] + recipient.id + [recipient.algorithm]
    header += bigEndianBytes(8 * number.count - (number.first?.leadingZeroBitCount ?? 0), count: 2)
    header += number
    return try message(data, after: PGPPacket.encode(.sessionKeyForKey, header), cipher, key: key, context)
  }

  private func message(
    _ data: [UInt8], after header: [UInt8], _ cipher: BlockCipher, key: [UInt8], _ context: EvaluationContext
  ) throws(SQLError) -> [UInt8] {
    // A random block takes the place of an initialization vector. Its last two bytes come twice.
    var plain = try secretRandomBytes(cipher.blockSize)
    plain += Array(plain.suffix(2))
    plain += try content(data, context)
    var body: [UInt8]
    if options.detectsModification {
      plain += Self.detectionCodeHeader
      plain += try DigestAlgorithm.sha1(plain)
      body = [1] + (try cipher.feedback(plain[...], encrypts: true, key: key))
    } else {
      // This older form starts the cipher anew behind the random bytes.
      body = try cipher.feedback(plain.prefix(cipher.blockSize + 2), encrypts: true, key: key)
      body += try cipher.feedback(plain[body.count...], encrypts: true, key: key, vector: Array(body[2...]))
    }
    plain = []
    body = PGPPacket.encode(options.detectsModification ? .protected : .encrypted, body)
    guard header.count + body.count <= resultBytesMax else { throw .resultTooLarge }
    return header + body
  }

  private func content(_ data: [UInt8], _ context: EvaluationContext) throws(SQLError) -> [UInt8] {
    // The format, an empty file name, and no date.
    var literal: [UInt8] = [UInt8(ascii: !isText ? "b" : options.isUnicode ? "u" : "t"), 0, 0, 0, 0, 0]
    if isText, options.convertsLineBreaks {
      for byte in data {
        if byte == UInt8(ascii: "\n") { literal.append(UInt8(ascii: "\r")) }
        literal.append(byte)
      }
    } else {
      literal += data
    }
    literal = PGPPacket.encode(.literal, literal)
    if options.compression == 0 || options.compressionLevel == 0 { return literal }
    guard let compression = PGPCompression(rawValue: options.compression) else { throw PGPCompression.unsupported }
    var claim = MemoryClaim()
    let compressed = try compression.run(literal[...], level: options.compressionLevel, claim: &claim, context)
    return PGPPacket.encode(.compressed, [compression.rawValue] + compressed)
  }
}
