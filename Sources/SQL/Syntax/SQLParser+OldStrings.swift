extension SQLParser {
  /// A text that was written for `standard_conforming_strings = off`, as it is written for `on`: each string with a backslash
  /// becomes `E'…'`.
  package static func withStandardStrings(_ text: String) -> String {
    let backslash = UInt8(ascii: "\\")
    guard text.utf8.count <= textBytesMax, text.utf8.contains(backslash) else { return text }
    var lexer = Lexer(Array(text.utf8))
    lexer.escapesInPlainStrings = true
    var (result, copied): ([UInt8], Int) = ([], 0)
    while let token = lexer.next() {
      let own = lexer.bytes[token.start..<token.end]
      guard token.kind == .string, own.contains(backslash) else { continue }
      let isNational = lexer.bytes[token.start] | 0x20 == UInt8(ascii: "n")
      guard isNational || own.first == UInt8(ascii: "'") else { continue }
      // The blank parts it from a word before it.
      result += lexer.bytes[copied..<token.start] + (isNational ? " nchar E" : " E").utf8
      copied = token.start + (isNational ? 1 : 0)
    }
    return String(decoding: result + lexer.bytes[copied...], as: UTF8.self)
  }
}
