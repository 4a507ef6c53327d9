import Crypto

/// The Base64 of tokens and their keys: safe in URLs, and without padding (RFC 7515, section 2).
enum Base64URL {
  static func encode(_ bytes: some Sequence<UInt8>) -> String {
    Base64.encode(Array(bytes)).replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
  }

  /// Nil unless the text is exactly what `encode` writes.
  static func decode(_ text: some Sequence<UInt8>) -> [UInt8]? {
    var standard: [UInt8] = []
    for byte in text {
      switch Unicode.Scalar(byte) {
      case "+", "/", "=": return nil
      case "-": standard.append(UInt8(ascii: "+"))
      case "_": standard.append(UInt8(ascii: "/"))
      default: standard.append(byte)
      }
    }
    return Base64.decode(standard + repeatElement(UInt8(ascii: "="), count: -standard.count & 3))
  }
}
