import Expressions
import Syntax
import Values

/// The operators of `text_pattern_ops`, such as `~<~`, compare texts by their bytes whatever their collation is. The binder makes
/// plain comparisons under the collation `C` of them, so indexes serve them.
enum BytewiseOrder {
  private static let comparisons = ["~<~": "<", "~<=~": "<=", "~>=~": ">=", "~>~": ">"]

  /// The comparison that an operator stands for; nil for any other operator, or operands that are no texts.
  static func comparison(for name: String, over types: [SQLType]) -> String? {
    guard let plain = comparisons[name.withoutCatalog] else { return nil }
    return types.allSatisfy { [.text, .varchar, .char, .name, .unknown].contains($0.kind) } ? plain : nil
  }

  static func applied(to text: Expression) throws(SQLError) -> Expression {
    let bytes = try Collation.of(Collation.Definition(oid: PredefinedCollation.byteOrderOID))
    return text.collated(like: TypeKind.text.collated(by: bytes, isExplicit: true))
  }
}

extension ExpressionBinder {
  /// - Returns: nil unless the operator is one of `BytewiseOrder`.
  mutating func bytewiseComparison(
    _ name: String, _ given: [Expression], syntax: [ExpressionSyntax], at location: Int?
  ) throws(SQLError) -> Expression? {
    guard given.count == 2, let plain = BytewiseOrder.comparison(for: name, over: given.map(\.type)) else { return nil }
    let types = given.map { SQLType($0.type.kind.collated(by: nil)) }
    let wanted = try context.resolveOperator(plain, left: types[0], right: types[1], at: location).argumentTypes
    var texts: [Expression] = []
    for (place, type) in wanted.enumerated() {
      // A literal beside a name is a text here, which keeps its length.
      let at = syntax.dropFirst(place).first?.location
      let text = try coerce(given[place], to: type.kind == .name ? .text : type, .implicit, at: at)
      texts.append(try BytewiseOrder.applied(to: text))
    }
    let comparison = try context.resolveOperator(plain, left: texts[0].type, right: texts[1].type, at: location)
    return try call(comparison, texts, syntax: syntax)
  }
}

extension SortSyntax {
  /// What to sort by and in which direction, with the item's `USING` taken into account.
  /// - Parameter value: the item's bound expression.
  func key(_ value: Expression) throws(SQLError) -> (value: Expression, isDescending: Bool) {
    guard let name = usingOperator?.withoutCatalog else { return (value, isDescending) }
    let plain = BytewiseOrder.comparison(for: name, over: [value.type])
    guard ["<", ">"].contains(plain ?? name) else {
      throw .unsupported("ORDER BY … USING \(name)", at: expression.location)
    }
    let hasOtherOrder = plain != nil && value.type.kind.order != nil
    return (hasOtherOrder ? try BytewiseOrder.applied(to: value) : value, (plain ?? name) == ">")
  }
}
