import Batches
import Expressions
import Operations
import Plan
import Planner
import Schema
import SessionState
import Values

/// Rows of a table as batches of the wide row. Most tablets send them column by column.
final class TabletStage: BatchCursor {
  private let blocks: any RowBatches
  private let places: [Int]
  private let width: Int
  private var builder: BatchBuilder
  /// The next one last.
  private var ready: [Batch] = []

  /// - Parameter places: where each column of a row goes.
  init(_ blocks: any RowBatches, at places: [Int], types: [TypeKind]) {
    self.blocks = blocks
    self.places = places
    width = types.count
    builder = BatchBuilder(types: types, places: places)
  }

  func next() async throws(SQLError) -> Batch? {
    while ready.isEmpty {
      switch try await blocks.nextBlock() {
      case .columns(let batches): ready = batches.reversed()
      case .rows(let rows):
        for row in rows { builder.append(row, at: places) }
        return builder.finish()
      case nil: return nil
      }
    }
    let batch = ready.removeLast()
    var columns = [Column?](repeating: nil, count: width)
    for (column, place) in zip(batch.columns, places) { columns[place] = column }
    return Batch(count: batch.count, columns: columns)
  }
}

extension Executor {
  /// The rows of a query as batches of a wide row, in which its columns have these places.
  func openBatches(_ plan: SelectPlan, at places: [Int], types: [TypeKind]) async throws(SQLError) -> any BatchCursor {
    guard let blocks = try await openBlocks(plan) else {
      return RelationStage(try await open(plan), at: places, types: types)
    }
    let stage = TabletStage(blocks, at: places, types: types)
    return counters.map { CountingStage(stage, $0, part + PlanStep.scan, evaluation.clock) } ?? stage
  }

  /// The rows of a plain scan of a table, for stages that work on columns; nil for any other query.
  private func openBlocks(_ plan: SelectPlan) async throws(SQLError) -> (any RowBatches)? {
    guard case .table(let table, let keys) = plan.source, case .plain(let projection) = plan.shape, !plan.needsBlock,
      !plan.isDistinct, plan.sort.isEmpty, plan.limit == nil, plan.offset == nil, plan.locking == nil,
      plan.joinLocks.isEmpty, plan.distinctOn.isEmpty, !plan.isPlannedLate
    else { return nil }
    if let budget, !budget.isSpent {
      // Few rows come sooner as rows.
      let count = estimator.inputRows(of: plan)
      guard count > Double(RowBudget.rowsMax) else { return nil }
      await budget.charge(RowBudget.rowsMax + 1)
    }
    let filter = plan.filter?.foldConstants(evaluation)
    guard !(filter?.isNeverTrue ?? false), let selection = try selection(of: keys, in: table),
      case .ranges = selection
    else { return nil }
    let pipeline = RowPipeline(
      filter: filter, output: .rows(projection: projection.map { $0.foldConstants(evaluation) }, limit: nil))
    var read = tableRead(table, selection, pipeline, direction: plan.direction)
    read.wantsColumns = true
    count(Scan(table, keys, isOrdered: plan.direction != nil))
    return try await self.read(read)
  }
}
