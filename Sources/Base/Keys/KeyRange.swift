import Coding
import Glibc

/// Document keys from `lower` up to but not including `upper`. Empty where `upper` is not greater.
package struct KeyRange: Hashable, Sendable {
  package var lower: [UInt8]
  package var upper: [UInt8]
  package init(lower: [UInt8], upper: [UInt8]) {
    self.lower = lower
    self.upper = upper
  }

  /// All keys that begin with `prefix`; nil if no key can follow them (the prefix is empty or all 0xFF).
  package init?(prefix: [UInt8]) {
    guard let upper = Self.successor(ofPrefix: prefix) else { return nil }
    self.init(lower: prefix, upper: upper)
  }

  /// All keys: none begins with 0xFF.
  package static let everything = KeyRange(lower: [], upper: [0xff])

  package var isEmpty: Bool { !Self.isLess(lower, upper) }

  package func contains(_ key: [UInt8]) -> Bool {
    !Self.isLess(key, lower) && Self.isLess(key, upper)
  }

  /// The keys in both.
  package func intersection(_ other: KeyRange) -> KeyRange {
    KeyRange(
      lower: Self.isLess(lower, other.lower) ? other.lower : lower,
      upper: Self.isLess(upper, other.upper) ? upper : other.upper)
  }

  /// The least key that is greater than all keys which begin with `prefix`; nil if there is none.
  package static func successor(ofPrefix prefix: [UInt8]) -> [UInt8]? {
    guard let last = prefix.lastIndex(where: { $0 != 0xff }) else { return nil }
    var successor = Array(prefix[...last])
    successor[last] += 1
    return successor
  }

  /// Whether a key is the `successor` of a prefix.
  package static func isSuccessor(_ key: [UInt8], ofPrefix prefix: [UInt8]) -> Bool {
    guard let last = prefix.lastIndex(where: { $0 != 0xff }) else { return false }
    return key.count == last + 1 && key[last] == prefix[last] + 1 && memcmp(key, prefix, last) == 0
  }

  /// `==`, which compares arrays byte by byte.
  package static func isEqual(_ a: [UInt8], _ b: [UInt8]) -> Bool { a.count == b.count && memcmp(a, b, a.count) == 0 }

  /// Byte order, a prefix before what it begins.
  package static func isLess(_ a: [UInt8], _ b: [UInt8]) -> Bool {
    let order = memcmp(a, b, min(a.count, b.count))
    return order == 0 ? a.count < b.count : order < 0
  }
}

/// Ranges in key order that do not overlap.
extension [KeyRange] {
  package func contains(_ key: [UInt8]) -> Bool {
    let ranges = span
    let place = count(endingBy: key)
    return place < ranges.count && !KeyRange.isLess(key, ranges[place].lower)
  }

  /// What they have of a range.
  package func intersection(_ range: KeyRange) -> [KeyRange] {
    var found: [KeyRange] = []
    for own in self[count(endingBy: range.lower)...] {
      guard KeyRange.isLess(own.lower, range.upper) else { break }
      let shared = own.intersection(range)
      if !shared.isEmpty { found.append(shared) }
    }
    return found
  }

  /// How many lie wholly before a key.
  package func count(endingBy key: [UInt8]) -> Int {
    let ranges = span
    return binarySearch(in: 0..<count) { !KeyRange.isLess(key, ranges[$0].upper) }
  }
}
