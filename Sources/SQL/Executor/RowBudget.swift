import Batches
import Plan
import Schema
import Synchronization
import Values

extension Executor {
  /// Runs a query on the caller's loop, which spares it two thread switches for each read.
  /// - Returns: all its rows; nil where it has spent its budget. It then has to run again, on a query thread.
  package func shortRows(of plan: SelectPlan) async throws(SQLError) -> [Row]? {
    let budget = RowBudget()
    var executor = self
    (executor.budget, executor.commonRows) = (budget, CommonRows())
    do throws(SQLError) {
      let cursor = try await executor.open(plan)
      var all: [Row] = []
      while let rows = try await cursor.next() { all += rows }
      return budget.isSpent ? nil : all
    } catch {
      if budget.isSpent { return nil }
      throw error
    }
  }
}

/// The rows that a query may read and join on the session's loop, which also drives consensus.
final class RowBudget: Sendable {
  private let left = Atomic(600)
  /// What opening a relation counts as, in rows.
  private static let scanCost = 10
  /// A wider row counts as several.
  fileprivate static let bytesPerRow = 4_096

  var isSpent: Bool { left.load(ordering: .relaxed) < 0 }

  /// - Throws: an error that ends the attempt, and that no client sees.
  func charge(_ rows: Int) throws(SQLError) {
    guard left.subtract(rows, ordering: .relaxed).newValue < 0 else { return }
    throw SQLError(.programLimitExceeded, "the query is too long for the session's loop")
  }

  /// For a read that has to be waited for. One that may take long would be done twice, so the query moves before it.
  func admit(_ read: TableRead, in catalog: CatalogSnapshot) throws(SQLError) {
    guard case .ranges(let ranges) = read.selection else { return }
    if case .rows = read.pipeline.output,
      read.pipeline.filter == nil || ranges.first != catalog.tables[read.table]?.wholeRange
    {
      return
    }
    try charge(1 << 20)
  }

  func charging(_ rows: any RowCursor) -> any RowCursor {
    left.subtract(Self.scanCost, ordering: .relaxed)
    return ChargedRows(rows, self)
  }

  func charging(_ batches: any BatchCursor) -> any BatchCursor { ChargedBatches(batches, self) }
}

private final class ChargedRows: RowCursor {
  private let input: any RowCursor
  private let budget: RowBudget

  init(_ input: any RowCursor, _ budget: RowBudget) {
    self.input = input
    self.budget = budget
  }

  func next() async throws(SQLError) -> [Row]? {
    let rows = try await input.next()
    try budget.charge(rows?.reduce(0) { $0 + 1 + $1.sizeEstimate / RowBudget.bytesPerRow } ?? 0)
    return rows
  }
}

private final class ChargedBatches: BatchCursor {
  private let input: any BatchCursor
  private let budget: RowBudget

  init(_ input: any BatchCursor, _ budget: RowBudget) {
    self.input = input
    self.budget = budget
  }

  func next() async throws(SQLError) -> Batch? {
    let batch = try await input.next()
    try budget.charge(batch?.count ?? 0)
    return batch
  }
}
