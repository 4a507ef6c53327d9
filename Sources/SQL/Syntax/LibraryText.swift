import Values

/// A text as libpg_query gets it, and the way back from its offsets to those of the source.
///
/// PostgreSQL 16 and 17 have key words that are plain names in 15. A stored view with a column `system_user`, or a call of a user's
/// `json_value`, has to mean the same with every library. So these words are put in quotes. That also turns off the syntax that needs them.
struct LibraryText {
  let source: [UInt8]
  private(set) var bytes: [UInt8]
  /// The offsets in `bytes` of what the source lacks, in ascending order.
  private var insertions: [Int] = []

  private static let laterKeyWords: Set<String> = [
    // 16
    "absent", "format", "indent", "json", "json_array", "json_arrayagg", "json_object", "json_objectagg", "keys",
    "scalar", "system_user",
    // 17
    "conditional", "empty", "error", "json_exists", "json_query", "json_scalar", "json_serialize", "json_table",
    "json_value", "keep", "merge_action", "nested", "omit", "path", "plan", "quotes", "source", "string", "target",
    "unconditional",
  ]

  init(unchanged source: [UInt8]) { (self.source, bytes) = (source, source) }

  /// - Throws: 42601 for `0x1f`, `1_000` and `$1a`, as version 15 does. `Lexer` takes each of them for two tokens.
  init(hidingLaterSyntaxOf source: [UInt8]) throws(SQLError) {
    self.source = source
    bytes = []
    bytes.reserveCapacity(source.count)
    var lexer = Lexer(source)
    var previous: Token?
    var copied = 0
    while let token = lexer.next() {
      defer { previous = token }
      guard token.kind == .word else { continue }
      if let previous, previous.end == token.start, previous.kind == .number || previous.kind == .parameter {
        let what = previous.kind == .number ? "numeric literal" : "parameter"
        let junk = String(decoding: source[previous.start...token.start], as: UTF8.self)
        throw SQLError(.syntaxError, "trailing junk after \(what) at or near \"\(junk)\"", at: previous.start)
      }
      let word = String(decoding: source[token.start..<token.end].map(Self.lowercased), as: UTF8.self)
      guard Self.laterKeyWords.contains(word) else { continue }
      bytes += source[copied..<token.start]
      // The blanks keep the quotes apart from those of a neighbour, and from a `U&` before them.
      insert(" \"")
      bytes += word.utf8
      insert("\" ")
      copied = token.end
    }
    bytes += source[copied...]
  }

  private static func lowercased(_ byte: UInt8) -> UInt8 { (0x41...0x5a).contains(byte) ? byte | 0x20 : byte }

  private mutating func insert(_ text: String) {
    insertions += bytes.count..<bytes.count + text.utf8.count
    bytes += text.utf8
  }

  /// Stands for the alias of a subquery that has none, where the grammar demands one.
  static let missingAlias = "\u{1f}"

  /// Puts `missingAlias` behind the bracket that closes the one at an offset.
  /// - Returns: false where there is none.
  mutating func addAlias(toSubqueryAt offset: Int) -> Bool {
    var (lexer, depth) = (Lexer(bytes, from: offset), 0)
    while let token = lexer.next() {
      if token.kind == .mark(UInt8(ascii: "(")) { depth += 1 }
      if token.kind == .mark(UInt8(ascii: ")")) { depth -= 1 }
      guard depth == 0 else { continue }
      guard token.start > offset else { return false }
      let (alias, place) = (Array(" \"\(Self.missingAlias)\" ".utf8), insertionCount(before: token.end))
      for later in insertions.indices.dropFirst(place) { insertions[later] += alias.count }
      insertions.insert(contentsOf: token.end..<token.end + alias.count, at: place)
      bytes.insert(contentsOf: alias, at: token.end)
      return true
    }
    return false
  }

  func sourceOffset(of offset: Int) -> Int { offset - insertionCount(before: offset) }

  /// The source's spelling of the word whose added quote is at this offset.
  func quotedWord(at offset: Int) -> String? {
    guard insertionCount(before: offset + 1) > insertionCount(before: offset) else { return nil }
    var lexer = Lexer(source, from: sourceOffset(of: offset))
    return lexer.next().map { String(decoding: source[$0.start..<$0.end], as: UTF8.self) }
  }

  private func insertionCount(before offset: Int) -> Int {
    var (low, high) = (0, insertions.count)
    while low < high {
      let middle = (low + high) / 2
      if insertions[middle] < offset { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
