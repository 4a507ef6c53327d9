import Expressions
import Values

// Functions that put text together from values of any type: concatenation, quoting, format.

/// A value as its cast to text gives it: `true`, where `concat` writes `t`.
private func castText(_ datum: Datum, _ type: SQLType, _ context: EvaluationContext) throws(SQLError) -> String {
  try Cast(from: type, to: .text, isExplicit: false).apply(datum, context).string()
}

/// - Parameter text: nil for an item to leave out.
/// - Throws: 54000 before the result takes more than `resultBytesMax`, and 53200.
func joined<Item>(_ items: some Sequence<Item>, separator: String = "", _ text: (Item) throws(SQLError) -> String?)
  throws(SQLError) -> String
{
  var (result, isFirst) = ("", true)
  var claim = MemoryClaim()
  defer { claim.end() }
  for item in items {
    guard let text = try text(item) else { continue }
    try claim.cover(result: result.utf8.count + separator.utf8.count + text.utf8.count, factor: 2)
    if !isFirst { result += separator }
    result += text
    isFirst = false
  }
  return result
}

private func joined(_ first: String, _ second: String) throws(SQLError) -> String {
  var claim = MemoryClaim()
  defer { claim.end() }
  try claim.cover(result: first.utf8.count + second.utf8.count, factor: 2)
  return first + second
}

func joined(_ texts: [String], separator: String = "") throws(SQLError) -> String {
  try joined(texts, separator: separator) { $0 }
}

/// As a string literal; backslashes make it an escape string.
func quoteLiteral(_ text: String) -> String {
  let hasBackslash = text.utf8.contains(UInt8(ascii: "\\"))
  var bytes = Array((hasBackslash ? "E'" : "'").utf8)
  for byte in text.utf8 {
    if byte == UInt8(ascii: "'") || byte == UInt8(ascii: "\\") { bytes.append(byte) }
    bytes.append(byte)
  }
  bytes.append(UInt8(ascii: "'"))
  return String(decoding: bytes, as: UTF8.self)
}

extension FunctionLibrary {
  mutating func defineTextAssembly() {
    binary("textcat") {
      (a, b) throws(SQLError) -> Datum in .text(try joined(try a.string(), try b.string()))
    }
    typed(2003) { (values, types, context) throws(SQLError) in
      .text(try joined(try values.argument(0).string(), try castText(values[1], types[1], context)))
    }
    typed(2004) { (values, types, context) throws(SQLError) in
      .text(try joined(try castText(try values.argument(0), types[0], context), try values.argument(1).string()))
    }

    typed("text_concat") { (values, types, context) throws(SQLError) in
      .text(
        try joined(values.indices) { place throws(SQLError) in try outputText(values[place], types[place], context) })
    }
    typed("text_concat_ws") {
      (values, types, context) throws(SQLError) in
      let separator = try values.argument(0)
      if separator.isNull { return .null }
      let text = try joined(values.indices.dropFirst(), separator: try separator.string()) {
        (place) throws(SQLError) -> String? in
        values[place].isNull ? nil : try outputText(values[place], types[place], context)
      }
      return .text(text)
    }
    unary("quote_ident") { (a) throws(SQLError) -> Datum in
      .text(SQLText.identifier(try a.string()))
    }
    unary("quote_literal") { (a) throws(SQLError) -> Datum in
      .text(quoteLiteral(try a.string()))
    }
    typed(1285) { (values, types, context) throws(SQLError) in
      .text(quoteLiteral(try castText(try values.argument(0), types[0], context)))
    }
    typed("quote_nullable", 1290) { (values, types, context) throws(SQLError) in
      let value = try values.argument(0)
      return .text(value.isNull ? "NULL" : quoteLiteral(try castText(value, types[0], context)))
    }
    typed("text_format", "text_format_nv", body: formatted)
    typed("pg_num_nulls") { values, _, _ in
      .int4(Int32(clamping: values.count(where: \.isNull)))
    }
    typed("pg_num_nonnulls") { values, _, _ in
      .int4(Int32(clamping: values.count { !$0.isNull }))
    }
  }
}

