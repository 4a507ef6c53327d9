import MVCC
import Syntax
import Values

/// A statement's text with its numbers and plain strings taken out. Texts of one shape have the same tokens but for these.
struct TextShape {
  /// The text, with a zero byte and a letter for the kind in the place of each literal.
  private(set) var key = HashedKey([])
  /// Where the literals stand in the text; those of strings with their quotes.
  private(set) var literals: [Range<Int>] = []
  private let bytes: [UInt8]

  static let textBytesMax = 16 << 10
  private static let quote = UInt8(ascii: "'")

  /// Nil for a text that is too long to be sent often, or that the parser has to refuse.
  init?(_ text: String) {
    guard text.utf8.count <= Self.textBytesMax else { return nil }
    bytes = Array(text.utf8)
    guard !bytes.contains(0) else { return nil }
    var key: [UInt8] = []
    key.reserveCapacity(bytes.count + 16)
    literals.reserveCapacity(8)
    var (lexer, copied) = (Lexer(bytes), 0)
    while let token = lexer.next() {
      let range = token.start..<token.end
      let kind: Unicode.Scalar
      switch token.kind {
      case .number:
        kind = integer(at: range).map { $0 <= Int32.max ? "i" : "l" } ?? "n"
        if kind == "n", bytes.laterSpelling(in: token) != nil { return nil }
      case .string where bytes[token.start] == Self.quote:
        guard bytes[range].count(where: { $0 == Self.quote }).isMultiple(of: 2) else { return nil }
        kind = "s"
      default: continue
      }
      key += bytes[copied..<token.start]
      key.append(0)
      key.append(UInt8(ascii: kind))
      literals.append(range)
      copied = token.end
    }
    key += bytes[copied...]
    self.key = HashedKey(key)
  }

  /// The literals that are not lifted: with `key`, they tell one plan from another.
  func fixedLiterals(besides lifted: [Bool]) -> [UInt8] {
    var fixed: [UInt8] = []
    for (range, isLifted) in zip(literals, lifted) where !isLifted {
      fixed += bytes[range]
      fixed.append(0)
    }
    return fixed
  }

  /// The literal that the parser has made the constant at a location of. It folds a minus sign into a number.
  func literal(at location: Int) -> LiftedLiteral? {
    guard bytes.indices.contains(location) else { return nil }
    let isNegated = bytes[location] == UInt8(ascii: "-")
    let start = isNegated ? location + 1 : location
    return literals.firstIndex { $0.lowerBound == start }.map { LiftedLiteral(index: $0, isNegated: isNegated) }
  }

  /// What the parser makes of a literal, with every integer that fits as `integer`.
  func constant(_ literal: LiftedLiteral) -> ConstantSyntax {
    let range = literals[literal.index]
    if bytes[range.lowerBound] == Self.quote { return .string(string(at: range)) }
    if let value = integer(at: range).flatMap({ Int32(exactly: literal.isNegated ? -$0 : $0) }) {
      return .integer(value)
    }
    return .number((literal.isNegated ? "-" : "") + String(decoding: bytes[range], as: UTF8.self))
  }

  private func integer(at range: Range<Int>) -> Int64? {
    var value: Int64 = 0
    for byte in bytes[range] {
      let digit = Int64(byte) - 0x30
      guard (0...9).contains(digit), value <= (.max - digit) / 10 else { return nil }
      value = value * 10 + digit
    }
    return value
  }

  private func string(at range: Range<Int>) -> String {
    let inner = bytes[range.lowerBound + 1..<range.upperBound - 1]
    guard inner.contains(Self.quote) else { return String(decoding: inner, as: UTF8.self) }
    var (plain, isSecond) = ([UInt8](), false)
    for byte in inner {
      if !isSecond { plain.append(byte) }
      isSecond = byte == Self.quote && !isSecond
    }
    return String(decoding: plain, as: UTF8.self)
  }
}

/// A literal of a `TextShape` that a parameter stands for.
struct LiftedLiteral: Sendable {
  var index: Int
  var isNegated: Bool
}

extension String {
  /// Whether an interval is the same whatever fields its place has. For `interval minute`, '5' is five minutes.
  fileprivate var namesAllUnits: Bool {
    last?.isLetter == true && !utf8.contains(UInt8(ascii: ":")) && !lowercased().hasSuffix("ago")
  }
}

extension ConstantSyntax {
  /// The type that the binder gives to a number or a string before its place asks for another.
  var ownType: SQLType {
    switch self {
    case .integer: .int4
    case .number(let text): Int32(text) != nil ? .int4 : Int64(text) != nil ? .int8 : .numeric
    case .string, .bitString, .boolean, .null: .unknown
    }
  }

  /// Its value as a parameter of a type; nil where the binder would refuse it, or give it another type.
  func value(as type: SQLType, _ format: FormatSettings, now: Int64) -> Datum? {
    switch self {
    case .integer(let value): type.kind == .int4 ? .int4(value) : nil
    case .number where ownType.kind != type.kind: nil
    case .string(let text) where type.kind == .interval && !text.namesAllUnits: nil
    case .number(let text), .string(let text): try? TextFormat.parse(text, as: type, settings: format, now: now)
    case .bitString, .boolean, .null: nil
    }
  }
}
