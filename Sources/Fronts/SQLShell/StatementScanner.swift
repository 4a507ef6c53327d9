/// Cuts input, line by line, into statements and backslash commands, as psql does. It works on bytes and changes none of
/// a literal, so that the server sees what the file holds.
///
/// Follows PostgreSQL 15, chapter 4.1 "Lexical Structure": a semicolon inside a quoted string, a quoted name, a
/// dollar-quoted string, a comment, parentheses or a function's `BEGIN ATOMIC … END` ends nothing. Block comments nest.
package struct StatementScanner: Sendable {
  /// What the text so far leaves open, for the prompt.
  package enum Open: Sendable, Equatable {
    case nothing
    case statement
    case string
    case name
    case dollarString
    case comment
    case parenthesis
  }

  package enum Piece: Sendable, Equatable {
    /// With its semicolon.
    case statement([UInt8])
    case command(BackslashCommand)
  }

  private enum State: Equatable {
    case plain
    case string(withEscapes: Bool)
    case name
    case dollarString(tag: [UInt8])
    case lineComment
    case blockComment(depth: Int)
  }

  private var state = State.plain
  private var parenthesisDepth = 0
  /// The statement so far.
  private var text: [UInt8] = []
  private var hasWords = false
  /// The first words of the statement, in lower case.
  private var firstWords: [String] = []
  /// How many `BEGIN` and `CASE` of a function's body wait for their `END`.
  private var bodyDepth = 0
  /// The current line with its newline, and how far it is read.
  private var line: [UInt8] = []
  private var index = 0
  /// Up to here the line holds the value of a variable, in which no other is replaced.
  private var valueEnd = 0

  package init() {}

  package var open: Open {
    switch state {
    case .string: .string
    case .name: .name
    case .dollarString: .dollarString
    case .blockComment: .comment
    case .plain, .lineComment: parenthesisDepth > 0 ? .parenthesis : hasWords ? .statement : .nothing
    }
  }

  /// The unfinished statement.
  package var rest: [UInt8] { Array(text.reversed().drop(while: Self.isBlank).reversed()) }

  /// Takes a line, without the newline at its end. ``next(_:)`` yields its pieces.
  package mutating func feed(_ bytes: [UInt8]) {
    (line, index, valueEnd) = (bytes + [UInt8(ascii: "\n")], 0, 0)
    if bytes.isEmpty, state == .plain { skipLine() }
  }

  /// The next statement or command that ends in the current line. A command may change the variables for the next call.
  package mutating func next(_ variables: Variables) -> Piece? {
    while index < line.count {
      if state == .plain {
        if line[index] == UInt8(ascii: "\\") {
          guard [UInt8(ascii: ";"), UInt8(ascii: ":")].contains(line[index + 1]) else {
            return .command(BackslashCommand(reading: line, at: &index, variables))
          }
          text.append(line[index + 1])
          hasWords = true
          if line[index + 1] == UInt8(ascii: ";") { firstWords = [] }
          index += 2
          continue
        }
        if index >= valueEnd, let (value, length) = variables.reference(in: line, at: index) {
          line.replaceSubrange(index..<index + length, with: value)
          valueEnd = index + value.count
          continue
        }
        if line[index] == UInt8(ascii: ";"), parenthesisDepth == 0, bodyDepth == 0 {
          text.append(line[index])
          index += 1
          if let statement = takeStatement() { return .statement(statement) }
          continue
        }
      }
      let length = step(line, index)
      if !text.isEmpty || !(Self.isBlank(line[index]) || state == .lineComment) { text += line[index..<index + length] }
      index += length
    }
    return nil
  }

  package mutating func skipLine() { index = line.count }

  /// Goes back to the unfinished statement of an earlier state, and stays at its place in the line.
  mutating func restoreStatement(of earlier: StatementScanner) {
    let place = (line, index, valueEnd)
    self = earlier
    (line, index, valueEnd) = place
  }

  /// Ends the unfinished statement here. Nil where it has nothing but comments.
  package mutating func takeStatement() -> [UInt8]? {
    defer { (state, parenthesisDepth, bodyDepth, text, hasWords, firstWords) = (.plain, 0, 0, [], false, []) }
    // The server reports a comment that never ends.
    return hasWords || open == .comment ? rest : nil
  }

  static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || (0x09...0x0D).contains(byte) }

  private static func isNamePart(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "_"), 0x80...:
      true
    case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "$"): true
    default: false
    }
  }

  /// Reads one token's part at `index` and changes the state.
  /// - Returns: how many bytes it has, at least 1.
  private mutating func step(_ bytes: [UInt8], _ index: Int) -> Int {
    let byte = bytes[index]
    let next = index + 1 < bytes.count ? bytes[index + 1] : 0
    switch state {
    case .plain:
      return stepPlain(bytes, index, byte, next)
    case .string(let withEscapes):
      if withEscapes, byte == UInt8(ascii: "\\"), index + 1 < bytes.count { return 2 }
      // A doubled quote leaves the string and enters it again: the same thing here, but for the escapes.
      if byte == UInt8(ascii: "'") {
        if next == byte { return 2 }
        state = .plain
      }
    case .name:
      if byte == UInt8(ascii: "\"") { state = .plain }
    case .dollarString(let tag):
      if byte == UInt8(ascii: "$"), bytes[index...].starts(with: tag) {
        state = .plain
        return tag.count
      }
    case .lineComment:
      if byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "\r") { state = .plain }
    case .blockComment(let depth):
      if byte == UInt8(ascii: "/"), next == UInt8(ascii: "*") {
        state = .blockComment(depth: depth + 1)
        return 2
      }
      if byte == UInt8(ascii: "*"), next == UInt8(ascii: "/") {
        state = depth == 1 ? .plain : .blockComment(depth: depth - 1)
        return 2
      }
    }
    return 1
  }

  private mutating func stepPlain(_ bytes: [UInt8], _ index: Int, _ byte: UInt8, _ next: UInt8) -> Int {
    switch byte {
    case UInt8(ascii: "-") where next == byte:
      state = .lineComment
      return 2
    case UInt8(ascii: "/") where next == UInt8(ascii: "*"):
      state = .blockComment(depth: 1)
      return 2
    case _ where Self.isBlank(byte):
      return 1
    default:
      hasWords = true
    }
    switch byte {
    case UInt8(ascii: "'"):
      state = .string(withEscapes: Self.hasEscapePrefix(bytes, index))
    case UInt8(ascii: "\""):
      state = .name
    case UInt8(ascii: "("):
      parenthesisDepth += 1
    case UInt8(ascii: ")"):
      parenthesisDepth = max(0, parenthesisDepth - 1)
    case UInt8(ascii: ":") where next == byte:
      return 2
    case UInt8(ascii: "$"):
      if let tag = Self.dollarTag(bytes, index) {
        state = .dollarString(tag: tag)
        return tag.count
      }
    case _ where Self.isNamePart(byte):
      let word = bytes[index...].prefix(while: Self.isNamePart)
      note(word)
      return word.count
    default: break
    }
    return 1
  }

  /// Follows the body of `CREATE [OR REPLACE] FUNCTION` or `PROCEDURE` by its keywords.
  private mutating func note(_ bytes: ArraySlice<UInt8>) {
    guard firstWords.isEmpty || firstWords[0] == "create" else { return }
    let word = String(decoding: bytes, as: UTF8.self).lowercased()
    if firstWords.count < 4 { firstWords.append(word) }
    let kind = firstWords.dropFirst().first { $0 != "or" && $0 != "replace" }
    guard kind == "function" || kind == "procedure", parenthesisDepth == 0 else { return }
    if word == "begin" || (word == "case" && bodyDepth > 0) { bodyDepth += 1 }
    if word == "end", bodyDepth > 0 { bodyDepth -= 1 }
  }

  /// Whether an `E` that is a word of its own stands before the quote.
  private static func hasEscapePrefix(_ bytes: [UInt8], _ index: Int) -> Bool {
    guard index > 0, bytes[index - 1] | 0x20 == UInt8(ascii: "e") else { return false }
    return index == 1 || !isNamePart(bytes[index - 2])
  }

  /// `$$` or `$tag$` at `index`; a tag does not begin with a digit, so `$1` is none.
  private static func dollarTag(_ bytes: [UInt8], _ index: Int) -> [UInt8]? {
    var end = index + 1
    while end < bytes.count, bytes[end] != UInt8(ascii: "$"), isNamePart(bytes[end]) { end += 1 }
    guard end < bytes.count, bytes[end] == UInt8(ascii: "$") else { return nil }
    if end > index + 1, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(bytes[index + 1]) { return nil }
    return Array(bytes[index...end])
  }
}
