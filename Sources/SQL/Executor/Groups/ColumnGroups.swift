import Batches
import Expressions
import Runtime
import Values

/// The groups of rows that come column by column. They lie in this thread's table, in those of other query threads, and in files.
final class ColumnGroups {
  private let keys: [Expression]
  private let aggregates: [AggregateCall]
  private let context: EvaluationContext
  private var own: HashGrouping
  private var shared: ThreadGroups?
  private var spilled: SpilledGroups?

  init(by keys: [Expression], _ aggregates: [AggregateCall], _ context: EvaluationContext) throws(SQLError) {
    self.keys = keys
    self.aggregates = aggregates
    self.context = context
    own = try HashGrouping(by: keys, aggregates: aggregates, context)
  }

  /// Of those in memory.
  var count: Int { own.groupCount + (shared?.groupCount ?? 0) }
  var memoryEstimate: Int { own.memoryEstimate + (shared?.memoryEstimate ?? 0) }
  var hasSpilled: Bool { spilled != nil }

  func add(_ batch: Batch) throws(SQLError) { try own.add(batch) }

  func add(_ batches: [Batch], on threads: [any Loop]) async throws(SQLError) {
    let groups = if let shared { shared } else { try ThreadGroups(threadCount: threads.count, each: newTable) }
    shared = groups
    try await SharedBatches.share(batches, among: threads) { number, share throws(SQLError) in
      try groups.add(share, onThread: number)
    }
  }

  func spill(_ limits: ExecutionLimits) async throws(SQLError) {
    if spilled == nil { spilled = try SpilledGroups(by: keys, aggregates: aggregates, limits) }
    try await spilled?.add(try takePartialRows())
  }

  /// The keys of each group, then its aggregates. No group is left afterwards.
  func takeResults(_ demand: Demand) throws(SQLError) -> any Operator {
    if let spilled = spilled.take() {
      let rest = try takePartialRows()
      return LateOperator { () throws(SQLError) in
        try await spilled.add(rest)
        return spilled.groups
      }
    }
    guard shared != nil else {
      let results = try own.results()
      own = try newTable()
      return BatchParts(results, keys.map(\.type.kind) + aggregates.map(\.type.kind), demand)
    }
    var merger = try GroupMerger(by: keys, aggregates: aggregates)
    for row in try takePartialRows() { try merger.merge(row) }
    return ListedRows(try merger.finish())
  }

  func takePartialRows() throws(SQLError) -> [Row] {
    let rows = try own.partialRows() + (shared.take()?.partialRows() ?? [])
    own = try newTable()
    return rows
  }

  private func newTable() throws(SQLError) -> HashGrouping {
    try HashGrouping(by: keys, aggregates: aggregates, context)
  }
}

/// The rows of a large batch, some at a time.
private final class BatchParts: Operator {
  private let batch: Batch
  private let types: [TypeKind]
  private let demand: Demand
  private var start = 0

  init(_ batch: Batch, _ types: [TypeKind], _ demand: Demand) {
    self.batch = batch
    self.types = types
    self.demand = demand
  }

  func next() -> Step {
    let rows = start..<min(batch.count, start + Batch.usualCount)
    start = rows.upperBound
    return rows.isEmpty ? .end : demand.step(batch.taking(rows), types)
  }
}
