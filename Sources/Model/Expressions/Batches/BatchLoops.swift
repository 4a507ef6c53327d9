import Batches
import Values

/// The operations of two operands that run as a loop over columns. Each gives nil where its operands are not held as it
/// wants them.
enum BatchLoops {
  typealias Loop = @Sendable (Column, Column) throws(SQLError) -> Column?

  static func loop(for function: BuiltinFunction) -> Loop? {
    switch function.implementation {
    case .comparison(let operation, .integer), .comparison(let operation, .instant):
      return { left, right in
        guard case .integers(let a, let aNulls) = left, case .integers(let b, let bNulls) = right else { return nil }
        return .integers(compare(a, b, operation), aNulls.union(bNulls))
      }
    case .comparison(let operation, .numeric):
      return { left, right in
        guard case .decimals(let a, let aScale, let aNulls) = left,
          case .decimals(let b, let bScale, let bNulls) = right, let (a, b) = aligned(a, aScale, b, bScale)
        else { return nil }
        return .integers(compare(a, b, operation), aNulls.union(bNulls))
      }
    case .comparison(let operation, .text): return texts(operation, ignoringPadding: false)
    case .comparison(let operation, .paddedText): return texts(operation, ignoringPadding: true)
    case .integer(let operation, let width):
      guard operation == .add || operation == .subtract || operation == .multiply else { return nil }
      return { (left, right) throws(SQLError) -> Column? in
        guard case .integers(let a, let aNulls) = left, case .integers(let b, let bNulls) = right else { return nil }
        let nulls = aNulls.union(bNulls)
        var result: [Int64] = []
        result.reserveCapacity(a.count)
        for row in a.indices {
          // What stands at a NULL's place must not overflow.
          result.append(
            !nulls.isEmpty && nulls[row] ? 0 : try operation.apply(a[row], b[row], width: width))
        }
        return .integers(result, nulls)
      }
    default: return decimalLoop(for: function.id)
    }
  }

  /// `numeric` addition, subtraction and multiplication, by PostgreSQL's ids.
  private static func decimalLoop(for id: FunctionID) -> Loop? {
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
    default: nil
    }
  }

  private static func sum(
    _ operation: @escaping @Sendable (Int64, Int64) -> (partialValue: Int64, overflow: Bool)
  ) -> Loop {
    { left, right in
      guard case .decimals(let a, let aScale, let aNulls) = left,
        case .decimals(let b, let bScale, let bNulls) = right, let (a, b) = aligned(a, aScale, b, bScale),
        let values = combine(a, b, operation)
      else { return nil }
      return .decimals(values, scale: max(aScale, bScale), aNulls.union(bNulls))
    }
  }

  /// Both at the greater of their scales; nil where a value does not fit.
  private static func aligned(_ a: [Int64], _ aScale: Int, _ b: [Int64], _ bScale: Int) -> ([Int64], [Int64])? {
    if aScale < bScale { return scaledUp(a, by: bScale - aScale).map { ($0, b) } }
    if bScale < aScale { return scaledUp(b, by: aScale - bScale).map { (a, $0) } }
    return (a, b)
  }

  private static func scaledUp(_ values: [Int64], by digits: Int) -> [Int64]? {
    guard digits <= 18 else { return nil }
    let factor = powersOfTen[digits]
    return combine(values, [Int64](repeating: factor, count: values.count)) { $0.multipliedReportingOverflow(by: $1) }
  }

  /// Nil where a result does not fit; `Int64.min` counts as one that does not, as `Numeric` does not hold it so.
  @inline(__always)
  private static func combine(
    _ a: [Int64], _ b: [Int64], _ operation: (Int64, Int64) -> (partialValue: Int64, overflow: Bool)
  ) -> [Int64]? {
    var fits = true
    let result = [Int64](unsafeUninitializedCapacity: a.count) { target, count in
      for row in a.indices {
        let (value, overflow) = operation(a[row], b[row])
        if overflow || value == .min { fits = false }
        target.initializeElement(at: row, to: value)
      }
      count = a.count
    }
    return fits ? result : nil
  }

  private static func texts(_ operation: ComparisonOperation, ignoringPadding: Bool) -> Loop {
    { left, right in
      guard case .texts(let a, let aNulls) = left, case .texts(let b, let bNulls) = right else { return nil }
      var result: [Int64] = []
      result.reserveCapacity(a.count)
      a.forEach { row, own in
        b.withUTF8(of: row) { other in
          let order =
            ignoringPadding
            ? own.withoutTrailingBlanks.compared(to: other.withoutTrailingBlanks) : own.compared(to: other)
          result.append(operation.holds(order) ? 1 : 0)
        }
      }
      return .integers(result, aNulls.union(bNulls))
    }
  }

  private static func compare(_ a: [Int64], _ b: [Int64], _ operation: ComparisonOperation) -> [Int64] {
    switch operation {
    case .equal: test(a, b) { $0 == $1 }
    case .notEqual: test(a, b) { $0 != $1 }
    case .less: test(a, b) { $0 < $1 }
    case .lessOrEqual: test(a, b) { $0 <= $1 }
    case .greater: test(a, b) { $0 > $1 }
    case .greaterOrEqual: test(a, b) { $0 >= $1 }
    }
  }

  @inline(__always)
  private static func test(_ a: [Int64], _ b: [Int64], _ holds: (Int64, Int64) -> Bool) -> [Int64] {
    [Int64](unsafeUninitializedCapacity: a.count) { target, count in
      a.withUnsafeBufferPointer { a in
        b.withUnsafeBufferPointer { b in
          for row in a.indices { target.initializeElement(at: row, to: holds(a[row], b[row]) ? 1 : 0) }
        }
      }
      count = a.count
    }
  }
}
