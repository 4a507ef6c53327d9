import Expressions
import Values

/// A condition that may hold only for texts with one beginning: `LIKE 'abc%'`, `~ '^abc'` and `starts_with(…, 'abc')`.
/// Text is ordered by its bytes, so these texts are one range of keys.
package struct PrefixMatch: Sendable {
  package enum Form: Int32, Sendable {
    case like, regularExpression, plain

    /// The beginning of all texts that match; it may be empty.
    package func prefix(of pattern: String) -> String {
      switch self {
      case .like: PrefixMatch.literalPrefix(of: pattern)
      case .regularExpression: PrefixMatch.literalPrefix(ofRegularExpression: pattern)
      case .plain: pattern
      }
    }
  }

  package let operand: Expression
  /// The same for all rows.
  package let pattern: Expression
  private let form: Form

  package init?(_ condition: Expression) {
    guard case .call(let function, let operands, _) = condition, operands.count == 2, !operands[1].readsColumns
    else { return nil }
    switch FunctionCatalog.function(function)?.name {
    case "textlike", "namelike": form = .like
    case "textregexeq": form = .regularExpression
    case "starts_with": form = .plain
    default: return nil
    }
    operand = operands[0]
    pattern = operands[1]
  }

  /// The texts that can match a value of the pattern; nil where that range has no two ends.
  package func range(for value: Datum?) -> (start: Datum, end: Datum)? {
    guard case .text(let text)? = value else { return nil }
    let prefix = form.prefix(of: text)
    return Self.successor(of: prefix).map { (.text(prefix), .text($0)) }
  }

  /// The bounds for every execution; nil where this value of the pattern has none.
  func bounds(for value: Datum?) -> (start: Expression, end: Expression)? {
    guard let (start, end) = range(for: value) else { return nil }
    if pattern.volatility == .immutable { return (.constant(start, .text), .constant(end, .text)) }
    let arguments = [pattern, .constant(.int4(form.rawValue), .int4)]
    return (.call(.prefixStart, arguments, .text), .call(.prefixEnd, arguments, .text))
  }

  /// The least text that is greater than all texts with a prefix; nil if there is none.
  package static func successor(of prefix: String) -> String? {
    var bytes = Array(prefix.utf8)
    while let start = bytes.lastIndex(where: { !UTF8.isContinuation($0) }) {
      let last = String(decoding: bytes[start...], as: UTF8.self).unicodeScalars.first?.value ?? 0
      bytes.removeLast(bytes.count - start)
      // UTF-8 keeps the order of code points. Surrogates are none.
      guard let next = Unicode.Scalar(last == 0xD7FF ? 0xE000 : last + 1) else { continue }
      UTF8.encode(next) { bytes.append($0) }
      return String(decoding: bytes, as: UTF8.self)
    }
    return nil
  }

  private static func literalPrefix(of pattern: String) -> String {
    var prefix: [UInt8] = []
    prefix.reserveCapacity(pattern.utf8.count)
    var rest = pattern.utf8.makeIterator()
    while let byte = rest.next(), byte != UInt8(ascii: "%"), byte != UInt8(ascii: "_") {
      guard let literal = byte == UInt8(ascii: "\\") ? rest.next() : byte else { break }
      prefix.append(literal)
    }
    return String(decoding: prefix, as: UTF8.self)
  }

  private static func literalPrefix(ofRegularExpression pattern: String) -> String {
    var scalars = pattern.unicodeScalars[...]
    guard scalars.first == "^", !scalars.contains("|") else { return "" }
    // SIMILAR TO and psql put the whole pattern into one group.
    if scalars.starts(with: "^(".unicodeScalars), scalars.drop(while: { $0 != ")" }).elementsEqual(")$".unicodeScalars)
    {
      scalars = scalars.dropFirst(scalars.starts(with: "^(?:".unicodeScalars) ? 3 : 1)
    }
    let plain = scalars.dropFirst().prefix { !#"\.[](){}^$*+?"#.unicodeScalars.contains($0) }
    // A quantifier may follow, also behind a comment, and make the last character optional.
    let isLastOptional = scalars[plain.endIndex...].first.map("*?{(".unicodeScalars.contains) ?? false
    return String(String.UnicodeScalarView(plain.dropLast(isLastOptional ? 1 : 0)))
  }
}

extension FunctionID {
  /// The ends of `PrefixMatch.range`, from a pattern and its form. The end is NULL where the range is open.
  package static let prefixStart = FunctionID(9195)
  package static let prefixEnd = FunctionID(9196)
}
