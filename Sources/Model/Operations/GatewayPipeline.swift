import Expressions
import Schema
import Synchronization
import Values

// Reads with an expression that only the gateway can evaluate (`Expression.needsCatalog`). The tablets send the columns
// that it reads.

/// Runs a pipeline at the gateway.
package final class GatewayPipeline: RowBatches {
  private let rows: any RowBatches
  /// Nil after its last rows.
  private let runner: Mutex<PipelineRunner?>

  /// - Parameter rows: those of `TableRead.forTablets`.
  package init(_ pipeline: RowPipeline, over rows: any RowBatches, _ context: EvaluationContext) throws(SQLError) {
    self.rows = rows
    runner = Mutex(try PipelineRunner(pipeline, context.stopping { Task.isCancelled }))
  }

  package func next() async throws(SQLError) -> [Row]? {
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
  package func forTablets(of table: TableDescriptor) -> TableRead {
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
