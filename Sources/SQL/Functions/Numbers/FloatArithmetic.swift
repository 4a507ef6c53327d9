import Expressions
import Glibc
import Values

extension FunctionLibrary {
  /// The four operations on a pair of types.
  private mutating func float(_ types: String, isSingle: Bool = false) {
    for (name, operation) in [("pl", FloatOperation.add), ("mi", .subtract), ("mul", .multiply), ("div", .divide)] {
      binary(Routine(name: "float\(types)\(name)")) { (a, b) throws(SQLError) -> Datum in
        isSingle
          ? .float4(try operation.apply(try a.float(), try b.float()))
          : .float8(try operation.apply(try a.double(), try b.double()))
      }
    }
  }

  /// A function of one double; an argument outside `domain` and an infinite result of a finite argument are errors.
  mutating func real(
    _ routine: Routine, domain: @escaping @Sendable (Double) -> Bool = { _ in true }, mayBeInfinite: Bool = false,
    _ body: @escaping @Sendable (Double) -> Double
  ) {
    unary(routine) { (argument) throws(SQLError) -> Datum in
      let value = try argument.double()
      if value.isNaN { return .float8(value) }
      guard domain(value) else { throw .inputOutOfRange }
      let result = body(value)
      if result.isInfinite && !value.isInfinite && !mayBeInfinite { throw .floatOverflow }
      return .float8(result)
    }
  }

  mutating func defineFloatArithmetic() {
    float("4", isSingle: true)
    for types in ["48", "84", "8"] { float(types) }

    unary("float4um") { (a) throws(SQLError) -> Datum in
      .float4(-(try a.float()))
    }
    unary("float8um") { (a) throws(SQLError) -> Datum in
      .float8(-(try a.double()))
    }
    unary("float4up") { $0 }
    unary("float8up") { $0 }
    unary("float4abs") { (a) throws(SQLError) -> Datum in .float4(abs(try a.float())) }
    real("float8abs") { $0.magnitude }

    real("dceil") { $0.rounded(.up) }
    real("dfloor") { $0.rounded(.down) }
    real("dround") { $0.rounded(.toNearestOrEven) }
    real("dtrunc") { $0.rounded(.towardZero) }
    unary("dsign") { (a) throws(SQLError) in
      let value = try a.double()
      return .float8(value > 0 ? 1 : value < 0 ? -1 : 0)
    }
    real("dcbrt") { cbrt($0) }
    real("degrees") { $0 / (Double.pi / 180) }
    real("radians") { $0 * (Double.pi / 180) }

    let isFinite: @Sendable (Double) -> Bool = { !$0.isInfinite }
    real("dsin", domain: isFinite) { sin($0) }
    real("dcos", domain: isFinite) { cos($0) }
    real("dtan", domain: isFinite) { tan($0) }
    real("dcot", domain: isFinite, mayBeInfinite: true) { 1 / tan($0) }
    real("dasin", domain: { abs($0) <= 1 }) { asin($0) }
    real("dacos", domain: { abs($0) <= 1 }) { acos($0) }
    real("datan") { atan($0) }
    real("dsinh", mayBeInfinite: true) { sinh($0) }
    real("dcosh", mayBeInfinite: true) { cosh($0) }
    real("dtanh") { tanh($0) }
    binary("datan2") { (a, b) throws(SQLError) -> Datum in
      .float8(atan2(try a.double(), try b.double()))
    }
    general("dpi") { _, _ in .float8(.pi) }

    unary("dsqrt") { (a) throws(SQLError) -> Datum in
      let value = try a.double()
      guard !(value < 0) else {
        throw SQLError("2201F", "cannot take square root of a negative number")
      }
      return .float8(value.squareRoot())
    }
    unary("dexp") { (a) throws(SQLError) -> Datum in
      let value = try a.double()
      let result = exp(value)
      if result.isInfinite && !value.isInfinite { throw .floatOverflow }
      if result == 0 && !value.isInfinite { throw .floatUnderflow }
      return .float8(result)
    }
    for (routine, isNatural) in [("dlog1", true), ("dlog10", false)] as [(Routine, Bool)] {
      unary(routine) { (a) throws(SQLError) -> Datum in
        let value = try a.double()
        if value == 0 { throw SQLError("2201E", "cannot take logarithm of zero") }
        if value < 0 { throw SQLError("2201E", "cannot take logarithm of a negative number") }
        return .float8(isNatural ? log(value) : log10(value))
      }
    }
    binary("dpow") { (a, b) throws(SQLError) -> Datum in
      .float8(try raise(try a.double(), to: try b.double()))
    }

    defineTrigonometry()

    general("drandom") { _, context in
      .float8(Double(context.random() >> 11) * 0x1p-53)
    }
    general("width_bucket_float8") {
      (arguments, _) throws(SQLError) -> Datum in
      let operand = try arguments.argument(0).double()
      let (low, high) = (try arguments.argument(1).double(), try arguments.argument(2).double())
      let count = try arguments.argument(3).int4()
      guard count > 0 else { throw SQLError("2201G", "count must be greater than zero") }
      guard !operand.isNaN, !low.isNaN, !high.isNaN else {
        throw SQLError("2201G", "operand, lower bound, and upper bound cannot be NaN")
      }
      guard low.isFinite, high.isFinite else { throw SQLError("2201G", "lower and upper bounds must be finite") }
      guard low != high else { throw SQLError("2201G", "lower bound cannot equal upper bound") }
      let (first, last) = (min(low, high), max(low, high))
      let isAscending = low < high
      var bucket: Double
      if isAscending ? operand < first : operand > last {
        bucket = 0
      } else if isAscending ? operand >= last : operand <= first {
        bucket = Double(count) + 1
      } else {
        // Halved, so that a span beyond the greatest double stays finite.
        bucket = (Double(count) * ((operand / 2 - low / 2) / (high / 2 - low / 2))).rounded(.down) + 1
        bucket = min(bucket, Double(count))
      }
      guard let result = Int32(exactly: bucket) else { throw IntegerWidth.four.outOfRange }
      return .int4(result)
    }
  }
}

/// `power` for doubles, with SQL's errors where C gives NaN or an infinity.
private func raise(_ base: Double, to exponent: Double) throws(SQLError) -> Double {
  if base == 1 || exponent == 0 { return 1 }
  if base.isNaN || exponent.isNaN { return .nan }
  if base == 0 && exponent < 0 {
    throw SQLError("2201F", "zero raised to a negative power is undefined")
  }
  if base < 0 && exponent.rounded(.down) != exponent && !exponent.isInfinite {
    throw SQLError("2201F", "a negative number raised to a non-integer power yields a complex result")
  }
  let result = pow(base, exponent)
  if result.isInfinite && !base.isInfinite && !exponent.isInfinite { throw .floatOverflow }
  if result == 0 && base != 0 && !base.isInfinite && !exponent.isInfinite { throw .floatUnderflow }
  return result
}
