import Schema

/// How many values of a sequence a node asks for. The ranges of a busy sequence double until one lasts a second.
package struct SequenceDemand: Sendable {
  package static let countMax: Int64 = 1 << 16
  /// In nanoseconds: a range that lasts less is followed by a larger one,
  private static let briefNanoseconds: UInt64 = 1_000_000_000
  /// and one that lasts more by the smallest.
  private static let longNanoseconds: UInt64 = 10_000_000_000
  /// A node holds no more than about this part of the values that are left, so that it does not use a short sequence up.
  private static let shareDivisor: UInt64 = 1_024

  package private(set) var count = SequenceDescriptor.cacheStandard
  /// When the last range arrived, in monotonic nanoseconds.
  private var arrival: UInt64?

  /// Whether the writers of a regional table use the sequence. They must not wait for the catalog's leader.
  var isRegional = false

  package init() {}

  /// Whether the ranges of a sequence may grow. Any other `CACHE` is the user's choice, and holds exactly.
  /// - Parameter isHeld: whether one node hands out all values, so that its ranges do not show.
  package static func applies(to sequence: SequenceDescriptor, isHeld: Bool) -> Bool {
    (isHeld || sequence.cache ?? SequenceDescriptor.cacheStandard == SequenceDescriptor.cacheStandard)
      && !sequence.isCyclic
  }

  /// Whether the next range should be fetched while so many values are left. A short burst does not reach that size.
  package func wantsMore(left: Int64) -> Bool {
    (isRegional || count >= 8 * SequenceDescriptor.cacheStandard) && left < count / 2
  }

  /// A range has arrived that ends at `last`.
  package mutating func received(upTo last: Int64, of sequence: SequenceDescriptor, at now: UInt64) {
    let lasted = arrival.map { now - min(now, $0) } ?? .max
    arrival = now
    if lasted < Self.briefNanoseconds { count = min(2 * count, Self.countMax) }
    if lasted > Self.longNanoseconds { count = 0 }
    // Distances between two Int64 fit UInt64.
    let distance = UInt64(bitPattern: sequence.increment > 0 ? sequence.maximum &- last : last &- sequence.minimum)
    let share = Int64(distance / sequence.increment.magnitude / Self.shareDivisor)
    count = max(SequenceDescriptor.cacheStandard, min(count, share))
  }
}
