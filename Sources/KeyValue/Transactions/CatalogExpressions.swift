import Keys
import Operations
import Schema
import Values

extension GatewayTransaction {
  /// A read with an expression that only the gateway can evaluate (`GatewayPipeline`).
  func readThroughGateway(
    _ read: TableRead, of table: TableDescriptor, locking: RowLocking?, at time: HybridTime?, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches {
    var (part, locking) = (read.forTablets(of: table), locking)
    if let order = locking?.order, read.pipeline.filter?.needsCatalog == true {
      // Rows that fail the condition stay unlocked. It is tested again on the versions that are locked.
      let found = try await keys(passing: read, of: table, deadline: deadline)
      if found.isEmpty { return ListedBatches([]) }
      part.selection = .points(found)
      locking?.order = order.filter(Set(found).contains)
      part.rowLimit = read.rowLimit
    }
    return try GatewayPipeline(
      read.pipeline, over: try await self.read(part, locking: locking, at: time, deadline: deadline),
      gateway.evaluation.context)
  }

  /// The document keys of the rows that meet a read's condition in the statement's snapshot, sorted.
  private func keys(passing given: TableRead, of table: TableDescriptor, deadline: Deadline?) async throws(SQLError)
    -> [[UInt8]]
  {
    let search = table.read(table.keyPositions, of: given.selection, where: given.pipeline.filter)
    let rows = try await read(search, locking: nil, deadline: deadline)
    var keys: [[UInt8]] = []
    while let batch = try await rows.next() {
      for values in batch { keys.append(try table.documentKey(keyValues: values)) }
    }
    return keys.sorted(by: KeyRange.isLess)
  }
}
