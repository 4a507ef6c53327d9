private import CLibSSL
import Expressions
import Values

/// Decrypts a message of OpenPGP that has one recipient and no signature (RFC 4880, 11.3).
struct PGPReader {
  enum Secret {
    case password([UInt8])
    case key(PGPKey)
  }

  private typealias SessionKey = (cipher: BlockCipher, bytes: [UInt8])

  private let secret: Secret
  private let options: PGPOptions
  private let isText: Bool
  private let context: EvaluationContext
  private var claim = MemoryClaim()
  private var data: [UInt8] = []
  private var hasBinaryData = false

  init(_ secret: Secret, _ options: PGPOptions, isText: Bool, _ context: EvaluationContext) {
    self.secret = secret
    self.options = options
    self.isText = isText
    self.context = context
  }

  mutating func value(of message: [UInt8]) throws(SQLError) -> Datum {
    var input = message[...]
    var key: SessionKey?
    var hasData = false
    while !input.isEmpty {
      var packet = try PGPPacket(from: &input)
      switch (packet.tag, secret) {
      case (.marker?, _): continue
      case (.sessionKeyForPassword?, .password(let password)) where key == nil:
        key = try sessionKey(in: &packet.body, password: password)
      case (.sessionKeyForKey?, .key(let own)) where key == nil: key = try sessionKey(in: &packet.body, for: own)
      case (.encrypted?, _), (.protected?, _):
        guard let key, !hasData else { throw .corruptMessage }
        try read(try decrypt(&packet, with: key), mayBeCompressed: true)
        hasData = true
      default: throw .corruptMessage
      }
    }
    guard hasData else { throw .corruptMessage }
    guard isText else { return .bytes(data) }
    if hasBinaryData { throw .crypto("Not text data") }
    if options.convertsLineBreaks {
      data = data.indices.compactMap { data[$0...].starts(with: "\r\n".utf8) ? nil : data[$0] }
    }
    return .text(try TextFormat.utf8Text(data[...]))
  }

  private func sessionKey(in body: inout ArraySlice<UInt8>, password: [UInt8]) throws(SQLError) -> SessionKey {
    guard try body.takeByte() == 4 else { throw .corruptMessage }
    let cipher = try BlockCipher(number: try body.takeByte())
    let key = try StringToKey(from: &body).key(for: cipher, password: password, context)
    return body.isEmpty ? (cipher, key) : try sessionKey(try cipher.feedback(body, encrypts: false, key: key))
  }

  private func sessionKey(in body: inout ArraySlice<UInt8>, for own: PGPKey) throws(SQLError) -> SessionKey {
    guard try body.takeByte() == 3 else { throw .corruptMessage }
    let id = try body.take(8)
    // Zeros hide the recipient.
    guard id == own.id || id.allSatisfy({ $0 == 0 }) else { throw .crypto("Wrong key") }
    let rsa = try own.rsa()
    guard PGPKey.rsaAlgorithms.contains(try body.takeByte()) else { throw PGPKey.unknownAlgorithm }
    let plain = try rsa.run(try body.takeLargeNumber())
    guard body.isEmpty, sumOfBytes(Array(plain.dropFirst().dropLast(2))) == Array(plain.suffix(2)) else {
      throw .corruptMessage
    }
    return try sessionKey(Array(plain.dropLast(2)))
  }

  /// - Parameter bytes: the number of a cipher, and its key. A wrong password yields any number.
  private func sessionKey(_ bytes: [UInt8]) throws(SQLError) -> SessionKey {
    guard let cipher = BlockCipher(rawValue: bytes.first ?? 0), bytes.count == 1 + cipher.keySize else {
      throw .crypto(SQLError.corruptMessage.message, hint: "The message may also have another cipher than AES or 3DES.")
    }
    return (cipher, Array(bytes[1...]))
  }

  /// Checks the modification detection code before anything reads the plaintext.
  private func decrypt(_ packet: inout PGPPacket, with key: SessionKey) throws(SQLError) -> ArraySlice<UInt8> {
    let prefixSize = key.cipher.blockSize + 2
    var plain: [UInt8]
    if packet.tag == .protected {
      guard try packet.body.takeByte() == 1, packet.body.count >= prefixSize + 22 else { throw .corruptMessage }
      plain = try key.cipher.feedback(packet.body, encrypts: false, key: key.bytes)
      let expected = PGPWriter.detectionCodeHeader + (try DigestAlgorithm.sha1(Array(plain.dropLast(20))))
      guard CRYPTO_memcmp(expected, Array(plain.suffix(22)), 22) == 0 else { throw .corruptMessage }
      plain.removeLast(22)
    } else {
      // This older form starts the cipher anew behind the random bytes.
      let prefix = try packet.body.take(prefixSize)
      plain = try key.cipher.feedback(prefix[...], encrypts: false, key: key.bytes)
      plain += try key.cipher.feedback(packet.body, encrypts: false, key: key.bytes, vector: Array(prefix[2...]))
    }
    guard plain[prefixSize - 4..<prefixSize - 2] == plain[prefixSize - 2..<prefixSize] else { throw .corruptMessage }
    return plain[prefixSize...]
  }

  private mutating func read(_ content: ArraySlice<UInt8>, mayBeCompressed: Bool) throws(SQLError) {
    var input = content
    var mayBeCompressed = mayBeCompressed
    repeat {
      try context.checkCancellation()
      var packet = try PGPPacket(from: &input, isNested: true)
      let format = try packet.body.takeByte()
      if packet.tag == .literal {
        // The file name and the date do not count.
        let nameSize = try packet.body.takeNumber(1)
        _ = try packet.body.take(nameSize + 4)
        if !"tu".utf8.contains(format) { hasBinaryData = true }
        data += packet.body
      } else {
        guard packet.tag == .compressed, mayBeCompressed, format <= 3 else { throw .corruptMessage }
        if format != 0 {
          guard let compression = PGPCompression(rawValue: format) else { throw PGPCompression.unsupported }
          packet.body = try compression.run(packet.body, level: nil, claim: &claim, context)[...]
        }
        try read(packet.body, mayBeCompressed: false)
      }
      mayBeCompressed = false
    } while !input.isEmpty
  }
}
