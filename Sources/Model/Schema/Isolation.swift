/// A row lock's strength (PostgreSQL manual, 13.3.2), weakest first.
package enum RowLockStrength: UInt8, Hashable, Comparable, Sendable, CaseIterable {
  case keyShare = 1
  case share = 2
  case noKeyUpdate = 3
  case update = 4

  package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }

  /// PostgreSQL manual, table 13.3.
  package func conflicts(with other: Self) -> Bool {
    switch (min(self, other), max(self, other)) {
    case (_, .update): true
    case (.keyShare, _): false
    case (.share, .share): false
    default: true
    }
  }
}

/// What a request does where another transaction holds a lock that it needs.
package enum LockWaitPolicy: UInt8, Hashable, Sendable {
  case wait = 1
  /// 55P03 at once.
  case noWait = 2
  /// As if the row were not there.
  case skipLocked = 3
  /// Waits as `wait` does, and leaves the row unlocked once it is read.
  case waitOnly = 4

  package var waits: Bool { self == .wait || self == .waitOnly }
}

/// `FOR UPDATE` and its like: the rows that a read yields are locked until the transaction ends.
package struct RowLocking: Hashable, Sendable {
  package var strength: RowLockStrength
  package var policy: LockWaitPolicy
  /// For `SKIP LOCKED` with a limit, in one tablet: the keys of the read, most wanted first. The leader locks the first free rows
  /// that pass the filter, so it returns fewer than the limit only if no other row could be locked.
  package var order: [[UInt8]] = []
  /// Asks for one more column behind each row, its `RowVersion`; the rows then come in any order. The mark is where the command began.
  package var tellsVersionsSince: SavepointMark?
  /// Whether the request is for the rows that it has found, and not for their keys. It skips a row that was deleted since, even if
  /// another row has its key.
  package var followsRows: Bool
  /// A key of the read that is locked even without a row. The leader then does `keepLocks` before it answers, so the read has to lie
  /// in one tablet, and be all that its transaction does. A repeated request may get 40001.
  package var keptKey: [UInt8]?
  package var probe: KeyProbe?
  package init(strength: RowLockStrength, policy: LockWaitPolicy, followsRows: Bool = false) {
    (self.strength, self.policy, self.followsRows) = (strength, policy, followsRows)
  }
}

/// A place in a transaction to go back to.
package struct SavepointMark: Hashable, Comparable, Sendable {
  /// Statements of the transaction before it.
  package var sequence: UInt32
  /// Whether a rollback to it also releases the tables that were locked since. A statement that runs again keeps its tables, so
  /// that it does not lose against the same transaction twice.
  package var releasesTables = false
  package init(sequence: UInt32) { self.sequence = sequence }
  package static func < (a: Self, b: Self) -> Bool { a.sequence < b.sequence }
}

/// What a transaction may see of others (SQL:2016, 4.36; PostgreSQL manual, 13.2). None stands in for another one.
package enum IsolationLevel: UInt8, Hashable, Comparable, Sendable {
  /// Each statement sees what was committed before it began; a row that changed meanwhile is looked at again.
  case readCommitted = 1
  /// All statements see one snapshot. A statement gets 40001 if it changes or locks a row that has changed since.
  case repeatableRead = 2
  /// As if one transaction ran after the other, also in real time.
  case serializable = 3

  package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
  // Other modules would call the generic operators, which take several times as long.
  package static func > (a: Self, b: Self) -> Bool { b < a }
  package static func == (a: Self, b: Self) -> Bool { a.rawValue == b.rawValue }
  package static func != (a: Self, b: Self) -> Bool { a.rawValue != b.rawValue }
}

extension IsolationLevel: CustomStringConvertible {
  /// As SQL says it, in lower case.
  package var description: String {
    switch self {
    case .readCommitted: "read committed"
    case .repeatableRead: "repeatable read"
    case .serializable: "serializable"
    }
  }
}

/// Which version of a row a lock has found. Its values cannot tell that, as a write may have kept them.
package enum RowVersion: Int16, Sendable, CaseIterable {
  /// The one that the command's snapshot has.
  case seen = 0
  /// Another transaction has committed it since the snapshot.
  case newer = 1
  /// The transaction has written it since the command began.
  case own = 2
}
