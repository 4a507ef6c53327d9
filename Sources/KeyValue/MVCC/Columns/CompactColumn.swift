import Batches
import Values

/// A column as the cache keeps it. Integers are their distances from the least one, in as few bytes as the greatest needs. Short texts that
/// repeat are codes of a dictionary. Vectors and other byte strings lie end to end.
struct CompactColumn: Sendable {
  private enum Form {
    /// The scale is that of decimals.
    case integers(NarrowIntegers, scale: Int?, Nulls)
    case dictionary(Texts, codes: NarrowIntegers, Nulls)
    case plain(Column)
  }

  private let form: Form
  let byteCount: Int

  init(_ column: Column, of type: TypeKind) {
    switch column {
    case .integers(let values, let nulls): form = .integers(NarrowIntegers(values, nulls), scale: nil, nulls)
    case .decimals(let values, let scale, let nulls):
      form = .integers(NarrowIntegers(values, nulls), scale: scale, nulls)
    case .texts(let texts, let nulls):
      // A copy has no spare capacity.
      form = Self.dictionary(of: texts, nulls) ?? .plain(.texts(texts.taking([Int32](rows: 0..<texts.count)), nulls))
    case .values(let values) where type == .bytea || type.isDenseVector:
      form = .plain(.bytes(ByteStrings(values), column.nulls))
    case .doubles, .bytes, .values: form = .plain(column)
    }
    let valueBytes =
      switch form {
      case .integers(let values, _, _): values.byteCount
      case .dictionary(let entries, let codes, _): entries.byteCount + 8 * entries.count + codes.byteCount
      case .plain(.values(let values)): values.reduce(0) { $0 + MemoryLayout<Datum>.stride + $1.heapSizeEstimate }
      case .plain(let column): column.sizeEstimate
      }
    byteCount = 128 + valueBytes + column.count / 8
  }

  private static func dictionary(of texts: Texts, _ nulls: Nulls) -> Form? {
    guard texts.areShort, let found = RepeatedTexts(texts) else { return nil }
    return .dictionary(texts.taking(found.firstRows), codes: NarrowIntegers(found.codes, Nulls()), nulls)
  }

  /// - Parameter rows: ascending.
  func taking(_ rows: [Int32]) -> Column {
    switch form {
    case .integers(let narrow, let scale, let nulls):
      let (values, missing) = (narrow.taking(rows, as: Int64.self), nulls.isEmpty ? nulls : nulls.taking(rows))
      return scale.map { .decimals(values, scale: $0, missing) } ?? .integers(values, missing)
    case .dictionary(let entries, let codes, let nulls):
      return .texts(entries.taking(codes.taking(rows, as: Int32.self)), nulls.isEmpty ? nulls : nulls.taking(rows))
    case .plain(let column): return rows.count == column.count ? column : column.taking(rows)
    }
  }

  /// False where it is a column of numbers that has only NULLs, or whose bounds `admits` rejects.
  func mayHaveValue(where admits: (_ bounds: ClosedRange<Int64>, _ scale: Int) -> Bool) -> Bool {
    guard case .integers(let values, let scale, _) = form else { return true }
    return values.bounds.map { admits($0, scale ?? 0) } ?? false
  }
}

private struct NarrowIntegers: Sendable {
  private enum Distances {
    case none
    case one([UInt8])
    case two([UInt16])
    case four([UInt32])
    case eight([UInt64])
  }

  /// Nil where all are NULL.
  let bounds: ClosedRange<Int64>?
  private let distances: Distances

  init(_ values: [Int64], _ nulls: Nulls) {
    bounds = (nulls.isEmpty ? values : values.taking(nulls.otherRows(of: values.count))).bounds
    let least = bounds?.lowerBound ?? 0
    let all = [UInt64](count: values.count) { nulls[$0] ? 0 : UInt64(bitPattern: values[$0] &- least) }
    distances =
      switch UInt64(bitPattern: (bounds?.upperBound ?? 0) &- least) {
      case 0: .none
      case ..<(1 << 8): .one(all.mapped { UInt8($0) })
      case ..<(1 << 16): .two(all.mapped { UInt16($0) })
      case ..<(1 << 32): .four(all.mapped { UInt32($0) })
      default: .eight(all)
      }
  }

  var byteCount: Int {
    switch distances {
    case .none: 0
    case .one(let all): all.count
    case .two(let all): all.count * 2
    case .four(let all): all.count * 4
    case .eight(let all): all.count * 8
    }
  }

  /// - Parameter rows: ascending.
  @inline(__always)
  func taking<Value: FixedWidthInteger>(_ rows: [Int32], as type: Value.Type) -> [Value] {
    let least = Value(truncatingIfNeeded: bounds?.lowerBound ?? 0)
    @inline(__always) func take<Distance: FixedWidthInteger>(_ all: [Distance]) -> [Value] {
      if rows.count == all.count { return all.mapped { least &+ Value(truncatingIfNeeded: $0) } }
      return rows.mapped { least &+ Value(truncatingIfNeeded: all[Int($0)]) }
    }
    switch distances {
    case .none: return [Value](repeating: least, count: rows.count)
    case .one(let all): return take(all)
    case .two(let all): return take(all)
    case .four(let all): return take(all)
    case .eight(let all): return take(all)
    }
  }
}
