import Expressions
import Glibc
import Values

extension NumberTemplate {
  func format(_ number: Numeric) throws(SQLError) -> String {
    if has(.roman) { return try formatRoman(Int(try number.toInteger(Int32.self, typeName: "integer"))) }
    if isScientific { return try formatScientific(number) }
    let shifted = shift == 0 ? number : try number.multiplied(by: try Numeric(Int64(10)).power(Numeric(Int64(shift))))
    return try format(digits: shifted.rounded(scale: fractionDigits).description, fractionDigits: fractionDigits)
  }

  /// A float shows as many digits as its type is sure to hold, 15 or 6, and is rounded as the C library does it: by its exact
  /// value, a tie to the even digit.
  func format(_ number: Double, digitsMax: Int) throws(SQLError) -> String {
    if has(.roman) { return try formatRoman(Int(exactly: number.rounded(.toNearestOrEven)) ?? 0) }
    func printed(_ format: String, _ value: Double, fraction: Int) -> String {
      guard value.isFinite else { return Numeric(value).description }
      // A double has 309 digits before the point at most.
      var bytes = [CChar](repeating: 0, count: fraction + 320)
      let room = bytes.count
      let count = withVaList([Int32(fraction), value]) { vsnprintf(&bytes, room, format, $0) }
      return String(decoding: bytes.prefix(Int(count)).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
    if isScientific {
      return number.isFinite ? printed("% .*e", number, fraction: fractionDigits) : try format(Numeric(number))
    }
    let factor = pow(10, Double(shift))
    let number = digitsMax == 6 ? Double(Float(number) * Float(factor)) : number * factor
    let wholeCount = printed("%.*f", number.magnitude, fraction: 0).utf8.count
    let fraction = max(0, min(fractionDigits, digitsMax - wholeCount))
    return try format(digits: printed("%.*f", number, fraction: fraction), fractionDigits: fraction)
  }

  private func formatScientific(_ number: Numeric) throws(SQLError) -> String {
    guard number.isFinite else {
      return " " + String(repeating: "#", count: integerDigits) + "."
        + String(repeating: "#", count: fractionDigits + 4)
    }
    // The digits are rounded behind the first one, which may make it ten: so PostgreSQL 15 has it.
    var digits = number.magnitude.description.filter { $0 != "." }.drop { $0 == "0" }
    let whole = number.magnitude.truncated()
    let exponent =
      number.isZero
      ? 0
      : whole.isZero
        ? -(number.magnitude.description.dropFirst(2).prefix { $0 == "0" }.count + 1)
        : whole.description.prefix { $0 != "." }.count - 1
    if digits.isEmpty { digits = "0" }
    let mantissa = try Numeric.parse("\(digits.prefix(1)).\(digits.dropFirst().prefix(fractionDigits + 1))0").rounded(
      scale: fractionDigits)
    let power = exponent.magnitude < 10 ? "0\(exponent.magnitude)" : "\(exponent.magnitude)"
    return "\(number.isNegative ? "-" : " ")\(mantissa)e\(exponent < 0 ? "-" : "+")\(power)"
  }

  private func formatRoman(_ value: Int) throws(SQLError) -> String {
    var (rest, text) = (1...3999).contains(value) ? (value, "") : (0, String(repeating: "#", count: 15))
    let steps = [
      (1000, "M"), (900, "CM"), (500, "D"), (400, "CD"), (100, "C"), (90, "XC"), (50, "L"), (40, "XL"), (10, "X"),
      (9, "IX"), (5, "V"), (4, "IV"), (1, "I"),
    ]
    for (worth, letters) in steps {
      text += String(repeating: letters, count: rest / worth)
      rest %= worth
    }
    var out: [UInt8] = []
    for element in elements {
      switch element {
      case .literal(let bytes): out += bytes
      case .keyword(.roman, let isUpper):
        if !has(.tight) { out += String.blanks(15 - text.utf8.count).utf8 }
        out += (isUpper ? text : lowercase(text)).utf8
      case .keyword(.currency, _): out += " ".utf8
      case .keyword(.group, _), .keyword(.minus, _), .keyword(.plus, _): if !has(.tight) { out += " ".utf8 }
      case .keyword: break
      }
    }
    return String(decoding: out, as: UTF8.self)
  }

  /// - Parameter text: the number with as many digits behind the point as are shown.
  private func format(digits text: String, fractionDigits: Int) throws(SQLError) -> String {
    var writer = NumberWriter(self, text, fractionDigits: fractionDigits)
    for element in elements where !writer.hasRunOut {
      switch element {
      case .literal(let bytes): writer.out += bytes
      case .keyword(let keyword, let isUpper): try writer.write(keyword, isUpper: isUpper)
      }
    }
    return String(decoding: writer.out, as: UTF8.self)
  }
}

/// Lays the digits of one number over the places of a template. A place is a `9`, a `0` or the point.
private struct NumberWriter {
  var out: [UInt8] = []
  /// Whether a place found no digit left, as happens to floats. PostgreSQL's result ends there.
  private(set) var hasRunOut = false

  private let template: NumberTemplate
  private let isTight: Bool
  private let isNegative: Bool
  /// With the point; `#` for each if the number is too large.
  private let digits: [UInt8]
  /// How many places lie before the first digit.
  private let emptyPlaces: Int
  /// Whether the number begins with `0.`, whose zero the template does not ask for.
  private let hidesFirstZero: Bool
  /// With `FM`: the index of the last digit that is shown, which may be the point.
  private var lastShown: Int?
  private let isSignBehind: Bool
  private let hasBrackets: Bool
  /// The place behind which a closing bracket or sign stands.
  private let lastPlace: Int
  private var isSignWritten: Bool
  private var (place, index) = (0, 0)
  /// Whether the last place showed a digit.
  private var isInsideNumber = false

  private static let point = UInt8(ascii: ".")

  init(_ template: NumberTemplate, _ text: String, fractionDigits: Int) {
    self.template = template
    let (isTight, isNegative) = (template.has(.tight), text.utf8.first == UInt8(ascii: "-"))
    (self.isTight, self.isNegative) = (isTight, isNegative)
    let integerPlaces = template.integerDigits + template.shift
    var digits = Array(text.utf8.dropFirst(isNegative ? 1 : 0))
    let wholeCount = digits.firstIndex(of: Self.point) ?? digits.count
    if wholeCount > integerPlaces {
      digits = Array(repeating: UInt8(ascii: "#"), count: integerPlaces + 1 + fractionDigits)
      digits[integerPlaces] = Self.point
    }
    self.digits = digits
    let emptyPlaces = max(0, integerPlaces - wholeCount)
    self.emptyPlaces = emptyPlaces
    hidesFirstZero = template.firstZero == nil && digits.first == UInt8(ascii: "0") && fractionDigits > 0
    if isTight, template.has(.point), digits.contains(Self.point),
      let last = digits.lastIndex(where: { $0 != UInt8(ascii: "0") })
    {
      lastShown = max(last, min(digits.count - 1, template.digitsThroughLastZero - emptyPlaces))
    }

    isSignBehind = template.has(.sign) && template.digitsBeforeSign ?? integerPlaces == integerPlaces
    hasBrackets = template.has(.brackets) && (isNegative || !isTight)
    isSignWritten =
      template.hasPlacedSign
      ? template.has(.minus) || template.has(.plusOrMinus) : !isNegative && isTight && !template.has(.sign)
    lastPlace = integerPlaces + fractionDigits - (template.has(.point) ? 0 : 1)
  }

  mutating func write(_ keyword: NumberTemplate.Keyword, isUpper: Bool) throws(SQLError) {
    switch keyword {
    case .nine, .zero, .point:
      writeLeadingSign()
      writePlace(isZero: keyword == .zero)
      if !hasRunOut, place == lastPlace && index != lastShown { writeTrailingSign() }
      place += 1
    case .group: if isInsideNumber { put(",") } else { pad() }
    case .currency: put(" ")
    case .minus: if isNegative { put("-") } else { pad() }
    case .plus: if isNegative { pad() } else { put("+") }
    case .plusOrMinus: put(isNegative ? "-" : "+")
    case .ordinal where !isNegative && !template.has(.point) && digits.first != UInt8(ascii: "#"):
      guard TextCursor(digits.suffix(1)).isAtDigit else {
        throw SQLError(.invalidTextRepresentation, "\"\(String(decoding: digits, as: UTF8.self))\" is not a number")
      }
      out += ordinalSuffix(digits, isUpper: isUpper).utf8
    default: break
    }
  }

  private mutating func put(_ mark: Unicode.Scalar) { out.append(UInt8(ascii: mark)) }
  private mutating func pad() { if !isTight { put(" ") } }

  private var isAtHiddenZero: Bool { hidesFirstZero && index == 0 }
  /// With `FM`, a number without a fraction ends in its point, and a lone zero is shown.
  private var endsInPoint: Bool { lastShown.map { digits[$0] == Self.point } ?? false }

  private mutating func writeLeadingSign() {
    guard !isSignWritten, !isSignBehind, place >= emptyPlaces || place == template.firstZero,
      !isAtHiddenZero || endsInPoint
    else { return }
    isSignWritten = true
    if template.has(.sign) {
      put(isNegative ? "-" : "+")
    } else if hasBrackets {
      put(isNegative ? "<" : " ")
    } else if isNegative {
      put("-")
    } else {
      pad()
    }
  }

  private mutating func writeTrailingSign() {
    if isSignWritten, hasBrackets {
      put(isNegative ? ">" : " ")
    } else if isSignBehind {
      put(isNegative ? "-" : "+")
    }
  }

  private mutating func writePlace(isZero: Bool) {
    isInsideNumber = false
    if place < emptyPlaces {
      isInsideNumber = place >= template.firstZero ?? .max
      return isInsideNumber ? put("0") : pad()
    }
    defer { index = min(index + 1, digits.count) }
    if index < digits.count, digits[index] == Self.point { return put(".") }
    if let lastShown, index > lastShown, !isZero { return }
    if isAtHiddenZero { return endsInPoint ? put("0") : pad() }
    guard index < digits.count else { return hasRunOut = true }
    out.append(digits[index])
    isInsideNumber = true
  }
}
