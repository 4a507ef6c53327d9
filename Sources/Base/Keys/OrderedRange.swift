import Coding
import Values

/// Ranges in PostgreSQL's order: a rank for the empty range or any other, then the lower end, then the upper one. An end is a
/// rank, its value as a column, and on which side of the value it is.
enum OrderedRange {
  private enum Rank {
    static let (empty, filled): (UInt8, UInt8) = (1, 2)
    /// A lower end without a value is below all others, an upper one above them.
    static let (below, value, above): (UInt8, UInt8, UInt8) = (1, 2, 3)
  }

  static func append(_ range: RangeValue, into key: inout [UInt8]) throws(SQLError) {
    if range.isEmpty { return key.append(Rank.empty) }
    key.append(Rank.filled)
    for (bound, isLower) in [(range.lower, true), (range.upper, false)] {
      guard let bound else {
        key.append(isLower ? Rank.below : Rank.above)
        continue
      }
      key.append(Rank.value)
      try KeyEncoder.append(bound.value, type: SQLType(range.subtype), descending: false, into: &key)
      key.append(bound.isInclusive == isLower ? 0 : 1)
    }
  }

  static func read(_ type: TypeKind, from reader: inout KeyReader) throws(CodingError) -> RangeValue {
    guard let subtype = type.rangeSubtype else { throw .malformed(what: "key column type") }
    switch try reader.readByte() {
    case Rank.empty: return RangeValue(emptyOf: subtype)
    case Rank.filled: break
    default: throw .malformed(what: "range of a key")
    }
    func bound(isLower: Bool) throws(CodingError) -> RangeValue.Bound? {
      switch try reader.readByte() {
      case isLower ? Rank.below : Rank.above: return nil
      case Rank.value: break
      default: throw .malformed(what: "range of a key")
      }
      let value = try reader.readColumn(SQLType(subtype))
      let side = try reader.readByte()
      guard !value.isNull, side <= 1 else { throw .malformed(what: "range of a key") }
      return RangeValue.Bound(value, isInclusive: (side == 0) == isLower)
    }
    let lower = try bound(isLower: true)
    let upper = try bound(isLower: false)
    guard let range = try? RangeValue.made(of: subtype, from: lower, to: upper, keepsBounds: type.ownRange != nil)
    else {
      throw .malformed(what: "range of a key")
    }
    return range
  }
}
