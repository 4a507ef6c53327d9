import Expressions
import Plan
import Values

extension JoinKey {
  /// The two sides of an equality that ties a left side to a right side; nil for any other condition.
  ///
  /// It may be one of a date and a timestamp, or of timestamps with and without zone. A report that joins `generate_series` to fill
  /// its gaps has one.
  /// - Parameter isOfRight: whether a column is one of the right side.
  init?(_ condition: Expression, isOfRight: (Int) -> Bool) {
    guard case .call(let function, let operands, _) = Self.overOneType(condition) ?? condition, operands.count == 2,
      Comparison(function) == .equal, Self.areHashedAlike(operands[0].type.kind, operands[1].type.kind),
      !condition.isVolatile
    else { return nil }
    let sides = operands.map { Set($0.columnsUsed.map(isOfRight)) }
    guard sides[0].count == 1, sides[1].count == 1, sides[0] != sides[1] else { return nil }
    let right = sides[0] == [true] ? 0 : 1
    self.init(left: operands[1 - right], right: operands[right])
  }

  /// Of an equality of a value of the outer row and a value of the row; nil for any other condition.
  init?(withOuterValue condition: Expression, _ values: KnownValues) {
    let sides = condition.operands
    guard condition.isEquality, !condition.isVolatile, let right = sides.firstIndex(where: \.readsColumns),
      !values.lacksParameter(of: sides[right]), !sides[1 - right].readsColumns,
      values.lacksParameter(of: sides[1 - right]), Self.areHashedAlike(sides[0].type.kind, sides[1].type.kind),
      sides[0].type.kind.hasSameOrder(as: sides[1].type.kind) || !sides.contains(where: \.type.kind.equatesOtherBytes)
    else { return nil }
    self.init(left: sides[1 - right], right: sides[right])
  }

  /// Whether equal values of the two types are held alike.
  private static func areHashedAlike(_ a: TypeKind, _ b: TypeKind) -> Bool {
    let families: [[TypeKind]] = [[.int2, .int4, .int8], [.text, .varchar, .name]]
    return a == b || families.contains { $0.contains(a) && $0.contains(b) }
  }

  private static func overOneType(_ condition: Expression) -> Expression? {
    // The gateway computes the keys, in the statement's session.
    if case .inSession(let session, let inner) = condition { return session.isFixed ? nil : overOneType(inner) }
    if condition.isEquality, Set(condition.operands.map(\.type.kind)) == [.float4, .float8] {
      let wide = condition.operands.map { $0.type.kind == .float8 ? $0 : .cast($0, to: .float8, isExplicit: false) }
      return try? FunctionCatalog.bindOperator("=", left: wide[0], right: wide[1])
    }
    let kinds: [TypeKind] = [.timestampTZ, .timestamp, .date]
    guard case .call(let function, let operands, _) = condition, operands.count == 2, Comparison(function) == .equal,
      let a = kinds.firstIndex(of: operands[0].type.kind), let b = kinds.firstIndex(of: operands[1].type.kind), a != b,
      !condition.isVolatile
    else { return nil }
    let (wide, narrow) = a < b ? (operands[0], operands[1]) : (operands[1], operands[0])
    return try? FunctionCatalog.bindOperator("=", left: wide, right: converted(narrow, to: SQLType(wide.type.kind)))
  }

  /// Where the cast would fail, an instant that no value of that type equals. With NULL, `NOT IN` would be unknown.
  private static func converted(_ value: Expression, to type: SQLType) throws(SQLError) -> Expression {
    func constant(_ instant: Int64) -> Expression {
      .constant(type.kind == .timestamp ? .timestamp(instant) : .timestampTZ(instant), type)
    }
    func test(_ name: String, _ instant: Int64) throws(SQLError) -> Expression {
      try FunctionCatalog.bindOperator(name, left: value, right: constant(instant))
    }
    let range = DateTime.timestampRange
    let isWithin = Expression.and([try test(">=", range.lowerBound), try test("<=", range.upperBound - 1)])
    let fits = Expression.or([isWithin, try test("=", .min), try test("=", .max)])
    let cast = WhenClause(condition: fits, result: .cast(value, to: type, isExplicit: false))
    return .when(
      [cast, WhenClause(condition: .not(.isNull(value)), result: constant(range.upperBound))], otherwise: nil, type)
  }
}
