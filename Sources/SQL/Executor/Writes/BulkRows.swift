import Expressions
import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// Fills or empties a relation, with its indexes. It fires no trigger and checks no foreign key.
package struct BulkRows: Sendable {
  private let table: TableDescriptor
  private let keyValues: KeyValueTransaction

  package init(of table: TableDescriptor, in transaction: any Transaction, deadline: Deadline?) {
    self.table = table
    keyValues = KeyValueTransaction(transaction, deadline: deadline)
  }

  /// - Parameter isFinal: whether only a rollback of the whole transaction can undo the rows, so that they may be loaded.
  /// - Returns: how many were inserted.
  package func insert(_ rows: [Row], skipsPresent: Bool = false, in session: SessionContext? = nil, isFinal: Bool)
    async throws(SQLError) -> Int
  {
    var mutation = TableMutation(
      table: table.id, schemaVersion: table.version,
      mutation: .insert(rows: rows, onConflict: skipsPresent ? .doNothing : .fail), returning: nil)
    if table.hasStableChecks { mutation.session = session }
    if isFinal, let loaded = try await keyValues.base.ingest(mutation, deadline: keyValues.deadline) {
      return loaded.affectedCount
    }
    mutation.wantsChanges = !table.indexes.isEmpty
    let result = try await keyValues.base.write(mutation, deadline: keyValues.deadline)
    if mutation.wantsChanges { try await RowStore(table, keyValues).write(result.changes, .indexes) }
    return result.affectedCount
  }

  /// Deletes the rows without locking them first.
  package func deleteAll() async throws(SQLError) {
    precondition(TemporarySchema.processID(of: table.schema) != nil, "other sessions may write to \(table.name)")
    let store = try RowStore(table, keyValues)
    let mark = keyValues.mark()
    for storage in table.storages {
      let batches = try await keyValues.scan(storage.wholeRange, of: table, through: mark)
      while let rows = try await batches.next() { try await store.write(rows.map { RowChange(old: $0, new: nil) }) }
    }
  }
}
