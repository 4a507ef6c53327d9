import Batches
import Expressions
import Runtime
import Values

/// Gathers all rows into groups, and yields those: the keys, then the aggregates. What memory does not hold goes to files.
final class GroupStage: BatchCursor {
  private let input: SharedBatches
  private let keys: [Expression]
  private let aggregates: [AggregateCall]
  /// A key whose equal values follow each other in the input: the groups before its latest value are complete.
  private let run: BatchExpression?
  private let context: EvaluationContext
  private let limits: ExecutionLimits
  private let memory: MemoryShare
  /// Rows that the groups before have left.
  private var rest: Batch?
  private var groups: (any BatchCursor)?

  init(
    _ input: any BatchCursor, by keys: [Expression], aggregates: [AggregateCall], inRunsOf run: Expression? = nil,
    _ context: EvaluationContext, _ limits: ExecutionLimits, threads: [any Loop]
  ) {
    self.input = SharedBatches(input, among: run == nil && ThreadGroups.suits(keys, aggregates) ? threads : [])
    (self.keys, self.aggregates, self.context, self.limits) = (keys, aggregates, context, limits)
    self.run = run.map { BatchExpression($0) }
    memory = limits.share()
  }

  var types: [TypeKind] { keys.map(\.type.kind) + aggregates.map(\.type.kind) }

  func next() async throws(SQLError) -> Batch? {
    while true {
      if let batch = try await groups?.next() { return batch }
      if input.isOver { return nil }
      groups = try await gather()
    }
  }

  private func gather() async throws(SQLError) -> any BatchCursor {
    var grouping = try newGrouping()
    if let rest = rest.take() { try grouping.add(rest) }
    var shared: ThreadGroups?
    var spilled: SpilledGroups?
    func partialRows() throws(SQLError) -> [Row] { try grouping.partialRows() + (shared?.partialRows() ?? []) }
    while !input.isOver {
      let areFew = (grouping.groupCount + (shared?.groupCount ?? 0)) * Self.rowsOfSharedGroupMin <= input.rowCount
      let batches = try await input.nextRound(mayShare: areFew && spilled == nil)
      guard let batch = batches.first else { break }
      try await Pace.breathe()
      if batches.count > 1 {
        let groups =
          if let shared { shared } else { try ThreadGroups(threadCount: input.threads.count, each: newGrouping) }
        shared = groups
        try await SharedBatches.share(batches, among: input.threads) { number, share throws(SQLError) in
          try groups.add(share, onThread: number)
        }
      } else if spilled == nil, grouping.groupCount >= Self.completeGroupsMin, let start = try lastRun(of: batch) {
        try grouping.add(batch.taking(0..<start))
        rest = batch.taking(start..<batch.count)
        return BatchParts(try grouping.results())
      } else {
        try grouping.add(batch)
      }
      if memory.holds(grouping.memoryEstimate + (shared?.memoryEstimate ?? 0)) { continue }
      if spilled == nil { spilled = try SpilledGroups(by: keys, aggregates: aggregates, limits) }
      try await spilled?.add(try partialRows())
      (grouping, shared) = (try newGrouping(), nil)
      memory.hold(0)
    }
    if let spilled {
      try await spilled.add(try partialRows())
      return BatchDriver(AwaitedRows(spilled), types)
    }
    if shared == nil { return BatchParts(try grouping.results()) }
    var merger = try GroupMerger(by: keys, aggregates: aggregates)
    for row in try partialRows() { try merger.merge(row) }
    return BatchDriver(ListedRows(try merger.finish()), types)
  }

  private func newGrouping() throws(SQLError) -> HashGrouping {
    try HashGrouping(by: keys, aggregates: aggregates, context)
  }

  /// Merging a partial group costs as much as grouping so many rows.
  private static let rowsOfSharedGroupMin = 100
  private static let completeGroupsMin = 4 * Batch.usualCount

  /// The row at which the batch's last run begins; nil where that may be in an earlier batch.
  private func lastRun(of batch: Batch) throws(SQLError) -> Int? {
    guard let run else { return nil }
    let (column, type) = (try run.evaluate(batch, context), run.type)
    let last = column.datum(batch.count - 1, as: type.kind)
    let other = (0..<batch.count).last { Datum.compare(column.datum($0, as: type.kind), last, as: type) != 0 }
    return other.map { $0 + 1 }
  }
}
