import Batches
import Expressions
import Runtime
import Values

/// Gathers many rows into groups, column by column. Where the groups are few, all query threads share the work.
final class ColumnGroupOperator: Operator {
  private let input: BatchInput
  private let groups: ColumnGroups
  /// A key whose equal values follow each other in the input: the groups before its latest value are complete.
  private let sortedKey: BatchExpression?
  /// Whether it yields the states of its aggregates. It then needs no files.
  private let isPartial: Bool
  private let run: Run
  private let context: EvaluationContext
  private let demand: Demand
  private let limits: ExecutionLimits
  private let memory: MemoryShare
  private let threads: [any Loop]
  private var rowCount = 0
  private var results: (any Operator)?
  private var isOver = false

  /// Merging a partial group costs as much as grouping so many rows.
  private static let rowsOfSharedGroupMin = 100
  private static let completeGroupsMin = 4 * Batch.usualCount

  init(
    _ input: BatchInput, by keys: [Expression], _ aggregates: [AggregateCall], sortedBy sortedKey: Expression?,
    isPartial: Bool, _ run: Run, _ context: EvaluationContext, _ demand: Demand
  ) throws(SQLError) {
    self.input = input
    self.sortedKey = sortedKey.map { BatchExpression($0) }
    self.isPartial = isPartial
    self.run = run
    self.context = context
    self.demand = demand
    groups = try ColumnGroups(by: keys, aggregates, context)
    limits = run.limits ?? ExecutionLimits()
    memory = limits.share()
    threads = sortedKey == nil && ThreadGroups.suits(keys, aggregates) ? run.executor?.threads ?? [] : []
  }

  func next() throws(SQLError) -> Step {
    while true {
      let step = try results?.next() ?? .end
      guard case .end = step, !isOver else { return step }
      results = nil
      if run.takesPause() { return .pause }
      if let wait = try addRound() { return wait }
    }
  }

  /// - Returns: what it has to wait for.
  private func addRound() throws(SQLError) -> Step? {
    let mayShare = groups.count * Self.rowsOfSharedGroupMin <= rowCount && !groups.hasSpilled
    let round = SharedBatches.Round(after: rowCount, among: mayShare ? threads : [])
    if let step = try input.gather(round) { return step }
    let batches = input.take(round)
    guard let batch = batches.first else {
      results = isPartial ? ListedRows(try groups.takePartialRows()) : try groups.takeResults(demand)
      isOver = true
      return nil
    }
    rowCount = batches.reduce(rowCount) { $0 + $1.count }
    try run.charge(1 + batch.count / 2)
    if batches.count > 1 {
      return .wait { [self] () throws(SQLError) in
        try await groups.add(batches, on: threads)
        if !memory.holds(groups.memoryEstimate) { try await spill() }
      }
    }
    if !groups.hasSpilled, groups.count >= Self.completeGroupsMin, let start = try lastSeries(of: batch) {
      try groups.add(batch.taking(0..<start))
      results = try groups.takeResults(demand)
      try groups.add(batch.taking(start..<batch.count))
      return nil
    }
    try groups.add(batch)
    return memory.holds(groups.memoryEstimate) ? nil : .wait(spill)
  }

  private func spill() async throws(SQLError) {
    if isPartial { results = ListedRows(try groups.takePartialRows()) } else { try await groups.spill(limits) }
    memory.hold(0)
  }

  /// The first row with the batch's last value of the sorted key; nil where that may be in an earlier batch.
  private func lastSeries(of batch: Batch) throws(SQLError) -> Int? {
    guard let sortedKey else { return nil }
    let column = try sortedKey.evaluate(batch, context)
    let type = sortedKey.type
    let last = column.datum(batch.count - 1, as: type.kind)
    let other = (0..<batch.count).last { Datum.compare(column.datum($0, as: type.kind), last, as: type) != 0 }
    return other.map { $0 + 1 }
  }
}
