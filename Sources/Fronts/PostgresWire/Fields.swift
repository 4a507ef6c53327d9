import NIOCore

/// Room for several fields of a message. Each write to a `ByteBuffer` checks its storage anew.
struct Fields {
  fileprivate let room: UnsafeMutableRawBufferPointer
  fileprivate var count = 0

  var bytesLeft: Int { room.count - count }

  /// In network order.
  @inline(__always)
  mutating func add<Value: FixedWidthInteger & BitwiseCopyable>(_ value: Value) {
    take(MemoryLayout<Value>.size).storeBytes(of: value.bigEndian, as: Value.self)
  }

  @inline(__always)
  mutating func add(_ bytes: UnsafeRawBufferPointer) { take(bytes.count).copyMemory(from: bytes) }

  /// A value of a row: its length, and the number in network order.
  @inline(__always)
  mutating func addValue<Value: FixedWidthInteger & BitwiseCopyable>(_ value: Value) {
    add(Int32(MemoryLayout<Value>.size))
    add(value)
  }

  mutating func addValue(bytes: UnsafeRawBufferPointer) {
    add(Int32(truncatingIfNeeded: bytes.count))
    add(bytes)
  }

  /// The same for a number in decimal digits. It takes at most 24 bytes.
  mutating func addValue(decimal value: Int64) {
    var rest = value.magnitude
    var digitCount = 1
    var limit: UInt64 = 10
    while digitCount < 19, rest >= limit {
      digitCount += 1
      limit &*= 10
    }
    add(Int32(value < 0 ? digitCount + 1 : digitCount))
    if value < 0 { add(UInt8(ascii: "-")) }
    let digits = take(digitCount)
    for place in digits.indices.reversed() {
      digits[place] = UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: rest % 10)
      rest /= 10
    }
  }

  /// The same for what `write` appends, unless it returns false.
  @inline(__always)
  mutating func addValue(_ write: (inout OutputSpan<UInt8>) -> Bool) -> Bool {
    let rest = UnsafeMutableRawBufferPointer(rebasing: room[(count + 4)...]).assumingMemoryBound(to: UInt8.self)
    var bytes = OutputSpan(buffer: rest, initializedCount: 0)
    let isWritten = write(&bytes)
    let length = bytes.finalize(for: rest)
    guard isWritten else { return false }
    add(Int32(truncatingIfNeeded: length))
    count += length
    return true
  }

  @inline(__always)
  private mutating func take(_ byteCount: Int) -> UnsafeMutableRawBufferPointer {
    precondition(byteCount <= bytesLeft, "a message has more fields than room")
    defer { count += byteCount }
    return UnsafeMutableRawBufferPointer(start: room.baseAddress?.advanced(by: count), count: byteCount)
  }
}

extension ByteBuffer {
  /// - Parameter byteCount: the least room that `body` gets.
  @inline(__always)
  mutating func writeFields(byteCount: Int, _ body: (inout Fields) -> Void) {
    if writableBytes < byteCount { reserveCapacity(minimumWritableBytes: byteCount) }
    let start = writerIndex
    let count = withVeryUnsafeMutableBytes { storage in
      var fields = Fields(room: UnsafeMutableRawBufferPointer(rebasing: storage[start...]))
      body(&fields)
      return fields.count
    }
    moveWriterIndex(forwardBy: count)
  }
}
