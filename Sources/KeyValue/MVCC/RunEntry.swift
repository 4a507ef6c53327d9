import Coding
import Keys
import Storage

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

extension SortedRun {
  /// Goes over the entries of a run.
  package struct Entries {
    private var reader: ByteReader
    private var rowStart = 0
    /// Of the entry that `next` has stopped at.
    package private(set) var key: [UInt8] = []

    package init(of run: SortedRun) { reader = ByteReader(run.bytes) }

    package var row: ArraySlice<UInt8> { reader.bytes[rowStart..<reader.position] }

    @inline(__always) func put(into batch: inout WriteBatch, at time: HybridTime) {
      let bytes = reader.bytes
      let all = bytes.span
      batch.putVersion(
        .regular, of: key.span, time: time, writeID: 0, row: all.extracting(rowStart..<reader.position),
        isDeletion: false, fate: .kept)
    }

    /// - Returns: false at the end. The bytes of a run are checked when it is decoded.
    package mutating func next() -> Bool { (try? advance()) ?? false }

    /// The next entries, up to the one that reaches a size. Nil at the end.
    package mutating func nextPiece(bytes: Int) -> SortedRun? {
      var piece = SortedRun()
      while piece.byteCount < bytes, next() { _ = row.withUnsafeBytes { piece.append(key, row: $0) } }
      return piece.isEmpty ? nil : piece
    }

    mutating func advance() throws(CodingError) -> Bool {
      if reader.isAtEnd { return false }
      let shared = try reader.readEntryCount()
      let (restCount, rowCount) = (try reader.readEntryCount(), try reader.readEntryCount())
      let start = reader.position
      guard shared <= key.count, restCount > 0, restCount + rowCount <= reader.remaining,
        shared == key.count || reader.bytes[start] > key[shared]
      else { throw .malformed(what: "entry of a sorted run") }
      reader.withBytes(start..<start + restCount) { key.replace(after: shared, with: $0) }
      rowStart = start + restCount
      reader.position = rowStart + rowCount
      return true
    }
  }
}

extension VersionRun {
  package struct Entries {
    private var reader: ByteReader
    private var rowStart = 0
    /// Of the entry that `next` has stopped at.
    package private(set) var key: [UInt8] = []
    package private(set) var time = HybridTime.zero

    package init(of bytes: [UInt8]) { reader = ByteReader(bytes) }

    /// Empty for a deletion.
    package var row: ArraySlice<UInt8> { reader.bytes[rowStart..<reader.position] }

    /// Adds the row to a run, under the entry's key with another beginning.
    /// - Parameter newKey: has that beginning, of `prefixCount` bytes, and gets the rest.
    /// - Returns: as `SortedRun.append` does.
    package func append(to run: inout SortedRun, under newKey: inout [UInt8], prefixCount: Int) -> Bool {
      key.withUnsafeBytes {
        newKey.replace(after: prefixCount, with: UnsafeRawBufferPointer(rebasing: $0.dropFirst(prefixCount)))
      }
      return reader.withBytes(rowStart..<reader.position) { run.append(newKey, row: $0) }
    }

    /// - Returns: false at the end.
    package mutating func next() throws(CodingError) -> Bool {
      if reader.isAtEnd { return false }
      let shared = try reader.readEntryCount()
      let (restCount, rowCount) = (try reader.readEntryCount(), try reader.readEntryCount())
      time = HybridTime(rawValue: try reader.readFixed())
      guard shared <= key.count, restCount + rowCount <= reader.remaining else {
        throw .malformed(what: "entry of a run of versions")
      }
      let start = reader.position
      reader.withBytes(start..<start + restCount) { key.replace(after: shared, with: $0) }
      rowStart = start + restCount
      reader.position = rowStart + rowCount
      return true
    }
  }
}
