import Coding
import Keys
import Raft
import Schema

/// What a leader tells the holders of read leases. Each notice replaces all earlier ones, so one may be lost, late or repeated.
package struct WriteNotice: Hashable, Sendable {
  /// Orders the notices of all leaders of a tablet.
  package struct Stamp: Hashable, Comparable, Sendable {
    package var term: UInt64
    package var number: UInt64

    package init(term: UInt64, number: UInt64) {
      self.term = term
      self.number = number
    }

    static let zero = Stamp(term: 0, number: 0)

    package static func < (a: Self, b: Self) -> Bool { (a.term, a.number) < (b.term, b.number) }
  }

  package var tablet: TabletID
  package var stamp: Stamp
  /// The leader has applied its log up to here.
  package var applied: LogIndex
  /// The keys of all writes and prepares that the leader has accepted and not applied.
  package var keys: [KeyRange]
  /// Whether the holder has to give its lease up.
  package var endsLease: Bool

  package init(tablet: TabletID, stamp: Stamp, applied: LogIndex, keys: [KeyRange], endsLease: Bool = false) {
    self.tablet = tablet
    self.stamp = stamp
    self.applied = applied
    self.keys = keys
    self.endsLease = endsLease
  }
}

extension WriteNotice: Record {
  package static var blank: Self { Self(tablet: TabletID(0), stamp: .zero, applied: .zero, keys: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&tablet)
    try coder.field(&stamp.term)
    try coder.field(&stamp.number)
    try coder.field(&applied.raw)
    try coder.field(&keys)
    try coder.field(&endsLease)
  }
}
