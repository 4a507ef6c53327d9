/// Rows that statements have written or deleted.
package struct RowChanges: Sendable {
  package var inserted = 0
  package var updated = 0
  package var deleted = 0
  /// About so many came by `ATTACH` or `DETACH`, and were not written.
  package var transferred = 0

  package init() {}

  package var count: Int { inserted + updated + deleted + transferred }

  package static func += (sum: inout Self, other: Self) {
    sum.inserted += other.inserted
    sum.updated += other.updated
    sum.deleted += other.deleted
    sum.transferred += other.transferred
  }
}

/// Why a session is over.
package enum SessionEnding: Sendable {
  /// The client said so.
  case orderly
  /// The connection was lost.
  case abandoned
  case fatal
  /// By an operator.
  case killed
}

/// What sessions have done since their node started, for `pg_stat_database`.
package struct SessionCounts: Sendable {
  package var sessions = 0
  package var open = 0
  package var commits = 0
  package var rollbacks = 0
  package var deadlocks = 0
  /// Sessions by their `SessionEnding`.
  package var abandoned = 0
  package var fatal = 0
  package var killed = 0
  /// What statements have spilled.
  package var temporaryFiles = 0
  package var temporaryBytes = 0
  /// Spent in statements.
  package var activeNanoseconds: UInt64 = 0
  package var openMicroseconds: UInt64 = 0
  package var idleInTransactionMicroseconds: UInt64 = 0
  /// In transactions that committed.
  package var rows = RowChanges()

  package init(sessions: Int = 0, open: Int = 0, commits: Int = 0, rollbacks: Int = 0, rows: RowChanges = RowChanges())
  {
    self.sessions = sessions
    self.open = open
    self.commits = commits
    self.rollbacks = rollbacks
    self.rows = rows
  }

  package static func += (sum: inout Self, other: Self) {
    sum.sessions += other.sessions
    sum.open += other.open
    sum.commits += other.commits
    sum.rollbacks += other.rollbacks
    sum.deadlocks += other.deadlocks
    sum.abandoned += other.abandoned
    sum.fatal += other.fatal
    sum.killed += other.killed
    sum.temporaryFiles += other.temporaryFiles
    sum.temporaryBytes += other.temporaryBytes
    sum.activeNanoseconds &+= other.activeNanoseconds
    sum.openMicroseconds &+= other.openMicroseconds
    sum.idleInTransactionMicroseconds &+= other.idleInTransactionMicroseconds
    sum.rows += other.rows
  }
}
