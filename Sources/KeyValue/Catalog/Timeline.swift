import Coding
import Keys

/// The spans of time in which this cluster is known to have run. The catalog stores it as a note.
///
/// A cluster that was set back to snapshots of its disks has a gap from the snapshots to its next start. A position in that gap
/// comes from the history that the cluster has lost.
package struct Timeline: Sendable, Equatable {
  /// Sorted, with a gap between any two.
  package private(set) var spans: [ClosedRange<HybridTime>] = []

  /// Beyond this the oldest gap closes, so that no recorded time is ever missing.
  package static let spansMax = 32

  package init(_ spans: [ClosedRange<HybridTime>] = []) {
    for span in spans { add(span) }
  }

  package func contains(_ time: HybridTime) -> Bool { latest(through: time) == time }

  /// The latest of its times that is not after this one.
  package func latest(through time: HybridTime) -> HybridTime? {
    spans.last { $0.lowerBound <= time }.map { min($0.upperBound, time) }
  }

  package mutating func add(_ span: ClosedRange<HybridTime>) {
    let joined = spans.filter { $0.overlaps(span) }.reduce(span) {
      min($0.lowerBound, $1.lowerBound)...max($0.upperBound, $1.upperBound)
    }
    spans.removeAll { $0.overlaps(span) }
    spans.insert(joined, at: spans.count { $0.upperBound < span.lowerBound })
    guard spans.count > Self.spansMax else { return }
    let oldest = spans.removeFirst()
    spans[0] = oldest.lowerBound...spans[0].upperBound
  }

  package var encoded: [UInt8] { spans.flatMap { $0.encoded() } }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    self.init(try ClosedRange<HybridTime>.all(in: bytes))
  }
}

extension CatalogReplica {
  package var timeline: Timeline { note(.timeline).flatMap { try? Timeline(decoding: $0) } ?? Timeline() }
}
