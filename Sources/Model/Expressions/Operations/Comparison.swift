import Glibc
import Values

/// One of the six comparisons, under its operator's name.
package enum ComparisonOperation: String, Sendable, CaseIterable {
  case equal = "="
  case notEqual = "<>"
  case less = "<"
  case lessOrEqual = "<="
  case greater = ">"
  case greaterOrEqual = ">="

  /// Whether it holds for operands that compare so (negative, 0, positive).
  @inline(__always)
  package func holds(_ order: Int) -> Bool {
    switch self {
    case .equal: order == 0
    case .notEqual: order != 0
    case .less: order < 0
    case .lessOrEqual: order <= 0
    case .greater: order > 0
    case .greaterOrEqual: order >= 0
    }
  }

  package var negated: ComparisonOperation {
    switch self {
    case .equal: .notEqual
    case .notEqual: .equal
    case .less: .greaterOrEqual
    case .lessOrEqual: .greater
    case .greater: .lessOrEqual
    case .greaterOrEqual: .less
    }
  }

  /// The same over swapped operands.
  var commuted: ComparisonOperation {
    switch self {
    case .equal, .notEqual: self
    case .less: .greater
    case .lessOrEqual: .greaterOrEqual
    case .greater: .less
    case .greaterOrEqual: .lessOrEqual
    }
  }
}

/// How two values of the operator's types are put in order.
package enum Comparator: Equatable, Sendable {
  case boolean
  /// Integers of any widths, and oids.
  case integer
  case float
  case numeric
  /// By bytes, as in the collation "C".
  case text
  /// `character(n)`: trailing blanks do not count.
  case paddedText
  /// `citext`, where the case of letters does not count, and vectors, where the sign of a zero does not.
  case equating(TypeKind)
  case bytes
  /// Two values of one date or time type.
  case instant
  case dateAndTimestamp
  /// A timestamp with time zone against one without, or a date: taken in the session's zone.
  case zoned
  /// Two values of one type, by the type's own order.
  case other

  /// Negative, 0 or positive. Neither operand is NULL.
  func compare(_ a: Datum, _ b: Datum, _ context: EvaluationContext) throws(SQLError) -> Int {
    switch self {
    case .boolean:
      let (x, y) = (try a.boolean(), try b.boolean())
      return x == y ? 0 : x ? 1 : -1
    case .integer: return order(try a.integer(), try b.integer())
    case .float: return orderFloats(try a.double(), try b.double())
    case .numeric: return Numeric.compare(try a.numeric(), try b.numeric())
    case .text: return compareBytes(try a.string(), try b.string())
    case .paddedText: return compareBytes(try a.string().withoutTrailingBlanks, try b.string().withoutTrailingBlanks)
    case .equating(let kind): return Datum.compare(a, b, as: SQLType(kind))
    case .bytes: return compareBytes(try a.byteArray(), try b.byteArray())
    case .instant: return order(try a.instant(), try b.instant())
    case .dateAndTimestamp: return order(try a.localTimestamp(), try b.localTimestamp())
    case .zoned: return order(try a.zonedTimestamp(context), try b.zonedTimestamp(context))
    case .other:
      return Datum.compare(a, b)
    }
  }
}

/// NaN is equal to itself and greater than all else.
func orderFloats(_ a: Double, _ b: Double) -> Int {
  if a < b { return -1 }
  if a > b { return 1 }
  if a == b { return 0 }
  return a.isNaN ? (b.isNaN ? 0 : 1) : -1
}

@inline(__always)
func order<T: Comparable>(_ a: T, _ b: T) -> Int { a < b ? -1 : a == b ? 0 : 1 }

/// Strings by their UTF-8 bytes. (`==` on `String` is canonical equivalence: a different relation.)
package func compareBytes(_ a: String, _ b: String) -> Int {
  if let order = a.utf8.withContiguousStorageIfAvailable({ a in
    b.utf8.withContiguousStorageIfAvailable { b in compareBuffers(a, b) }
  }), let order {
    return order
  }
  return compareBytes(Array(a.utf8), Array(b.utf8))
}

