import CatalogChanges
import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// A message of `pg_logical_emit_message`. It travels as a row of the table `TableName.messages`.
package struct LogicalMessage: Sendable {
  /// The record of its database.
  package let database: TableID
  package let isTransactional: Bool
  package let prefix: String
  package let content: [UInt8]

  /// The first two tell the writing transactions apart.
  private static let columns: KeyValuePairs<String, TypeKind> = [
    "start": .int8, "client": .int8, "database": .oid, "transactional": .boolean, "prefix": .text, "content": .bytea,
  ]

  /// - Parameter values: end with the database and the function's arguments, as a row of the table does.
  package init?(_ values: Row) {
    let last = Array(values.suffix(4))
    guard last.count == 4, case .oid(let database) = last[0], case .bool(let isTransactional) = last[1],
      case .text(let prefix) = last[2]
    else { return nil }
    switch last[3] {
    case .bytes(let bytes): content = bytes
    case .text(let text): content = Array(text.utf8)
    default: return nil
    }
    self.database = TableID(database)
    self.isTransactional = isTransactional
    self.prefix = prefix
  }

  /// Inserts its row, and deletes it again.
  func write(to table: TableDescriptor, in transaction: any Transaction, deadline: Deadline?) async throws(SQLError) {
    let key: Row = [transaction.id.start.rawValue, transaction.id.client].map { .int8(Int64(bitPattern: $0)) }
    let row = key + [.oid(database.rawValue), .bool(isTransactional), .text(prefix), .bytes(content)]
    var batch = WriteBatch()
    batch.put([row], into: table)
    batch.delete([try table.documentKey(for: row)], from: table)
    try await KeyValueTransaction(transaction, deadline: deadline).write(batch)
  }

  /// The same in a transaction of its own.
  func commit(to table: TableDescriptor, in dataPlane: any DataPlane, deadline: Deadline?) async throws(SQLError) {
    let transaction = dataPlane.begin(TransactionOptions())
    do throws(SQLError) {
      try await write(to: table, in: transaction, deadline: deadline)
      try await transaction.commit(deadline: deadline)
    } catch {
      if error.state != .statementCompletionUnknown { await transaction.rollback() }
      throw error
    }
  }

  static func table(of tablespace: TableID, in dataPlane: any DataPlane) async throws(SQLError) -> TableDescriptor {
    if let table = dataPlane.catalog.messages(in: tablespace) { return table }
    let name = TableName.messages(in: tablespace)
    let stored = columns.enumerated().map { place, column in
      ColumnDescriptor(
        id: UInt16(place + 1), name: column.key, type: SQLType(column.value), isNotNull: true, defaultValue: nil)
    }
    let key = PrimaryKey(
      constraintName: "\(name.name)_pkey", hashColumnCount: 0,
      columns: [0, 1].map { KeyColumn(column: $0, descending: false) })
    let new = NewTable(
      name: name, columns: stored, primaryKey: key, checks: [], sequences: [], sharding: .range(splits: []),
      tablespace: tablespace)
    _ = try await dataPlane.change(.createTable(new, ifNotExists: true), deadline: nil)
    guard let table = dataPlane.catalog.messages(in: tablespace) else {
      throw SQLError(.internalError, "there is no table for logical messages")
    }
    return table
  }
}
