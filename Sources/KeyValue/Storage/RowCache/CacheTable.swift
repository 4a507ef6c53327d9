import CXXHash
import Keys

/// A hash table whose entries lie end to end in one array, so that a look-up touches two places in memory. No entry leaves it.
struct CacheTable: Sendable {
  /// What an entry is found by, beside the bytes of its key.
  struct Key: Sendable {
    /// Entries of different owners are different ones.
    let owner: UInt32
    let hash: UInt64

    init(_ bytes: Span<UInt8>, of owner: UInt32) {
      self.owner = owner
      hash = unsafe bytes.withUnsafeBufferPointer {
        unsafe XXH3_64bits_withSeed($0.baseAddress, $0.count, UInt64(owner))
      }
    }
  }

  /// The key follows it, and then the value.
  struct Header: BitwiseCopyable {
    var time: UInt64
    var writeID: UInt32
    fileprivate var owner: UInt32
    fileprivate var keyCount: UInt32
    fileprivate(set) var valueCount: UInt32
    /// The longest value that fits.
    fileprivate var room: UInt32
  }

  static let headerByteCount = MemoryLayout<Header>.size

  /// Open addressing: the upper half of the hash above the entry's offset plus one; 0 where a slot is free.
  private var slots: [UInt64] = []
  private var bytes: [UInt8] = []
  private var count = 0

  var isEmpty: Bool { count == 0 }
  var byteCount: Int { bytes.count + slots.count * 8 }

  /// The offset of an entry.
  func find(_ key: Key, _ keyBytes: Span<UInt8>) -> Int? {
    if isEmpty { return nil }
    let slot = slots[place(of: key, keyBytes)]
    return slot == 0 ? nil : Int(slot & 0xffff_ffff) - 1
  }

  func header(at entry: Int) -> Header {
    unsafe bytes.withUnsafeBytes { unsafe $0.loadUnaligned(fromByteOffset: entry, as: Header.self) }
  }

  func lend(_ entry: Int, to read: RowCache.Reading) {
    let header = header(at: entry)
    let start = entry + Self.headerByteCount + Int(header.keyCount)
    read(
      HybridTime(rawValue: header.time), header.writeID, bytes.span.extracting(start..<start + Int(header.valueCount)))
  }

  /// Gives an entry another value.
  /// - Returns: false, with nothing changed, where that does not fit.
  mutating func replace(at entry: Int, _ time: HybridTime, _ writeID: UInt32, _ value: Span<UInt8>) -> Bool {
    var header = header(at: entry)
    guard value.count <= header.room else { return false }
    (header.time, header.writeID, header.valueCount) = (time.rawValue, writeID, UInt32(value.count))
    let start = entry + Self.headerByteCount + Int(header.keyCount)
    unsafe bytes.withUnsafeMutableBytes { bytes in
      unsafe bytes.storeBytes(of: header, toByteOffset: entry, as: Header.self)
      unsafe value.withUnsafeBytes {
        unsafe UnsafeMutableRawBufferPointer(rebasing: bytes[start...]).copyMemory(from: $0)
      }
    }
    return true
  }

  /// Adds an entry, which takes the place of one with the same key.
  /// - Parameter capacityMax: the array takes no more memory in advance.
  mutating func add(
    _ key: Key, _ keyBytes: Span<UInt8>, _ time: HybridTime, _ writeID: UInt32, _ value: Span<UInt8>, capacityMax: Int
  ) {
    if 4 * (count + 1) > 3 * slots.count { growSlots() }
    let (place, entry) = (place(of: key, keyBytes), bytes.count)
    let end = entry + Self.headerByteCount + keyBytes.count + value.count
    if end > bytes.capacity { bytes.reserveCapacity(max(end, min(2 * end, capacityMax))) }
    let header = Header(
      time: time.rawValue, writeID: writeID, owner: key.owner, keyCount: UInt32(keyBytes.count),
      valueCount: UInt32(value.count), room: UInt32(value.count))
    unsafe withUnsafeBytes(of: header) { unsafe bytes.append(contentsOf: $0) }
    bytes.append(span: keyBytes)
    bytes.append(span: value)
    if slots[place] == 0 { count += 1 }
    slots[place] = key.hash & ~0xffff_ffff | UInt64(entry + 1)
  }

  /// The slot of an entry, or the free one that it would get.
  private func place(of key: Key, _ keyBytes: Span<UInt8>) -> Int {
    var place = Int(key.hash >> 32) & (slots.count - 1)
    while case let slot = slots[place], slot != 0 {
      if slot >> 32 == key.hash >> 32, has(key, keyBytes, at: Int(slot & 0xffff_ffff) - 1) { break }
      place = (place + 1) & (slots.count - 1)
    }
    return place
  }

  private func has(_ key: Key, _ keyBytes: Span<UInt8>, at entry: Int) -> Bool {
    let (header, start) = (header(at: entry), entry + Self.headerByteCount)
    return header.owner == key.owner && header.keyCount == keyBytes.count
      && bytes.span.extracting(start..<start + keyBytes.count).isEqual(to: keyBytes)
  }

  private mutating func growSlots() {
    var grown = [UInt64](repeating: 0, count: max(8, 2 * slots.count))
    for slot in slots where slot != 0 {
      var place = Int(slot >> 32) & (grown.count - 1)
      while grown[place] != 0 { place = (place + 1) & (grown.count - 1) }
      grown[place] = slot
    }
    slots = grown
  }
}
