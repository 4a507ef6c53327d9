import Expressions
import Keys
import Schema
import Values

/// All of a statement that changes or locks rows, for the leader of their tablet: a step, which may wait for its locks, and a program,
/// which runs behind it and never waits. Where the leader cannot do all of it, it declines and has done nothing.
package struct LeaderWrite: Sendable {
  package indirect enum Step: Sendable {
    case change(TableMutation)
    /// The rows are the result's `returned`.
    case lock(TableRead, RowLocking)
    case hold(HeldKeys)
  }

  package var step: Step
  /// A read of another relation that yields primary keys. These take the place of the step's own selection.
  package var keySource: TableRead?
  package var program: (any WriteProgram)?
  /// The relations that the program may use.
  package var uses: [Use] = []

  /// The most rows of a statement that a leader evaluates in one turn, with all that follows from them.
  package static let rowsMax = 512

  package struct Use: Sendable {
    package var relation: TableID
    /// False where it only reads and locks.
    package var writes: Bool

    package init(_ relation: TableID, writes: Bool) { (self.relation, self.writes) = (relation, writes) }
  }

  package init(_ step: Step, keySource: TableRead? = nil) { (self.step, self.keySource) = (step, keySource) }
}

/// Keys whose locks a request waits for, whether they have rows or not. It reads none of them.
package struct HeldKeys: Sendable {
  package var table: TableID
  package var schemaVersion: UInt32
  /// Sorted, each once.
  package var keys: [[UInt8]]
  /// Its policy is one that waits.
  package var locking: RowLocking
  /// For `ProxyLocks`, whose keys are no rows: the keys of the table that the tablet must have. Otherwise empty.
  package var proxyRanges: [KeyRange] = []

  package init(table: TableID, schemaVersion: UInt32, keys: [[UInt8]], locking: RowLocking) {
    (self.table, self.schemaVersion, self.keys, self.locking) = (table, schemaVersion, keys, locking)
  }
}

/// What a leader runs behind the step of a `LeaderWrite`. It knows nothing of it. The module `Executor` implements it.
package protocol WriteProgram: Sendable {
  /// For the `WriteProgramDecoder` of another node.
  var encoded: [UInt8] { get }

  /// - Parameter result: the step's.
  /// - Returns: the request's result.
  /// - Throws: anything, to make the leader decline.
  func run(after result: MutationResult, over tablet: any LocalTransaction, _ context: EvaluationContext)
    throws(SQLError) -> MutationResult
}

package typealias WriteProgramDecoder = @Sendable ([UInt8]) -> (any WriteProgram)?

/// The newest rows of one tablet with a request's own writes, during one call of `WriteProgram.run`.
///
/// A call throws where it would wait, where a key is not the tablet's, and where its work is too much for one turn of the loop.
/// Above `READ COMMITTED` it also throws where a key that it looks up has changed since the snapshot.
package protocol LocalTransaction: AnyObject {
  var catalog: CatalogSnapshot { get }

  /// Locks the keys that have a row.
  /// - Parameters:
  ///   - keys: sorted, each once.
  ///   - columns: those that the caller reads; nil for all.
  /// - Returns: for each key, its row.
  func lock(_ keys: [[UInt8]], in relation: TableDescriptor, _ locking: RowLocking, columns: [Int]?) throws(SQLError)
    -> [Row?]

  /// Locks nothing. It sees the commits of all that held the request's locks before.
  func read(_ read: TableRead) throws(SQLError) -> [Row]

  /// Takes inserts and blind deletes. It checks no row, and throws where an insert fails.
  func write(_ mutation: TableMutation) throws(SQLError)
}

extension SQLError {
  /// Why a leader declines. To a write of its own it is the answer: like a long wait, it makes the gateway begin a transaction.
  package static var needsSteps: SQLError { SQLError(.lockNotAvailable, "the statement takes several steps") }
}
