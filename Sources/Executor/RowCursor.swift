import Expressions
import Runtime
import Schema
import Values

/// Rows of one execution, pulled batch by batch; dropping it ends the execution. Lives on its session's loop.
package protocol RowCursor: AnyObject {
  /// The next rows, at least one, or nil at the end.
  func next() async throws(SQLError) -> [Row]?
}

/// Rows that are there already.
package final class ListCursor: RowCursor {
  private var rows: [Row]?
  package init(_ rows: [Row]) { self.rows = rows.isEmpty ? nil : rows }
  package func next() -> [Row]? {
    defer { rows = nil }
    return rows
  }
}

/// Rows from the tablets.
final class TabletCursor: RowCursor {
  private let batches: any RowBatches
  init(_ batches: any RowBatches) { self.batches = batches }
  func next() async throws(SQLError) -> [Row]? { try await batches.next() }
}

/// Runs at the gateway what a tablet would run, over rows that are not a table's. Groups are partial, as those of a tablet: a
/// `GroupCursor` merges them.
final class PipelineCursor: RowCursor {
  private let input: any RowCursor
  private var runner: PipelineRunner
  private let memoryMax: Int
  /// Rows of the input that the runner has not seen.
  private var waiting: ArraySlice<Row> = []
  private var isFinished = false
  /// A batch ends behind the row with which it has so much.
  private static let batchBytesMax = 1 << 20

  init(_ input: any RowCursor, _ pipeline: RowPipeline, _ context: EvaluationContext, memoryMax: Int) throws(SQLError) {
    self.input = input
    self.memoryMax = memoryMax
    runner = try PipelineRunner(pipeline, context, memoryMax: memoryMax)
  }

  func next() async throws(SQLError) -> [Row]? {
    while !isFinished {
      if waiting.isEmpty {
        guard runner.wantsMore, let rows = try await input.next() else {
          isFinished = true
          let last = runner.finish()
          return last.isEmpty ? nil : last
        }
        waiting = rows[...]
      }
      try await Pace.breathe()
      try runner.push(from: &waiting, groupBytesMax: memoryMax / 2, rowBytesMax: Self.batchBytesMax)
      let ready = runner.takeReady(groupBytesMax: memoryMax / 2)
      if !ready.isEmpty { return ready }
    }
    return nil
  }
}

extension Executor {
  /// Each different row once.
  func distinct(_ rows: any RowCursor, _ types: [SQLType]) throws(SQLError) -> any RowCursor {
    let columns = types.enumerated().map { Expression.column($0.offset, $0.element) }
    let groups = try PipelineCursor(
      rows, RowPipeline(filter: nil, output: .groups(by: columns, aggregates: [])), evaluation,
      memoryMax: limits.memoryBytesMax)
    return GroupCursor(groups, by: columns, aggregates: [], having: nil, projection: columns, evaluation, limits)
  }
}

/// What a query yields of its groups: those that HAVING lets through, with the output computed over them.
struct GroupOutput {
  private let having: CompiledExpression?
  private let projection: [CompiledExpression]
  private let context: EvaluationContext

  init(having: Expression?, _ projection: [Expression], _ context: EvaluationContext) {
    self.having = having.map { CompiledExpression($0) }
    self.projection = projection.map { CompiledExpression($0) }
    self.context = context
  }

  func rows(of groups: [Row]) throws(SQLError) -> [Row] {
    var rows: [Row] = []
    rows.reserveCapacity(groups.count)
    for group in groups {
      if let having, try !having.isTrue(group, context) { continue }
      var row: Row = []
      row.reserveCapacity(projection.count)
      for expression in projection { row.append(try expression.evaluate(group, context)) }
      rows.append(row)
    }
    return rows
  }
}

/// Merges partial groups, keeps those that HAVING lets through, and projects. What memory does not hold goes to files.
final class GroupCursor: RowCursor {
  private let input: any RowCursor
  private let keys: [Expression]
  private let aggregates: [AggregateCall]
  private let output: GroupOutput
  private let limits: ExecutionLimits
  private let memory: MemoryShare
  private var groups: (any RowCursor)?

  init(
    _ input: any RowCursor, by keys: [Expression], aggregates: [AggregateCall], having: Expression?,
    projection: [Expression], _ context: EvaluationContext, _ limits: ExecutionLimits
  ) {
    self.input = input
    self.keys = keys
    self.aggregates = aggregates
    output = GroupOutput(having: having, projection, context)
    self.limits = limits
    memory = limits.share()
  }

  func next() async throws(SQLError) -> [Row]? {
    let groups: any RowCursor
    if let known = self.groups { groups = known } else { groups = try await merge() }
    self.groups = groups
    while let next = try await groups.next() {
      let rows = try output.rows(of: next)
      if !rows.isEmpty { return rows }
    }
    return nil
  }

  private func merge() async throws(SQLError) -> any RowCursor {
    var merger = try GroupMerger(by: keys, aggregates: aggregates)
    var spilled: SpilledGroups?
    while let rows = try await input.next() {
      for row in rows { try merger.merge(row) }
      if memory.holds(merger.memoryEstimate) { continue }
      if spilled == nil { spilled = try SpilledGroups(by: keys, aggregates: aggregates, limits) }
      try await spilled?.add(merger.takePartialRows())
      memory.hold(0)
    }
    guard let spilled else { return ListCursor(try merger.finish()) }
    try await spilled.add(merger.takePartialRows())
    return spilled
  }
}

