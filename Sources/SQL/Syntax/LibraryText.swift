import Coding
import Values

/// A text as libpg_query gets it, and the way back from its offsets to those of the source.
///
/// PostgreSQL 16 and 17 have key words that are plain names in 15. A stored view with a column `system_user`, or a call of a user's
/// `json_value`, has to mean the same with every library. So these words are put in quotes. That also turns off the syntax that needs them.
struct LibraryText {
  private(set) var source: [UInt8]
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

  /// Text that the source lacks.
  struct Insertion {
    /// The order of those at one offset.
    enum Rank: Comparable {
      /// It ends the token before it.
      case tail
      case between
      /// It begins the token behind it.
      case head
    }

    var offset: Int
    var bytes: [UInt8]
    var rank: Rank
  }

  init(_ source: [UInt8], inserting added: [Insertion]) {
    self.source = source
    bytes = added.isEmpty ? source : []
    if added.isEmpty { return }
    var copied = 0
    for insertion in added.sorted(by: { ($0.offset, $0.rank) < ($1.offset, $1.rank) }) {
      bytes += source[copied..<insertion.offset]
      insertions += bytes.count..<bytes.count + insertion.bytes.count
      bytes += insertion.bytes
      copied = insertion.offset
    }
    bytes += source[copied...]
  }

  /// - Throws: 42601 for `0x1f`, `1_000` and `$1a`, as version 15 does.
  init(hidingLaterSyntaxOf source: [UInt8], inserting given: [Insertion]) throws(SQLError) {
    var lowered = source
    var added = given
    var lexer = Lexer(source)
    var previous: Token?
    func junk(behind token: Token, through last: Int) -> SQLError {
      let what = token.kind == .number ? "numeric literal" : "parameter"
      let junk = String(decoding: source[token.start...last], as: UTF8.self)
      return SQLError(.syntaxError, "trailing junk after \(what) at or near \"\(junk)\"", at: token.start)
    }
    while let token = lexer.next() {
      defer { previous = token }
      if token.kind == .number, let later = source.laterSpelling(in: token) {
        throw junk(behind: token, through: later)
      }
      guard token.kind == .word else { continue }
      if let previous, previous.end == token.start, previous.kind == .number || previous.kind == .parameter {
        throw junk(behind: previous, through: token.start)
      }
      let word = source[token.start..<token.end].map { (0x41...0x5a).contains($0) ? $0 | 0x20 : $0 }
      guard Self.laterKeyWords.contains(String(decoding: word, as: UTF8.self)) else { continue }
      lowered.replaceSubrange(token.start..<token.end, with: word)
      // The blanks keep the quotes apart from those of a neighbour, and from a `U&` before them.
      added.append(Insertion(offset: token.start, bytes: Array(" \"".utf8), rank: .head))
      added.append(Insertion(offset: token.end, bytes: Array("\" ".utf8), rank: .tail))
    }
    self.init(lowered, inserting: added)
    self.source = source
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
    insertions.partitionPoint { $0 < offset }
  }
}
