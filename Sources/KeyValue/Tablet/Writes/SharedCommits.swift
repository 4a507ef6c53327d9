import Coding
import Keys

/// When a tablet has committed transactions together with others. Its ledger forgets those, and a flush ends their log. With these
/// times a salvage still sees that a replica of another tablet lacks its part.
///
/// Format, beside `TabletMeta`: for each tablet its id, and spans of commit times as two hybrid times (8 each).
package struct SharedCommits: Sendable {
  /// Oldest first. The tablet's log has a record at or after the end of each.
  package private(set) var spans: [TabletID: [ClosedRange<HybridTime>]] = [:]

  static let key: [UInt8] = [0, 0, 0, 0, 0x70]
  /// Commits that are closer together share a span, and so do the oldest ones beyond a number of spans.
  private static let gapMicroseconds: UInt64 = 1_000_000
  private static let (spansMax, tabletsMax) = (8, 1_024)

  package init() {}

  package mutating func add(_ span: ClosedRange<HybridTime>, with tablet: TabletID) {
    if spans[tablet] == nil, spans.count >= Self.tabletsMax, let oldest = spans.keys.min(by: isOlder) {
      spans[oldest] = nil
    }
    var known = spans.removeValue(forKey: tablet) ?? []
    var new = span
    var place = known.count
    while place > 0, known[place - 1].upperBound.adding(microseconds: Self.gapMicroseconds) >= new.lowerBound {
      place -= 1
      if new.upperBound.adding(microseconds: Self.gapMicroseconds) < known[place].lowerBound { continue }
      let old = known.remove(at: place)
      new = min(old.lowerBound, new.lowerBound)...max(old.upperBound, new.upperBound)
    }
    known.insert(new, at: place)
    if known.count > Self.spansMax { known.replaceSubrange(0...1, with: [known[0].lowerBound...known[1].upperBound]) }
    spans[tablet] = known
  }

  private func isOlder(_ tablet: TabletID, than other: TabletID) -> Bool {
    (spans[tablet]?.last?.upperBound ?? .zero, tablet) < (spans[other]?.last?.upperBound ?? .zero, other)
  }

  mutating func add(_ other: SharedCommits) {
    for (tablet, spans) in other.spans.sorted(by: { $0.key < $1.key }) {
      for span in spans { add(span, with: tablet) }
    }
  }

  /// The last time up to which a replica of a tablet has its part of all these transactions.
  /// - Parameter time: of the replica's last record.
  package func end(forReplicaOf tablet: TabletID, at time: HybridTime) -> HybridTime {
    spans[tablet]?.first { $0.upperBound > time }.map { max(time, $0.lowerBound.previous) } ?? .max
  }

  package func encoded() -> [UInt8] {
    spans.sorted { $0.key < $1.key }.flatMap { Line(tablet: $0.key, spans: $0.value).encoded() }
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    for line in try Line.all(in: bytes) { spans[line.tablet] = line.spans }
  }
}

private struct Line: Record {
  var tablet = TabletID(0)
  var spans: [ClosedRange<HybridTime>] = []

  static var blank: Self { Self() }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&tablet)
    try coder.field(&spans, minimumSize: 16)
  }
}
