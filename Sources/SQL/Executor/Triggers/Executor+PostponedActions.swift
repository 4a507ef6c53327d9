import Keys
import Schema
import Values

/// The actions of foreign keys, where they wait for the last write of a statement.
extension Executor {
  /// - Returns: those of the tables whose actions did not wait already.
  package func postponeActions(on tables: [TableID]) -> [TableID] {
    tables.filter { triggers?.beginPostponingActions(on: $0) == true }
  }

  /// - Parameter deferred: the keys that the statement checks at its end.
  package func runPostponedActions(on tables: [TableID], deferred: [DeferrableConstraint]) async throws(SQLError) {
    let actions = tables.flatMap { triggers?.endPostponingActions(on: $0) ?? [] }
    // A row that the statement has led to a key which was gone is an error. The action must not take it along.
    let keys = deferred.filter { key in actions.contains { $0.key == key.name } }
    if let transaction, !keys.isEmpty {
      transaction.setConstraints(keys, isDeferred: false)
      try await transaction.checkConstraints(deadline: deadline)
      transaction.setConstraints(keys, isDeferred: true)
    }
    if let last = actions.last { try await last.run(actions) }
  }
}
