import Values

/// The tokens of a text in PL/pgSQL, and a place among them.
struct ProgramText {
  let bytes: [UInt8]
  private(set) var tokens: [Token] = []
  /// Of each token: a key word or a name in lower case, an operator or a mark; empty for all else.
  private(set) var words: [String] = []
  private var lines: [Int] = []
  var place = 0

  init(_ text: String) {
    bytes = Array(text.utf8)
    var (lexer, line, counted) = (Lexer(bytes), 1, 0)
    while var token = lexer.next() {
      let first = bytes[token.start]
      let second = token.start + 1 < bytes.count ? bytes[token.start + 1] : 0
      // SQL has no `..`, and reads `=-` as one operator.
      let isRange = first == UInt8(ascii: ".") && second == first
      if isRange || first == UInt8(ascii: "=") && "+-".utf8.contains(second) {
        (token.kind, token.end) = (.operation, token.start + (isRange ? 2 : 1))
        lexer = Lexer(bytes, from: token.end)
      }
      line += bytes[counted..<token.start].count { $0 == 10 }
      counted = token.start
      tokens.append(token)
      lines.append(line)
      switch token.kind {
      case .string, .number, .quotedName: words.append("")
      default: words.append(String(decoding: bytes[token.start..<token.end], as: UTF8.self).asciiLowercased)
      }
    }
  }

  var isAtEnd: Bool { place >= tokens.count }
  var line: Int { isAtEnd ? lines.last ?? 1 : lines[place] }
  var kind: Token.Kind? { isAtEnd ? nil : tokens[place].kind }

  func word(_ ahead: Int = 0) -> String { place + ahead < words.count ? words[place + ahead] : "" }

  /// The name that a token spells; `$1` is one, too.
  func name(at index: Int) -> String? {
    guard index < tokens.count else { return nil }
    switch tokens[index].kind {
    case .word, .parameter: return words[index].clippedName
    case .quotedName: return SQLText.unquoted(bytes[tokens[index].start..<tokens[index].end]).clippedName
    default: return nil
    }
  }

  func text(_ range: Range<Int>) -> String {
    guard let first = range.first, let last = range.last else { return "" }
    return String(decoding: bytes[tokens[first].start..<tokens[last].end], as: UTF8.self)
  }

  /// Takes these words if they come next.
  mutating func take(_ wanted: String...) -> Bool {
    guard wanted.indices.allSatisfy({ word($0) == wanted[$0] }) else { return false }
    place += wanted.count
    return true
  }

  mutating func expect(_ wanted: String) throws(SQLError) {
    guard take(wanted) else { throw failure() }
  }

  mutating func takeAssignment() -> Bool { take(":=") || take("=") }

  mutating func takeName() throws(SQLError) -> String {
    guard let name = name(at: place) else { throw failure() }
    place += 1
    return name
  }

  /// `a.b.c`.
  mutating func takeNames() throws(SQLError) -> [String] {
    var names = [try takeName()]
    while take(".") { names.append(try takeName()) }
    return names
  }

  mutating func takeString() throws(SQLError) -> String {
    guard kind == .string else { throw failure() }
    let start = place
    // Constants on several lines are one.
    while kind == .string { place += 1 }
    guard case .select(let query)? = try SQLParser.parse("SELECT " + text(start..<place)).statements.first?.syntax,
      case .constant(.string(let value), _)? = query.items.first?.value
    else { throw failure() }
    return value
  }

  /// Moves to the first of these words outside of brackets.
  /// - Returns: the tokens before it.
  mutating func skip(to ends: [String]) throws(SQLError) -> Range<Int> {
    let start = place
    var depth = 0
    while !isAtEnd {
      let word = word()
      // A word behind a dot names a field.
      if depth == 0, ends.contains(word), place == 0 || words[place - 1] != "." { return start..<place }
      if word == "(" || word == "[" { depth += 1 }
      if word == ")" || word == "]" { depth -= 1 }
      if depth < 0 || depth > 0 && word == ";" { throw failure("mismatched parentheses") }
      if word == ";" { throw failure("missing \"\(ends[0].uppercased())\" at end of SQL expression", isLocated: false) }
      place += 1
    }
    throw failure()
  }

  func failure(_ message: String = "syntax error", isLocated: Bool = true) -> SQLError {
    guard isLocated else { return SQLError(.syntaxError, message) }
    return SQLError(
      .syntaxError, message + (isAtEnd ? " at end of input" : " at or near \"\(text(place..<place + 1))\""))
  }
}

extension String {
  /// As the parser of SQL shortens it: to 63 bytes, between two characters.
  fileprivate var clippedName: String {
    var name = self
    while name.utf8.count > 63 { name.unicodeScalars.removeLast() }
    return name
  }
}