/// `format(pattern, …)`: `%[position$][-][width]{s|I|L}`; a width of `*` comes from an argument.
@Sendable
private func formatted(
  _ values: [Datum], _ types: [SQLType], _ context: EvaluationContext
) throws(SQLError) -> Datum {
  guard case .text(let pattern) = try values.argument(0) else { return .null }
  var scanner = FormatScanner(pattern: pattern.scalars)
  var (result, next) = ("", 1)
  var claim = MemoryClaim()
  defer { claim.end() }

  func take(_ position: Int?) throws(SQLError) -> Int {
    let index = position ?? next
    if index == 0 {
      throw SQLError(.invalidParameterValue, "format specifies argument 0, but arguments are numbered from 1")
    }
    guard values.indices.contains(index) else {
      throw SQLError(.invalidParameterValue, "too few arguments for format()")
    }
    next = index + 1
    return index
  }

  while let piece = try scanner.next() {
    switch piece {
    case .literal(let text): result += text
    case .conversion(let conversion):
      var (width, isLeft) = (conversion.width, conversion.isLeft)
      if conversion.widthFromArgument {
        let index = try take(conversion.widthPosition)
        // Whatever its type, its text has to be an integer.
        let given = try TextFormat.parse(
          values[index].isNull ? "0" : try outputText(values[index], types[index], context), as: .int4,
          settings: context.settings, now: context.transactionTime)
        width = Int(try given.integer())
        if width < 0 { (width, isLeft) = (-max(width, -resultBytesMax), true) }
      }
      let index = try take(conversion.position)
      let datum = values[index]
      let shown: String
      switch conversion.kind {
      case "s": shown = datum.isNull ? "" : try outputText(datum, types[index], context)
      case "I":
        if datum.isNull { throw SQLError("22004", "null values cannot be formatted as an SQL identifier") }
        shown = SQLText.identifier(try outputText(datum, types[index], context))
      default: shown = datum.isNull ? "NULL" : quoteLiteral(try outputText(datum, types[index], context))
      }
      let missing = width - shown.unicodeScalars.count
      if missing > resultBytesMax || result.utf8.count > resultBytesMax { throw .resultTooLarge }
      try claim.cover(growing: result.utf8.count + shown.utf8.count + max(0, missing))
      let padding = String(repeating: " ", count: max(0, missing))
      result += isLeft ? shown + padding : padding + shown
    }
  }
  return .text(result)
}

/// Splits the pattern of `format` into literal text and conversions.
private struct FormatScanner {
  struct Conversion {
    var position: Int?
    var isLeft = false
    var width = 0
    var widthFromArgument = false
    var widthPosition: Int?
    var kind: Unicode.Scalar = "s"
  }
  enum Piece {
    case literal(String)
    case conversion(Conversion)
  }

  let pattern: Scalars
  var index = 0

  init(pattern: Scalars) { self.pattern = pattern }

  mutating func next() throws(SQLError) -> Piece? {
    guard index < pattern.count else { return nil }
    let start = index
    while index < pattern.count, pattern[index] != "%" { index += 1 }
    if index > start { return .literal(String(scalars: pattern[start..<index])) }
    index += 1
    if try peek() == "%" {
      index += 1
      return .literal("%")
    }
    var conversion = Conversion()
    var number = try readNumber()
    if number != nil, try peek() == "$" {
      index += 1
      conversion.position = number
      number = nil
    }
    if number == nil {
      while try peek() == "-" {
        conversion.isLeft = true
        index += 1
      }
      if try peek() == "*" {
        index += 1
        conversion.widthFromArgument = true
        if let position = try readNumber() {
          guard try peek() == "$" else {
            throw SQLError(.invalidParameterValue, "width argument position must be ended by \"$\"")
          }
          index += 1
          conversion.widthPosition = position
        }
      } else {
        number = try readNumber()
      }
    }
    conversion.width = number ?? 0
    let kind = try peek()
    guard kind == "s" || kind == "I" || kind == "L" else {
      throw SQLError(
        .invalidParameterValue, "unrecognized format() type specifier \"\(kind)\"",
        hint: "For a single \"%\" use \"%%\".")
    }
    conversion.kind = kind
    index += 1
    return .conversion(conversion)
  }

  private func peek() throws(SQLError) -> Unicode.Scalar {
    guard index < pattern.count else {
      throw SQLError(
        .invalidParameterValue, "unterminated format() type specifier", hint: "For a single \"%\" use \"%%\".")
    }
    return pattern[index]
  }

  private mutating func readNumber() throws(SQLError) -> Int? {
    var value: Int?
    while index < pattern.count, ("0"..."9").contains(pattern[index]) {
      value = (value ?? 0) * 10 + Int(pattern[index].value - 48)
      if value ?? 0 > Int(Int32.max) { throw SQLError(.numericValueOutOfRange, "number is out of range") }
      index += 1
    }
    return value
  }
}
