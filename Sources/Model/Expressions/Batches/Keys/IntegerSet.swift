import Batches
import Values

/// A set of integers as a bit for each value from the least to the greatest. The keys of one side of a join travel in this form to the
/// tablets of the other: the least value in 8 bytes, little-endian, then the bits, low bit first.
package struct IntegerSet: Sendable {
  private let bytes: [UInt8]
  private let least: Int64

  private static let headerCount = 8
  private static let bitsMax: UInt64 = 1 << 25
  /// Beyond that a list of the values is much shorter.
  private static let bitsForEachValueMax: UInt64 = 1 << 11

  /// Whether it can hold the values of a type.
  package static func takes(_ type: TypeKind) -> Bool { [.int2, .int4, .int8].contains(type) }

  /// Nil where the values lie too far apart.
  package init?(_ parts: [[Int64]]) {
    let all = parts.compactMap(\.bounds)
    guard let least = all.map(\.lowerBound).min(), let greatest = all.map(\.upperBound).max() else { return nil }
    let distance = UInt64(bitPattern: greatest &- least)
    guard distance < min(Self.bitsMax, Self.bitsForEachValueMax * UInt64(parts.reduce(0) { $0 + $1.count })) else {
      return nil
    }
    var bytes = withUnsafeBytes(of: least.littleEndian) { Array($0) } + repeatElement(0, count: Int(distance / 8) + 1)
    for values in parts {
      for value in values { bytes[Self.headerCount + Int(value - least) >> 3] |= 1 &<< UInt8((value - least) & 7) }
    }
    (self.bytes, self.least) = (bytes, least)
  }

  /// Nil for what is no set.
  package init?(_ value: Datum) {
    guard case .bytes(let bytes) = value, bytes.count > Self.headerCount else { return nil }
    self.bytes = bytes
    least = Int64(littleEndian: bytes.withUnsafeBytes { $0.loadUnaligned(as: Int64.self) })
  }

  package var count: Int { bytes.dropFirst(Self.headerCount).reduce(0) { $0 + $1.nonzeroBitCount } }

  /// All of its values lie within these.
  var bounds: ClosedRange<Int128> { Int128(least)...Int128(least) + Int128(bitCount) - 1 }

  private var bitCount: UInt64 { 8 * UInt64(bytes.count - Self.headerCount) }

  /// The condition that an expression has one of its values.
  package func test(_ operand: Expression) -> Expression {
    .call(.inIntegerSet, [operand, .constant(.bytes(bytes), .bytea)], .boolean)
  }

  /// 1 for each value that it has, and 0 for the others.
  package func members(_ values: [Int64]) -> [Int64] {
    let (least, bitCount) = (least, bitCount)
    return bytes.withUnsafeBufferPointer { bytes in
      values.mapped { value in
        let bit = UInt64(bitPattern: value &- least)
        guard bit < bitCount else { return 0 }
        return Int64(bytes[Self.headerCount &+ Int(truncatingIfNeeded: bit >> 3)] &>> UInt8(bit & 7) & 1)
      }
    }
  }
}

extension FunctionID {
  /// Whether an integer is in an `IntegerSet`.
  package static let inIntegerSet = FunctionID(9042)
}
