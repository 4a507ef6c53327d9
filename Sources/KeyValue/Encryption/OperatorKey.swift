import Crypto
import Encodings

/// The 32 bytes that the operator keeps outside of the data directory. They encrypt only the key ring.
package struct OperatorKey: Sendable, Equatable {
  private let secret: [UInt8]

  /// Names the key in messages, and reveals nothing of it.
  package var fingerprint: String { Digest.hex(fingerprintBytes) }
  var fingerprintBytes: [UInt8] { Array(derived(for: "fingerprint").prefix(4)) }

  func derived(for purpose: String) -> [UInt8] { Digest.hmac(key: secret, purpose.utf8) }

  /// Takes the bytes themselves, or their hexadecimal or Base64 form as editors and shells save it. No message quotes them.
  /// - Parameter origin: names the file or the command.
  package init(parsing bytes: [UInt8], from origin: String) throws(EncryptionError) {
    func refusal(_ cause: String) -> EncryptionError {
      EncryptionError(
        "\(origin) \(cause)",
        hint: "A key is 32 bytes: raw, as 64 hexadecimal digits, or in Base64. `openssl rand -hex 32` makes one.")
    }
    guard let text = Self.text(in: bytes) else {
      let ending = Array(bytes.dropFirst(Cipher.keyByteCount))
      guard bytes.count >= Cipher.keyByteCount, [[], [10], [13, 10]].contains(ending) else {
        throw refusal("has \(bytes.count) bytes, and they are not ASCII text; save a file in UTF-16 as UTF-8")
      }
      secret = Array(bytes.prefix(Cipher.keyByteCount))
      return
    }
    var digits = text.filter { !Self.isSpace($0) }[...]
    guard let first = digits.first else { throw refusal("is empty") }
    if digits.count > 1, first == digits.last, "\"'".utf8.contains(first) { digits = digits.dropFirst().dropLast() }
    let hexadecimal = Self.hexadecimal(digits.starts(with: "0x".utf8) ? digits.dropFirst(2) : digits)
    let base64 = Self.base64(digits)
    if let key = [hexadecimal, base64].first(where: { $0?.count == Cipher.keyByteCount }), let key {
      secret = key
    } else if digits.allSatisfy({ Self.value(ofDigit: $0) != nil }) {
      throw refusal("has \(digits.count) hexadecimal digits, not 64")
    } else if let base64 {
      throw refusal("has \(base64.count) bytes in Base64, not 32")
    } else {
      throw refusal("has text that is neither hexadecimal nor Base64; it must have the key alone")
    }
  }

  /// Nil for bytes that are no ASCII text. One random key in 10¹³ looks like text.
  private static func text(in bytes: [UInt8]) -> [UInt8]? {
    let text = bytes.droppingByteOrderMark
    return text.allSatisfy { isSpace($0) || (0x21...0x7e).contains($0) } ? Array(text) : nil
  }

  private static func isSpace(_ byte: UInt8) -> Bool { [9, 10, 13, 32].contains(byte) }

  private static func value(ofDigit byte: UInt8) -> UInt8? {
    Character(UnicodeScalar(byte)).hexDigitValue.map(UInt8.init)
  }

  private static func hexadecimal(_ digits: ArraySlice<UInt8>) -> [UInt8]? {
    let values = digits.compactMap(value)
    guard values.count == digits.count, values.count % 2 == 0 else { return nil }
    return stride(from: 0, to: values.count, by: 2).map { values[$0] << 4 | values[$0 + 1] }
  }

  /// Also with the alphabet for URLs, and without padding.
  private static func base64(_ digits: ArraySlice<UInt8>) -> [UInt8]? {
    let standard = [UInt8(ascii: "-"): UInt8(ascii: "+"), UInt8(ascii: "_"): UInt8(ascii: "/")]
    let padding = repeatElement(UInt8(ascii: "="), count: (4 - digits.count % 4) % 4)
    return Base64.decode(digits.map { standard[$0] ?? $0 } + padding)
  }
}
