import Expressions
import Plan
import Values

extension ExpressionBinder {
  /// Tests a value on its way into the domain.
  mutating func checked(_ value: Expression, as domain: StandardDomain) throws(SQLError) -> Expression {
    let rule: (name: String, isBroken: Expression)
    switch domain {
    case .characterData, .sqlIdentifier, .timeStamp: return value
    case .cardinalNumber:
      let isNegative = try operation("<", left: value, right: .constant(.int4(0), .int4), operands: [], at: nil)
      rule = ("cardinal_number_domain_check", isNegative)
    case .yesOrNo:
      let words = ["YES", "NO"].map { Expression.constant(.text($0), .text) }
      rule = ("yes_or_no_check", .not(.inList(try coerce(value, to: .text, .implicit, at: nil), words)))
    }
    // The test computes the value a second time.
    guard !value.isVolatile else { throw .unsupported("a cast of a volatile value to \(domain.rawValue)") }
    let violation = Expression.call(
      .domainViolation, [.constant(.oid(domain.oid), .oid), .constant(.text(rule.name), .text)], value.type)
    return .when([WhenClause(condition: rule.isBroken, result: violation)], otherwise: value, value.type)
  }
}
