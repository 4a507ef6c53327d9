import Expressions
import Plan
import Schema
import Values

extension Executor {
  /// All rows of a query over a small part of one table, if they can be had without waiting: tasks and threads would cost more
  /// than the query does. Nil where it takes longer, or fails: then it is carried out in steps (`open`), which also say what is
  /// wrong.
  package func rowsAtOnce(_ plan: SelectPlan) -> [Row]? {
    guard plan.mayBeBrief else { return nil }
    do throws(SQLError) { return try briefRows(of: plan) } catch { return nil }
  }

  private func briefRows(of plan: SelectPlan) throws(SQLError) -> [Row]? {
    let slice = try slice(of: plan)
    let filter = plan.filter.map { $0.foldConstants(evaluation) }
    var rows: [Row]
    let types: [SQLType]
    switch plan.shape {
    case .plain(let projection):
      let projection = projection.map { $0.foldConstants(evaluation) }
      types = projection.map(\.type)
      if case .nothing = plan.source {
        var row: Row = []
        for value in projection { row.append(try value.evaluate(row: [], evaluation)) }
        return [row]
      }
      // The groups of a single tablet are whole.
      let output: RowPipeline.Output =
        plan.isDistinct
        ? .groups(by: projection, aggregates: []) : self.output(of: projection, in: plan, needed: slice.needed)
      guard let found = try readAtOnce(plan, RowPipeline(filter: filter, output: output)) else { return nil }
      rows = found
    case .grouped(let keys, let aggregates, let having, let projection):
      let keys = keys.map { $0.foldConstants(evaluation) }
      let aggregates = aggregates.map { folded($0) }
      types = projection.map(\.type)
      let pipeline = RowPipeline(filter: filter, output: .groups(by: keys, aggregates: aggregates))
      guard let groups = try readAtOnce(plan, pipeline) else { return nil }
      var merger = try GroupMerger(by: keys, aggregates: aggregates)
      for group in groups { try merger.merge(group) }
      let result = GroupOutput(
        having: having?.foldConstants(evaluation), projection.map { $0.foldConstants(evaluation) }, evaluation)
      rows = try result.rows(of: merger.finish())
    }
    if !plan.sort.isEmpty, !plan.isSortedBySource { RowSorter(keys: plan.sort, types: types).sort(&rows) }
    rows.removeFirst(min(slice.offset, rows.count))
    if let limit = slice.limit, rows.count > limit { rows.removeLast(rows.count - limit) }
    if types.count > plan.visibleCount {
      for index in rows.indices { rows[index].removeLast(types.count - plan.visibleCount) }
    }
    return rows
  }

  private func readAtOnce(_ plan: SelectPlan, _ pipeline: RowPipeline) throws(SQLError) -> [Row]? {
    let read: TableRead?
    switch plan.source {
    case .table(let table, let keys): read = try tableRead(table, keys, pipeline, direction: plan.direction)
    case .indexOnly(let path, _):
      try requireReadable(path.index)
      read = try tableRead(path.relation, path.keys, pipeline, direction: plan.direction)
    default: return nil
    }
    return read.flatMap { readAtOnce($0) }
  }
}

extension SelectPlan {
  /// Whether it may be a query of a few rows, which one tablet has.
  var mayBeBrief: Bool {
    guard !needsBlock, !isPlannedLate, locking == nil, joinLocks.isEmpty, subqueries.isEmpty, distinctOn.isEmpty,
      !hasTies
    else { return false }
    switch source {
    case .table, .indexOnly:
      if case .grouped = shape { return !isDistinct }
      return true
    case .nothing:
      // `SELECT 1`, with which clients ask whether the server answers.
      guard case .plain(let projection) = shape, filter == nil, limit == nil, offset == nil, sort.isEmpty, !isDistinct
      else { return false }
      return projection.allSatisfy { if case .constant = $0 { true } else { false } }
    case .index, .view, .functions, .values, .subquery, .joined, .setOperation, .common: return false
    }
  }
}
