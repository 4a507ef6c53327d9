import Expressions
import Values

// The bounds of a key that is compared with a date or timestamp of another type.

extension Expression {
  /// Between these instants no conversion fails.
  private static let first = DateTime.timestampRange.lowerBound + 7 * DateTime.microsecondsPerDay
  private static let last = DateTime.timestampRange.upperBound - 7 * DateTime.microsecondsPerDay

  /// For a date or timestamp: values of another of these types, of which no smaller one is at or after it, and no greater one at or before it.
  func timeBounds(as kind: TypeKind) -> (lower: Expression, upper: Expression)? {
    let kinds: [TypeKind] = [.date, .timestamp, .timestampTZ]
    guard kind != type.kind, kinds.contains(kind), kinds.contains(type.kind) else { return nil }
    // A conversion may fail near the ends of the timestamps, and a comparison does not. So such values get constant bounds.
    guard let isEarly = try? FunctionCatalog.bindOperator("<", left: self, right: .midnight(Self.first, type.kind)),
      let isLate = try? FunctionCatalog.bindOperator(">", left: self, right: .midnight(Self.last, type.kind))
    else { return nil }
    func bound(early: Int64, late: Int64, otherwise: Expression) -> Expression {
      let clauses = [
        WhenClause(condition: isEarly, result: .midnight(early, kind)),
        WhenClause(condition: isLate, result: .midnight(late, kind)),
      ]
      return .when(clauses, otherwise: otherwise, SQLType(kind))
    }
    let (lower, upper) = conversions(to: kind)
    // More than any zone's offset.
    let margin = 2 * DateTime.microsecondsPerDay
    return (
      bound(early: .min, late: Self.last - margin, otherwise: lower),
      bound(early: Self.first + margin, late: .max, otherwise: upper)
    )
  }

  /// For `EXPLAIN`: one of `timeBounds` without its cases for the ends of time, and any other expression as it is.
  package var usualTimeBound: Expression {
    guard case .when(let clauses, let usual?, _) = self, clauses.count == 2,
      case .constant(let limit, let type)? = clauses[1].condition.operands.last,
      case .constant(let last, _) = Self.midnight(Self.last, type.kind), limit.isIdentical(to: last)
    else { return self }
    return usual
  }

  /// A constant of a date or timestamp type. `Int64.min` and `.max` are the infinities.
  private static func midnight(_ microseconds: Int64, _ kind: TypeKind) -> Expression {
    guard kind == .date else {
      return .constant(kind == .timestamp ? .timestamp(microseconds) : .timestampTZ(microseconds), SQLType(kind))
    }
    let isFinite = microseconds != .min && microseconds != .max
    let days = Int32(clamping: isFinite ? microseconds / DateTime.microsecondsPerDay : microseconds)
    return .constant(.date(days), SQLType(kind))
  }

  /// The least and the greatest value of another of these types that it may equal.
  private func conversions(to kind: TypeKind) -> (lower: Expression, upper: Expression) {
    func cast(_ value: Expression, _ kind: TypeKind) -> Expression {
      value.type.kind == kind ? value : .cast(value, to: SQLType(kind), isExplicit: true)
    }
    guard type.kind == .timestampTZ else { return (cast(self, kind), cast(self, kind)) }
    // Near a change of the zone's offset, a local time may be read with the offset on either side of it.
    let (local, instantPlus, localPlus) = (SQLType(.timestamp), FunctionID(1189), FunctionID(2032))
    let readings = [-48, 0, 48].map { (hours: Int64) -> Expression in
      func shift(_ hours: Int64) -> Expression {
        .constant(.interval(Interval(months: 0, days: 0, microseconds: hours * 3_600_000_000)), SQLType(.interval))
      }
      let moved = Expression.call(instantPlus, [self, shift(hours)], SQLType(.timestampTZ))
      return .call(localPlus, [cast(moved, .timestamp), shift(-hours)], local)
    }
    return (cast(.least(readings, local), kind), cast(.greatest(readings, local), kind))
  }
}
