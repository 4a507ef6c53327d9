import Expressions
import Syntax
import Values

extension ExpressionBinder {
  /// The standard's `INTERVAL '1 2' DAY TO HOUR`; nil for any other cast. The fields have done their work on the constant, so its
  /// type is one that any cluster version has.
  mutating func intervalWithFields(_ operand: ExpressionSyntax, _ type: TypeNameSyntax) throws(SQLError) -> Expression?
  {
    guard type.names.last == "interval", !type.isArray, case .constant(.string(let text), let at) = operand,
      let restricted = try Self.restrictedInterval(type)
    else { return nil }
    do {
      return .constant(
        try TextFormat.parse(text, as: restricted, settings: context.format, now: context.now), .interval)
    } catch { throw error.at(at) }
  }

  /// The parser gives a mask of fields, then the precision. Nil where all fields are there.
  static func restrictedInterval(_ syntax: TypeNameSyntax) throws(SQLError) -> SQLType? {
    guard let mask = syntax.modifiers.first.map({ Int32(clamping: $0) }), mask != IntervalMask.all else { return nil }
    guard IntervalMask(mask) != nil, syntax.modifiers.count <= 2, syntax.modifiers.allSatisfy({ $0 >= 0 }) else {
      throw SQLError(.invalidParameterValue, "invalid INTERVAL type modifier", at: syntax.location)
    }
    return SQLType(.interval, .fields(mask, fraction: Int32(min(6, syntax.modifiers.dropFirst().first ?? -1))))
  }
}
