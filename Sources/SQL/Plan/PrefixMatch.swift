import Expressions
import Values

/// A condition that holds only for texts with a constant beginning: `LIKE 'abc%'`, `~ '^abc'` and `starts_with(…, 'abc')`.
/// Text is ordered by its bytes, so these texts are one range of keys.
package struct PrefixMatch {
  let operand: Expression
  let prefix: String

  init?(_ condition: Expression) {
    guard case .call(let function, let operands, _) = condition, operands.count == 2,
      case .constant(.text(let pattern), _) = operands[1]
    else { return nil }
    switch FunctionCatalog.function(function)?.name {
    case "textlike", "namelike": prefix = Self.literalPrefix(of: pattern)
    case "textregexeq": prefix = Self.literalPrefix(ofRegularExpression: pattern)
    case "starts_with": prefix = pattern
    default: return nil
    }
    if prefix.isEmpty { return nil }
    operand = operands[0]
  }

  /// The text that such a condition tests, where the pattern is known only for each execution.
  package static func operandMatchingParameter(in condition: Expression) -> Expression? {
    guard case .call(let function, let operands, _) = condition, operands.count == 2, !operands[1].isConstant,
      !operands[1].readsColumns, !operands[1].isVolatile,
      ["textlike", "namelike", "textregexeq", "starts_with"].contains(FunctionCatalog.function(function)?.name)
    else { return nil }
    return operands[0]
  }

  /// The range of the texts for which a condition with a constant pattern can hold; nil where it has no two ends.
  package static func bounds(of condition: Expression) -> (lower: String, upper: String)? {
    guard let match = PrefixMatch(condition), let upper = match.successor else { return nil }
    return (match.prefix, upper)
  }

  /// The least text that is greater than all texts with the prefix; nil if there is none.
  var successor: String? {
    var scalars = Array(prefix.unicodeScalars)
    while let last = scalars.popLast() {
      // UTF-8 keeps the order of code points. Surrogates are none.
      guard let next = Unicode.Scalar(last.value == 0xD7FF ? 0xE000 : last.value + 1) else { continue }
      return String(String.UnicodeScalarView(scalars + [next]))
    }
    return nil
  }

  private static func literalPrefix(of pattern: String) -> String {
    var prefix = String.UnicodeScalarView()
    var rest = pattern.unicodeScalars.makeIterator()
    while let scalar = rest.next(), scalar != "%", scalar != "_" {
      guard let literal = scalar == "\\" ? rest.next() : scalar else { break }
      prefix.append(literal)
    }
    return String(prefix)
  }

  private static func literalPrefix(ofRegularExpression pattern: String) -> String {
    let scalars = pattern.unicodeScalars
    guard scalars.first == "^", !scalars.contains("|") else { return "" }
    let plain = scalars.dropFirst().prefix { !#"\.[](){}^$*+?"#.unicodeScalars.contains($0) }
    // A quantifier may follow, also behind a comment, and make the last character optional.
    let isLastOptional = scalars[plain.endIndex...].first.map("*?{(".unicodeScalars.contains) ?? false
    return String(String.UnicodeScalarView(plain.dropLast(isLastOptional ? 1 : 0)))
  }
}
