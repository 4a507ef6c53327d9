import CXXHash
import Keys

/// A key of bytes in a set or a dictionary that may grow large.
///
/// An array is hashed byte by byte, and again whenever the table grows or an entry leaves it. With 400,000 keys that held an event
/// loop for half a second. This one is hashed once.
package struct HashedKey: NumberHashed, Sendable {
  package let hashedNumber: UInt64
  package let bytes: [UInt8]

  /// Differs between processes, so that a client cannot choose keys that collide.
  static let seed = UInt64(truncatingIfNeeded: Hasher().finalize())

  package init(_ bytes: [UInt8]) {
    hashedNumber = bytes.withUnsafeBytes { XXH3_64bits_withSeed($0.baseAddress, $0.count, Self.seed) }
    self.bytes = bytes
  }

  package static func == (a: Self, b: Self) -> Bool {
    a.hashedNumber == b.hashedNumber && KeyRange.isEqual(a.bytes, b.bytes)
  }

  package func hash(into hasher: inout Hasher) { hasher.combine(hashedNumber) }
}
