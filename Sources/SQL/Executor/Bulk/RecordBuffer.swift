import Glibc

/// A key, a packed row and the row's number in the input, as they lie in a `RecordBuffer`: three counts of 4 bytes, then the bytes.
/// It is valid as long as its buffer.
struct Record {
  static let headerByteCount = 12
  let start: UnsafeRawPointer

  private func field(_ number: Int) -> Int { Int(start.loadUnaligned(fromByteOffset: number * 4, as: UInt32.self)) }

  var key: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: start + Self.headerByteCount, count: field(0)) }
  var row: UnsafeRawBufferPointer {
    UnsafeRawBufferPointer(start: start + Self.headerByteCount + field(0), count: field(1))
  }
  var ordinal: Int { field(2) }
  var byteCount: Int { Self.headerByteCount + field(0) + field(1) }

  /// Eight bytes of the key as a number, with zeros behind the key's end.
  func word(at offset: Int) -> UInt64 {
    let key = key
    if offset + 8 <= key.count { return key.loadUnaligned(fromByteOffset: offset, as: UInt64.self).bigEndian }
    return (offset..<offset + 8).reduce(0) { $0 << 8 | ($1 < key.count ? UInt64(key[$1]) : 0) }
  }

  /// By key; equal keys by their place in the input.
  func isBefore(_ other: Record) -> Bool {
    let order = memcmp(start + Self.headerByteCount, other.start + Self.headerByteCount, min(field(0), other.field(0)))
    return order == 0 ? (field(0), ordinal) < (other.field(0), other.ordinal) : order < 0
  }
}

/// Records end to end, in memory that does not move.
final class RecordBuffer {
  private let memory: UnsafeMutableRawPointer
  let capacity: Int
  private(set) var byteCount = 0

  init(capacity: Int) {
    memory = .allocate(byteCount: capacity, alignment: 8)
    self.capacity = capacity
  }

  /// - Parameter bytes: those of another buffer.
  convenience init(_ bytes: [UInt8]) {
    self.init(capacity: bytes.count)
    bytes.withUnsafeBytes { append($0) }
  }

  deinit { memory.deallocate() }

  var bytes: [UInt8] { Array(UnsafeRawBufferPointer(start: memory, count: byteCount)) }
  var room: Int { capacity - byteCount }

  func record(at offset: Int) -> Record { Record(start: memory + offset) }

  func append(_ record: Record) { append(UnsafeRawBufferPointer(start: record.start, count: record.byteCount)) }

  func append(key: ArraySlice<UInt8>, row: [UInt8], ordinal: Int) -> Record {
    let record = record(at: byteCount)
    withUnsafeBytes(of: (UInt32(key.count), UInt32(row.count), UInt32(clamping: ordinal))) { append($0) }
    key.withUnsafeBytes { append($0) }
    row.withUnsafeBytes { append($0) }
    return record
  }

  private func append(_ bytes: UnsafeRawBufferPointer) {
    precondition(bytes.count <= room, "a record does not fit its buffer")
    guard let start = bytes.baseAddress else { return }
    (memory + byteCount).copyMemory(from: start, byteCount: bytes.count)
    byteCount += bytes.count
  }
}
