import Expressions
import Values

extension NumberTemplate {
  /// Reads a number as the template lays it out. Each element takes about one character, whatever that is.
  /// - Throws: 22P02 without a digit, 22003 for more digits than places, 0A000 for `EEEE` and `RN`.
  func parse(_ text: String) throws(SQLError) -> Numeric {
    for keyword in [Keyword.scientific, .roman] where has(keyword) {
      throw SQLError(.featureNotSupported, "\"\(keyword.rawValue)\" not supported for input")
    }
    var reader = NumberReader(template: self, cursor: TextCursor(text))
    for element in elements where !reader.cursor.isAtEnd {
      if case .keyword(let keyword, _) = element { reader.read(keyword) } else { reader.cursor.skipCodePoint() }
    }
    let scale = reader.fraction?.count ?? 0
    let digits = reader.whole + (scale > 0 ? [UInt8(ascii: ".")] : []) + (reader.fraction ?? [])
    let value = try Numeric.parse(String(reader.sign ?? " ") + String(decoding: digits, as: UTF8.self))
      .rounded(precision: integerDigits + shift + scale, scale: scale)
    return has(.shift) ? try value.multiplied(by: try Numeric(Int64(10)).power(Numeric(Int64(-shift)))) : value
  }
}

private struct NumberReader {
  let template: NumberTemplate
  var cursor: TextCursor
  var sign: Unicode.Scalar?
  var whole: [UInt8] = []
  /// Nil before the point.
  var fraction: [UInt8]?

  private var hasDigits: Bool { !whole.isEmpty || fraction?.isEmpty == false }
  private var isAtSign: Bool { cursor.next == "-" || cursor.next == "+" }

  mutating func read(_ keyword: NumberTemplate.Keyword) {
    switch keyword {
    case .nine, .zero, .point:
      readPlace(mayHaveSign: keyword != .point)
      cursor.skip()
    case .group: if !template.has(.tight) { _ = cursor.take(",") }
    case .currency: skipText()
    case .ordinal where !template.has(.point):
      skipText()
      skipText()
    case .minus where cursor.next == "-", .plus where cursor.next == "+", .plusOrMinus where isAtSign: takeSign()
    case .minus, .plus, .plusOrMinus: skipText()
    default: break
    }
  }

  private mutating func takeSign() {
    sign = cursor.next == "+" ? "+" : "-"
    cursor.skip()
  }

  /// Skips a code point that cannot be part of a number.
  private mutating func skipText() {
    if !cursor.isAtDigit, !isAtSign, cursor.next != ".", cursor.next != "," { cursor.skipCodePoint() }
  }

  /// Leaves the cursor at the last byte that belongs to the place.
  private mutating func readPlace(mayHaveSign: Bool) {
    _ = cursor.take(" ")
    if mayHaveSign, sign == nil, !hasDigits, isAtSign || template.has(.brackets) && cursor.next == "<" { takeSign() }
    guard let byte = cursor.rest.first else { return }
    if cursor.isAtDigit {
      if fraction?.count == template.fractionDigits { return }
      if fraction == nil { whole.append(byte) } else { fraction?.append(byte) }
    } else if template.has(.point), fraction == nil, cursor.next == "." {
      fraction = []
    } else {
      if sign == nil, hasDigits, template.hasPlacedSign, isAtSign { sign = cursor.next }
      return
    }
    guard sign == nil, hasDigits, template.has(.sign) else { return }
    var behind = cursor
    behind.skip()
    if behind.next == "-" || behind.next == "+" { (sign, cursor) = (behind.next, behind) }
  }
}
