import Values

/// The tokens of a text, and the edits that make it SQL of PostgreSQL 15. No edit moves the rest of the text: a clause becomes blanks or
/// words of no greater length, and `LibraryText` accounts for what is inserted.
struct EditedText {
  let tokens: [Token]
  private(set) var bytes: [UInt8]
  private(set) var insertions: [LibraryText.Insertion] = []
  /// For each opening bracket, the index of the closing one. Filled at the first use.
  private var closers: [Int: Int]?

  init(_ bytes: [UInt8], tokens: [Token], comments: [Range<Int>]) {
    self.bytes = bytes
    self.tokens = tokens
    // PostgreSQL's scanner takes quadratic time for runs of comments; it need not see them.
    for comment in comments { blank(bytes: comment) }
  }

  var insertedByteCount: Int { insertions.reduce(0) { $0 + $1.bytes.count } }

  // MARK: Reading

  /// False for a word that is blank by now.
  func isWord(_ index: Int, _ word: StaticString) -> Bool {
    tokens.indices.contains(index) && bytes.isWord(tokens[index], word)
  }

  func isWord(_ index: Int, among words: [StaticString]) -> Bool { words.contains { isWord(index, $0) } }

  /// Whether these words follow each other from an index on.
  func has(_ words: StaticString..., at index: Int) -> Bool {
    words.indices.allSatisfy { isWord(index + $0, words[$0]) }
  }

  func isMark(_ index: Int, _ mark: Unicode.Scalar) -> Bool {
    tokens.indices.contains(index) && tokens[index].kind == .mark(UInt8(ascii: mark))
  }

  func kind(_ index: Int) -> Token.Kind? { tokens.indices.contains(index) ? tokens[index].kind : nil }

  /// Where a token begins; the end of the text behind the last one.
  func offset(_ index: Int) -> Int { index < tokens.count ? tokens[index].start : bytes.count }

  func string(_ index: Int) -> String {
    String(decoding: bytes[tokens[index].start..<tokens[index].end], as: UTF8.self)
  }

  /// A name as the catalog has it; nil for any other token.
  func name(_ index: Int) -> String? {
    guard let kind = kind(index) else { return nil }
    let written = bytes[tokens[index].start..<tokens[index].end]
    if kind == .quotedName, written.first == UInt8(ascii: "\"") { return SQLText.unquoted(written) }
    guard kind == .word else { return nil }
    return String(decoding: written.map { (0x41...0x5a).contains($0) ? $0 | 0x20 : $0 }, as: UTF8.self)
  }

  /// Whether an expression can end with this token, so that a word behind it is no operand.
  func endsOperand(_ index: Int) -> Bool {
    switch kind(index) {
    case .string, .number, .parameter, .quotedName: true
    case .word:
      isMark(index - 1, ".")
        || !isWord(index, among: Self.wordsBeforeOperand) && !has("at", "time", "zone", at: index - 2)
    case .mark: isMark(index, ")") || isMark(index, "]")
    case .operation, nil: false
    }
  }

  private static let wordsBeforeOperand: [StaticString] = [
    "select", "distinct", "all", "where", "having", "on", "returning", "and", "or", "not", "case", "when",
    "then", "else", "from", "between", "like", "ilike", "to", "default", "as", "join", "into", "update",
    "table", "column", "collate", "using", "only",
  ]

  /// The bracket that closes the one at an index; nil where none does, or the token opens nothing.
  mutating func closing(_ open: Int) -> Int? {
    if closers == nil {
      var found: [Int: Int] = [:]
      var opened: [Int] = []
      for index in tokens.indices {
        if isMark(index, "(") || isMark(index, "[") { opened.append(index) }
        if isMark(index, ")") || isMark(index, "]"), let first = opened.popLast() { found[first] = index }
      }
      closers = found
    }
    return closers?[open]
  }

  /// The first token of a range that meets a condition, and stands in no brackets within that range. The search ends at a bracket that
  /// closes an earlier one.
  /// - Returns: where the search has ended, if there is no such token.
  mutating func scan(_ range: Range<Int>, until isFound: (EditedText, Int) -> Bool) -> Int {
    var index = range.lowerBound
    while index < range.upperBound, !isMark(index, ")"), !isFound(self, index) {
      let opens = isMark(index, "(") || isMark(index, "[")
      index = (opens ? closing(index) ?? range.upperBound : index) + 1
    }
    return min(index, range.upperBound)
  }

  func syntaxError(at index: Int) -> SQLError {
    let place = index < tokens.count ? "or near \"\(string(index))\"" : "end of input"
    return SQLError(.syntaxError, "syntax error at \(place)", at: offset(index))
  }

  // MARK: Edits

  mutating func blank(_ index: Int) { blank(index..<index + 1) }

  mutating func blank(_ indices: Range<Int>) {
    if indices.isEmpty { return }
    blank(bytes: tokens[indices.lowerBound].start..<tokens[indices.upperBound - 1].end)
  }

  private mutating func blank(bytes range: Range<Int>) {
    for offset in range { bytes[offset] = UInt8(ascii: " ") }
  }

  /// Puts other text in the place of some tokens, and inserts what does not fit there.
  mutating func replace(_ indices: Range<Int>, by text: String) {
    blank(indices)
    let start = tokens[indices.lowerBound].start
    let room = tokens[indices.upperBound - 1].end - start
    let fitting = text.utf8.prefix(room)
    bytes.replaceSubrange(start..<start + fitting.count, with: fitting)
    guard text.utf8.count > room else { return }
    insertions.append(LibraryText.Insertion(offset: start + room, bytes: Array(text.utf8.dropFirst(room)), rank: .tail))
  }

  mutating func replace(_ index: Int, by text: String) { replace(index..<index + 1, by: text) }

  mutating func insert(_ text: String, before index: Int) {
    insertions.append(LibraryText.Insertion(offset: offset(index), bytes: Array(" \(text) ".utf8), rank: .between))
  }
}
