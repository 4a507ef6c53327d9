/// The fields that an interval type is restricted to, as PostgreSQL's parser writes them: a bit for each.
package struct IntervalMask: Sendable {
  private let first: DateTimeUnit
  private let last: DateTimeUnit

  /// The mask of an interval without a restriction.
  package static let all: Int32 = 0x7fff

  /// The largest unit first.
  private static let bits: [(bit: Int32, unit: DateTimeUnit)] = [
    (4, .year), (2, .month), (8, .day), (1024, .hour), (2048, .minute), (4096, .second),
  ]

  /// Nil for a mask that the grammar has no words for.
  package init?(_ mask: Int32) {
    let places = Self.bits.indices.filter { mask & Self.bits[$0].bit != 0 }
    guard let start = places.first, let end = places.last, (start < 2) == (end < 2),
      Self.bits[start...end].reduce(0, { $0 | $1.bit }) == mask
    else { return nil }
    (first, last) = (Self.bits[start].unit, Self.bits[end].unit)
  }

  /// `day to hour`.
  package var words: String { first == last ? first.rawValue : "\(first.rawValue) to \(last.rawValue)" }

  var fields: IntervalFields { IntervalFields(from: first, to: last) }

  /// Without the units that are smaller than its last one.
  func truncated(_ interval: Interval) throws(SQLError) -> Interval {
    last == .second ? interval : try DateTime.truncate(interval, to: last.rawValue)
  }
}
