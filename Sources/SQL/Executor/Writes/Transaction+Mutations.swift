import KeyValueLayer
import Operations
import Schema
import Values

// Mutations for callers that have no statement, such as definitions. Indexes follow them. Foreign keys and triggers do not, and no row
// may get another key.

extension Transaction {
  package func mutate(_ mutation: TableMutation, deadline: Deadline?) async throws(SQLError) -> MutationResult {
    if let write = WholeWrite(.change(mutation)).request(in: catalog),
      let result = try await run(write, deadline: deadline)
    {
      return result
    }
    return try await mutateInSteps(mutation, deadline: deadline)
  }

  /// Inserts many rows, at once where that is possible (`load`).
  /// - Parameter isFinal: whether only a rollback of the whole transaction can undo them.
  package func fill(_ mutation: TableMutation, isFinal: Bool, deadline: Deadline?) async throws(SQLError)
    -> MutationResult
  {
    if isFinal, let loaded = try await load(mutation, deadline: deadline) { return loaded }
    return try await mutate(mutation, deadline: deadline)
  }

  fileprivate func mutateInSteps(_ given: TableMutation, deadline: Deadline?) async throws(SQLError) -> MutationResult {
    // The transaction says what is wrong with a table that this node does not know in that version.
    guard let table = catalog.table(given.table, version: given.schemaVersion), !table.indexes.isEmpty else {
      return try await mutateAlone(given, deadline: deadline)
    }
    let store = try RowStore(table, KeyValueTransaction(self, deadline: deadline))
    var mutation = given
    mutation.wantsChanges = true
    let early = EarlyChanges(rowCount: 20_000) { changes throws(SQLError) in try await store.write(changes, .indexes) }
    var result = try await mutateAlone(mutation, early: early, deadline: deadline)
    try await store.write(result.changes, .indexes)
    result.changes = []
    return result
  }
}

extension DataPlane {
  /// As a transaction of its own: all of it or nothing, once.
  package func mutate(
    _ mutation: TableMutation, options: TransactionOptions = TransactionOptions(), deadline: Deadline?
  ) async throws(SQLError) -> MutationResult {
    if let write = WholeWrite(.change(mutation)).request(in: catalog),
      let result = try await run(write, deadline: deadline)
    {
      return result
    }
    let transaction = begin(options)
    do throws(SQLError) {
      let result = try await transaction.mutateInSteps(mutation, deadline: deadline)
      try await transaction.commit(deadline: deadline)
      return result
    } catch {
      await transaction.rollback()
      throw error
    }
  }
}
