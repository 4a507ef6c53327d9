import Coding

/// The bytes of a row: which columns it has, and each one's value where it can be reached at once.
///
/// ```
/// format · schema version · column count · [column ids] · null bitmap · ends · values
/// ```
///
/// The layout explains itself: it names the columns by id and gives the end of each value, so a row that was written
/// before a column was added or dropped is read without its descriptor. The module's page has an example in bytes.
enum PackedRow {
  /// The low half of the first byte.
  static let version = Format.row.version
  static let versionMask: UInt8 = 0x0f
  /// Set if the ids are listed; otherwise they are 1, 2, … in order.
  static let idsListed: UInt8 = 0x10
  /// Where the width of the ends stands: 0, 1, 2 for 1, 2, 4 bytes.
  static let endWidthShift: UInt8 = 5
  static let endWidthMask: UInt8 = 0x60
}

/// Where the parts of a packed row lie; checked to be inside of it. It holds no reference, so a copy counts none.
struct PackedRowLayout {
  let schemaVersion: UInt64
  let columnCount: Int
  /// Nil where the ids are 1, 2, … in order.
  private var idsStart: Int?
  let bitmapStart: Int
  private let endsStart: Int
  let endWidth: Int
  private let valuesStart: Int
  private let byteCount: Int

  @inline(__always)
  init(_ bytes: Span<UInt8>) throws(CodingError) {
    byteCount = bytes.count
    guard byteCount > 0 else { throw .truncated }
    let format = bytes[0]
    let widthCode = (format & PackedRow.endWidthMask) >> PackedRow.endWidthShift
    guard format & PackedRow.versionMask == PackedRow.version, format < 0x80, widthCode < 3 else {
      throw .malformed(what: "format of a row")
    }
    endWidth = 1 << Int(widthCode)
    var position = 1
    schemaVersion = try Self.readVarint(bytes, at: &position)
    let count = try Self.readVarint(bytes, at: &position)
    guard count <= UInt64(UInt16.max) else { throw .malformed(what: "column count of a row") }
    columnCount = Int(count)
    if format & PackedRow.idsListed != 0 {
      idsStart = position
      for _ in 0..<columnCount { _ = try Self.readVarint(bytes, at: &position) }
    }
    bitmapStart = position
    endsStart = bitmapStart + (columnCount + 7) / 8
    valuesStart = endsStart + columnCount * endWidth
    guard valuesStart <= byteCount else { throw .truncated }
  }

  /// The ids of the row's columns, ascending; nil where they are 1, 2, … in order.
  @inline(__always)
  func listedIDs(in bytes: Span<UInt8>) throws(CodingError) -> [UInt16]? {
    guard let idsStart else { return nil }
    return try Self.readIDs(bytes, count: columnCount, from: idsStart)
  }

  /// Where the column stands among the row's columns; nil if the row does not have it.
  @inline(__always)
  func index(ofColumn id: UInt16, among listedIDs: [UInt16]?) -> Int? {
    guard let listedIDs else { return id > 0 && Int(id) <= columnCount ? Int(id) - 1 : nil }
    let place = listedIDs.partitionPoint { $0 < id }
    return place < listedIDs.count && listedIDs[place] == id ? place : nil
  }

  @inline(__always)
  func isNull(_ index: Int, in bytes: Span<UInt8>) -> Bool {
    bytes[bitmapStart &+ index >> 3] & (1 &<< UInt8(truncatingIfNeeded: index & 7)) != 0
  }

  /// Where the value of the column at `index` lies.
  @inline(__always)
  func range(of index: Int, in bytes: Span<UInt8>) throws(CodingError) -> Range<Int> {
    let start = index == 0 ? 0 : end(index &- 1, in: bytes)
    let end = end(index, in: bytes)
    guard start <= end, end <= byteCount &- valuesStart else { throw .malformed(what: "end of a value") }
    return valuesStart &+ start..<valuesStart &+ end
  }

  @inline(__always)
  private func end(_ index: Int, in bytes: Span<UInt8>) -> Int {
    endWidth == 1
      ? Int(bytes[endsStart &+ index]) : Self.wideEnd(at: endsStart + index * endWidth, width: endWidth, in: bytes)
  }

  private static func wideEnd(at start: Int, width: Int, in bytes: Span<UInt8>) -> Int {
    var value = 0
    for offset in 0..<width { value |= Int(bytes[start + offset]) << (8 * offset) }
    return value
  }

  private static func readIDs(_ bytes: Span<UInt8>, count: Int, from start: Int) throws(CodingError) -> [UInt16] {
    var position = start
    var ids: [UInt16] = []
    ids.reserveCapacity(count)
    var id: UInt64 = 0
    for _ in 0..<count {
      let step = try readVarint(bytes, at: &position)
      guard step > 0, step <= UInt64(UInt16.max) - id else { throw .malformed(what: "column id of a row") }
      id += step
      ids.append(UInt16(id))
    }
    return ids
  }

  @inline(__always)
  private static func readVarint(_ bytes: Span<UInt8>, at position: inout Int) throws(CodingError) -> UInt64 {
    if position < bytes.count, case let byte = bytes[position], byte < 0x80 {
      position &+= 1
      return UInt64(byte)
    }
    var value: UInt64 = 0
    for shift in stride(from: UInt64(0), through: 28, by: 7) {
      guard position < bytes.count else { throw .truncated }
      let byte = bytes[position]
      position += 1
      value |= UInt64(byte & 0x7f) << shift
      if byte < 0x80 { return value }
    }
    throw .malformed(what: "varint of a row")
  }
}
