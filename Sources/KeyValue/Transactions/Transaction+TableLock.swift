import CatalogChanges
import Operations
import Schema
import Values

extension Transaction {
  /// Keeps all others from writing to a table until the transaction ends, by a change of the table that changes nothing.
  /// - Returns: the table's new version.
  package func keepWritersOut(of table: TableDescriptor) async throws(SQLError) -> TableDescriptor {
    let changed = SQLError(.serializationFailure, "the table \(table.schema).\(table.name) has changed")
    var table = table
    while true {
      do {
        _ = try await change(.redefine(table), deadline: nil)
        break
      } catch {
        guard error.state == .objectNotInPrerequisiteState else { throw error }
        // Another holder was first.
        guard let newer = catalog.tables[table.id], newer.version > table.version else { throw changed }
        table = newer
      }
    }
    guard let own = catalog.tables[table.id] else { throw changed }
    return own
  }
}
