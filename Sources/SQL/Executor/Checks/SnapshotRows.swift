import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// Reads whole tables as of one time, in a transaction of its own that takes no locks.
package struct SnapshotRows {
  private let transaction: any Transaction
  private let deadline: Deadline?

  private static let rowsAtOnce = 1_000

  /// Takes a snapshot that lasts until `body` returns.
  package static func with<Value>(
    _ dataPlane: any DataPlane, deadline: Deadline?,
    _ body: (SnapshotRows) async throws(SQLError) -> Value
  ) async throws(SQLError) -> Value {
    let transaction = dataPlane.begin(TransactionOptions(isolation: .repeatableRead, isReadOnly: true))
    do throws(SQLError) {
      try await transaction.takeSnapshot(for: .statement)
      let value = try await body(SnapshotRows(transaction: transaction, deadline: deadline))
      await transaction.rollback()
      return value
    } catch {
      await transaction.rollback()
      throw error
    }
  }

  var catalog: CatalogSnapshot { transaction.catalog }

  /// Hands the rows of a table, or of some of its partitions, to `body` in batches.
  package func scan(
    _ table: TableDescriptor, in scope: PartitionScope? = nil, _ body: ([Row]) async throws(SQLError) -> Void
  ) async throws(SQLError) {
    let batches = try await KeyValueTransaction(transaction, deadline: deadline).scan(table.range(of: scope), of: table)
    while let rows = try await batches.next() {
      for start in stride(from: 0, to: rows.count, by: Self.rowsAtOnce) {
        try await body(Array(rows[start...].prefix(Self.rowsAtOnce)))
        try await Pace.yieldIfDue()
      }
    }
  }

  func rows(of read: TableRead) async throws(SQLError) -> [Row] {
    try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: deadline).all()
  }

  /// - Returns: error 23503 for each row whose referenced key is missing.
  package func violations(of key: ForeignKey, by rows: [Row], in table: TableDescriptor) async throws(SQLError)
    -> [SQLError]
  {
    if key.hasPeriod {
      return try await ReferencedPeriods(of: key, on: table, in: catalog).violations(by: rows, reading: self.rows)
        .map(\.error)
    }
    let keys = try ReferencedKeys(of: key, on: table, in: catalog)
    let references = References(of: rows, by: keys)
    let found: [[UInt8]]
    if keys.partitionNumbers == nil {
      found = try await KeyValueTransaction(transaction, deadline: deadline).present(references.keys, in: keys.target)
    } else {
      let numbers = try await keys.partitions(referredToBy: rows, reading: self.rows)
      found = references.keys { numbers[$0] != nil }
    }
    return references.missing(from: SmallSet(found)).map { $0.error ?? keys.missing(for: rows[$0.index]) }
  }
}