package func compareBytes(_ a: [UInt8], _ b: [UInt8]) -> Int {
  a.withUnsafeBufferPointer { a in b.withUnsafeBufferPointer { b in compareBuffers(a, b) } }
}

private func compareBuffers(_ a: UnsafeBufferPointer<UInt8>, _ b: UnsafeBufferPointer<UInt8>) -> Int {
  let common = min(a.count, b.count)
  if common > 0, let aStart = a.baseAddress, let bStart = b.baseAddress {
    let order = memcmp(aStart, bStart, common)
    if order != 0 { return Int(order) }
  }
  return a.count - b.count
}

package func equalBytes(_ a: String, _ b: String) -> Bool { a.utf8.count == b.utf8.count && compareBytes(a, b) == 0 }

extension Datum {
  /// A date or time value as the count that it is held in.
  package func instant() throws(SQLError) -> Int64 {
    switch self {
    case .date(let days): return Int64(days)
    case .time(let value), .timestamp(let value), .timestampTZ(let value): return value
    default: throw Datum.mismatch("timestamp")
    }
  }

  /// A date or timestamp as a timestamp; a date beyond a timestamp's range lies between that range and infinity.
  func localTimestamp() throws(SQLError) -> Int64 {
    switch self {
    case .timestamp(let value): return value
    case .date(let days): return (try? DateTime.timestamp(fromDate: days)) ?? (days < 0 ? .min + 1 : .max - 1)
    default: throw Datum.mismatch("timestamp")
    }
  }

  func zonedTimestamp(_ context: EvaluationContext) throws(SQLError) -> Int64 {
    if case .timestampTZ(let value) = self { return value }
    let local = try localTimestamp()
    return (try? DateTime.instant(fromLocal: local, zone: context.settings.timeZone))
      ?? (local < 0 ? .min + 1 : .max - 1)
  }
}

extension Comparator {
  /// How values of two types compare; nil where there is no such order.
  init?(_ left: TypeKind, _ right: TypeKind) {
    if left == .anyEnum, right == .anyEnum {
      self = .integer
      return
    }
    if left == right, left == .anyRange || left == .anyMultirange {
      self = .other
      return
    }
    switch (left.representation, right.representation) {
    case (.boolean, .boolean): self = .boolean
    case (.int2, .int2), (.int2, .int4), (.int2, .int8), (.int4, .int2), (.int4, .int4), (.int4, .int8), (.int8, .int2),
      (.int8, .int4), (.int8, .int8), (.oid, .oid), (.oid, .int4):
      self = .integer
    case (.float4, .float4), (.float4, .float8), (.float8, .float4), (.float8, .float8): self = .float
    case (.numeric, .numeric): self = .numeric
    case (.text, .text): self = left == .char ? .paddedText : left == .citext ? .equating(.citext) : .text
    case (.bytes, .bytes): self = left.equatesOtherBytes ? .equating(left) : .bytes
    case (.date, .date), (.time, .time), (.timestamp, .timestamp), (.timestampTZ, .timestampTZ): self = .instant
    case (.date, .timestamp), (.timestamp, .date): self = .dateAndTimestamp
    case (.date, .timestampTZ), (.timestamp, .timestampTZ), (.timestampTZ, .date), (.timestampTZ, .timestamp):
      self = .zoned
    case (.interval, .interval), (.uuid, .uuid), (.jsonb, .jsonb), (.array, .array), (.record, .record): self = .other
    default: return nil
    }
  }
}

extension FunctionLibrary {
  /// The functions behind `= <> < <= > >=`, for all types that have them.
  mutating func defineComparisons(_ operators: [BuiltinOperator]) {
    for definition in operators {
      guard let operation = ComparisonOperation(rawValue: definition.name), let left = definition.left,
        definition.result == .boolean, left != .point, left != .box, let comparator = Comparator(left, definition.right)
      else { continue }
      define(definition.function, .comparison(operation, comparator))
    }
  }
}
