import Plan
import Planner
import Values

/// The first rows of a join or a grouping, from the first rows of one table (`FirstRowsBound`).
extension Executor {
  /// Larger results are not held back until they are complete.
  private static var firstRowsMax: Int { 2_000 }

  /// Nil where the query has no such bound.
  func firstRowsBound(of plan: SelectPlan) -> (bound: FirstRowsBound, limit: Int)? {
    guard plan.limit != nil, !plan.sort.isEmpty, plan.limit?.isVolatile != true, plan.offset?.isVolatile != true,
      let slice = try? Slice(RowLimit(of: plan), evaluation), let needed = slice.needed, let limit = slice.limit,
      limit > 0, limit <= Self.firstRowsMax
    else { return nil }
    return FirstRowsBound(plan, needed: needed, RowEstimator(catalog: catalog, context: evaluation)).map { ($0, limit) }
  }

  /// - Returns: nil where the whole query has to run.
  func firstRows(of plan: SelectPlan) async throws(SQLError) -> [Row]? {
    guard let (bound, limit) = firstRowsBound(of: plan) else { return nil }
    for probe in bound.probes {
      guard let value = try await all(of: within("probe").open(probe), "A query").first?[0],
        let narrowed = bound.narrowed(to: value)
      else { return nil }
      let cursor = try run(PlanNode(of: narrowed))
      let memory = limits.share()
      var (rows, size): ([Row], Int) = ([], 0)
      while let more = try await cursor.next() {
        size += more.reduce(0) { $0 + $1.sizeEstimate }
        guard memory.holds(size) else { return nil }
        rows += more
      }
      guard rows.count == limit else { continue }
      counters?.note(narrowed: narrowed, as: part)
      return rows
    }
    return nil
  }
}
