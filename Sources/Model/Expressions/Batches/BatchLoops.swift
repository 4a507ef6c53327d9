import Batches
import Values

/// The operations of two operands that run as a loop over columns. Each gives nil where its operands are not held as it
/// wants them, or where a result is not plain: the evaluation by rows then finds the result or the error.
enum BatchLoops {
  typealias Loop = @Sendable (Column, Column) -> Column?

  static func loop(for function: BuiltinFunction) -> Loop? {
    switch function.implementation {
    case .comparison(let operation, .integer), .comparison(let operation, .instant):
      return { left, right in
        guard case .integers(let a, let aNulls) = left, case .integers(let b, let bNulls) = right else { return nil }
        return .integers(compare(a, b, operation), aNulls.union(bNulls))
      }
    case .comparison(let operation, .numeric):
      return { left, right in
        aligned(left, right).map { .integers(compare($0.a, $0.b, operation), $0.nulls) }
      }
    case .comparison(let operation, .float):
      return { left, right in
        guard case .doubles(let a, let aNulls) = left, case .doubles(let b, let bNulls) = right else { return nil }
        return .integers(a.combined(with: b) { operation.holds(orderFloats($0, $1)) ? 1 : 0 }, aNulls.union(bNulls))
      }
    case .comparison(let operation, .text): return texts(operation, ignoringPadding: false)
    case .comparison(let operation, .paddedText): return texts(operation, ignoringPadding: true)
    case .integer(.add, let width): return integers(width) { $0.addingReportingOverflow($1) }
    case .integer(.subtract, let width): return integers(width) { $0.subtractingReportingOverflow($1) }
    case .integer(.multiply, let width): return integers(width) { $0.multipliedReportingOverflow(by: $1) }
    case .integer(.divide, let width): return integers(width) { $0.dividedReportingOverflow(by: $1) }
    case .integer(.remainder, let width): return integers(width) { $0.remainderReportingOverflow(dividingBy: $1) }
    default: return arithmetic(function.id)
    }
  }

  /// The cast of an integer to `numeric` or to `double precision`.
  static func cast(from: TypeKind, to: SQLType) -> (@Sendable (Column) -> Column?)? {
    guard [.int2, .int4, .int8].contains(from), to.modifier == .none, to.kind == .numeric || to.kind == .float8 else {
      return nil
    }
    return { column in
      guard case .integers(let values, let nulls) = column else { return nil }
      if to.kind == .float8 { return .doubles(values.mapped { Double($0) }, nulls) }
      return values.contains(.min) ? nil : .decimals(values, scale: 0, nulls)
    }
  }

  /// That of `numeric` and of `double precision`, by PostgreSQL's ids.
  private static func arithmetic(_ id: FunctionID) -> Loop? {
    switch id.rawValue {
    case 1724: sum { $0.addingReportingOverflow($1) }
    case 1725: sum { $0.subtractingReportingOverflow($1) }
    case 1726:
      { left, right in
        guard case .decimals(let a, let aScale, let aNulls) = left,
          case .decimals(let b, let bScale, let bNulls) = right, aScale + bScale <= Numeric.smallScaleMax,
          let values = combine(a, b, { $0.multipliedReportingOverflow(by: $1) })
        else { return nil }
        return .decimals(values, scale: aScale + bScale, aNulls.union(bNulls))
      }
    // A product or a quotient that has become 0 is an underflow.
    case 216: doubles { a, b in (a * b, a * b != 0 || a == 0 || b == 0) }
    case 217: doubles { a, b in (a / b, a / b != 0 || a == 0) }
    case 218: doubles { a, b in (a + b, true) }
    case 219: doubles { a, b in (a - b, true) }
    default: nil
    }
  }

  private typealias Checked = @Sendable (Int64, Int64) -> (partialValue: Int64, overflow: Bool)

