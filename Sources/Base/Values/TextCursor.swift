/// Reads the UTF-8 bytes of a text from left to right, for input syntax that is ASCII.
package struct TextCursor {
  package private(set) var rest: ArraySlice<UInt8>

  package init(_ bytes: ArraySlice<UInt8>) { rest = bytes }
  package init(_ text: String) { rest = Array(text.utf8)[...] }

  package var isAtEnd: Bool { rest.isEmpty }
  package var isAtDigit: Bool { rest.first?.isASCIIDigit ?? false }
  package var isAtLetter: Bool { rest.first?.isASCIILetter ?? false }
  package var isAtSpace: Bool { rest.first?.isASCIISpace ?? false }
  /// At a visible ASCII character that is neither a letter nor a digit.
  package var isAtPunctuation: Bool { rest.first.map { $0 > 0x20 && $0 < 0x7f } == true && !isAtDigit && !isAtLetter }

  /// The next byte, in a form that compares with character literals.
  package var next: Unicode.Scalar? { rest.first.map { Unicode.Scalar($0) } }

  package mutating func skip(_ count: Int = 1) { rest = rest.dropFirst(count) }

  package mutating func skipCodePoint() {
    skip()
    take { $0 & 0xc0 == 0x80 }
  }

  /// - Returns: how many there were.
  @discardableResult package mutating func skipSpaces() -> Int { take(while: \.isASCIISpace).count }

  /// Steps over an ASCII character if it comes next.
  package mutating func take(_ mark: Unicode.Scalar) -> Bool {
    guard next == mark else { return false }
    rest.removeFirst()
    return true
  }

  /// Steps over a word if it comes next.
  package mutating func take(word: String, ignoringCase: Bool = false) -> Bool {
    guard rest.starts(with: word.utf8, by: { ignoringCase ? $0.asciiLowercased == $1.asciiLowercased : $0 == $1 })
    else { return false }
    skip(word.utf8.count)
    return true
  }

  @discardableResult package mutating func take(while belongs: (UInt8) -> Bool) -> ArraySlice<UInt8> {
    var end = rest.startIndex
    while end < rest.endIndex, belongs(rest[end]) { end += 1 }
    defer { rest = rest[end...] }
    return rest[..<end]
  }

  /// The value of the digits that come next, `Int.max` if it is larger; nil without a digit.
  package mutating func takeDigits() -> Int? {
    let digits = take(while: \.isASCIIDigit)
    return digits.isEmpty ? nil : digits.decimalValue
  }

  /// Spaces, a sign and digits, as C's `strtol` reads them. Takes nothing where no digit follows.
  package mutating func takeInteger() -> Int? {
    var copy = self
    copy.skipSpaces()
    let isNegative = !copy.take("+") && copy.take("-")
    guard let value = copy.takeDigits() else { return nil }
    self = copy
    return isNegative ? -value : value
  }

  /// A point and the digits behind it, as a number below one; nil without a point.
  mutating func takeFraction() -> Double? {
    guard take(".") else { return nil }
    let digits = take(while: \.isASCIIDigit)
    // Both operands are exact, so the quotient is rounded once.
    if digits.count <= 15 { return Double(digits.decimalValue) / Double(powersOfTen[digits.count]) }
    return Double("0." + String(decoding: digits, as: UTF8.self))
  }
}

extension ArraySlice<UInt8> {
  /// The value of ASCII digits, `Int.max` if it is larger.
  var decimalValue: Int {
    var value = 0
    for digit in self {
      let (product, overflow) = value.multipliedReportingOverflow(by: 10)
      let (sum, carry) = product.addingReportingOverflow(Int(digit &- UInt8(ascii: "0")))
      if overflow || carry { return .max }
      value = sum
    }
    return value
  }
}
