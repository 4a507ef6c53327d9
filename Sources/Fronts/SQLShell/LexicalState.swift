/// Whether a place in SQL text is in a string, a quoted name or a comment (PostgreSQL manual, 4.1). Block comments nest.
enum LexicalState: Equatable {
  case plain
  case string(withEscapes: Bool)
  case name
  case dollarString(tag: [UInt8])
  case lineComment
  case blockComment(depth: Int)

  var isComment: Bool { if case .blockComment = self { true } else { self == .lineComment } }

  static func isNamePart(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "_"), 0x80...:
      true
    case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "$"): true
    default: false
    }
  }

  /// Reads one token's part at `index` and changes the state.
  /// - Returns: how many bytes it has, at least 1.
  mutating func step(_ bytes: [UInt8], _ index: Int) -> Int {
    let byte = bytes[index]
    let next = index + 1 < bytes.count ? bytes[index + 1] : 0
    switch self {
    case .plain:
      return stepPlain(bytes, index, byte, next)
    case .string(let withEscapes):
      if withEscapes, byte == UInt8(ascii: "\\"), index + 1 < bytes.count { return 2 }
      // A doubled quote leaves the string and enters it again: the same thing here, but for the escapes.
      if byte == UInt8(ascii: "'") {
        if next == byte { return 2 }
        self = .plain
      }
    case .name:
      if byte == UInt8(ascii: "\"") { self = .plain }
    case .dollarString(let tag):
      if byte == UInt8(ascii: "$"), bytes[index...].starts(with: tag) {
        self = .plain
        return tag.count
      }
    case .lineComment:
      if byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "\r") { self = .plain }
    case .blockComment(let depth):
      if byte == UInt8(ascii: "/"), next == UInt8(ascii: "*") {
        self = .blockComment(depth: depth + 1)
        return 2
      }
      if byte == UInt8(ascii: "*"), next == UInt8(ascii: "/") {
        self = depth == 1 ? .plain : .blockComment(depth: depth - 1)
        return 2
      }
    }
    return 1
  }

  private mutating func stepPlain(_ bytes: [UInt8], _ index: Int, _ byte: UInt8, _ next: UInt8) -> Int {
    switch byte {
    case UInt8(ascii: "-") where next == byte:
      self = .lineComment
      return 2
    case UInt8(ascii: "/") where next == UInt8(ascii: "*"):
      self = .blockComment(depth: 1)
      return 2
    case UInt8(ascii: "'"): self = .string(withEscapes: Self.hasEscapePrefix(bytes, index))
    case UInt8(ascii: "\""): self = .name
    case UInt8(ascii: ":") where next == byte: return 2
    case UInt8(ascii: "$"):
      guard let tag = Self.dollarTag(bytes, index) else { break }
      self = .dollarString(tag: tag)
      return tag.count
    case _ where Self.isNamePart(byte): return bytes[index...].prefix(while: Self.isNamePart).count
    default: break
    }
    return 1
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
