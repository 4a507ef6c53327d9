/// A value of the type `"char"`: one byte. A datum holds its text.
package struct QuotedChar {
  package let byte: UInt8

  package init(byte: UInt8) { self.byte = byte }

  /// The first byte of a text, or the one that `\ooo` stands for.
  package init(_ text: String) {
    var cursor = TextCursor(text.prefixOfBytes(8))
    let digits = cursor.take("\\") ? cursor.take { (UInt8(ascii: "0")...UInt8(ascii: "7")).contains($0) } : []
    byte = digits.count == 3 && cursor.isAtEnd ? digits.reduce(0) { $0 &<< 3 | $1 & 7 } : text.utf8.first ?? 0
  }

  /// Empty for 0, and octal beyond ASCII.
  package var text: String {
    byte == 0 ? "" : byte < 0x80 ? String(Unicode.Scalar(byte)) : "\\" + String(byte, radix: 8)
  }
}
