import Security
import Synchronization

/// Allows a rate of events, and a burst of as many as one second has.
struct TokenBucket {
  /// When the bucket is full again, in monotonic nanoseconds.
  private(set) var fullAt: UInt64 = 0

  mutating func take(at now: UInt64, perSecond rate: Int) -> Bool {
    let next = max(fullAt, now) + 1_000_000_000 / UInt64(rate)
    guard next <= now + 1_000_000_000 else { return false }
    fullAt = next
    return true
  }
}

/// The rates of requests by their addresses.
final class RateLimit: Sendable {
  private let rate: Int
  private let buckets = Mutex<(all: [String: TokenBucket], sweptAt: UInt64)>(([:], 0))

  init(perSecond rate: Int) { self.rate = rate }

  func allows(_ address: String, at now: UInt64) -> Bool {
    buckets.withLock { buckets in
      if now > buckets.sweptAt + 10_000_000_000 { buckets = (buckets.all.filter { $0.value.fullAt > now }, now) }
      return buckets.all[address, default: TokenBucket()].take(at: now, perSecond: rate)
    }
  }
}
