import Values

// Escapes and bracket expressions (PostgreSQL manual, 9.7.3.2 and 9.7.3.3).

extension PatternParser {
  /// Stands behind the backslash.
  mutating func parseEscape() throws(SQLError) -> PatternNode {
    guard let scalar = rest.first else { throw .invalidEscape }
    if isAdvanced, isAtDigit { return try parseNumberEscape() }
    rest.removeFirst()
    guard isAdvanced, scalar.isASCII, ScalarSet.holds(.alpha, scalar) else { return .scalar(scalar) }
    switch scalar {
    case "d", "D": return .set(ScalarSet(classes: [(.digit, scalar == "D")]))
    case "s", "S": return .set(ScalarSet(classes: [(.space, scalar == "S")]))
    case "w", "W": return .set(ScalarSet(classes: [(.word, scalar == "W")]))
    case "A": return .assertion(.textStart)
    case "Z": return .assertion(.textEnd)
    case "m": return .assertion(.wordStart)
    case "M": return .assertion(.wordEnd)
    case "y": return .assertion(.boundary)
    case "Y": return .assertion(.notBoundary)
    case "n": return .scalar("\n")
    case "t": return .scalar("\t")
    case "r": return .scalar("\r")
    case "f": return .scalar("\u{c}")
    case "v": return .scalar("\u{b}")
    case "a": return .scalar("\u{7}")
    case "b": return .scalar("\u{8}")
    case "e": return .scalar("\u{1b}")
    case "B": return .scalar("\\")
    case "c":
      guard let letter = rest.popFirst() else { throw .invalidEscape }
      return .scalar(Unicode.Scalar(UInt8(letter.value & 0x1f)))
    case "x": return try codePoint(digits: 1...255, radix: 16)
    case "u": return try codePoint(digits: 4...4, radix: 16)
    case "U": return try codePoint(digits: 8...8, radix: 16)
    default: throw .invalidEscape
    }
  }

  /// One digit is a back-reference, and so are several if there are so many groups. Else they are octal.
  private mutating func parseNumberEscape() throws(SQLError) -> PatternNode {
    let digits = rest.prefix { $0.isASCII && ScalarSet.holds(.digit, $0) }
    if rest.first != "0", let number = Int(String(String.UnicodeScalarView(digits))),
      digits.count == 1 || number <= captureCount
    {
      rest = rest.dropFirst(digits.count)
      return try reference(to: number)
    }
    return try codePoint(digits: 1...(rest.first.map { $0 < "4" } == true ? 3 : 2), radix: 8)
  }

  private mutating func codePoint(digits count: ClosedRange<Int>, radix: Int) throws(SQLError) -> PatternNode {
    let digits = rest.prefix(count.upperBound).prefix { UInt8(String($0), radix: radix) != nil }
    rest = rest.dropFirst(digits.count)
    guard digits.count >= count.lowerBound, let value = Int32(String(String.UnicodeScalarView(digits)), radix: radix),
      value < .max
    else {
      throw .invalidEscape
    }
    // No text has a surrogate or a value beyond Unicode. Each becomes a neighbour that is no character, for use in ranges.
    return .scalar(Unicode.Scalar(UInt32(value)) ?? (value > 0xdfff ? "\u{10ffff}" : "\u{d7ff}"))
  }

  /// Stands behind the opening bracket.
  mutating func parseBracket() throws(SQLError) -> PatternNode {
    if take("[:<:]]") { return .assertion(.wordStart) }
    if take("[:>:]]") { return .assertion(.wordEnd) }
    var set = ScalarSet(isNegated: take("^"))
    var isFirst = true
    while isFirst || !take("]") {
      guard isFirst || !isAtRangeMark else { throw .invalidRange }
      isFirst = false
      switch try parseMember() {
      case .set(let member):
        set.classes += member.classes
        set.ranges += member.ranges
      case .scalar(let low) where isAtRangeMark:
        rest.removeFirst()
        guard case .scalar(let high) = try parseMember(), low <= high else { throw .invalidRange }
        set.ranges.append(low.value...high.value)
      case .scalar(let scalar): set.ranges.append(scalar.value...scalar.value)
      default: throw .invalidEscape
      }
    }
    return .set(set.normalized)
  }

  private var isAtRangeMark: Bool { rest.first == "-" && rest.dropFirst().first != "]" }

  /// A set cannot be the end of a range.
  private mutating func parseMember() throws(SQLError) -> PatternNode {
    if take("[:") {
      guard let named = Self.classes[try name(until: ":]")] else { throw .invalidPattern("invalid character class") }
      return .set(ScalarSet(classes: [(named, false)]))
    }
    if take("[.") { return .scalar(try collatingElement(until: ".]")) }
    if take("[=") {
      let value = try collatingElement(until: "=]").value
      return .set(ScalarSet(ranges: [value...value]))
    }
    guard let scalar = rest.popFirst() else { throw .unbalancedBrackets }
    return scalar == "\\" && isAdvanced ? try parseEscape() : .scalar(scalar)
  }

  private mutating func name(until end: String) throws(SQLError) -> String {
    var name = Scalars()
    while !take(end) {
      guard let scalar = rest.popFirst() else { throw .unbalancedBrackets }
      name.append(scalar)
    }
    return String(String.UnicodeScalarView(name))
  }

  private mutating func collatingElement(until end: String) throws(SQLError) -> Unicode.Scalar {
    let name = try name(until: end).unicodeScalars
    guard let first = name.first else { throw .invalidPattern("invalid collating element") }
    guard name.count == 1 else {
      throw SQLError(
        .featureNotSupported, "names of characters in regular expressions are not supported",
        hint: "Write the character itself.")
    }
    return first
  }

  private static let classes: [String: ScalarSet.Class] = [
    "alpha": .alpha, "digit": .digit, "alnum": .alnum, "upper": .upper, "lower": .lower, "space": .space,
    "punct": .punct, "blank": .blank, "cntrl": .cntrl, "graph": .graph, "print": .print, "xdigit": .xdigit,
    "word": .word, "ascii": .ascii,
  ]
}

extension SQLError {
  fileprivate static let invalidEscape = invalidPattern("invalid escape \\ sequence")
  fileprivate static let invalidRange = invalidPattern("invalid character range")
  fileprivate static let unbalancedBrackets = invalidPattern("brackets [] not balanced")
}
