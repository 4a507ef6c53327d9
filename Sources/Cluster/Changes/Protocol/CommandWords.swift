import Values

/// The tokens of a replication command, or of a list of names.
struct CommandWords {
  private enum Token: Equatable {
    /// In lower case.
    case word(String)
    case quoted(String)
    case text(String)
  }

  private var tokens: ArraySlice<Token> = []

  static let syntaxError = SQLError(.syntaxError, "syntax error")

  init(_ command: String) throws(SQLError) {
    let marks = Array("(),;".utf8)
    let (single, double) = (UInt8(ascii: "'"), UInt8(ascii: "\""))
    var rest = Array(command.utf8)[...]
    while let first = rest.popFirst() {
      if first <= 32 { continue }
      guard first == single || first == double else {
        let tail =
          marks.contains(first) ? [] : rest.prefix { $0 > 32 && !marks.contains($0) && $0 != single && $0 != double }
        rest = rest.dropFirst(tail.count)
        tokens.append(
          .word(String(decoding: ([first] + tail).map { (65...90).contains($0) ? $0 + 32 : $0 }, as: UTF8.self)))
        continue
      }
      var content: [UInt8] = []
      while true {
        guard let byte = rest.popFirst() else { throw SQLError(.syntaxError, "unterminated quoted string") }
        // A quote within the text is doubled.
        if byte == first {
          guard rest.first == first else { break }
          rest.removeFirst()
        }
        content.append(byte)
      }
      let text = String(decoding: content, as: UTF8.self)
      tokens.append(first == single ? .text(text) : .quoted(text))
    }
  }

  var isAtEnd: Bool { tokens.isEmpty }

  /// Takes the next token if it is this key word or mark.
  mutating func take(_ word: String) -> Bool {
    guard tokens.first == .word(word) else { return false }
    tokens.removeFirst()
    return true
  }

  mutating func name() -> String? {
    switch tokens.first {
    case .word(let name)? where !["(", ")", ",", ";"].contains(name), .quoted(let name)?:
      tokens.removeFirst()
      return name
    default: return nil
    }
  }

  mutating func requireName() throws(SQLError) -> String {
    guard let name = name() else { throw Self.syntaxError }
    return name
  }

  /// `(name ['value'], …)`, or nothing.
  mutating func options() throws(SQLError) -> [PluginOption] {
    guard take("(") else { return [] }
    var options: [PluginOption] = []
    repeat {
      var option = PluginOption(name: try requireName(), value: name())
      if option.value == nil, case .text(let text)? = tokens.first {
        option.value = text
        tokens.removeFirst()
      }
      options.append(option)
    } while take(",")
    guard take(")") else { throw Self.syntaxError }
    return options
  }
}
