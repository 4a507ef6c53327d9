import Expressions
import Values

/// Splits a template of `to_char` into keywords and literal text (PostgreSQL manual, 9.8).
struct TemplateScanner {
  var cursor: TextCursor

  /// A result has at most some ten times as many bytes.
  private static let lengthMax = 65_536

  init(_ text: String) throws(SQLError) {
    guard text.utf8.count <= Self.lengthMax else { throw SQLError(.programLimitExceeded, "format is too long") }
    cursor = TextCursor(text)
  }

  /// The code points of a text in double quotes, if one comes next.
  mutating func takeQuoted() -> [ArraySlice<UInt8>]? {
    guard cursor.take("\"") else { return nil }
    var literals: [ArraySlice<UInt8>] = []
    while !cursor.isAtEnd, !cursor.take("\"") {
      if cursor.rest.count > 1 { _ = cursor.take("\\") }
      literals.append(takeCodePoint())
    }
    return literals
  }

  /// Steps over the backslash of `\"`.
  mutating func skipEscape() { if cursor.rest.starts(with: #"\""#.utf8) { cursor.skip() } }

  mutating func takeCodePoint() -> ArraySlice<UInt8> {
    let start = cursor.rest
    cursor.skipCodePoint()
    return start[..<cursor.rest.startIndex]
  }
}

/// The keywords of one kind of template, each in upper and in lower case.
struct TemplateKeywords<Keyword: Sendable>: Sendable {
  /// By first byte, the longest first.
  private var spellings: [UInt8: [(spelling: String, keyword: Keyword)]] = [:]

  init(_ keywords: [(String, Keyword)]) {
    for (name, keyword) in keywords.sorted(by: { $0.0.utf8.count > $1.0.utf8.count }) {
      for spelling in [name, name.asciiLowercased] {
        spellings[spelling.utf8.first ?? 0, default: []].append((spelling, keyword))
      }
    }
  }

  func take(from cursor: inout TextCursor) -> (spelling: String, keyword: Keyword)? {
    spellings[cursor.rest.first ?? 0]?.first { cursor.take(word: $0.spelling) }
  }
}

/// `st`, `nd`, `rd` or `th` for a number in digits.
func ordinalSuffix(_ digits: some BidirectionalCollection<UInt8>, isUpper: Bool) -> String {
  let suffix =
    switch digits.dropLast().last == UInt8(ascii: "1") ? nil : digits.last {
    case UInt8(ascii: "1"): "st"
    case UInt8(ascii: "2"): "nd"
    case UInt8(ascii: "3"): "rd"
    default: "th"
    }
  return isUpper ? uppercase(suffix) : suffix
}
