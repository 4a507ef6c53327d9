import Values

/// Some of the byte strings that lie end to end in one buffer. Choosing rows copies no bytes, so a few rows keep the whole buffer.
public struct ByteStrings: Sendable {
  @usableFromInline let all: Texts
  /// For each row, its place in `all`.
  @usableFromInline let entries: [Int32]

  /// A NULL becomes an empty string.
  public init(_ values: [Datum]) {
    let strings = values.map { value -> [UInt8] in if case .bytes(let bytes) = value { bytes } else { [] } }
    var all = Texts()
    all.reserveCapacity(strings.count, byteCount: strings.reduce(0) { $0 + $1.count })
    for string in strings { string.withUnsafeBufferPointer { all.append(utf8: $0) } }
    self.init(all, entries: [Int32](rows: values.indices))
  }

  private init(_ all: Texts, entries: [Int32]) { (self.all, self.entries) = (all, entries) }

  public var count: Int { entries.count }

  /// The rows' share of the buffer.
  public var byteCount: Int { all.byteCount * count / max(1, all.count) }

  public subscript(row: Int) -> [UInt8] { all.withUTF8(of: Int(entries[row])) { Array($0) } }

  /// The string of a negative row is arbitrary.
  func taking(_ rows: [Int32]) -> ByteStrings {
    ByteStrings(all, entries: rows.mapped { $0 < 0 ? 0 : entries[Int($0)] })
  }

  /// A number for each row that is not NULL.
  @inlinable @inline(__always)
  public func numbers<E: Error>(except nulls: Nulls, _ make: (UnsafeBufferPointer<UInt8>) throws(E) -> Double) throws(E)
    -> [Double]
  {
    var result = [Double](repeating: 0, count: entries.count)
    try all.bytes.withUnsafeBufferPointer { (bytes) throws(E) in
      for row in entries.indices where !nulls[row] {
        result[row] = try make(UnsafeBufferPointer(rebasing: bytes[all.range(ofEntry: Int(entries[row]))]))
      }
    }
    return result
  }
}
