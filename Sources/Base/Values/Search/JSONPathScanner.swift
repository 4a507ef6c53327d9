/// The tokens of a `jsonpath`. It always stands at a token or at the end.
struct JSONPathScanner {
  private var cursor: TextCursor

  init(_ bytes: ArraySlice<UInt8>) {
    cursor = TextCursor(bytes)
    skipBlanks()
  }

  var isAtEnd: Bool { cursor.isAtEnd }
  var next: Unicode.Scalar? { cursor.next }

  var unexpected: SQLError {
    let word = cursor.rest.prefix(while: Self.isOfName)
    let token = String(decoding: word.isEmpty ? cursor.rest.prefix(1) : word, as: UTF8.self)
    return SQLError(.syntaxError, "syntax error at \(isAtEnd ? "end" : "or near \"\(token)\"") of jsonpath input")
  }

  private static func isOfName(_ byte: UInt8) -> Bool {
    byte >= 0x7f || byte.isASCIILetter || byte.isASCIIDigit || "_';^`~\\".utf8.contains(byte)
  }

  private mutating func skipBlanks() {
    cursor.skipSpaces()
    while cursor.rest.starts(with: "/*".utf8), let end = cursor.rest.dropFirst(2).firstRange(of: "*/".utf8) {
      cursor.skip(end.upperBound - cursor.rest.startIndex)
      cursor.skipSpaces()
    }
  }

  mutating func take(_ marks: String) -> Bool {
    guard cursor.take(word: marks) else { return false }
    skipBlanks()
    return true
  }

  mutating func expect(_ marks: String) throws(SQLError) { guard take(marks) else { throw unexpected } }

  mutating func take(keyword: String) -> Bool {
    var behind = cursor
    guard behind.take(word: keyword, ignoringCase: true), behind.rest.first.map(Self.isOfName) != true else {
      return false
    }
    cursor = behind
    skipBlanks()
    return true
  }

  /// The next operator, if it has at least this precedence.
  mutating func takeOperation(from least: Int) -> JSONPath.Operation? {
    let rest = cursor.rest
    let isOtherSpelling = rest.starts(with: "<>".utf8)
    let found = isOtherSpelling ? .notEqual : JSONPath.Operation.allCases.first { rest.starts(with: $0.rawValue.utf8) }
    guard let found, found.precedence >= least, take(isOtherSpelling ? "<>" : found.rawValue) else { return nil }
    return found
  }

  mutating func takeNumber() throws(SQLError) -> Numeric? {
    let start = cursor.rest
    guard cursor.isAtDigit || next == "." && start.dropFirst().first?.isASCIIDigit == true else { return nil }
    if !cursor.take("0") { _ = cursor.takeDigits() }
    if cursor.take(".") { _ = cursor.takeDigits() }
    var isWhole = true
    if cursor.take("e") || cursor.take("E") {
      _ = cursor.take("-") || cursor.take("+")
      isWhole = cursor.takeDigits() != nil
    }
    let text = String(decoding: start[..<cursor.rest.startIndex], as: UTF8.self)
    guard isWhole, cursor.rest.first.map(Self.isOfName) != true else {
      throw SQLError(.syntaxError, "trailing junk after numeric literal at or near \"\(text)\" of jsonpath input")
    }
    skipBlanks()
    return try Numeric.parse(text)
  }

  mutating func takeVariable() throws(SQLError) -> String? {
    guard next == "$", let byte = cursor.rest.dropFirst().first, byte == UInt8(ascii: "\"") || Self.isOfName(byte)
    else { return nil }
    cursor.skip()
    return next == "\"" ? try takeString() : try takeText(while: Self.isOfName)
  }

  mutating func takeName() throws(SQLError) -> String? {
    guard cursor.rest.first.map(Self.isOfName) == true, !cursor.isAtDigit else { return nil }
    return try takeText(while: Self.isOfName)
  }

  mutating func takeString() throws(SQLError) -> String? {
    guard cursor.take("\"") else { return nil }
    let text = try takeText { $0 != UInt8(ascii: "\"") }
    guard take("\"") else { throw SQLError(.syntaxError, "unexpected end of quoted string at end of jsonpath input") }
    return text
  }

  private mutating func takeText(while belongs: (UInt8) -> Bool) throws(SQLError) -> String {
    let controls: [Unicode.Scalar: UInt8] = ["b": 8, "t": 9, "n": 10, "v": 11, "f": 12, "r": 13]
    var bytes: [UInt8] = []
    while let byte = cursor.rest.first, belongs(byte) {
      cursor.skip()
      if byte != UInt8(ascii: "\\") {
        bytes.append(byte)
      } else if next == "u" || next == "x" {
        bytes += String(try takeCodePoint()).utf8
      } else {
        guard let escaped = cursor.rest.first else { throw unexpected }
        bytes.append(controls[Unicode.Scalar(escaped)] ?? escaped)
        cursor.skip()
      }
    }
    skipBlanks()
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Behind a backslash: `x41`, `u0041`, `u{41}`, or two of them that are a surrogate pair.
  private mutating func takeCodePoint() throws(SQLError) -> Unicode.Scalar {
    var value = try takeCodeUnit()
    if (0xd800..<0xdc00).contains(value), cursor.take("\\"), next == "u", case let low = try takeCodeUnit(),
      (0xdc00..<0xe000).contains(low)
    {
      value = 0x10000 + ((value - 0xd800) << 10) + (low - 0xdc00)
    }
    guard value != 0 else { throw SQLError(.untranslatableCharacter, "unsupported Unicode escape sequence") }
    guard let scalar = Unicode.Scalar(value) else {
      throw SQLError(.invalidTextRepresentation, "invalid input syntax for type jsonpath")
    }
    return scalar
  }

  private mutating func takeCodeUnit() throws(SQLError) -> UInt32 {
    let width = next == "x" ? 2 : 4
    cursor.skip()
    let isBraced = width == 4 && cursor.take("{")
    let digits = cursor.rest.prefix(isBraced ? 6 : width).prefix { $0.hexValue != nil }
    cursor.skip(digits.count)
    guard isBraced ? cursor.take("}") : digits.count == width,
      let value = UInt32(String(decoding: digits, as: UTF8.self), radix: 16)
    else { throw SQLError(.syntaxError, "invalid escape sequence in jsonpath input") }
    return value
  }
}
