import Synchronization

/// Memory that a piece of work needs while it parses, builds or converts a value. The work claims it before it allocates it.
///
/// The first MiB is free, so a claim for a small value is one comparison and never fails. A claim only grows. It goes back to
/// `ValueLedger.shared` with `end`, or with the last copy of this struct.
public struct MemoryClaim: Sendable {
  @usableFromInline
  final class Charge: Sendable {
    let bytes = Atomic<Int>(0)
    deinit { ValueLedger.shared.giveBack(bytes.load(ordering: .relaxed)) }
  }

  @usableFromInline var covered: Int
  @usableFromInline var charge: Charge?

  @inlinable static var step: Int { 1 << 20 }

  @inlinable public init() {
    covered = Self.step
    charge = nil
  }

  /// - Throws: 53200.
  @inlinable public init(_ bytes: Int) throws(SQLError) {
    self.init()
    try cover(bytes)
  }

  /// For work that must not fail, such as reading a stored value.
  static var exempt: MemoryClaim {
    var claim = MemoryClaim()
    claim.covered = .max
    return claim
  }

  /// Makes the claim at least so large.
  /// - Throws: 53200.
  @inlinable public mutating func cover(_ bytes: Int) throws(SQLError) {
    if bytes > covered { try grow(to: bytes) }
  }

  /// Covers an array that grows to so many bytes. It doubles its capacity, and has both buffers while it does.
  @inlinable public mutating func cover(growing bytes: Int) throws(SQLError) { try cover(3 * bytes) }

  @inlinable public mutating func end() { self = MemoryClaim() }

  @usableFromInline
  mutating func grow(to bytes: Int) throws(SQLError) {
    let wanted = bytes + Self.step
    let own = charge ?? Charge()
    let missing = wanted - own.bytes.load(ordering: .relaxed)
    if missing > 0 {
      try ValueLedger.shared.take(missing)
      own.bytes.wrappingAdd(missing, ordering: .relaxed)
    }
    charge = own
    covered = wanted
  }
}