  @inline(__always)
  private static func integers(_ width: IntegerWidth, _ operation: @escaping Checked) -> Loop {
    let spare = Int64(64 - 8 * width.rawValue)
    return { left, right in
      guard case .integers(let a, let aNulls) = left, case .integers(let b, let bNulls) = right else { return nil }
      let nulls = aNulls.union(bNulls)
      // What stands at a NULL's place must not fail.
      let second = nulls.isEmpty ? b : [Int64](count: b.count) { nulls[$0] ? 1 : b[$0] }
      let values = combine(a, second) { a, b in
        let (value, overflow) = operation(a, b)
        return (value, overflow || (value &<< spare) &>> spare != value)
      }
      return values.map { .integers($0, nulls) }
    }
  }

  @inline(__always)
  private static func doubles(_ operation: @escaping @Sendable (Double, Double) -> (Double, isPlain: Bool)) -> Loop {
    { left, right in
      guard case .doubles(let a, let aNulls) = left, case .doubles(let b, let bNulls) = right else { return nil }
      var arePlain = true
      let values = a.combined(with: b) { a, b in
        let (value, isPlain) = operation(a, b)
        if !isPlain || !value.isFinite { arePlain = false }
        return value
      }
      return arePlain ? .doubles(values, aNulls.union(bNulls)) : nil
    }
  }

  @inline(__always)
  private static func sum(_ operation: @escaping Checked) -> Loop {
    { left, right in
      guard let both = aligned(left, right), let values = combine(both.a, both.b, operation) else { return nil }
      return .decimals(values, scale: both.scale, both.nulls)
    }
  }

  /// Two columns of decimals at the greater of their scales; nil where a value does not fit.
  private static func aligned(_ left: Column, _ right: Column) -> (a: [Int64], b: [Int64], scale: Int, nulls: Nulls)? {
    guard case .decimals(let a, let aScale, let aNulls) = left, case .decimals(let b, let bScale, let bNulls) = right
    else { return nil }
    let scale = max(aScale, bScale)
    guard let a = scaledUp(a, by: scale - aScale), let b = scaledUp(b, by: scale - bScale) else { return nil }
    return (a, b, scale, aNulls.union(bNulls))
  }

  private static func scaledUp(_ values: [Int64], by digits: Int) -> [Int64]? {
    if digits == 0 { return values }
    let factor = powersOfTen[digits]
    return combine(values, values) { value, _ in value.multipliedReportingOverflow(by: factor) }
  }

  /// Nil where a result does not fit; `Int64.min` counts as one that does not, as `Numeric` does not hold it so.
  @inline(__always)
  private static func combine(
    _ a: [Int64], _ b: [Int64], _ operation: (Int64, Int64) -> (partialValue: Int64, overflow: Bool)
  ) -> [Int64]? {
    var fits = true
    let result = a.combined(with: b) { a, b in
      let (value, overflow) = operation(a, b)
      if overflow || value == .min { fits = false }
      return value
    }
    return fits ? result : nil
  }

  private static func texts(_ operation: ComparisonOperation, ignoringPadding: Bool) -> Loop {
    { left, right in
      guard case .texts(let a, let aNulls) = left, case .texts(let b, let bNulls) = right else { return nil }
      let truths = [Int64](count: a.count) { row in
        let order = a.withUTF8(of: row) { own in
          b.withUTF8(of: row) { other in
            ignoringPadding
              ? own.withoutTrailingBlanks.compared(to: other.withoutTrailingBlanks) : own.compared(to: other)
          }
        }
        return operation.holds(order) ? 1 : 0
      }
      return .integers(truths, aNulls.union(bNulls))
    }
  }

  private static func compare(_ a: [Int64], _ b: [Int64], _ operation: ComparisonOperation) -> [Int64] {
    switch operation {
    case .equal: a.combined(with: b) { $0 == $1 ? 1 : 0 }
    case .notEqual: a.combined(with: b) { $0 != $1 ? 1 : 0 }
    case .less: a.combined(with: b) { $0 < $1 ? 1 : 0 }
    case .lessOrEqual: a.combined(with: b) { $0 <= $1 ? 1 : 0 }
    case .greater: a.combined(with: b) { $0 > $1 ? 1 : 0 }
    case .greaterOrEqual: a.combined(with: b) { $0 >= $1 ? 1 : 0 }
    }
  }
}
