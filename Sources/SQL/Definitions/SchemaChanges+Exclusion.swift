import Keys
import Operations
import Schema
import Values

extension SchemaChanges {
  /// Compares the rows that are there with each other, once all have their entries. It takes the locks that writers take, since
  /// a writer may have made its own check while entries were missing.
  /// - Throws: 23P01 for a conflict.
  func validateExclusion(_ relation: TableID, of id: TableID, in scope: PartitionScope? = nil) async throws(SQLError) {
    let changes = self
    try await scan(id, scope: scope) { (rows, table, transaction) throws(SQLError) in
      guard let index = table.index(relation: relation) else {
        throw SQLError(.undefinedObject, "the constraint was dropped by another statement")
      }
      let exclusion = try Exclusion(index, of: table, in: changes.catalog)
      if changes.transaction == nil {
        for lock in try exclusion.locks(for: rows) {
          _ = try await transaction.write(lock, deadline: changes.deadline)
        }
        transaction.beginStatement(reading: nil)
      }
      try await exclusion.check(rows, isNew: true) { read throws(SQLError) in
        let batches =
          if transaction.hasSnapshot {
            try await transaction.read(read, seeing: .current, locking: nil, deadline: changes.deadline)
          } else {
            try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: changes.deadline)
          }
        var found: [Row] = []
        while let batch = try await batches.next() { found += batch }
        return found
      }
    }
  }
}
