import Keys
import Operations
import Schema
import Transactions
import Values

/// A schema that a node has created by itself. While it holds no data, a restore into an empty cluster replaces it.
package struct UnusedSchema: Sendable {
  /// The schema, and all that is in it.
  package let objects: [TableID]
  private let anyData: TableRead

  /// - Parameter anyData: yields a row if the schema holds data.
  package init(objects: [TableID], anyData: TableRead) { (self.objects, self.anyData) = (objects, anyData) }

  package func isEmpty(at gateway: Gateway) async throws -> Bool {
    try await gateway.read(anyData, deadline: nil).next() == nil
  }

  /// Keeps writers out, looks once more, and drops the objects.
  /// - Parameter untouched: the schemas of a catalog that no user has changed.
  func drop(in transaction: any Transaction, ifAmong untouched: (CatalogSnapshot) -> [UnusedSchema]) async throws {
    guard let table = transaction.catalog.tables[anyData.table] else { return }
    var read = anyData
    read.schemaVersion = try await transaction.keepWritersOut(of: table).version
    transaction.beginStatement(reading: nil)
    guard untouched(transaction.catalog).contains(where: { $0.objects.sorted() == objects.sorted() }),
      try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: nil).next() == nil
    else {
      throw SQLError(
        .objectNotInPrerequisiteState, "the cluster is not empty: a client has changed schema \(table.schema)")
    }
    _ = try await transaction.change(.dropObjects(objects, cascade: false), deadline: nil)
  }
}
