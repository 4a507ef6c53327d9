import Expressions
import Keys
import Plan
import Schema
import Values

/// A condition that looks for elements in an array, for parts of a document, or for words.
struct TermCondition {
  let subject: Expression
  /// With the subject on its left.
  private let name: String
  private let value: Expression
  /// Whether the value is one element, as in `$1 = ANY (tags)`.
  private var isElement = false

  /// Taking a longer value apart would hold up an event loop.
  private static let valueBytesMax = 2_048

  init?(_ condition: Expression) {
    switch condition {
    case .quantified(let function, let element, let array, isAll: false):
      guard Comparison(function) == .equal, array.type.kind.element == element.type.kind else { return nil }
      subject = array
      name = "@>"
      value = element
      isElement = true
    case .call(let function, let operands, _) where operands.count == 2 && Comparison(function) == nil:
      let side = operands[0].readsColumns ? 0 : 1
      guard let turned = side == 0 ? function : FunctionCatalog.commutator(of: function),
        let written = FunctionCatalog.operatorName(of: turned)
      else { return nil }
      subject = operands[side]
      name = written
      value = operands[1 - side]
    default: return nil
    }
    if value.readsColumns { return nil }
  }

  /// Nil where the terms say nothing of the rows that pass.
  func fraction(by known: ExpressionStatistics, _ values: KnownValues) -> Double? {
    guard let kind = known.termKind, kind.operators.contains(name), let given = values.value(of: value),
      given.heapSizeEstimate <= Self.valueBytesMax
    else { return nil }
    let wanted = isElement ? .array(ArrayValue([given], of: value.type.kind)) : given
    guard let query = try? kind.query(name, wanted, as: isElement ? subject.type : value.type, SearchSettings()),
      !query.isAll || name == "@>"
    else { return nil }
    return known.fraction(of: query)
  }
}

extension ExpressionStatistics {
  /// Takes the terms to be independent.
  fileprivate func fraction(of query: TermQuery) -> Double {
    func either(_ parts: [Double]) -> Double { 1 - parts.reduce(1) { $0 * (1 - min(1, $1)) } }
    switch query {
    case .all: return 1
    case .any(let ranges):
      return either(
        ranges.map { range in
          if range.isSingle { return terms[range.first] ?? termShares.share(ofTerm: range.first) ?? rareTermFraction }
          let within = terms.filter { !KeyRange.isLess($0.key, range.first) && !KeyRange.isLess(range.last, $0.key) }
          return either(within.values.sorted() + [4 * rareTermFraction])
        })
    case .atLeast(let count, let parts):
      let own = parts.map(fraction)
      return count == 1 ? either(own) : own.sorted().suffix(count).reduce(1, *)
    }
  }
}
