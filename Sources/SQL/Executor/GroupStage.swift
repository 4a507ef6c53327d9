import Batches
import Expressions
import Runtime
import Values

/// Gathers all rows into groups, and yields those: the keys, then the aggregates. What memory does not hold goes to files.
final class GroupStage: BatchCursor {
  private let input: any BatchCursor
  private let keys: [Expression]
  private let aggregates: [AggregateCall]
  /// A key whose equal values follow each other in the input: the groups before its latest value are complete.
  private let run: BatchExpression?
  private let context: EvaluationContext
  private let limits: ExecutionLimits
  private let memory: MemoryShare
  /// Rows that the groups before have left.
  private var rest: Batch?
  private var isPastInput = false
  private var groups: any BatchCursor = BatchList([])

  init(
    _ input: any BatchCursor, by keys: [Expression], aggregates: [AggregateCall], inRunsOf run: Expression? = nil,
    _ context: EvaluationContext, _ limits: ExecutionLimits
  ) {
    (self.input, self.keys, self.aggregates, self.context, self.limits) = (input, keys, aggregates, context, limits)
    self.run = run.map { BatchExpression($0) }
    memory = limits.share()
  }

  var types: [TypeKind] { keys.map(\.type.kind) + aggregates.map(\.type.kind) }

  func next() async throws(SQLError) -> Batch? {
    while true {
      if let batch = try await groups.next() { return batch }
      if isPastInput { return nil }
      groups = try await gather()
    }
  }

  private func gather() async throws(SQLError) -> any BatchCursor {
    var grouping = try HashGrouping(by: keys, aggregates: aggregates, context)
    if let rest = rest.take() { try grouping.add(rest) }
    var spilled: SpilledGroups?
    while let batch = try await input.next() {
      try await Pace.breathe()
      if spilled == nil, grouping.groupCount >= Self.completeGroupsMin, let start = try lastRun(of: batch) {
        try grouping.add(batch.taking(0..<start))
        rest = batch.taking(start..<batch.count)
        return BatchParts(try grouping.results())
      }
      try grouping.add(batch)
      if memory.holds(grouping.memoryEstimate) { continue }
      if spilled == nil { spilled = try SpilledGroups(by: keys, aggregates: aggregates, limits) }
      try await spilled?.add(try grouping.partialRows())
      grouping = try HashGrouping(by: keys, aggregates: aggregates, context)
      memory.hold(0)
    }
    isPastInput = true
    guard let spilled else { return BatchParts(try grouping.results()) }
    try await spilled.add(try grouping.partialRows())
    return RelationStage(spilled, at: Array(types.indices), types: types)
  }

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
