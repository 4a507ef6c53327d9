import Coding
import Keys

// What the entries of `SortedRun` and `VersionRun` have in common. Bulk writes, backups and restores spend much of their time here.

extension [UInt8] {
  /// Replaces all but the first bytes. Neighbouring keys mostly have one length.
  @inline(__always) package mutating func replace(after kept: Int, with rest: UnsafeRawBufferPointer) {
    if kept + rest.count == count {
      withUnsafeMutableBytes { UnsafeMutableRawBufferPointer(rebasing: $0[kept...]).copyMemory(from: rest) }
    } else {
      removeLast(count - kept)
      append(contentsOf: rest)
    }
  }

  @inline(__always) func sharedCount(with key: UnsafeRawBufferPointer) -> Int {
    let limit = Swift.min(key.count, count)
    var shared = 0
    while shared < limit, key[shared] == self[shared] { shared += 1 }
    return shared
  }

  /// - Parameter rest: what follows the `shared` bytes of the key.
  @inline(__always) mutating func appendEntry(
    shared: Int, rest: UnsafeRawBufferPointer, time: HybridTime?, row: UnsafeRawBufferPointer
  ) {
    // Three counts of at most ten bytes, and the time.
    withUnsafeTemporaryAllocation(byteCount: 38 + rest.count, alignment: 1) { head in
      var end = 0
      func put(_ count: Int) {
        var left = count
        repeat {
          head[end] = UInt8(left & 0x7f) | (left < 0x80 ? 0 : 0x80)
          (left, end) = (left >> 7, end + 1)
        } while left > 0
      }
      put(shared)
      put(rest.count)
      put(row.count)
      if let time {
        head.storeBytes(of: time.rawValue.littleEndian, toByteOffset: end, as: UInt64.self)
        end += 8
      }
      UnsafeMutableRawBufferPointer(rebasing: head[end...]).copyMemory(from: rest)
      append(contentsOf: UnsafeRawBufferPointer(rebasing: head[..<(end + rest.count)]))
    }
    append(contentsOf: row)
  }
}

extension ByteReader {
  /// The caller checks it against what there is.
  @inline(__always) mutating func readEntryCount() throws(CodingError) -> Int {
    guard position < end, bytes[position] < 0x80 else { return Int(try readVarint32()) }
    defer { position += 1 }
    return Int(bytes[position])
  }

  /// `readNarrow` is generic, and not specialized for this module.
  mutating func readVarint32() throws(CodingError) -> UInt32 {
    guard let value = UInt32(exactly: try readVarint()) else { throw .malformed(what: "integer") }
    return value
  }

  @inline(__always) func withBytes<T>(_ range: Range<Int>, _ body: (UnsafeRawBufferPointer) -> T) -> T {
    bytes.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[range])) }
  }
}
