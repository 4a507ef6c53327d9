import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// Compares the stored rows of a global key with those of the other partitions, once all have their entries.
struct GlobalKeyValidation {
  let changes: SchemaChanges

  /// Does nothing for any other index.
  /// - Parameter scope: the partitions whose rows are new to the key; nil for all.
  /// - Throws: 23505 for a duplicate.
  func run(_ relation: TableID, of id: TableID, in scope: PartitionScope? = nil) async throws(SQLError) {
    guard changes.catalog.globalKeys(of: try changes.table(id)).contains(where: { $0.relation.id == relation }) else {
      return
    }
    try await changes.scan(id, scope: scope) { (rows, table, transaction) throws(SQLError) in
      let catalog = changes.catalog
      guard let current = catalog.tables[id], let index = current.index(relation: relation) else {
        throw SQLError(.undefinedObject, "the index was dropped by another statement")
      }
      guard current.version == table.version else {
        throw SQLError(.serializationFailure, "table \"\(table.name)\" was changed during the statement")
      }
      guard let key = GlobalKey(index, of: table, in: catalog) else { return }
      let duplicates = try await key.duplicates(among: rows, of: table) { read throws(SQLError) in
        try await entries(of: read, in: transaction)
      }
      if let entry = duplicates.first { throw IndexBuild.duplicate(entry, in: key.relation, of: table, catalog) }
    }
  }

  private func entries(of read: TableRead, in transaction: any Transaction) async throws(SQLError) -> [Row] {
    // An open writer may have probed while entries were missing. A transaction that changes the table keeps all writers out.
    if changes.transaction == nil {
      return try await transaction.lock([read], probing: .waiting, deadline: changes.deadline)[0]
    }
    if transaction.hasSnapshot {
      return try await transaction.read(read, seeing: .current, locking: nil, deadline: changes.deadline).all()
    }
    return try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: changes.deadline).all()
  }
}
