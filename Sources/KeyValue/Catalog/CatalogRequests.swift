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

  package func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.writeFixed(id.client)
    writer.writeVarint(id.sequence)
    writer.writeVarint(floor)
    switch action {
    case .change(let change, let owner):
      writer.write(UInt8(1))
      writer.write(change)
      writer.writeOptional(owner) { writer, owner in
        writer.write(owner.transaction)
        writer.writeVarint(UInt64(owner.statement))
      }
    case .commit(let transaction, let epoch, let commit):
      writer.write(UInt8(2))
      writer.write(transaction)
      writer.writeFixed(epoch)
      writer.write(commit)
    case .rollBack(let transaction, let statement, let releasesTables):
      writer.write(UInt8(releasesTables ? 6 : 3))
      writer.write(transaction)
      writer.writeVarint(UInt64(statement))
    case .abort(let transaction):
      writer.write(UInt8(4))
      writer.write(transaction)
    case .settle(let version, let awaitsWriters):
      writer.write(UInt8(awaitsWriters ? 5 : 7))
      writer.writeVarint(version)
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    let client: UInt64 = try reader.readFixed()
    id = RequestID(client: client, sequence: try reader.readVarint())
    floor = try reader.readVarint()
    switch try reader.readByte() {
    case 1:
      action = .change(
        try reader.readCatalogChange(),
        owner: try reader.readOptional { reader throws(CodingError) in
          Owner(transaction: try reader.readTransactionID(), statement: try reader.readNarrow())
        })
    case 2: action = .commit(try reader.readTransactionID(), epoch: try reader.readFixed(), try reader.readCommitStep())
    case let tag where tag == 3 || tag == 6:
      action = .rollBack(try reader.readTransactionID(), to: try reader.readNarrow(), releasesTables: tag == 6)
    case 4: action = .abort(try reader.readTransactionID())
    case let tag where tag == 5 || tag == 7: action = .settle(try reader.readVarint(), awaitsWriters: tag == 5)
    default: throw .malformed(what: "request to the catalog's leader")
    }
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

  package func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.writeFixed(sequence.rawValue)
    writer.write(counter)
    writer.writeSigned(count)
    writer.writeOptional(unused) { writer, unused in
      writer.writeSigned(unused.first)
      writer.writeSigned(unused.last)
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    sequence = TableID(try reader.readFixed())
    counter = try reader.readStorageID()
    count = try reader.readSigned()
    unused = try reader.readOptional { reader throws(CodingError) in
      Unused(first: try reader.readSigned(), last: try reader.readSigned())
    }
  }
}

extension SequenceRange {
  package func write(to writer: inout ByteWriter) {
    writer.writeSigned(first)
    writer.writeSigned(increment)
    writer.writeSigned(count)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    first = try reader.readSigned()
    increment = try reader.readSigned()
    count = try reader.readSigned()
  }
}

extension CatalogChangeOutcome {
  package func write(to writer: inout ByteWriter) {
    writer.write(result)
    writer.writeVarint(version)
    writer.writeOptional(blocker) { writer, blocker in
      writer.write(blocker.transaction)
      writer.writeVarint(UInt64(blocker.table.rawValue))
    }
    writer.writeFixed(commitTime.rawValue)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    result = try reader.readCatalogChangeResult()
    version = try reader.readVarint()
    blocker = try reader.readOptional { reader throws(CodingError) in
      Blocker(transaction: try reader.readTransactionID(), table: TableID(try reader.readNarrow()))
    }
    commitTime = HybridTime(rawValue: try reader.readFixed())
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

  package func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.writeVarint(version)
    if !awaitsWriters { writer.write(false) }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    version = try reader.readVarint()
    awaitsWriters = reader.isAtEnd ? true : try reader.readBool()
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
