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

  /// Also without those around a name, a number or a call that is cast.
  package var pretty: String {
    let bytes = Array(withoutOuterBrackets.utf8)
    let tokens = Lexer.tokens(of: bytes)
    var needless: Set<Int> = []
    for open in tokens.indices where tokens[open].kind == .mark(UInt8(ascii: "(")) {
      // Behind a name they hold arguments.
      guard open == 0 || " (,[".utf8.contains(bytes[tokens[open].start - 1]), let close = tokens.operandEnd(open + 1),
        close < tokens.count, bytes[tokens[close].start...].starts(with: ")::".utf8)
      else { continue }
      needless.formUnion([open, close])
    }
    return bytes.replacingTokens(tokens) { needless.contains($0) ? "" : nil }
  }

  /// An expression as the key of an index: in brackets, unless it is a column or a call.
  package var asIndexKey: String {
    let tokens = Lexer.tokens(of: Array(utf8))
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
