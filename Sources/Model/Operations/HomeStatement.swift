import Keys
import Schema
import Values

/// A statement for the node that leads its rows, its *home*. That node borrows the transaction, and runs the statement in it.
package struct HomeStatement: Sendable {
  /// The module `Sessions` has its form.
  package var bytes: [UInt8]
  package var tablet: TabletID
  /// A table that it changes.
  package var table: TableID
  /// That of its plan. The home has to have the same one.
  package var catalogVersion: UInt64
  /// Whether it is all of its transaction.
  package var mayCommit = false
  /// How many values of each sequence it is likely to take.
  package var draws: [TableID: Int] = [:]

  package init(_ bytes: [UInt8], changing table: TableID, in tablet: TabletID, catalogVersion: UInt64) {
    self.bytes = bytes
    self.tablet = tablet
    self.table = table
    self.catalogVersion = catalogVersion
  }
}

/// What has become of a `HomeStatement`. Unless it was answered, nothing of it counts, and the caller runs it.
package enum HomeOutcome: Sendable {
  case answered(Answer)
  /// It needs its own session, and is likely to do so again.
  case declined
  /// The home was lost or not ready, or the transaction cannot be lent.
  case missed

  package struct Answer: Sendable {
    package var bytes: [UInt8]
    package var isCommitted: Bool
    /// How many values of each sequence it has taken.
    package var draws: [TableID: Int] = [:]
    /// False where most of its requests went from the home to other nodes.
    package var hasSavedTrips = true

    package init(_ bytes: [UInt8], isCommitted: Bool) {
      self.bytes = bytes
      self.isCommitted = isCommitted
    }
  }
}

/// A transaction of another node, for the time of one statement. The borrower does not end it.
package protocol BorrowedTransaction: Transaction {
  /// Whether the statement is all of the transaction.
  var isAlone: Bool { get }
  /// That under which the statement was bound at its gateway.
  var lendersCatalogVersion: UInt64 { get }
  /// Whether the lender has taken the statement's snapshot.
  var cameWithSnapshot: Bool { get }
  /// Whether the home can commit what it has so far.
  var mayCommitHere: Bool { get }
}

/// What a home makes of a statement, also of one that has failed.
package struct HomeReply: Sendable {
  package var bytes: [UInt8]
  /// Whether the home should commit, if it can. The tablet's log then holds the bytes.
  package var commits: Bool

  package init(_ bytes: [UInt8], commits: Bool) {
    self.bytes = bytes
    self.commits = commits
  }
}

/// Runs a statement on the loop of its tablet. It yields nil to decline.
package typealias HomeRunner =
  @Sendable (_ bytes: [UInt8], any BorrowedTransaction, _ loopIndex: Int) async -> HomeReply?

extension SQLError {
  /// Ends a statement that its home declines. No client gets it, and `WHEN OTHERS` does not catch it.
  package static var needsGateway: SQLError { SQLError(.queryCanceled, "the statement needs its own session") }
}
