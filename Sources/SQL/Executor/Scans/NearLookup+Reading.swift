import Expressions
import Keys
import Operations
import Plan
import Schema
import Values

extension NearPremises {
  /// - Parameter scattered: of the statement's transaction.
  package func hold(for executor: Executor, scattered: ScatteredRows?) async throws(SQLError) -> Bool {
    if let alignedFrom {
      guard scattered?.isEmpty ?? true, let transaction = executor.transaction, alignedFrom <= transaction.earliestRead
      else { return false }
    }
    if joinedKeys.contains(where: executor.mayHaveValueTwice) { return false }
    for condition in conditions {
      guard case .bool(true)? = try? condition.evaluate(row: [], executor.evaluation) else { return false }
    }
    for lookup in lookups where try await !lookup.findsAll(by: executor) { return false }
    return true
  }
}

extension Executor {
  /// A transaction's snapshot may have a deleted row whose value the transaction has given to a row elsewhere.
  fileprivate func mayHaveValueTwice(in index: TableID) -> Bool {
    guard let transaction, transaction.options.isolation > .readCommitted else { return false }
    return transaction.hasWritten(to: index, since: SavepointMark(sequence: 0))
  }
}

extension NearLookup {
  /// Whether each of its values has a visible row in the statement's snapshot, which it takes.
  fileprivate func findsAll(by executor: Executor) async throws(SQLError) -> Bool {
    guard let transaction = executor.transaction, let (keys, valueCount) = entries(executor.evaluation),
      (try? executor.requireReadable(key.index)) != nil
    else { return false }
    if executor.mayHaveValueTwice(in: key.relation.id) { return false }
    try await transaction.takeSnapshot(for: .statement)
    guard case .rows(let condition) = visibility else {
      return try await read([], of: key.relation, at: keys, executor).count == valueCount
    }
    let layout = key.index.layout(of: table)
    let primaryKey = layout.primaryKeyPositions.map { Expression.column($0, layout.columns[$0].type) }
    let entries = try await read(primaryKey, of: key.relation, at: keys, executor)
    guard entries.count == valueCount else { return false }
    let rows = try table.documentKeys(entries).sorted(by: KeyRange.isLess)
    let filter = condition.foldConstants(executor.evaluation)
    return try await read([], of: table, at: rows, where: filter, executor).count == valueCount
  }

  private func read(
    _ columns: [Expression], of relation: TableDescriptor, at keys: [[UInt8]], where filter: Expression? = nil,
    _ executor: Executor
  ) async throws(SQLError) -> [Row] {
    let pipeline = RowPipeline(filter: filter, output: .rows(projection: columns, limit: nil))
    return try await executor.allRows(of: executor.tableRead(relation, .points(keys), pipeline, direction: nil))
  }
}
