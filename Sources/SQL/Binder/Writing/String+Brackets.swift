import Syntax

/// PostgreSQL leaves brackets out where it is asked to be pretty. These go by tokens, so strings and names stay as they are.
extension String {
  /// An expression without the brackets around the whole.
  var withoutOuterBrackets: String {
    let bytes = Array(utf8)
    let tokens = Lexer.tokens(of: bytes)
    guard tokens.closing(0) == tokens.count - 1 else { return self }
    return bytes.replacingTokens(tokens) { $0 == 0 || $0 == tokens.count - 1 ? "" : nil }
  }

  /// Stored SQL with only the brackets that PostgreSQL's pretty form has.
  package var pretty: String {
    let bytes = Array(utf8)
    let tokens = Lexer.tokens(of: bytes)
    let brackets = PrettyBrackets(bytes, tokens)
    // A line break takes the place of the blank before a bracket that is gone.
    return bytes.replacingTokens(tokens) { brackets.replacements[$0] }.withCasesOnLines
  }

  /// An expression with a line for each part of CASE.
  var withCasesOnLines: String {
    let bytes = Array(utf8)
    var result: [UInt8] = []
    var copied = 0
    var depth = 0
    for token in Lexer.tokens(of: bytes) {
      if bytes.isWord(token, "end") { depth = Swift.max(0, depth - 1) }
      if ["case", "when", "else", "end"].contains(where: { bytes.isWord(token, $0) }) {
        result += ("\n" + String(repeating: "    ", count: depth)).utf8
        copied = token.start
      }
      if bytes.isWord(token, "case") { depth += 1 }
      result += bytes[copied..<token.end]
      copied = token.end
    }
    return String(decoding: result, as: UTF8.self)
  }

  /// The key of an index without the `COLLATE` around the whole, and that clause.
  package var splittingCollation: (key: String, clause: String) {
    let bytes = Array(utf8)
    let tokens = Lexer.tokens(of: bytes)
    guard tokens.count > 4, tokens.closing(0) == tokens.count - 1,
      let word = tokens.indices.suffix(5).last(where: { bytes.isWord(tokens[$0], "collate") }),
      word == tokens.count - 3 || tokens[word + 2].kind == .mark(UInt8(ascii: "."))
    else { return (self, "") }
    let cut = tokens[word - 1].end
    return (String(decoding: bytes[1..<cut], as: UTF8.self), String(decoding: bytes[cut...].dropLast(), as: UTF8.self))
  }

  /// An expression as the key of an index: in brackets, unless it is a column or a call.
  package var asIndexKey: String {
    let tokens = Lexer.tokens(of: Array(utf8))
    if PrettyBrackets(Array(utf8), tokens).isKeywordCall { return self }
    return tokens.operandEnd(0) == tokens.count && tokens[0].kind != .number ? self : "(\(self))"
  }
}

extension [Token] {
  /// The bracket that closes the one at an index; nil where none opens there.
  fileprivate func closing(_ open: Int) -> Int? {
    guard open < count, self[open].kind == .mark(UInt8(ascii: "(")) else { return nil }
    var depth = 0
    return (open..<count).first { index in
      if self[index].kind == .mark(UInt8(ascii: "(")) { depth += 1 }
      if self[index].kind == .mark(UInt8(ascii: ")")) { depth -= 1 }
      return depth == 0
    }
  }

  /// The index behind a number, a name or a call that begins at an index.
  fileprivate func operandEnd(_ start: Int) -> Int? {
    guard start < count, [.word, .quotedName, .number].contains(self[start].kind) else { return nil }
    let next = start + 1
    if next < count, self[next].kind == .mark(UInt8(ascii: ".")) { return operandEnd(next + 1) }
    // A key word such as NOT has a blank behind it.
    guard next < count, self[next].start == self[start].end, let close = closing(next) else { return next }
    return close + 1
  }
}
