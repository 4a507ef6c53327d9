/// The text of `money` in the locale `C`: `-$1,234.50`.
enum MoneyText {
  /// Takes a sign or brackets for a negative amount, the currency sign and commas, each at will. Rounds to cents.
  static func parse(_ text: String) throws(SQLError) -> Int64 {
    var cursor = TextCursor(text)
    func skipCurrency() {
      cursor.skipSpaces()
      _ = cursor.take("$")
      cursor.skipSpaces()
    }
    skipCurrency()
    var isNegative = cursor.take("-") || cursor.take("(")
    if !isNegative { _ = cursor.take("+") }
    skipCurrency()
    func takeDigits() -> [UInt8] {
      cursor.take { $0.isASCIIDigit || $0 == UInt8(ascii: ",") }.filter(\.isASCIIDigit).map { $0 - UInt8(ascii: "0") }
    }
    let whole = takeDigits().drop { $0 == 0 }
    let fraction = (cursor.take(".") ? takeDigits() : []) + [0, 0, 0]
    let end = cursor.take { $0.isASCIISpace || ")-+$".utf8.contains($0) }
    guard cursor.isAtEnd else { throw .invalidSyntax("money", text) }
    if end.contains(UInt8(ascii: "-")) { isNegative = true }
    guard whole.count < 20 else { throw .outOfRange("money", text) }
    var cents: Int128 = 0
    for digit in whole + fraction.prefix(2) { cents = cents * 10 + Int128(digit) }
    if fraction[2] >= 5 { cents += 1 }
    guard let value = Int64(exactly: isNegative ? -cents : cents) else { throw .outOfRange("money", text) }
    return value
  }

  static func write(_ cents: Int64, into bytes: inout [UInt8]) {
    bytes += (cents < 0 ? "-$" : "$").utf8
    let digits = Array(String(cents.magnitude / 100).utf8)
    for (place, digit) in digits.enumerated() {
      if place > 0, (digits.count - place) % 3 == 0 { bytes.append(UInt8(ascii: ",")) }
      bytes.append(digit)
    }
    let rest = cents.magnitude % 100
    bytes += (rest < 10 ? ".0\(rest)" : ".\(rest)").utf8
  }
}
