import Expressions
import Values

/// A subkey of OpenPGP (RFC 4880, 5.5). As in `pgcrypto`, the primary key never encrypts.
struct PGPKey {
  static let rsaAlgorithms: [UInt8] = [1, 2]
  static let unknownAlgorithm = SQLError.crypto("Unknown public-key encryption algorithm")
  private static let elgamal: UInt8 = 16
  private static let severalKeys = SQLError.crypto("Several keys given - pgcrypto does not handle keyring")
  private static let noKey = SQLError.crypto("No encryption key found")
  private static let corrupt = SQLError.crypto("Corrupt key packet")

  let id: [UInt8]
  let algorithm: UInt8
  /// The public numbers, then the secret ones.
  private var numbers: [[UInt8]]

  private var encrypts: Bool { Self.rsaAlgorithms.contains(algorithm) || algorithm == Self.elgamal }

  func rsa() throws(SQLError) -> RSAKey {
    guard algorithm != Self.elgamal else {
      throw .crypto("Unsupported public key algorithm", hint: "Use an RSA key. OpenSSL lacks Elgamal.")
    }
    return RSAKey(modulus: numbers[0], publicExponent: numbers[1], secretExponent: numbers.dropFirst(2).first)
  }

  /// Reads the public part of a key's packet.
  private init(from body: inout ArraySlice<UInt8>) throws(SQLError) {
    let whole = body
    guard try body.takeByte() == 4 else { throw .crypto("Only V4 key packets are supported") }
    // Four bytes of a date come first.
    algorithm = try body.take(5)[4]
    let numberCounts: [UInt8: Int] = [1: 2, 2: 2, 3: 2, Self.elgamal: 3, 17: 4]
    guard let count = numberCounts[algorithm] else { throw Self.unknownAlgorithm }
    numbers = []
    for _ in 0..<count { numbers.append(try body.takeLargeNumber()) }
    let part = Array(whole.dropLast(body.count))
    id = Array(try DigestAlgorithm.sha1([0x99] + bigEndianBytes(part.count, count: 2) + part).suffix(8))
  }

  /// Finds the one subkey that encrypts.
  /// - Parameter password: nil for a public key; empty for a secret key that has none.
  init(in packets: [UInt8], password: [UInt8]?, _ context: EvaluationContext) throws(SQLError) {
    var input = packets[...]
    var hasPrimaryKey = false
    var found: PGPKey?
    while !input.isEmpty {
      var packet = try PGPPacket(from: &input)
      switch packet.tag {
      case .publicKey?, .secretKey?:
        if hasPrimaryKey { throw Self.severalKeys }
        hasPrimaryKey = true
      case .publicSubkey? where password != nil: throw .crypto("Cannot decrypt with public key")
      case .secretSubkey? where password == nil: throw .crypto("Refusing to encrypt with secret key")
      case .publicSubkey?, .secretSubkey?:
        var key = try PGPKey(from: &packet.body)
        guard key.encrypts else { continue }
        guard found == nil else { throw .crypto("Several subkeys not supported") }
        if let password { try key.readSecret(from: &packet.body, password: password, context) }
        guard packet.body.isEmpty else { throw .corruptMessage }
        found = key
      default: guard packet.tag?.isRemark == true else { throw .crypto("Unexpected packet in key data") }
      }
    }
    guard let found else { throw Self.noKey }
    self = found
  }

  private mutating func readSecret(from body: inout ArraySlice<UInt8>, password: [UInt8], _ context: EvaluationContext)
    throws(SQLError)
  {
    // 254 and 255 stand for encrypted numbers; with 254 the checksum is a SHA-1.
    let protection = try body.takeByte()
    if protection != 0 {
      guard protection >= 254 else { throw Self.corrupt }
      if password.isEmpty { throw .crypto("Need password for secret key") }
      let cipher = try BlockCipher(number: try body.takeByte())
      let key = try StringToKey(from: &body).key(for: cipher, password: password, context)
      let vector = try body.take(cipher.blockSize)
      body = try cipher.feedback(body, encrypts: false, key: key, vector: vector)[...]
    }
    let whole = body
    for _ in 0..<(algorithm == Self.elgamal ? 1 : 4) { numbers.append(try body.takeLargeNumber()) }
    let part = Array(whole.dropLast(body.count))
    let checksum = protection == 254 ? try DigestAlgorithm.sha1(part) : sumOfBytes(part)
    guard try body.take(checksum.count) == checksum else { throw Self.corrupt }
  }

  /// `pgp_key_id`: the id of a key, or of the key that a message needs.
  static func id(in packets: [UInt8]) throws(SQLError) -> String {
    var input = packets[...]
    var primaryKeyCount = 0
    var needsPassword = false
    var found: [UInt8]?
    scan: while !input.isEmpty {
      var packet = try PGPPacket(from: &input)
      var id: [UInt8]?
      switch packet.tag {
      case .encrypted?, .protected?: break scan
      case .publicKey?, .secretKey?: primaryKeyCount += 1
      case .sessionKeyForPassword?: needsPassword = true
      case .sessionKeyForKey?:
        guard try packet.body.takeByte() == 3 else { throw .corruptMessage }
        id = try packet.body.take(8)
      case .publicSubkey?, .secretSubkey?:
        let key = try PGPKey(from: &packet.body)
        if key.encrypts { id = key.id }
      default: guard packet.tag?.isRemark == true else { throw .corruptMessage }
      }
      guard primaryKeyCount <= 1, id == nil || found == nil else { throw severalKeys }
      found = found ?? id
    }
    if let found { return found.allSatisfy { $0 == 0 } ? "ANYKEY" : hexadecimal(found).uppercased() }
    guard needsPassword else { throw noKey }
    return "SYMKEY"
  }
}
