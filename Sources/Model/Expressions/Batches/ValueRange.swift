import Batches
import Values

/// A condition that holds where a number, a date or a time lies within constant bounds, or outside of them.
package struct ValueRange: Sendable {
  package let operand: Expression
  /// In units of 10^-18, so that they suit columns of all scales. Both belong to the range.
  private let lower: Int128
  private let upper: Int128
  private let isNegated: Bool
  /// Whether the condition holds for every value in the range, and not only for some.
  let isExact: Bool

  private static let unit = Int128(powersOfTen[Numeric.smallScaleMax])
  /// No value of a column comes near it.
  private static let far = Int128.max / 2

  /// Nil for any other condition.
  package init?(_ condition: Expression) {
    switch condition {
    case .call(.inIntegerSet, let arguments, _) where arguments.count == 2:
      guard case .constant(let value, _) = arguments[1], let bounds = IntegerSet(value)?.bounds else { return nil }
      self.init(arguments[0], bounds.lowerBound * Self.unit, bounds.upperBound * Self.unit, isExact: false)
    case .call(let id, let arguments, _) where arguments.count == 2:
      guard case .comparison(let operation, let comparator)? = FunctionCatalog.function(id)?.implementation else {
        return nil
      }
      let isTurned = arguments[0].isConstant
      guard case .constant(let value, _) = arguments[isTurned ? 0 : 1], let bound = Self.bound(value, comparator)
      else { return nil }
      self.init(arguments[isTurned ? 1 : 0], isTurned ? operation.commuted : operation, bound)
    default: return nil
    }
  }

  private init(_ operand: Expression, _ operation: ComparisonOperation, _ bound: Int128) {
    switch operation {
    case .equal, .notEqual: self.init(operand, bound, bound, isNegated: operation == .notEqual)
    case .less: self.init(operand, -Self.far, bound - 1)
    case .lessOrEqual: self.init(operand, -Self.far, bound)
    case .greater: self.init(operand, bound + 1, Self.far)
    case .greaterOrEqual: self.init(operand, bound, Self.far)
    }
  }

  private init(_ operand: Expression, _ lower: Int128, _ upper: Int128, isNegated: Bool = false, isExact: Bool = true) {
    (self.operand, self.lower, self.upper, self.isNegated, self.isExact) = (operand, lower, upper, isNegated, isExact)
  }

  /// A constant in the units of the other operand.
  private static func bound(_ value: Datum, _ comparator: Comparator) -> Int128? {
    let day: Int128 = 86_400_000_000
    switch (comparator, value) {
    case (.integer, _), (.instant, _), (.boolean, _): return value.asInteger.map { Int128($0) * unit }
    case (.numeric, .numeric(let number)):
      return number.smallForm.map { Int128($0) * Int128(powersOfTen[Numeric.smallScaleMax - $1]) }
    // A microsecond is many units of a day, so the rounding brings no time to a midnight.
    case (.dateAndTimestamp, .timestamp(let time)) where time != .min && time != .max: return Int128(time) * unit / day
    case (.dateAndTimestamp, .date): return (try? value.localTimestamp()).map { Int128($0) * unit }
    default: return nil
    }
  }

  /// The values of a column that lie in the range; nil where none can.
  private func bounds(scale: Int) -> ClosedRange<Int64>? {
    let step = Int128(powersOfTen[Numeric.smallScaleMax - scale])
    let least = max(Int128(Int64.min), lower / step + (lower % step > 0 ? 1 : 0))
    let greatest = min(Int128(Int64.max), upper / step - (upper % step < 0 ? 1 : 0))
    return least <= greatest ? Int64(least)...Int64(greatest) : nil
  }

  /// Whether the condition can hold for a value of a column that lies within some bounds.
  package func mayHold(within values: ClosedRange<Int64>, scale: Int) -> Bool {
    guard let own = bounds(scale: scale) else { return isNegated }
    return isNegated ? own.clamped(to: values) != values || !own.overlaps(values) : own.overlaps(values)
  }

  /// The truth for each value of the operand; nil where these are not held as integers.
  func test(_ column: Column) -> Column? {
    switch column {
    case .integers(let values, let nulls): .integers(test(values, scale: 0), nulls)
    case .decimals(let values, let scale, let nulls): .integers(test(values, scale: scale), nulls)
    default: nil
    }
  }

  private func test(_ values: [Int64], scale: Int) -> [Int64] {
    let outside: Int64 = isNegated ? 1 : 0
    guard let bounds = bounds(scale: scale) else { return [Int64](repeating: outside, count: values.count) }
    let (least, distance) = (bounds.lowerBound, UInt64(bitPattern: bounds.upperBound &- bounds.lowerBound))
    return values.mapped { (UInt64(bitPattern: $0 &- least) <= distance ? 1 : 0) ^ outside }
  }
}
