import Glibc

// Small helpers on ASCII bytes: SQL input syntax is ASCII, and Swift's `Character` order and case are not wanted here.

extension UInt8 {
  var isASCIIDigit: Bool { self &- UInt8(ascii: "0") <= 9 }
  var isASCIILetter: Bool { (self | 0x20) &- UInt8(ascii: "a") < 26 }
  /// C's `isspace`.
  var isASCIISpace: Bool { self == 0x20 || (self >= 0x09 && self <= 0x0d) }
  var asciiLowercased: UInt8 { self &- UInt8(ascii: "A") < 26 ? self | 0x20 : self }

  var hexValue: UInt8? {
    switch self {
    case UInt8(ascii: "0")...UInt8(ascii: "9"): self - UInt8(ascii: "0")
    case UInt8(ascii: "a")...UInt8(ascii: "f"): self - UInt8(ascii: "a") + 10
    case UInt8(ascii: "A")...UInt8(ascii: "F"): self - UInt8(ascii: "A") + 10
    default: nil
    }
  }
}

extension String {
  /// Only ASCII letters change. `lowercased()` also turns the Kelvin sign into a `k`.
  package var asciiLowercased: String { String(decoding: utf8.map(\.asciiLowercased), as: UTF8.self) }
  package var asciiUppercased: String {
    String(decoding: utf8.map { $0.isASCIILetter ? $0 & ~0x20 : $0 }, as: UTF8.self)
  }

  /// Whether it has a zero byte, which no text of PostgreSQL's has. `contains` looks at each byte on its own.
  package var hasNUL: Bool {
    utf8.withContiguousStorageIfAvailable { bytes in
      bytes.baseAddress.map { memchr($0, 0, bytes.count) != nil } ?? false
    } ?? utf8.contains(0)
  }
}

extension BidirectionalCollection<UInt8> {
  /// Without the white space at both ends.
  package func trimmingSpaces() -> [UInt8] {
    var slice = self[...]
    while let first = slice.first, first.isASCIISpace { slice.removeFirst() }
    while let last = slice.last, last.isASCIISpace { slice.removeLast() }
    return Array(slice)
  }
}

extension SQLError {
  /// 22P02 in PostgreSQL's words.
  static func invalidSyntax(_ typeName: String, _ text: String) -> SQLError {
    SQLError(.invalidTextRepresentation, "invalid input syntax for type \(typeName): \"\(text)\"")
  }

  /// 22003 for a text whose value its type cannot hold.
  static func outOfRange(_ typeName: String, _ text: String) -> SQLError {
    SQLError(.numericValueOutOfRange, "value \"\(text)\" is out of range for type \(typeName)")
  }
}
