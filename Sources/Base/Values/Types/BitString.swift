/// A value of `bit` or `bit varying`.
///
/// It is held so that its bytes are in its order. Each byte has seven bits, and then a 1 if more bytes of bits follow. The last one
/// is filled with zeros, and a byte with the number of its bits, 0 to 6, ends the value.
package struct BitString: Sendable {
  package var bits: [Bool]

  /// The most bits of a value.
  package static let countMax = 1 << 26

  package init(_ bits: [Bool]) { self.bits = bits }

  package init(held: [UInt8]) {
    bits = []
    for byte in held.dropLast() {
      let count = byte & 1 == 1 ? 7 : min(7, Int(held.last ?? 0))
      for place in 0..<count { bits.append(byte & (0x80 >> place) != 0) }
    }
  }

  package var held: [UInt8] {
    var bytes = [UInt8](repeating: 1, count: bits.count / 7) + [0, UInt8(bits.count % 7)]
    for (place, bit) in bits.enumerated() where bit { bytes[place / 7] |= 0x80 >> (place % 7) }
    return bytes
  }

  /// How many bits are set in both, and in just one; nil for different lengths.
  package static func counts(inHeld a: [UInt8], and b: [UInt8]) -> (shared: Int, differing: Int)? {
    guard a.count == b.count, a.last == b.last else { return nil }
    var (shared, differing) = (0, 0)
    for place in 0..<max(0, a.count - 1) {
      shared += ((a[place] & b[place]) >> 1).nonzeroBitCount
      differing += (a[place] ^ b[place]).nonzeroBitCount
    }
    return (shared, differing)
  }

  /// Binary digits, perhaps behind `b`; or hexadecimal ones behind `x`.
  static func parse(_ text: String) throws(SQLError) -> BitString {
    var digits = text.unicodeScalars[...]
    let isHex = digits.first == "x" || digits.first == "X"
    if isHex || digits.first == "b" || digits.first == "B" { digits.removeFirst() }
    var bits: [Bool] = []
    for digit in digits {
      guard let value = UInt8(exactly: digit.value)?.hexValue, isHex || value < 2 else {
        throw SQLError(
          .invalidTextRepresentation, "\"\(digit)\" is not a valid \(isHex ? "hexadecimal" : "binary") digit")
      }
      for place in (0..<(isHex ? 4 : 1)).reversed() { bits.append(value >> place & 1 == 1) }
    }
    return BitString(bits)
  }

  var text: [UInt8] { bits.map { UInt8(ascii: $0 ? "1" : "0") } }

  /// The number of bits in four bytes, then the bits.
  init?(binary bytes: [UInt8]) {
    let count = Int(UInt64(held: Array(bytes.prefix(4))))
    guard bytes.count == 4 + (count + 7) / 8 else { return nil }
    bits = (0..<count).map { bytes[4 + $0 / 8] & (0x80 >> ($0 % 8)) != 0 }
  }

  package var binary: [UInt8] {
    var bytes: [UInt8] = []
    bytes.appendBigEndian(UInt32(truncatingIfNeeded: bits.count))
    bytes += [UInt8](repeating: 0, count: (bits.count + 7) / 8)
    for (place, bit) in bits.enumerated() where bit { bytes[4 + place / 8] |= 0x80 >> (place % 8) }
    return bytes
  }

  /// An explicit cast cuts bits off on the right, and fills a `bit` with zeros there.
  /// - Throws: 22026 or 22001 where an assignment would have to.
  func fitted(to length: Int, as kind: TypeKind, explicitCast: Bool) throws(SQLError) -> BitString {
    if bits.count == length || kind == .varbit && bits.count < length { return self }
    guard explicitCast else {
      throw kind == .bit
        ? SQLError(SQLState(code: "22026"), "bit string length \(bits.count) does not match type bit(\(length))")
        : SQLError(.stringDataRightTruncation, "bit string too long for type bit varying(\(length))")
    }
    return BitString(bits.prefix(length) + [Bool](repeating: false, count: max(0, length - bits.count)))
  }

  /// Bit by bit.
  /// - Parameter name: of the operation, for the error.
  /// - Throws: 22026 for strings of different lengths.
  package func combined(with other: BitString, _ name: String, by operation: (Bool, Bool) -> Bool) throws(SQLError)
    -> BitString
  {
    guard bits.count == other.bits.count else {
      throw SQLError(SQLState(code: "22026"), "cannot \(name) bit strings of different sizes")
    }
    return BitString(zip(bits, other.bits).map(operation))
  }
}
