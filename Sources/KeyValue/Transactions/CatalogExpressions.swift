import Expressions
import Keys
import Schema
import Synchronization
import Values

// Reads with an expression that only the gateway can evaluate (`Expression.needsCatalog`). The tablets send the columns
// that it reads.

/// Runs a pipeline at the gateway.
final class GatewayPipeline: RowBatches {
  private let rows: any RowBatches
  /// Nil after its last rows.
  private let runner: Mutex<PipelineRunner?>

  /// - Parameter rows: those of `TableRead.forTablets`.
  init(_ pipeline: RowPipeline, over rows: any RowBatches, _ context: EvaluationContext) throws(SQLError) {
    self.rows = rows
    runner = Mutex(try PipelineRunner(pipeline, context.stopping { Task.isCancelled }))
  }

  func next() async throws(SQLError) -> [Row]? {
    guard var running = runner.withLock({ $0.take() }) else { return nil }
    while running.wantsMore, let batch = try await rows.next() {
      for row in batch { guard try running.push(row) else { break } }
      let ready = running.takeReady(groupBytesMax: 16 << 20)
      if ready.isEmpty { continue }
      runner.withLock { [running] in $0 = running }
      return ready
    }
    let last = running.finish()
    return last.isEmpty ? nil : last
  }
}

extension TableRead {
  /// The part that tablets can do. Its rows have the table's shape.
  func forTablets(of table: TableDescriptor) -> TableRead {
    // Later conditions may rely on earlier ones, as those behind a policy do.
    let conditions = pipeline.filter?.conjuncts ?? []
    let plain = Array(conditions.prefix { !$0.needsCatalog })
    var limit: Int?
    if case .rows(_, let count) = pipeline.output, plain.count == conditions.count { limit = count }
    var read = self
    read.pipeline = RowPipeline(
      filter: plain.count > 1 ? .and(plain) : plain.first,
      output: .rows(projection: table.projection(keeping: pipeline.columnsUsed), limit: limit))
    read.wantsColumns = false
    return read
  }
}

extension TableDescriptor {
  /// A row with NULL in all other columns.
  fileprivate func projection(keeping used: some Sequence<Int>) -> [Expression] {
    let kept = Set(used)
    return columns.enumerated().map { kept.contains($0) ? .column($0, $1.type) : .constant(.null, $1.type) }
  }
}

extension GatewayTransaction {
  func readThroughGateway(
    _ read: TableRead, of table: TableDescriptor, locking: RowLocking?, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches {
    var (part, locking) = (read.forTablets(of: table), locking)
    if let order = locking?.order, let filter = read.pipeline.filter, filter.needsCatalog {
      // Rows that fail the condition stay unlocked. It is tested again on the versions that are locked.
      let found = try await keys(in: read.selection, of: table, where: filter, deadline: deadline)
      if found.isEmpty { return ListedBatches([]) }
      part.selection = .points(found)
      locking?.order = order.filter(Set(found).contains)
      if case .rows(_, let limit) = read.pipeline.output, case .rows(let projection, _) = part.pipeline.output {
        part.pipeline.output = .rows(projection: projection, limit: limit)
      }
    }
    return try GatewayPipeline(
      read.pipeline, over: try await self.read(part, locking: locking, deadline: deadline), evaluation)
  }

  /// The document keys of the rows that meet a condition in the statement's snapshot, sorted.
  private func keys(
    in selection: KeySelection, of table: TableDescriptor, where filter: Expression?, deadline: Deadline?
  ) async throws(SQLError) -> [[UInt8]] {
    let key = table.keyPositions.map { Expression.column($0, table.columns[$0].type) }
    let rows = try await read(
      TableRead(
        table: table.id, schemaVersion: table.version, selection: selection,
        pipeline: RowPipeline(filter: filter, output: .rows(projection: key, limit: nil)), isOrdered: false),
      locking: nil, deadline: deadline)
    var keys: [[UInt8]] = []
    while let batch = try await rows.next() {
      for values in batch { keys.append(try table.documentKey(keyValues: values)) }
    }
    return keys.sorted(by: KeyRange.isLess)
  }
}
