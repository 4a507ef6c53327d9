import Expressions
import Keys
import MVCC
import Schema
import SessionState
import Values

extension Definer {
  /// Gives columns their values in all rows. No index and no foreign key reads these columns yet.
  /// - Precondition: the transaction has locked the table.
  func fillColumns(of id: TableID, _ assignments: [Assignment], _ changes: SchemaChanges) async throws(SQLError) {
    let table = try changes.table(id)
    if try await changes.isEmpty(table) { return }
    guard var copy = changes.bulkCopy(of: table), await !hasSnapshotWriters(besides: changes.transaction?.id) else {
      return try await changes.updateAll(of: id, assignments)
    }
    let values = Dictionary(uniqueKeysWithValues: assignments.map { ($0.column, $0.value) })
    // The other values may break a rule that is NOT VALID.
    for position in copy.columns.indices where values[position] == nil { copy.columns[position].domain = nil }
    try await TableRewrite(
      changes: changes, evaluation: executor.evaluation, table: table, hidden: [], replacement: copy, isMove: true,
      converted: values
    ).run()
  }

  /// Such a transaction could neither insert into a copy nor refer to its rows, as all of them are newer than its snapshot.
  private func hasSnapshotWriters(besides own: TransactionID?) async -> Bool {
    await dataPlane.openTransactions().contains { $0.id != own && $0.isolation > .readCommitted && !$0.isReadOnly }
  }
}

extension SchemaChanges {
  /// A copy builds all indexes again, and an `UPDATE` touches none. With more of them, or an inverted one, the `UPDATE` ends sooner.
  private static let copiedIndexesMax = 2

  /// An empty table that can be filled in bulk, and then stand for this one with all its indexes and splits.
  fileprivate func bulkCopy(of table: TableDescriptor) -> NewTable? {
    let relations = [table] + table.indexes.compactMap { catalog.tables[$0.relation] }
    guard ingester != nil, transaction?.hasSnapshot == false,
      table.indexes.count <= Self.copiedIndexesMax, table.indexes.allSatisfy({ $0.method?.isInverted != true }),
      table.indexes.allSatisfy({ $0.state == .ready && !$0.deferral.isDeferrable }),
      // A new table under a placement rule would have the catalog erase its history.
      relations.allSatisfy({ $0.tablespace == TablespaceDescriptor.clusterID && catalog.sharding(like: $0) != nil })
    else { return nil }
    return catalog.sharding(like: table).map { table.emptyCopy(in: table.tablespace, $0, catalog) }
  }

  fileprivate func updateAll(of id: TableID, _ assignments: [Assignment]) async throws(SQLError) {
    guard let transaction else { throw SQLError(.internalError, "rows are written anew without a transaction") }
    activity.begin(WorkProgress(.createIndex, table: id))
    defer { activity.begin(nil) }
    activity.advance { $0.phase = .scanning }
    try await withoutUnvalidatedChecks(of: id) { () throws(SQLError) in
      let table = try self.table(id)
      transaction.beginStatement()
      _ = try await transaction.mutateAlone(
        TableMutation(
          table: id, schemaVersion: table.version,
          mutation: .update(.ranges([table.wholeRange]), filter: nil, assignments), returning: nil), deadline: deadline)
    }
  }
}
