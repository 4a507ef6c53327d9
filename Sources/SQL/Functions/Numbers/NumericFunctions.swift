import Expressions
import Values

extension FunctionLibrary {
  private mutating func numeric(
    _ routines: Routine..., body: @escaping @Sendable (Numeric) throws(SQLError) -> Numeric
  ) {
    for routine in routines {
      unary(routine) { (a) throws(SQLError) -> Datum in .numeric(try body(try a.numeric())) }
    }
  }

  private mutating func numeric(
    _ routine: Routine, body: @escaping @Sendable (Numeric, Numeric) throws(SQLError) -> Numeric
  ) {
    binary(routine) { (a, b) throws(SQLError) -> Datum in .numeric(try body(try a.numeric(), try b.numeric())) }
  }

  /// One that takes many steps, and asks its context before each.
  private mutating func stoppable(
    _ routine: Routine, body: @escaping @Sendable (Numeric, Numeric, EvaluationContext) throws(SQLError) -> Numeric
  ) {
    general(routine) { (arguments, context) throws(SQLError) -> Datum in
      .numeric(try body(try arguments.argument(0).numeric(), try arguments.argument(1).numeric(), context))
    }
  }

  mutating func defineNumericFunctions() {
    numeric("numeric_add") { (a, b) throws(SQLError) -> Numeric in try a.adding(b) }
    numeric("numeric_sub") { (a, b) throws(SQLError) -> Numeric in try a.subtracting(b) }
    numeric("numeric_mul") { (a, b) throws(SQLError) -> Numeric in try a.multiplied(by: b) }
    numeric("numeric_div") { (a, b) throws(SQLError) -> Numeric in try a.divided(by: b) }
    numeric("numeric_mod") { (a, b) throws(SQLError) -> Numeric in
      try a.remainder(dividingBy: b)
    }
    numeric("numeric_power") { (a, b) throws(SQLError) -> Numeric in
      try a.power(b)
    }

    numeric("numeric_uminus") { $0.negated }
    numeric("numeric_uplus") { $0 }
    numeric("numeric_abs") { $0.magnitude }

    numeric("numeric_ceil") { $0.ceiling }
    numeric("numeric_floor") { $0.floor }
    numeric(1708) { $0.rounded(scale: 0) }
    numeric(1710) { $0.truncated(scale: 0) }
    numeric("numeric_sign") { $0.isNaN ? .nan : Numeric(Int64($0.signum)) }
    general("numeric_sqrt") { (arguments, context) throws(SQLError) -> Datum in
      let root = try arguments.argument(0).numeric().sqrt { context.isCanceled?() == true }
      try context.checkCancellation()
      return .numeric(root)
    }
    numeric("numeric_exp") { (a) throws(SQLError) -> Numeric in try a.exp() }
    numeric("numeric_ln") { (a) throws(SQLError) -> Numeric in try a.ln() }
    numeric(1741, 1481) { (a) throws(SQLError) -> Numeric in
      try a.log(base: Numeric(Int64(10)))
    }
    numeric("numeric_log") { (base, a) throws(SQLError) -> Numeric in try a.log(base: base) }
    numeric("numeric_div_trunc") { (a, b) throws(SQLError) -> Numeric in try a.integerQuotient(dividingBy: b) }
    stoppable("numeric_gcd", body: greatestCommonDivisor)
    stoppable("numeric_lcm") { (a, b, context) throws(SQLError) -> Numeric in
      if a.isNaN || b.isNaN || a.isInfinite || b.isInfinite { return .nan }
      let scale = max(a.displayScale, b.displayScale)
      if a.isZero || b.isZero { return Numeric.zero.rounded(scale: scale) }
      let divisor = try greatestCommonDivisor(a, b, context)
      return try a.integerQuotient(dividingBy: divisor).multiplied(by: b).magnitude.rounded(scale: scale)
    }
    numeric("numeric_trim_scale") { $0.trimmed }
    general("width_bucket_numeric") { (arguments, _) throws(SQLError) -> Datum in
      let operand = try arguments.argument(0).numeric()
      let (low, high) = (try arguments.argument(1).numeric(), try arguments.argument(2).numeric())
      let count = Numeric(Int64(try arguments.argument(3).int4()))
      guard count.signum > 0 else { throw SQLError("2201G", "count must be greater than zero") }
      guard !operand.isNaN, !low.isNaN, !high.isNaN else {
        throw SQLError("2201G", "operand, lower bound, and upper bound cannot be NaN")
      }
      guard low.isFinite, high.isFinite else { throw SQLError("2201G", "lower and upper bounds must be finite") }
      guard low != high else { throw SQLError("2201G", "lower bound cannot equal upper bound") }
      if low < high ? operand < low : low < operand { return .int4(0) }
      var before = count
      if low < high ? operand < high : high < operand {
        before = try operand.subtracting(low).multiplied(by: count).integerQuotient(dividingBy: high.subtracting(low))
      }
      return .int4(try before.adding(1).toInteger(Int32.self, typeName: "integer"))
    }

    binary("numeric_round") { (a, b) throws(SQLError) -> Datum in
      let rounded = try a.numeric().rounded(scale: try b.int4())
      guard try rounded.isFinite == a.numeric().isFinite else { throw Numeric.overflow }
      return .numeric(rounded)
    }
    binary("numeric_trunc") { (a, b) throws(SQLError) -> Datum in
      .numeric(try a.numeric().truncated(scale: try b.int4()))
    }
    unary("numeric_scale") { (a) throws(SQLError) -> Datum in
      let value = try a.numeric()
      return value.isFinite ? .int4(Int32(value.displayScale)) : .null
    }
    unary("numeric_min_scale") { (a) throws(SQLError) -> Datum in
      let value = try a.numeric()
      return value.isFinite ? .int4(Int32(value.minimumScale)) : .null
    }
    general("numeric_fac") { (arguments, context) throws(SQLError) -> Datum in
      let count = try arguments.argument(0).integer()
      if count < 0 { throw SQLError(.numericValueOutOfRange, "factorial of a negative number is undefined") }
      guard count <= 32_177 else { throw Numeric.overflow }
      var product = Numeric.one
      // Four such factors fit an integer.
      for first in stride(from: Int64(2), through: count, by: 4) {
        try context.checkCancellation()
        product = try product.multiplied(by: Numeric((first...min(first + 3, count)).reduce(Int64(1), *)))
      }
      return .numeric(product)
    }
  }
}

private func greatestCommonDivisor(_ a: Numeric, _ b: Numeric, _ context: EvaluationContext) throws(SQLError) -> Numeric
{
  if a.isNaN || b.isNaN || a.isInfinite || b.isInfinite { return .nan }
  let scale = max(a.displayScale, b.displayScale)
  var (x, y) = (a.magnitude, b.magnitude)
  while !y.isZero {
    try context.checkCancellation()
    (x, y) = (y, try x.remainder(dividingBy: y))
  }
  return x.rounded(scale: scale)
}
