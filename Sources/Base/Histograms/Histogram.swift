import Coding

/// Counts durations in buckets whose bounds double, from 16 µs to 67 s. The last bucket has no bound.
package struct Histogram: Hashable, Sendable {
  package static let bucketCount = 24
  private static let firstBound: UInt64 = 16_000

  package private(set) var counts = [UInt64](repeating: 0, count: bucketCount)
  package private(set) var sumNanoseconds: UInt64 = 0

  package init() {}

  /// - Parameter counts: of the first buckets.
  package init(counts: [UInt64], sumNanoseconds: UInt64) {
    for (bucket, count) in zip(self.counts.indices, counts) { self.counts[bucket] = count }
    self.sumNanoseconds = sumNanoseconds
  }

  package var count: UInt64 { counts.reduce(0, &+) }

  /// Nil for an empty histogram.
  package var meanSeconds: Double? { count == 0 ? nil : Double(sumNanoseconds) / 1e9 / Double(count) }

  /// The longest duration that a bucket counts.
  package static func upperBoundSeconds(of bucket: Int) -> Double { Double(firstBound << bucket) / 1e9 }

  package mutating func add(nanoseconds: UInt64) {
    let multiple = (max(nanoseconds, 1) - 1) / Self.firstBound
    counts[min(UInt64.bitWidth - multiple.leadingZeroBitCount, Self.bucketCount - 1)] &+= 1
    sumNanoseconds &+= nanoseconds
  }

  /// Interpolates within a bucket, as Prometheus does. Nil for an empty histogram.
  package func quantileSeconds(_ quantile: Double) -> Double? {
    var rank = quantile * Double(count)
    for (bucket, count) in counts.enumerated() where count > 0 {
      if rank <= Double(count) {
        let lower = bucket == 0 ? 0 : Self.upperBoundSeconds(of: bucket - 1)
        if bucket == Self.bucketCount - 1 { return lower }
        return lower + (Self.upperBoundSeconds(of: bucket) - lower) * rank / Double(count)
      }
      rank -= Double(count)
    }
    return nil
  }

  package static func + (one: Self, other: Self) -> Self { one.combined(with: other, by: &+) }

  /// What a histogram has counted since an earlier copy of it.
  package static func - (later: Self, earlier: Self) -> Self { later.combined(with: earlier, by: &-) }

  private func combined(with other: Self, by operation: (UInt64, UInt64) -> UInt64) -> Self {
    var result = self
    result.counts = zip(counts, other.counts).map(operation)
    result.sumNanoseconds = operation(sumNanoseconds, other.sumNanoseconds)
    return result
  }

}

extension Histogram: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    for bucket in counts.indices { try coder.field(&counts[bucket]) }
    try coder.field(&sumNanoseconds)
  }
}
