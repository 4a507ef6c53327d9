import Expressions
import Keys
import Operations
import Plan
import Schema
import Values

extension NearLookup {
  /// Whether each of its values has an entry in the statement's snapshot, which it takes.
  package func findsAll(by executor: Executor) async throws(SQLError) -> Bool {
    guard let transaction = executor.transaction, let (keys, valueCount) = entries(executor.evaluation),
      (try? executor.requireReadable(key.index)) != nil
    else { return false }
    // A transaction's snapshot may have a deleted row whose value the transaction has given to a row elsewhere.
    if transaction.options.isolation > .readCommitted,
      transaction.hasWritten(to: key.relation.id, since: SavepointMark(sequence: 0))
    {
      return false
    }
    try await transaction.takeSnapshot()
    let pipeline = RowPipeline(filter: nil, output: .rows(projection: [], limit: nil))
    let found = try await executor.allRows(
      of: executor.tableRead(key.relation, .points(keys), pipeline, direction: nil))
    return found.count == valueCount
  }
}
