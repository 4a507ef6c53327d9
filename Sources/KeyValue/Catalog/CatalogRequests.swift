import CatalogChanges
import Coding
import Keys
import Schema
import Tablet
import Values

/// What is asked of the catalog's leader.
package struct CatalogChangeRequest: Sendable {
  package var id: RequestID
  package var floor: UInt64
  package var action: Action

  package enum Action: Sendable {
    /// With an owner it counts for that transaction only, until it commits.
    case change(CatalogChange, owner: Owner?)
    /// Commits a transaction: from its decision on everybody sees what it has changed. `commit` is for the catalog's
    /// tablet, which decides.
    case commit(TransactionID, epoch: UInt64, CommitStep)
    /// Drops what statements after this one have changed.
    /// With `releasesTables`, other transactions may use the tables again that only those statements have changed.
    case rollBack(TransactionID, to: UInt32, releasesTables: Bool)
    /// Drops all that a transaction has changed, which can never commit from here on.
    case abort(TransactionID)
    /// Waits until every node has a version (`CatalogService.settle`).
    case settle(UInt64, awaitsWriters: Bool)
  }

  package struct Owner: Hashable, Sendable {
    package var transaction: TransactionID
    /// The number of its statement that makes the change.
    package var statement: UInt32
    package init(transaction: TransactionID, statement: UInt32) {
      self.transaction = transaction
      self.statement = statement
    }
  }

  package init(id: RequestID, floor: UInt64, action: Action) {
    self.id = id
    self.floor = floor
    self.action = action
  }
}

/// What a change did, and the catalog version that has it.
package struct CatalogChangeOutcome: Sendable {
  package var result: CatalogChangeResult
  package var version: UInt64
  /// Nothing was done: this transaction has changed the table, and is not over.
  package var blocker: Blocker?
  /// When a transaction committed; zero for anything else.
  package var commitTime = HybridTime.zero

  package struct Blocker: Hashable, Sendable {
    package var transaction: TransactionID
    package var table: TableID
    package init(transaction: TransactionID, table: TableID) {
      self.transaction = transaction
      self.table = table
    }
  }
}

/// A range of sequence values that nobody else gets.
package struct SequenceRange: Sendable, Hashable {
  package var first: Int64
  package var increment: Int64
  package var count: Int64
}

/// Asks for the next values of a sequence.
package struct SequenceRequest: Sendable {
  /// Values that a node has taken and will not use.
  package struct Unused: Sendable {
    var first: Int64
    var last: Int64

    package init(first: Int64, last: Int64) {
      self.first = first
      self.last = last
    }
  }

  package var sequence: TableID
  /// The counter that the node knows. The leader gives no values of any other (55000).
  package var counter: StorageID
  /// How many at least; 0 takes none and asks for the position. The answer is then the value that was taken last, or an
  /// empty range at the first value.
  package var count: Int64

  /// Given back by a request that takes none.
  package var unused: Unused?

  package init(sequence: TableID, counter: StorageID, count: Int64, unused: Unused? = nil) {
    self.counter = counter
    self.unused = unused
    self.sequence = sequence
    self.count = count
  }
}

/// Asks a node to answer when it has a version of the catalog.
package struct AwaitCatalogRequest: Sendable {
  package var version: UInt64
  /// Whether the node also waits until it commits nothing under an older version.
  package var awaitsWriters: Bool

  package init(version: UInt64, awaitsWriters: Bool) {
    self.version = version
    self.awaitsWriters = awaitsWriters
  }
}

extension CatalogChange {
  /// Whether the catalog's leader answers only when all nodes have it (`CatalogService.settle`).
  package var isSettledBeforeAnswer: Bool {
    switch self {
    // A node that misses a time in its timeline catches up, so a slow node need not delay standbys and streams.
    case .note(.timeline, _): false
    // `settle` would wait for commits, and these may wait for this answer.
    case .endReadLeases: false
    default: true
    }
  }
}

extension SequenceRequest: Record {
  package static var blank: Self { Self(sequence: TableID(0), counter: StorageID(table: 0, index: 0), count: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&sequence)
    try coder.field(&counter)
    try coder.field(&count)
    try coder.field(&unused)
  }
}

extension SequenceRequest.Unused: Record {
  package static var blank: Self { Self(first: 0, last: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&first)
    try coder.field(&last)
  }
}

extension SequenceRange: Record {
  package static var blank: Self { Self(first: 0, increment: 0, count: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&first)
    try coder.field(&increment)
    try coder.field(&count)
  }
}

extension AwaitCatalogRequest: Record {
  package static var blank: Self { Self(version: 0, awaitsWriters: true) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&version)
    if coder.hasMore(if: !awaitsWriters) { try coder.field(&awaitsWriters) }
  }
}
