import CXXHash

/// A digest of a sequence of numbers and byte strings, for comparisons within one process. It is never stored or sent.
package struct RunningDigest: Hashable, Sendable {
  /// Each process has other ones. With known seeds, a client could construct two values with one digest.
  private static let seeds = (ofValue: seed(0), ofNumber: seed(1))

  private var value: UInt64 = 0

  package init() {}

  /// - Parameter kind: tells equal numbers of different meanings apart.
  package mutating func add(_ number: Int64, kind: UInt8) {
    let seeds = Self.seeds
    let product = ((value &+ UInt64(kind)) ^ seeds.ofValue).multipliedFullWidth(
      by: UInt64(bitPattern: number) ^ seeds.ofNumber)
    value = product.high ^ product.low
  }

  package mutating func add(_ bytes: UnsafeRawBufferPointer) {
    value = XXH3_64bits_withSeed(bytes.baseAddress, bytes.count, value ^ Self.seeds.ofValue)
  }

  private static func seed(_ number: Int) -> UInt64 { UInt64(truncatingIfNeeded: number.hashValue) }
}
