import Keys
import Values

/// An LSN. The hybrid times are the cluster's log: a position lies behind all commits of the microseconds before its own.
package struct StreamPosition: Hashable, Comparable, Sendable, CustomStringConvertible {
  package var rawValue: UInt64

  package init(_ rawValue: UInt64) { self.rawValue = rawValue }

  /// Behind all commits of a time's microsecond.
  package init(after time: HybridTime) { rawValue = (time.rawValue | 0xfff) &+ 1 }

  /// As `16/B374D848`.
  package init?(text: String) {
    let halves = text.split(separator: "/", omittingEmptySubsequences: false).map { UInt32($0, radix: 16) }
    guard halves.count == 2, let high = halves[0], let low = halves[1] else { return nil }
    rawValue = UInt64(high) << 32 | UInt64(low)
  }

  /// Nil for NULL.
  package init?(_ datum: Datum) {
    guard case .bytes(let bytes) = datum else { return nil }
    rawValue = bytes.reduce(0) { $0 << 8 | UInt64($1) }
  }

  /// The latest time whose commits all lie before it.
  package var time: HybridTime { HybridTime(rawValue: rawValue & ~0xfff).previous }

  /// As a `pg_lsn`.
  package var datum: Datum { .bytes(withUnsafeBytes(of: rawValue.bigEndian) { Array($0) }) }

  package var description: String {
    [rawValue >> 32, rawValue & 0xffff_ffff].map { String($0, radix: 16, uppercase: true) }.joined(separator: "/")
  }

  package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
}
