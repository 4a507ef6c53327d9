import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// Learns the models of an index from the rows that a transaction sees. It computes for long, so it belongs on a thread for queries.
package struct IndexTraining: Sendable {
  private let maker: IndexEntries
  private let transaction: any Transaction
  private let limits: ExecutionLimits
  private let deadline: Deadline?

  package init(
    _ index: IndexDescriptor, of table: TableDescriptor, in transaction: any Transaction, limits: ExecutionLimits,
    deadline: Deadline?
  ) {
    (maker, self.transaction) = (IndexEntries(of: index, on: table), transaction)
    (self.limits, self.deadline) = (limits, deadline)
  }

  /// Does nothing for an index that has no models.
  /// - Parameter partition: the number of the only one that needs its model.
  /// - Parameter store: gets the entries of each model, all at once.
  package func run(partition: Int16? = nil, store: ([Row]) async throws(SQLError) -> Void) async throws(SQLError)
    -> IndexModels
  {
    let (table, index) = (maker.table, maker.index)
    var models = IndexModels()
    guard let method = index.nearest, let relation = transaction.catalog.tables[index.relation] else { return models }
    for number in partition.map({ [$0] }) ?? table.partitions(in: index) {
      // A bulk load fills even an index that is being built. Its entries decide the model then.
      let range = try relation.keyRange(prefix: index.prefix(ofPartition: number), lower: nil, upper: nil)
      if try await !rows(of: TableRead(anyRowOf: relation, in: range)).isEmpty {
        let stored = try await IndexModels(
          of: index, in: relation, partitions: [number], keptBy: nil, seesAll: false, read: rows)
        models.set(try stored.model(ofPartition: number), ofPartition: number)
        continue
      }
      let trainer = method.trainer(memoryBytesMax: limits.memoryBytesMax)
      var scan = WholeScan(
        of: table, positions: index.columnsUsed(of: table),
        scope: table.partitioning == nil ? nil : PartitionScope(numbers: [number]), in: transaction, deadline: deadline)
      while try await scan.next({ row throws(SQLError) in
        if table.partition(of: row) == number, let value = try maker.keys(of: row)?.last { trainer.add(value) }
      }) != nil {}
      while trainer.step() { try await Pace.yieldIfDue() }
      guard let bytes = trainer.model else {
        models.set(nil, ofPartition: number)
        continue
      }
      try await store(IndexModels.entries(holding: bytes, ofPartition: number, of: index, on: table))
      models.set(try method.model(from: bytes), ofPartition: number)
    }
    return models
  }

  private func rows(of read: TableRead) async throws(SQLError) -> [Row] {
    try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: deadline).all()
  }
}
