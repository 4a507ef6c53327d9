/// The spellings of numbers that PostgreSQL 16 adds: `0x1F`, `0o17`, `0b11`, and `_` between digits.
package enum NumberSpelling {
  /// More digits than these give no value of any type.
  private static let prefixedDigitsMax = 435_412

  /// The same number in decimal digits.
  /// - Returns: nil for a text that has none of these spellings, or breaks their rules.
  /// - Throws: 22003 beyond the limits of `numeric`.
  package static func decimal(_ text: String) throws(SQLError) -> String? {
    var bytes = Array(text.utf8.trimmingSpaces())[...]
    let sign = bytes.first == UInt8(ascii: "-") ? "-" : ""
    if bytes.first == UInt8(ascii: "-") || bytes.first == UInt8(ascii: "+") { bytes.removeFirst() }
    guard let radix = radix(of: bytes) else {
      guard bytes.first?.isASCIIDigit == true || bytes.first == UInt8(ascii: "."), bytes.contains(underscore)
      else { return nil }
      return withoutUnderscores(bytes, radix: 10).map { sign + String(decoding: $0, as: UTF8.self) }
    }
    // An underscore may follow the prefix, as it may follow a digit.
    guard bytes.count > 2, let digits = withoutUnderscores([UInt8(ascii: "0")] + bytes.dropFirst(2), radix: radix),
      digits.allSatisfy({ isDigit($0, radix: radix) })
    else { return nil }
    let significant = digits.drop { $0 == UInt8(ascii: "0") }
    guard significant.count * radix.trailingZeroBitCount <= prefixedDigitsMax else { throw Numeric.overflow }
    return sign + (try value(of: significant, radix: radix)).description
  }

  private static let underscore = UInt8(ascii: "_")

  private static func radix(of bytes: ArraySlice<UInt8>) -> Int? {
    guard bytes.first == UInt8(ascii: "0"), let letter = bytes.dropFirst().first else { return nil }
    return [UInt8(ascii: "x"): 16, UInt8(ascii: "o"): 8, UInt8(ascii: "b"): 2][letter | 0x20]
  }

  private static func isDigit(_ byte: UInt8, radix: Int) -> Bool {
    Character(Unicode.Scalar(byte)).hexDigitValue.map { $0 < radix } ?? false
  }

  /// Nil unless each underscore stands between two digits.
  private static func withoutUnderscores(_ bytes: ArraySlice<UInt8>, radix: Int) -> [UInt8]? {
    let groups = bytes.split(separator: underscore, omittingEmptySubsequences: false)
    for (before, after) in zip(groups, groups.dropFirst()) {
      guard let last = before.last, let first = after.first, isDigit(last, radix: radix), isDigit(first, radix: radix)
      else { return nil }
    }
    return Array(groups.joined())
  }

  private static func value(of digits: ArraySlice<UInt8>, radix: Int) throws(SQLError) -> Numeric {
    var sum = Numeric.zero
    var rest = digits
    while !rest.isEmpty {
      let chunk = rest.prefix(60 / radix.trailingZeroBitCount)
      let factor = Int64(1) << (chunk.count * radix.trailingZeroBitCount)
      let part = Int64(String(decoding: chunk, as: UTF8.self), radix: radix) ?? 0
      sum = try sum.multiplied(by: Numeric(factor)).adding(Numeric(part))
      rest = rest.dropFirst(chunk.count)
    }
    return sum
  }
}
