/// The words of a command that is typed as one line, with quotes as in `redis-cli`.
struct InlineWords {
  private var rest: ArraySlice<UInt8>

  init(_ line: Bytes) { rest = line[...] }

  /// Nil where a quote is not closed, or a word goes on behind one.
  mutating func all() -> [Bytes]? {
    var words: [Bytes] = []
    while true {
      rest = rest.drop(while: \.isBlank)
      if rest.isEmpty { return words }
      guard let word = word() else { return nil }
      words.append(word)
    }
  }

  private mutating func word() -> Bytes? {
    var word = Bytes()
    while let byte = rest.popFirst(), !byte.isBlank {
      guard byte == "\"" || byte == "'" else {
        word.append(byte)
        continue
      }
      guard let quoted = quoted(until: byte), rest.first?.isBlank != false else { return nil }
      return word + quoted
    }
    return word
  }

  private mutating func quoted(until quote: UInt8) -> Bytes? {
    var word = Bytes()
    while let byte = rest.popFirst() {
      if byte == quote { return word }
      guard byte == "\\", let next = rest.first, quote == "\"" || next == quote else {
        word.append(byte)
        continue
      }
      rest.removeFirst()
      word.append(escaped(next))
    }
    return nil
  }

  private mutating func escaped(_ letter: UInt8) -> UInt8 {
    switch Unicode.Scalar(letter) {
    case "n": return 10
    case "r": return 13
    case "t": return 9
    case "b": return 8
    case "a": return 7
    case "x":
      let digits = rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
      guard digits.count == 2 else { return letter }
      rest.removeFirst(2)
      return UInt8(digits[0] * 16 + digits[1])
    default: return letter
    }
  }
}
