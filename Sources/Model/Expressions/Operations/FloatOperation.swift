import Values

extension SQLError {
  package static let floatOverflow = SQLError(.numericValueOutOfRange, "value out of range: overflow")
  package static let floatUnderflow = SQLError(.numericValueOutOfRange, "value out of range: underflow")
  package static let inputOutOfRange = SQLError(.numericValueOutOfRange, "input is out of range")
}

/// What a binary operator on floating-point numbers computes.
package enum FloatOperation: String, Sendable {
  case add = "+"
  case subtract = "-"
  case multiply = "*"
  case divide = "/"

  /// - Throws: 22003 where finite operands give an infinity or a vanishing result, 22012 for a zero divisor.
  package func apply(_ a: Double, _ b: Double) throws(SQLError) -> Double { try result(a, b) }
  package func apply(_ a: Float, _ b: Float) throws(SQLError) -> Float { try result(a, b) }

  @inline(__always)
  private func result<T: BinaryFloatingPoint>(_ a: T, _ b: T) throws(SQLError) -> T {
    let result: T
    switch self {
    case .add: result = a + b
    case .subtract: result = a - b
    case .multiply:
      result = a * b
      if result == 0 && a != 0 && b != 0 { throw .floatUnderflow }
    case .divide:
      if b == 0 && !a.isNaN { throw .divisionByZero }
      result = a / b
      if result == 0 && a != 0 && !b.isInfinite { throw .floatUnderflow }
    }
    if result.isInfinite && !a.isInfinite && !b.isInfinite { throw .floatOverflow }
    return result
  }
}

extension Datum {
  package func float() throws(SQLError) -> Float {
    guard case .float4(let value) = self else { throw Datum.mismatch("real") }
    return value
  }
}
