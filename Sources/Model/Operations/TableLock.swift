import Keys

/// A lock of a whole table that a session holds or waits for, as `pg_locks` lists it.
package struct TableLock: Hashable, Sendable {
  /// With PostgreSQL's numbers.
  package enum Mode: Int, Comparable, Sendable {
    case accessShare = 1
    case rowShare, rowExclusive, shareUpdateExclusive, share, shareRowExclusive, exclusive, accessExclusive

    package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }

    package var name: String {
      switch self {
      case .accessShare: "AccessShareLock"
      case .rowShare: "RowShareLock"
      case .rowExclusive: "RowExclusiveLock"
      case .shareUpdateExclusive: "ShareUpdateExclusiveLock"
      case .share: "ShareLock"
      case .shareRowExclusive: "ShareRowExclusiveLock"
      case .exclusive: "ExclusiveLock"
      case .accessExclusive: "AccessExclusiveLock"
      }
    }
  }

  package var table: TableID
  package var mode: Mode
  package var isGranted: Bool

  package init(_ table: TableID, _ mode: Mode, isGranted: Bool) {
    self.table = table
    self.mode = mode
    self.isGranted = isGranted
  }
}
