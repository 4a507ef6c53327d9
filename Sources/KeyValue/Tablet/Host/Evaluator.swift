import Keys
import MVCC
import Operations
import Schema
import Values

/// Evaluates the expressions that requests and descriptors carry. The node hands one to its tablets, which evaluate none themselves.
/// The module `Pushdown` implements it.
package protocol Evaluator: Sendable {
  /// A replica keeps the result for as long as the relation keeps its version.
  func prepare(_ relation: TableDescriptor) -> any RelationEvaluator

  /// Runs a program with the node's clock and random numbers.
  func run(_ program: any WriteProgram, after result: MutationResult, over tablet: any LocalTransaction)
    throws(SQLError) -> MutationResult
}

/// Evaluates requests for one version of a relation. Each call takes a whole batch of rows, on any thread, and changes no store.
package protocol RelationEvaluator: AnyObject, Sendable {
  /// Whether an event loop may run the relation's checks.
  var hasCheapChecks: Bool { get }

  /// The next batch of a read, among the keys within `bounds`.
  /// - Parameter resume: of the batch before; nil for the first.
  func batch(
    of read: TableRead, by reader: RowReader, within bounds: [KeyRange], at time: HybridTime, resume: [UInt8]?,
    limits: BatchLimits
  ) throws(MVCCError) -> ReadBatch

  /// The keys of the first rows that pass a read's filter.
  func keys(of read: TableRead, countMax: Int, by reader: RowReader, at time: HybridTime, in target: WriteTarget)
    throws(MVCCError) -> FoundKeys

  /// What a mutation makes of the newest versions.
  /// - Parameter firstKey: of an insert, the first in key order: behind it there is often nothing.
  /// - Throws: `statement` for rows that break a rule of the table (class 23), and for errors of the expressions.
  func writes(of mutation: TableMutation, firstKey: [UInt8]?, by reader: RowReader, in target: WriteTarget)
    throws(MVCCError) -> EvaluatedMutation

  /// The entries that some rows of the relation call for in one of its indexes.
  func entries(of rows: [Row], in index: IndexDescriptor, by models: IndexModels) throws(SQLError) -> [Row]
}

/// Rows that a statement is about.
package struct FoundKeys: Sendable {
  /// Sorted.
  package var keys: [[UInt8]]
  /// Where more of them may be, behind these.
  package var rest: [KeyRange]
  package init(keys: [[UInt8]], rest: [KeyRange] = []) {
    self.keys = keys
    self.rest = rest
  }
}

/// What a mutation comes to: the documents it writes, and the answer for the client once they are committed.
package struct EvaluatedMutation: Sendable {
  /// Each document once. Empty if no row was affected; then there is nothing to propose.
  package var writes: [DocumentWrite]
  package var result: MutationResult

  package init(writes: [DocumentWrite], result: MutationResult) {
    self.writes = writes
    self.result = result
  }
}
