import Keys
import Schema
import Transactions
import Values

/// A schema that a node has created by itself. While it holds no data, a restore into an empty cluster replaces it.
package struct UnusedSchema: Sendable {
  /// The schema, and all that is in it.
  let objects: [TableID]
  private let anyData: TableRead

  /// - Parameter anyData: yields a row if the schema holds data.
  package init(objects: [TableID], anyData: TableRead) { (self.objects, self.anyData) = (objects, anyData) }

  func isEmpty(at gateway: Gateway) async throws -> Bool {
    try await gateway.read(anyData, deadline: nil).next() == nil
  }

  /// Keeps writers out, looks once more, and drops the objects.
  func drop(in transaction: any Transaction) async throws {
    guard let table = transaction.catalog.tables[anyData.table] else { return }
    _ = try await transaction.change(.redefine(table), deadline: nil)
    var read = anyData
    read.schemaVersion = transaction.catalog.tables[table.id]?.version ?? table.version
    transaction.beginStatement()
    guard try await transaction.read(read, locking: nil, deadline: nil).next() == nil else {
      throw SQLError(
        .objectNotInPrerequisiteState, "the cluster is not empty: a client has written to schema \(table.schema)")
    }
    _ = try await transaction.change(.dropObjects(objects, cascade: false), deadline: nil)
  }
}
