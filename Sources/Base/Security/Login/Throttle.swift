/// Slows down the guessing of passwords. Pure: the caller brings the time.
///
/// After five failures for one name from one address, the next attempt has to wait for a second, and then twice as long each time,
/// up to a minute. An address has fifty failures over all names; names that have logged in from it are not held up by that.
package struct Throttle: Sendable {
  private struct Key: Hashable {
    var origin: [UInt8]
    /// Nil for the address as a whole.
    var user: [UInt8]?
  }

  private struct Failures {
    var count = 0
    var last: UInt64 = 0
  }

  private var failures: [Key: Failures] = [:]
  private var known: Set<Key> = []

  private static let second: UInt64 = 1_000_000_000
  private static let forgottenAfter = 900 * second
  private static let entriesMax = 100_000

  package init() {}

  /// Whether an attempt may be checked. One that may not does not count as a failure.
  package func allows(_ user: String, from address: IPAddress?, now: UInt64) -> Bool {
    let (pair, whole) = Self.keys(user, address)
    return allows(pair, free: 5, now: now) && (known.contains(pair) || allows(whole, free: 50, now: now))
  }

  package mutating func failed(_ user: String, from address: IPAddress?, now: UInt64) {
    if failures.count >= Self.entriesMax {
      // The half that has failed least often goes, so a flood of new entries does not free a guesser.
      failures = Dictionary(
        uniqueKeysWithValues: failures.sorted { $0.value.count > $1.value.count }.prefix(Self.entriesMax / 2).map {
          ($0, $1)
        })
    }
    let (pair, whole) = Self.keys(user, address)
    for key in [pair, whole] {
      let count = failures[key].map { now > $0.last + Self.forgottenAfter ? 0 : $0.count } ?? 0
      failures[key] = Failures(count: count + 1, last: now)
    }
  }

  package mutating func succeeded(_ user: String, from address: IPAddress?) {
    let pair = Self.keys(user, address).pair
    failures[pair] = nil
    if known.count >= Self.entriesMax { known = [] }
    known.insert(pair)
  }

  private func allows(_ key: Key, free: Int, now: UInt64) -> Bool {
    guard let found = failures[key], found.count >= free else { return true }
    return now >= found.last + min(60, 1 << min(found.count - free, 6)) * Self.second
  }

  private static func keys(_ user: String, _ address: IPAddress?) -> (pair: Key, whole: Key) {
    let origin = address?.origin ?? []
    // No role has a longer name.
    return (Key(origin: origin, user: Array(user.utf8.prefix(64))), Key(origin: origin))
  }
}
