/// Cuts input, line by line, into statements and backslash commands, as psql does. It works on bytes and changes none of
/// a literal, so that the server sees what the file holds.
///
/// Follows PostgreSQL 15, chapter 4.1 "Lexical Structure": a semicolon inside a quoted string, a quoted name, a
/// dollar-quoted string, a comment, parentheses or a function's `BEGIN ATOMIC … END` ends nothing.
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

  private var state = LexicalState.plain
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

  /// Reads one token's part at `index`.
  /// - Returns: how many bytes it has, at least 1.
  private mutating func step(_ bytes: [UInt8], _ index: Int) -> Int {
    let (wasPlain, byte) = (state == .plain, bytes[index])
    let length = state.step(bytes, index)
    guard wasPlain, !state.isComment, !Self.isBlank(byte) else { return length }
    hasWords = true
    if byte == UInt8(ascii: "(") { parenthesisDepth += 1 }
    if byte == UInt8(ascii: ")") { parenthesisDepth = max(0, parenthesisDepth - 1) }
    if LexicalState.isNamePart(byte), byte != UInt8(ascii: "$") { note(bytes[index..<index + length]) }
    return length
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
}
