import Plan
import Runtime
import Values

/// A query that begins on the session's loop, which spares it two thread switches for each read. Where it turns out to be long, it goes on
/// on a query thread (`RowBudget`).
package final class ShortQueryCursor: RowCursor, @unchecked Sendable {
  // `@unchecked`: each call of `next` has ended before the following one begins.

  private let budget: RowBudget
  private let executor: Executor
  private let query: SelectPlan
  private var stages: (any RowCursor)?
  private var isOver = false

  package init(
    _ query: SelectPlan, _ executor: Executor, on loop: any Loop, then thread: any Loop
  ) {
    budget = RowBudget(on: loop, then: thread)
    var own = executor
    own.budget = budget
    (self.query, self.executor) = (query, own)
  }

  package var hasMoved: Bool { budget.isSpent }

  package func next() async throws(SQLError) -> [Row]? {
    if isOver { return nil }
    return try await budget.compute { () throws(SQLError) in try await self.nextRows() }
  }

  /// All rows of a short query at once.
  private func nextRows() async throws(SQLError) -> [Row]? {
    if stages == nil { stages = try await executor.open(query) }
    var all: [Row] = []
    while let rows = try await stages?.next() {
      all += rows
      if hasMoved { return all }
    }
    (stages, isOver) = (nil, true)
    return all.isEmpty ? nil : all
  }
}
