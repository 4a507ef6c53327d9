import CXXHash

/// A digest of a sequence of byte strings, for comparisons within one process. It is never stored or sent.
package struct RunningDigest: Hashable, Sendable {
  /// Each process has another one. With a known seed, a client could construct two values with one digest.
  private static let seed = UInt64(truncatingIfNeeded: Hasher().finalize())

  private var value: UInt64 = 0

  package init() {}

  package var isEmpty: Bool { value == 0 }

  package mutating func add(_ bytes: [UInt8]) {
    let seed = value ^ Self.seed
    value = max(1, bytes.withUnsafeBufferPointer { XXH3_64bits_withSeed($0.baseAddress, $0.count, seed) })
  }
}
