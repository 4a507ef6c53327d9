import Foundation

/// The Base64 of RFC 4648, with padding.
package enum Base64 {
  package static func encode(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }

  /// Nil unless the text is exactly what `encode` writes.
  package static func decode(_ text: some Sequence<UInt8>) -> [UInt8]? {
    guard let bytes = Data(base64Encoded: Data(text)), bytes.base64EncodedData().elementsEqual(text) else { return nil }
    return Array(bytes)
  }
}
