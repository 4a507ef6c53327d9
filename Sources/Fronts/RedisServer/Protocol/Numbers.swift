import CFloatText
import Glibc

/// Numbers as Redis 7.0 reads and writes them.
enum Numbers {
  /// Only the form in which the number would be written: no plus sign, leading zero or blank.
  static func integer(_ digits: some Collection<UInt8>) -> Int? {
    let isNegative = digits.first == UInt8(ascii: "-")
    let rest = digits.dropFirst(isNegative ? 1 : 0)
    guard let first = rest.first, digits.count <= 20 else { return nil }
    if first == "0" { return digits.count == 1 ? 0 : nil }
    var number = 0
    for digit in rest {
      guard digit &- 48 < 10 else { return nil }
      let (tens, tooLarge) = number.multipliedReportingOverflow(by: 10)
      let (sum, overflow) = tens.addingReportingOverflow(isNegative ? 48 - Int(digit) : Int(digit) - 48)
      if tooLarge || overflow { return nil }
      number = sum
    }
    return number
  }

  /// - Parameter isBound: a bound of a range may be empty, begin with blanks, and overflow.
  static func double(_ text: Bytes, isBound: Bool = false) -> Double? {
    guard text.count < longTextBytes, isBound || text.first?.isBlank == false else { return nil }
    return terminated(text).withUnsafeBufferPointer { letters -> Double? in
      guard let start = letters.baseAddress else { return nil }
      var end: UnsafeMutablePointer<CChar>?
      errno = 0
      let number = strtod(start, &end)
      let overflows = errno == ERANGE && (number.isInfinite || number == 0)
      return UnsafePointer(end) == start + text.count && !number.isNaN && (isBound || !overflows) ? number : nil
    }
  }

  static func text(_ number: Double) -> Bytes {
    if abs(number) < 1e15, number != 0, number == number.rounded() { return Bytes(decimal: Int(number)) }
    var letters = [CChar](repeating: 0, count: 32)
    let count = Int(apus_write_double(number, &letters, 32))
    return letters.prefix(count).map { UInt8(bitPattern: $0) }
  }

  static func text(_ number: Double, decimals: Int32) -> Bytes {
    var letters = [CChar](repeating: 0, count: 350)
    let count = withVaList([decimals, number]) { vsnprintf(&letters, 350, "%.*f", $0) }
    return letters.prefix(Int(count)).map { UInt8(bitPattern: $0) }
  }

  static func coordinateText(_ number: Double) -> Bytes { withoutTrailingZeros(text(number, decimals: 17)) }

  private static func withoutTrailingZeros(_ decimal: Bytes) -> Bytes {
    var text = decimal
    while text[text.count - 1] == "0" { text.removeLast() }
    if text[text.count - 1] == "." { text.removeLast() }
    return text == Bytes(text: "-0") ? Bytes(text: "0") : text
  }

  static func isLongDouble(_ text: Bytes) -> Bool {
    text.count < longTextBytes && text.first?.isBlank == false && !text.contains(0)
      && apus_is_long_double(terminated(text))
  }

  /// The sum in the precision of `long double`, without an exponent or trailing zeros.
  static func sum(_ first: Bytes, _ second: Bytes) throws -> Bytes {
    var letters = [CChar](repeating: 0, count: longTextBytes)
    let count = Int(apus_add_long_doubles(terminated(first), terminated(second), &letters, longTextBytes))
    guard count > 0 else { throw CommandError("increment would produce NaN or Infinity") }
    return withoutTrailingZeros(letters.prefix(count).map { UInt8(bitPattern: $0) })
  }

  static func sum(_ first: Int, _ second: Int) throws -> Int {
    let (sum, overflows) = first.addingReportingOverflow(second)
    if overflows { throw CommandError("increment or decrement would overflow") }
    return sum
  }

  /// The positions from `start` through `stop`, where a negative one counts from the end.
  static func positions(from start: Int, through stop: Int, among count: Int) -> Range<Int> {
    let first = start < 0 ? max(0, count + start) : start
    let last = stop < 0 ? count + stop : min(stop, count - 1)
    return first <= last ? first..<last + 1 : 0..<0
  }

  private static var longTextBytes: Int { 5 << 10 }

  private static func terminated(_ text: Bytes) -> [CChar] { text.map { CChar(bitPattern: $0) } + [0] }
}
