/// Σx² of decimals, exact: it may have twice as many digits as a `numeric`, before the point and behind it.
package struct SumOfSquares: Sendable {
  var total = Numeric.zero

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
    sum.total = a.total.addingBeyondLimits(b.total)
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

extension Numeric {
  /// For the sums that a variance is made of, which may be larger than any value.
  package func addingBeyondLimits(_ other: Numeric) -> Numeric {
    guard smallForm == nil || other.smallForm == nil, let x = decimal, let y = other.decimal else {
      return self + other
    }
    return Numeric(uncheckedDigits: x + y)
  }
}
