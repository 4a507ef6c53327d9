/// Which rows of a column are NULL: a bit for each row up to the last NULL, nothing where there is none.
public struct Nulls: Sendable {
  @usableFromInline var words: [UInt64] = []

  @inlinable public init() {}

  /// Whether no row is NULL.
  @inlinable public var isEmpty: Bool { words.isEmpty }

  @inlinable public subscript(row: Int) -> Bool {
    let word = row >> 6
    return word < words.count && words[word] & (1 << UInt64(row & 63)) != 0
  }

  @inlinable public mutating func insert(_ row: Int) {
    let word = row >> 6
    while words.count <= word { words.append(0) }
    words[word] |= 1 << UInt64(row & 63)
  }

  /// Those among these rows, in this order; a negative row is NULL.
  public func taking(_ rows: [Int32]) -> Nulls {
    var taken = Nulls()
    if isEmpty, rows.reduce(0, |) >= 0 { return taken }
    for place in rows.indices where rows[place] < 0 || self[Int(rows[place])] { taken.insert(place) }
    return taken
  }

  /// The rows below a count that are not NULL.
  public func otherRows(of count: Int) -> [Int32] { [Int32](rows: 0..<count).places { !self[Int($0)] } }

  /// The rows that are NULL here or there.
  @inlinable public func union(_ other: Nulls) -> Nulls {
    if other.isEmpty { return self }
    if isEmpty { return other }
    var result = words.count >= other.words.count ? self : other
    let shorter = words.count >= other.words.count ? other.words : words
    for index in shorter.indices { result.words[index] |= shorter[index] }
    return result
  }
}
