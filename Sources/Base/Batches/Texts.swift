import Values

/// The texts of a column, end to end as UTF-8: no object for each.
public struct Texts: Sendable {
  public private(set) var bytes: [UInt8] = []
  /// Where each text ends, and the next one begins.
  public private(set) var ends: [Int] = []

  public init() {}

  /// - Parameter ends: ascending; the last is where the bytes end.
  init(bytes: [UInt8], ends: [Int]) { (self.bytes, self.ends) = (bytes, ends) }

  public var count: Int { ends.count }

  public mutating func reserveCapacity(_ count: Int, byteCount: Int) {
    ends.reserveCapacity(count)
    bytes.reserveCapacity(byteCount)
  }

  public mutating func append(_ text: String) {
    bytes.append(contentsOf: text.utf8)
    ends.append(bytes.count)
  }

  public mutating func append(utf8 text: UnsafeBufferPointer<UInt8>) {
    bytes.append(contentsOf: text)
    ends.append(bytes.count)
  }

  public mutating func append(_ other: Texts) {
    let start = bytes.count
    bytes += other.bytes
    ends.reserveCapacity(ends.count + other.count)
    for end in other.ends { ends.append(start + end) }
  }

  public subscript(row: Int) -> String { withUTF8(of: row) { String(decoding: $0, as: UTF8.self) } }

  @inlinable
  public func withUTF8<Result>(of row: Int, _ body: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
    bytes.withUnsafeBufferPointer { body(UnsafeBufferPointer(rebasing: $0[range(of: row)])) }
  }

  /// Calls `body` with each row and its text.
  @inlinable
  public func forEach<E: Error>(_ body: (Int, UnsafeBufferPointer<UInt8>) throws(E) -> Void) throws(E) {
    try bytes.withUnsafeBufferPointer { (bytes) throws(E) in
      var start = 0
      for row in ends.indices {
        let end = ends[row]
        try body(row, UnsafeBufferPointer(rebasing: bytes[start..<end]))
        start = end
      }
    }
  }

  @inlinable
  func range(of row: Int) -> Range<Int> { (row == 0 ? 0 : ends[row - 1])..<ends[row] }

  /// The texts of these rows, in this order; a negative row has an empty one.
  func taking(_ rows: [Int32]) -> Texts {
    var taken = Texts()
    var byteCount = 0
    for row in rows where row >= 0 { byteCount += range(of: Int(row)).count }
    taken.reserveCapacity(rows.count, byteCount: byteCount)
    bytes.withUnsafeBufferPointer { bytes in
      for row in rows {
        if row >= 0 { taken.bytes.append(contentsOf: UnsafeBufferPointer(rebasing: bytes[range(of: Int(row))])) }
        taken.ends.append(taken.bytes.count)
      }
    }
    return taken
  }
}
