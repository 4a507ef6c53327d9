package import Coding

/// Σx² of decimals, exact: it may have twice as many digits as a `numeric`, before the point and behind it.
package struct SumOfSquares: Sendable {
  fileprivate var total = Numeric.zero

  package init() {}

  package init(of value: Numeric) {
    // Below 19 digits a square stays far within the limits.
    if value.smallForm == nil, let digits = value.decimal {
      total = Numeric(uncheckedDigits: digits * digits)
    } else {
      total = value * value
    }
  }

  package static func + (a: Self, b: Self) -> Self {
    var sum = Self()
    if a.total.smallForm == nil || b.total.smallForm == nil, let x = a.total.decimal, let y = b.total.decimal {
      sum.total = Numeric(uncheckedDigits: x + y)
    } else {
      sum.total = a.total + b.total
    }
    return sum
  }

  /// `(N·Σx² − (Σx)²) / (N·(N−1))`, or over `N²` for a population.
  /// - Throws: 22003 where the result is beyond the limits.
  package func variance(count: Int64, sum: Numeric, isSample: Bool) throws(SQLError) -> Numeric {
    guard let squares = total.decimal, let sum = sum.decimal else { return .nan }
    let numerator = DecimalDigits(count) * squares - sum * sum
    if numerator.isZero || numerator.isNegative { return .zero }
    return try Numeric(uncheckedDigits: numerator).divided(by: Numeric(count) * Numeric(isSample ? count &- 1 : count))
  }
}

extension ByteWriter {
  package mutating func write(_ squares: SumOfSquares) { write(squares.total) }
}

extension ByteReader {
  package mutating func readSumOfSquares() throws(CodingError) -> SumOfSquares {
    var squares = SumOfSquares()
    // The sum of very many squares has a few digits more than each.
    squares.total = try readNumeric(limitFactor: 3)
    return squares
  }
}
