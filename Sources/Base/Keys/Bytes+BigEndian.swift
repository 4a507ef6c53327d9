extension [UInt8] {
  /// Appends the bytes of a number, the most significant one first.
  @inlinable @inline(__always)
  package mutating func append<Number: FixedWidthInteger & UnsignedInteger>(bigEndian number: Number) {
    Swift.withUnsafeBytes(of: number.bigEndian) { append(contentsOf: $0) }
  }
}
