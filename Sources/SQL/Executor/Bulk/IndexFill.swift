import KeyValueLayer
import Keys
import MVCC
import Operations
import Runtime
import Schema
import Values

/// Writes the entries of all rows that a transaction sees into an index that has few or none.
package struct IndexFill: Sendable {
  private let table: TableDescriptor
  private let index: IndexDescriptor
  private let transaction: any Transaction
  private let ingester: any Ingester
  private let limits: ExecutionLimits
  private let deadline: Deadline?
  package let writer: BulkWriter
  /// Called with the number of rows of each batch that was read.
  package var scanned: @Sendable (Int) -> Void = { _ in }

  /// - Throws: 42704 where the index is gone.
  package init(
    _ relation: TableID, of table: TableID, in transaction: any Transaction, by ingester: any Ingester,
    limits: ExecutionLimits, loop: any Loop, deadline: Deadline?
  ) throws(SQLError) {
    let catalog = transaction.catalog
    guard let table = catalog.tables[table], let index = table.index(relation: relation),
      let target = catalog.tables[relation]
    else { throw SQLError(.undefinedObject, "the index was dropped by another statement") }
    (self.table, self.index, self.transaction) = (table, index, transaction)
    (self.ingester, self.limits, self.deadline) = (ingester, limits, deadline)
    writer = BulkWriter(for: target, in: catalog, limits: limits, loop: loop)
  }

  /// - Parameter partition: the number of the only one whose rows are to get entries.
  /// - Parameter ranges: the keys of these rows, sorted.
  /// - Parameter rejected: gets the entries that were not written.
  package func run(
    partition: Int16? = nil, within ranges: [KeyRange] = [.everything], rejected: ([Row]) async throws(SQLError) -> Void
  ) async throws(SQLError) {
    func ingest() async throws(SQLError) {
      try await writer.ingest(into: writer.codec.table, by: ingester, deadline: deadline) {
        entries throws(SQLError) in
        try await rejected(entries.map(\.row))
        return true
      }
    }
    let keys = table.allKeys.asRanges.flatMap(ranges.intersection)
    limits.spillSources?.add(.ranges(keys), in: transaction.catalog)
    let maker = IndexEntries(of: index, on: table)
    let models = try await models(partition: partition)
    let scope = partition.map { PartitionScope(numbers: [$0]) } ?? table.scope(of: index)
    for range in ranges {
      var scan = WholeScan(
        of: table, positions: index.columnsUsed(of: table), scope: scope, within: range, in: transaction,
        deadline: deadline)
      while let count = try await scan.next({ row throws(SQLError) in
        for entry in try maker.entries(for: row, by: models) { try writer.add(entry) }
      }) {
        scanned(count)
        if try await !writer.makeRoom() { try await ingest() }
      }
    }
    try await ingest()
  }

  /// A build beside writers has written them before. Any other has the index to itself, and learns them now.
  private func models(partition: Int16?) async throws(SQLError) -> IndexModels {
    guard transaction.hasOwnCatalog(by: .changes) else {
      return try await IndexModels(
        of: index, in: writer.codec.table, partitions: table.partitions(in: index), keptBy: nil, seesAll: false
      ) { read throws(SQLError) in
        try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: deadline).all()
      }
    }
    return try await IndexTraining(index, of: table, in: transaction, limits: limits, deadline: deadline)
      .run(partition: partition) { entries throws(SQLError) in for entry in entries { try writer.add(entry) } }
  }
}
