import Keys

/// A lock of a whole table that a session holds or waits for, as `pg_locks` lists it.
package struct TableLock: Hashable, Sendable {
  /// With PostgreSQL's numbers.
  package enum Mode: Int, Comparable, Sendable {
    case accessShare = 1
    case rowShare, rowExclusive, shareUpdateExclusive, share, shareRowExclusive, exclusive, accessExclusive

    package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }

    /// Whether one of the two is a mode of statements that read and write rows, and the other one excludes it (PostgreSQL manual, 13.3.1).
    package func crosses(_ other: Mode) -> Bool {
      switch min(self, other) {
      case .accessShare: max(self, other) == .accessExclusive
      case .rowShare: max(self, other) >= .exclusive
      case .rowExclusive: max(self, other) >= .share
      default: false
      }
    }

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
