extension [UInt8] {
  /// Appends the bytes of a number, the most significant one first.
  @inlinable @inline(__always)
  package mutating func append<Number: FixedWidthInteger & UnsignedInteger & BitwiseCopyable>(bigEndian number: Number)
  {
    append(addingCapacity: MemoryLayout<Number>.size) { room in
      room.withUnsafeMutableBufferPointer { bytes, count in
        UnsafeMutableRawBufferPointer(bytes).storeBytes(of: number.bigEndian, as: Number.self)
        count = MemoryLayout<Number>.size
      }
    }
  }
}
