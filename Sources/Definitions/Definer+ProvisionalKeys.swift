import Expressions
import Schema
import Syntax
import Values

extension Definer {
  /// Adds a primary key without writing a row, if each row has its key already (`ProvisionalKey`).
  /// - Parameter table: has no index and no foreign key, and its writers wait (`SchemaChanges.hold`).
  /// - Returns: false where the rows have to be copied.
  func adoptProvisionalKeys(
    of table: TableDescriptor, as constraint: ConstraintSyntax, _ changes: SchemaChanges
  ) async throws(SQLError) -> Bool {
    guard case .primaryKey(let names, let orders) = constraint.kind, names == [table.columns[0].name],
      let rowID = table.plainRowID, changes.transaction?.options.isolation == .readCommitted
    else { return false }
    var columns = table.columns
    columns[rowID] = .dropped(columns[rowID], at: rowID)
    let key = try TableBuilder.primaryKey(
      name: constraint.name ?? "\(table.name)_pkey", columns: names, orders: orders, of: &columns, isSpread: false,
      at: constraint.location)
    guard key.hashColumnCount == 0, !key.columns[0].descending else { return false }
    guard try await hasKeysOnly(table, rowID, changes) else { return false }
    try await changes.redefine(table.id) { ($0.columns, $0.primaryKey) = (columns, key) }
    return true
  }

  /// Whether the table has rows, and each one's id stands for its first column. That column is then unique, and never NULL.
  private func hasKeysOnly(_ table: TableDescriptor, _ rowID: Int, _ changes: SchemaChanges) async throws(SQLError)
    -> Bool
  {
    let projection = [0, rowID].map { Expression.column($0, table.columns[$0].type) }
    let batches = try await changes.read(
      TableRead(
        table: table.id, schemaVersion: table.version, selection: .ranges([table.wholeRange]),
        pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)), isOrdered: false))
    var hasRows = false
    while let batch = try await batches.next() {
      for row in batch {
        guard case .uuid(let id) = row[1], id == ProvisionalKey.rowID(for: row[0]) else { return false }
        hasRows = true
      }
    }
    return hasRows
  }
}
