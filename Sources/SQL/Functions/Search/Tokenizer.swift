import Expressions
import Values

/// Splits a text into the tokens of PostgreSQL's default parser. A hyphenated word and a URL are followed by their parts.
///
/// Each `…End` function takes a position, and returns where its form ends if one begins there.
struct Tokenizer {
  struct Token {
    var kind: TokenKind
    var range: Range<Int>
  }

  let bytes: [UInt8]
  private var classes: [CharacterClass] = []
  private var position = 0
  /// The parts of the last token, the next one last.
  private var parts: [Token] = []
  /// Inside of `<script>` or `<style>`.
  private var skipsText = false

  init(_ text: String, _ letters: Letters) {
    bytes = Array(text.utf8)
    classes.reserveCapacity(bytes.count)
    for scalar in text.unicodeScalars {
      // In the locale `C`, PostgreSQL takes all that is beyond ASCII for letters.
      let kind = letters.knows(scalar) ? CharacterClass.of(scalar) : .letter
      for _ in 0..<UTF8.width(scalar) { classes.append(kind) }
    }
  }

  /// Zero behind the end.
  subscript(index: Int) -> Unicode.Scalar { Unicode.Scalar(index < bytes.count ? bytes[index] : 0) }
  func kind(at index: Int) -> CharacterClass { index < classes.count ? classes[index] : .other }
  func isDigit(_ index: Int) -> Bool { kind(at: index) == .digit }
  func isASCIILetter(_ index: Int) -> Bool { kind(at: index) == .asciiLetter }
  func isASCIIAlphanumeric(_ index: Int) -> Bool { isASCIILetter(index) || isDigit(index) }
  func isAlphanumeric(_ index: Int) -> Bool { isASCIIAlphanumeric(index) || kind(at: index) == .letter }
  func isSpace(_ index: Int) -> Bool { self[index] == " " || (9...13).contains(self[index].value) }
  func isOne(of marks: String, _ index: Int) -> Bool { marks.unicodeScalars.contains(self[index]) }
  private func isOfWord(_ index: Int) -> Bool { kind(at: index) != .other }

  func end(from start: Int, while belongs: (Int) -> Bool) -> Int {
    var index = start
    while index < bytes.count, belongs(index) { index += 1 }
    return index
  }

  mutating func next() -> Token? {
    if let part = parts.popLast() { return part }
    guard position < bytes.count else { return nil }
    let start = position
    var (kind, end) = form(at: start)
    position = end
    if kind == .host, self[end] == "/", case let path = urlPathEnd(end + 1), path > end + 1 {
      parts = [Token(kind: .urlPath, range: end..<path), Token(kind: .host, range: start..<end)]
      (kind, end, position) = (.url, path, path)
    } else if kind == .tag {
      let name = String(decoding: bytes[start + 1..<self.end(from: start + 2, while: isAlphanumeric)], as: UTF8.self)
      if ["script", "style", "/script", "/style"].contains(name.asciiLowercased) { skipsText = self[start + 1] != "/" }
    } else if kind.isRepeatedInParts {
      split(compound: start..<end)
    }
    return Token(kind: kind, range: start..<end)
  }

  private mutating func split(compound range: Range<Int>) {
    var start = range.lowerBound
    while start < range.upperBound {
      let end = self.end(from: start, while: isOfWord)
      parts.append(Token(kind: choice(for: start..<end, .asciiPart, .part, .numPart), range: start..<end))
      // A hyphen behind the word is no sign of a number.
      let hasHyphen = self[end] == "-" && isOfWord(end + 1)
      if hasHyphen { parts.append(Token(kind: .blank, range: end..<end + 1)) }
      (start, position) = (end + 1, hasHyphen ? end + 1 : end)
    }
    parts.reverse()
  }

  private func choice(for range: Range<Int>, _ ascii: TokenKind, _ letters: TokenKind, _ mixed: TokenKind) -> TokenKind
  {
    range.contains(where: isDigit) ? mixed : range.allSatisfy { bytes[$0] < 0x80 } ? ascii : letters
  }

  private func form(at start: Int) -> (TokenKind, end: Int) {
    if self[start] == "<", let end = tagEnd(start) { return (.tag, end) }
    if skipsText { return (.blank, end(from: start + 1) { self[$0] != "<" }) }
    if isAlphanumeric(start) { return word(at: start, takesEmail: true) }
    if isOne(of: "+-", start), isDigit(start + 1), let number = number(at: start + 1, isSigned: true) { return number }
    if self[start] == "&", let end = entityEnd(start) { return (.entity, end) }
    if isOne(of: "~/.", start), let end = fileEnd(start, isInName: false) { return (.file, end) }
    return (.blank, end(from: start + 1) { !isAlphanumeric($0) && !isOne(of: "<-+&/", $0) })
  }

  /// Nil for a sign in front of a version.
  private func number(at start: Int, isSigned: Bool) -> (TokenKind, end: Int)? {
    func hasFraction(_ index: Int) -> Bool { self[index] == "." && isDigit(index + 1) }
    var (end, dots) = (self.end(from: start, while: isDigit), 0)
    while hasFraction(end) { (end, dots) = (self.end(from: end + 1, while: isDigit), dots + 1) }
    if dots > 1 { return isSigned ? nil : (.version, end) }
    if isOne(of: "eE", end), case let digits = end + (isOne(of: "+-", end + 1) ? 2 : 1), isDigit(digits) {
      return (.scientific, self.end(from: digits, while: isDigit))
    }
    return (dots == 1 ? .decimal : isSigned ? .signed : .unsigned, end)
  }

  /// What begins with a letter or a digit.
  func word(at start: Int, takesEmail: Bool) -> (TokenKind, end: Int) {
    let number = isDigit(start) ? number(at: start, isSigned: false) : nil
    if let number, number.0 == .scientific, self[end(from: start, while: isDigit)] != "." { return number }
    if let address = address(at: start, takesEmail: takesEmail) { return address }
    if let number, number.0 != .unsigned { return number }
    let end = self.end(from: start, while: isOfWord)
    let kind = end == number?.end ? .unsigned : choice(for: start..<end, .asciiWord, .word, .numWord)
    if kind == .numWord, takesEmail, let email = emailEnd(end) { return (.email, email) }
    if kind == .asciiWord, self[end] == ":", self[end + 1] == "/", self[end + 2] == "/" { return (.scheme, end + 3) }
    if kind != .word, self[end] == "/" || self[end] == "." && kind != .unsigned,
      let file = fileEnd(end, isInName: true), file > end
    {
      return (.file, file)
    }
    var whole = end
    while kind != .unsigned, self[whole] == "-", isAlphanumeric(whole + 1),
      isOfWord(self.end(from: whole + 1, while: isDigit))
    {
      whole = self.end(from: whole + 1, while: isOfWord)
    }
    return whole == end ? (kind, end) : (choice(for: start..<whole, .asciiCompound, .compound, .numCompound), whole)
  }
}