/// Sorts all rows, or keeps the first of them. What memory does not hold goes to files.
final class SortCursor: RowCursor {
  private let input: any RowCursor
  private let sorter: RowSorter
  private let limit: Int?
  private let limits: ExecutionLimits
  private let memory: MemoryShare
  private var sorted: (any RowCursor)?

  init(_ input: any RowCursor, _ sorter: RowSorter, limit: Int?, _ limits: ExecutionLimits) {
    self.input = input
    self.sorter = sorter
    self.limit = limit
    self.limits = limits
    memory = limits.share()
  }

  func next() async throws(SQLError) -> [Row]? {
    if let sorted { return try await sorted.next() }
    let cursor = try await sort()
    sorted = cursor
    return try await cursor.next()
  }

  private func sort() async throws(SQLError) -> any RowCursor {
    /// The first rows, as long as memory holds them.
    var top = limit.map { TopRows(limit: $0, sorter: sorter) }
    var (rows, size): ([Row], Int) = ([], 0)
    var runs: SortedRuns?
    while let next = try await input.next() {
      if top != nil {
        for row in next { top?.insert(row) }
        size = top?.memoryEstimate ?? 0
      } else {
        for row in next { size += row.sizeEstimate }
        rows += next
      }
      if memory.holds(size) { continue }
      guard let space = limits.spillSpace else { throw .tooMuchMemory("Sorting", memory) }
      rows += top?.takeSorted() ?? []
      top = nil
      let all = runs ?? SortedRuns(sorter, in: space, memoryMax: limits.memoryBytesMax)
      runs = all
      try await all.add(rows)
      (rows, size) = ([], 0)
      memory.hold(0)
    }
    if let runs {
      try await runs.add(rows)
      return runs.merged()
    }
    if top != nil { return ListCursor(top?.takeSorted() ?? []) }
    sorter.sort(&rows)
    return ListCursor(rows)
  }
}

/// `DISTINCT ON`: the first row of each combination of some columns. Rows with equal ones follow one another.
final class FirstRowsCursor: RowCursor {
  private let input: any RowCursor
  private let sorter: RowSorter
  private var latest: Row?

  init(_ input: any RowCursor, of columns: [Int], _ types: [SQLType]) {
    self.input = input
    sorter = RowSorter(
      keys: columns.map { SortKey(column: $0, descending: false, nullsFirst: false) }, types: types)
  }

  func next() async throws(SQLError) -> [Row]? {
    while let rows = try await input.next() {
      var first: [Row] = []
      for row in rows {
        if let latest, sorter.compare(latest, row) == 0 { continue }
        latest = row
        first.append(row)
      }
      if !first.isEmpty { return first }
    }
    return nil
  }
}

/// OFFSET and LIMIT, and the cut of columns that were there to sort by.
final class SliceCursor: RowCursor {
  private let input: any RowCursor
  private var toSkip: Int
  private var remaining: Int
  private let visibleCount: Int
  /// The order in which rows beside the last one count as it does; nil where they do not.
  private let ties: RowSorter?
  private var last: Row?

  init(_ input: any RowCursor, offset: Int, limit: Int?, ties: RowSorter? = nil, visibleCount: Int) {
    self.input = input
    toSkip = offset
    remaining = limit ?? .max
    self.ties = ties
    self.visibleCount = visibleCount
  }

  func next() async throws(SQLError) -> [Row]? {
    while remaining > 0 || last != nil, var rows = try await input.next() {
      if toSkip > 0 {
        let skipped = min(toSkip, rows.count)
        rows.removeFirst(skipped)
        toSkip -= skipped
      }
      var count = min(rows.count, remaining)
      remaining -= count
      if let ties, remaining == 0 {
        if count > 0 { last = rows[count - 1] }
        while let last, count < rows.count, ties.compare(last, rows[count]) == 0 { count += 1 }
        if count < rows.count { last = nil }
      }
      if rows.count > count { rows.removeLast(rows.count - count) }
      if rows.isEmpty { continue }
      for index in rows.indices where rows[index].count > visibleCount {
        rows[index].removeLast(rows[index].count - visibleCount)
      }
      return rows
    }
    return nil
  }
}

extension SQLError {
  /// - Parameter memory: what has just refused.
  package static func tooMuchMemory(_ what: String, _ memory: MemoryShare) -> SQLError {
    guard let budget = memory.refusing else { return .tooMuchMemory(what, memory.bytesMax) }
    return SQLError(
      .outOfMemory, "out of memory",
      detail: "\(what) needs more than is left of the \(budget.bytesMax >> 20) MiB for all that clients of "
        + "\(budget.owner) ask for.",
      hint: "Close cursors, add a WHERE or LIMIT, try again when others are done, or raise memory_mib.")
  }

  package static func tooMuchMemory(_ what: String, _ memoryMax: Int) -> SQLError {
    SQLError(
      .outOfMemory, "out of memory", detail: "\(what) needs more than \(memoryMax >> 10) kB.",
      hint: "Add a WHERE or LIMIT, or raise work_mem.")
  }
}
