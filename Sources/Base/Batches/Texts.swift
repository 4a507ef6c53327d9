import Values

/// The texts of a column, end to end as UTF-8: no object for each.
///
/// Where few short texts fill many rows, each is an *entry* of a dictionary, and a row has the code of its entry. Work on the texts is
/// then done once for each entry. Two entries may be equal.
public struct Texts: Sendable {
  /// Of the entries.
  public private(set) var bytes: [UInt8] = []
  /// Where each entry ends, and the next one begins.
  public private(set) var ends: [Int] = []
  /// Nil where each row has an entry of its own.
  public private(set) var codes: [Int32]?

  /// A longer text gets no code, so that `byteCount` is near the truth.
  public static let codedByteCountMax = 128

  public init() {}

  /// - Parameter ends: ascending; the last is where the bytes end.
  init(bytes: [UInt8], ends: [Int]) { (self.bytes, self.ends) = (bytes, ends) }

  @inlinable public var count: Int { codes?.count ?? ends.count }

  /// Of all rows; with codes an estimate.
  public var byteCount: Int { codes.map { bytes.count * $0.count / max(1, ends.count) } ?? bytes.count }

  /// Whether all texts are short enough for codes.
  public var areShort: Bool { ends.indices.allSatisfy { range(ofEntry: $0).count <= Self.codedByteCountMax } }

  // MARK: - Adding

  public mutating func reserveCapacity(_ count: Int, byteCount: Int) {
    ends.reserveCapacity(count)
    bytes.reserveCapacity(byteCount)
  }

  public mutating func append(_ text: String) {
    bytes.append(contentsOf: text.utf8)
    endEntry()
  }

  public mutating func append(utf8 text: UnsafeBufferPointer<UInt8>) {
    bytes.append(contentsOf: text)
    endEntry()
  }

  private mutating func endEntry() {
    codes?.append(Int32(ends.count))
    ends.append(bytes.count)
  }

  public mutating func append(_ other: Texts) {
    if count == 0 { return self = other }
    if codes == nil, other.codes != nil { return append(other.withoutCodes) }
    if codes != nil, other.codes == nil, !other.areShort { self = withoutCodes }
    let (start, first) = (bytes.count, Int32(ends.count))
    codes?.append(contentsOf: (other.codes ?? [Int32](rows: 0..<other.count)).mapped { first + $0 })
    bytes += other.bytes
    ends += other.ends.mapped { start + $0 }
  }

  // MARK: - Reading

  public subscript(row: Int) -> String { withUTF8(of: row) { String(decoding: $0, as: UTF8.self) } }

  @inlinable
  public func withUTF8<Result>(of row: Int, _ body: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
    let range = range(ofEntry: codes.map { Int($0[row]) } ?? row)
    return bytes.withUnsafeBufferPointer { body(UnsafeBufferPointer(rebasing: $0[range])) }
  }

  /// A number for each row. `make` sees the entries that rows have, in the order of their first rows.
  @inlinable @inline(__always)
  public func numbers<E: Error>(_ make: (UnsafeBufferPointer<UInt8>) throws(E) -> Int64) throws(E) -> [Int64] {
    var result = [Int64](repeating: 0, count: count)
    try bytes.withUnsafeBufferPointer { (bytes) throws(E) in
      guard let codes else {
        for row in ends.indices { result[row] = try make(UnsafeBufferPointer(rebasing: bytes[range(ofEntry: row)])) }
        return
      }
      var known = [Int64?](repeating: nil, count: ends.count)
      for row in codes.indices {
        let entry = Int(codes[row])
        if let number = known[entry] {
          result[row] = number
        } else {
          result[row] = try make(UnsafeBufferPointer(rebasing: bytes[range(ofEntry: entry)]))
          known[entry] = result[row]
        }
      }
    }
    return result
  }

  @inlinable
  func range(ofEntry entry: Int) -> Range<Int> { (entry == 0 ? 0 : ends[entry - 1])..<ends[entry] }

  /// The same rows, each with an entry of its own.
  var withoutCodes: Texts { codes.map(copying) ?? self }

  /// The texts of these rows, in this order; that of a negative row is arbitrary.
  public func taking(_ rows: [Int32]) -> Texts {
    let entries = codes.map { codes in rows.mapped { $0 < 0 ? $0 : codes[Int($0)] } } ?? rows
    guard !ends.isEmpty, 2 * ends.count <= rows.count, codes != nil || areShort else { return copying(entries) }
    var taken = self
    taken.codes = entries.mapped { max(0, $0) }
    return taken
  }

  private func copying(_ entries: [Int32]) -> Texts {
    var end = 0
    let ranges = entries.mapped { $0 < 0 ? 0..<0 : range(ofEntry: Int($0)) }
    let ends = ranges.mapped { range in
      end += range.count
      return end
    }
    let copied = [UInt8](unsafeUninitializedCapacity: end) { target, count in
      bytes.withUnsafeBufferPointer { bytes in
        for range in ranges {
          count = target[count...].initialize(fromContentsOf: UnsafeBufferPointer(rebasing: bytes[range]))
        }
      }
    }
    return Texts(bytes: copied, ends: ends)
  }
}
