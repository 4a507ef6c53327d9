private import CLibSSL
import Values

/// The last argument of the PGP functions: `name=value`, separated by commas.
struct PGPOptions {
  static let illegal = SQLError.crypto("Illegal argument to function")

  /// Ciphers, digests and compressions go by their numbers in OpenPGP.
  private(set) var cipher = BlockCipher.aes128.rawValue
  private(set) var passwordCipher: UInt8?
  private(set) var passwordDigest: UInt8 = 2
  private(set) var passwordMode: UInt8 = 3
  private(set) var passwordCount: Int?
  private(set) var compression: UInt8 = 0
  private(set) var compressionLevel: Int32 = 6
  private(set) var detectsModification = true
  private(set) var hasSessionKey = false
  private(set) var convertsLineBreaks = false
  private(set) var isUnicode = false

  private static let ciphers: [String: UInt8] = [
    "3des": 2, "cast5": 3, "bf": 4, "blowfish": 4, "aes": 7, "aes128": 7, "aes192": 8, "aes256": 9, "twofish": 10,
  ]

  init(_ text: [UInt8]) throws(SQLError) {
    var rest = text[...]
    func isBlank(_ byte: UInt8) -> Bool { " \t\n".utf8.contains(byte) }
    func word(before separator: Unicode.Scalar) throws(SQLError) -> String {
      let word = rest.drop(while: isBlank).prefix { !" \t\n=,".utf8.contains($0) }
      rest = rest[word.endIndex...].drop(while: isBlank)
      guard !word.isEmpty, (rest.popFirst() ?? UInt8(ascii: ",")) == UInt8(ascii: separator) else { throw Self.illegal }
      return String(decoding: word, as: UTF8.self).asciiLowercased
    }
    while !rest.isEmpty { try set(try word(before: "="), to: try word(before: ",")) }
  }

  private mutating func set(_ name: String, to value: String) throws(SQLError) {
    // As in `pgcrypto`, a value that does not begin with a number counts as 0.
    let number = Int(Int32(truncatingIfNeeded: strtol(value, nil, 10)))
    switch name {
    case "cipher-algo", "s2k-cipher-algo":
      guard let known = Self.ciphers[value] else { throw .crypto("Unsupported cipher algorithm") }
      if name == "cipher-algo" { cipher = known } else { passwordCipher = known }
    case "s2k-digest-algo":
      guard let known = StringToKey.digests.first(where: { $0.value == (value == "sha-1" ? "sha1" : value) }) else {
        throw StringToKey.unknownDigest
      }
      passwordDigest = known.key
    case "s2k-mode" where [0, 1, 3].contains(number): passwordMode = UInt8(number)
    case "s2k-count" where passwordMode == 3 && (1024...StringToKey.byteCount(.max)).contains(number):
      passwordCount = number
    case "compress-algo" where (0...3).contains(number): compression = UInt8(number)
    case "compress-level" where (0...9).contains(number): compressionLevel = Int32(number)
    case "disable-mdc": detectsModification = number == 0
    case "sess-key": hasSessionKey = number != 0
    case "convert-crlf": convertsLineBreaks = number != 0
    case "unicode-mode": isUnicode = number != 0
    default: throw Self.illegal
    }
  }
}
