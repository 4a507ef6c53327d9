import Expressions

/// Hosts, mail addresses, paths and markup.
extension Tokenizer {
  /// A host is the longest run of labels whose last one follows a dot and has only letters, two at least.
  func address(at start: Int, takesEmail: Bool) -> (TokenKind, end: Int)? {
    guard isASCIIAlphanumeric(start) else { return nil }
    var (index, host): (Int, Int?) = (end(from: start, while: isASCIIAlphanumeric), nil)
    while isOne(of: ".-_", index), isASCIIAlphanumeric(index + 1) {
      let label = index + 1..<end(from: index + 1, while: isASCIIAlphanumeric)
      if self[index] == ".", label.count >= 2, label.allSatisfy(isASCIILetter) { host = label.upperBound }
      index = label.upperBound
    }
    if takesEmail, let email = emailEnd(index) { return (.email, email) }
    guard let host else { return nil }
    return (.host, self[host] == ":" && isDigit(host + 1) ? end(from: host + 1, while: isDigit) : host)
  }

  func emailEnd(_ sign: Int) -> Int? {
    guard self[sign] == "@", isAlphanumeric(sign + 1), case (.host, let end) = word(at: sign + 1, takesEmail: false)
    else { return nil }
    return end
  }

  func urlPathEnd(_ start: Int) -> Int {
    end(from: start) { bytes[$0] > 0x20 && bytes[$0] < 0x7f && !isOne(of: "\"<>\\^`{|}", $0) }
  }

  /// The longest path. Each of its parts is a name, `.`, `..`, `~` or `~name`; it ends with a name or with `..`.
  /// - Parameter isInName: whether a name leads up to the start.
  func fileEnd(_ start: Int, isInName: Bool) -> Int? {
    func beginsName(_ index: Int) -> Bool { isASCIIAlphanumeric(index) || self[index] == "_" }
    func nameEnd(_ start: Int) -> Int {
      end(from: start) { beginsName($0) || self[$0] == "-" || self[$0] == "." && beginsName($0 + 1) }
    }
    var index = isInName ? nameEnd(start) : start
    var found = isInName ? index : nil
    if isInName, self[index] != "/" { return found }
    if self[index] == "/" { index += 1 }
    while true {
      if self[index] == ".", self[index + 1] == "." {
        index += 2
        if index == bytes.count || isSpace(index) || self[index] == "/" { found = index }
      } else {
        let isMarked = isOne(of: ".~", index)
        let takesName = index > start || self[index] == "~"
        if isMarked { index += 1 }
        if takesName, beginsName(index) {
          index = nameEnd(index)
          found = index
        } else if !isMarked {
          return found
        }
      }
      guard self[index] == "/" else { return found }
      index += 1
    }
  }

  /// `&amp;`, `&#38;` or `&#x26;`.
  func entityEnd(_ start: Int) -> Int? {
    let (first, last): (Int, Int)
    if self[start + 1] == "#" {
      let isHex = isOne(of: "xX", start + 2)
      first = start + (isHex ? 3 : 2)
      last = end(from: first) { isDigit($0) || isHex && isOne(of: "abcdefABCDEF", $0) }
    } else {
      guard isASCIILetter(start + 1) || isOne(of: ":_", start + 1) else { return nil }
      (first, last) = (start + 1, markupNameEnd(start + 1))
    }
    return last > first && self[last] == ";" ? last + 1 : nil
  }

  private func markupNameEnd(_ start: Int) -> Int { end(from: start) { isAlphanumeric($0) || isOne(of: ":_.-", $0) } }

  /// A tag, a comment or a declaration of XML.
  func tagEnd(_ start: Int) -> Int? {
    if bytes[start...].starts(with: "<!--".utf8) { return bytes[(start + 4)...].firstRange(of: "-->".utf8)?.upperBound }
    if self[start + 1] == "!" && isOne(of: "dD", start + 2) || self[start + 1] == "?" && self[start + 2] == "x" {
      return attributesEnd(start + 3)
    }
    let name = start + (self[start + 1] == "/" ? 2 : 1)
    guard isASCIILetter(name) || name == start + 1 && isOne(of: ":_", name) else { return nil }
    let index = markupNameEnd(name)
    if self[index] == "/" { return self[index + 1] == ">" ? index + 2 : nil }
    return self[index] == ">" || isSpace(index) ? attributesEnd(index) : nil
  }

  private func attributesEnd(_ start: Int) -> Int? {
    var index = start
    while true {
      index = end(from: index) { isASCIIAlphanumeric($0) || isSpace($0) || isOne(of: "=-_#/:.&?%~", $0) }
      guard isOne(of: "'\"", index) else { return self[index] == ">" ? index + 1 : nil }
      let quote = self[index]
      index += 1
      while index < bytes.count, self[index] != quote { index += self[index] == "\\" ? 2 : 1 }
      index += 1
    }
  }
}
