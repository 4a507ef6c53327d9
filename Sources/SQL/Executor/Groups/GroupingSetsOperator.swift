import Batches
import Expressions
import Plan
import Runtime
import Values

/// Gathers all rows into the groups of several sets of keys at once. A row has all keys, NULL where its set is without one, and
/// behind them the number of its set.
final class GroupingSetsOperator: Operator {
  private let input: BatchInput
  /// The groups of each set, and what makes rows with all keys of them.
  private var sets: [(groups: ColumnGroups, output: Projection)] = []
  private let run: Run
  private let context: EvaluationContext
  private let limits: ExecutionLimits
  private let memory: MemoryShare
  private var results: (any Operator)?

  init(
    _ input: BatchInput, _ plan: GroupingSets, by keys: [Expression], _ aggregates: [AggregateCall], _ run: Run,
    _ context: EvaluationContext
  ) throws(SQLError) {
    self.input = input
    self.run = run
    self.context = context
    limits = run.limits ?? ExecutionLimits()
    memory = limits.share()
    for (number, set) in plan.sets.enumerated() {
      // The keys behind the number belong to every set.
      let places = set.sorted() + Array(keys.indices.dropFirst(plan.keyCount + 1))
      var output = keys.map { Expression.constant(.null, $0.type) }
      for (own, place) in places.enumerated() { output[place] = .column(own, keys[place].type) }
      output[plan.keyCount] = .constant(.int4(Int32(number)), .int4)
      output += aggregates.enumerated().map { .column(places.count + $0, $1.type) }
      sets.append((try ColumnGroups(by: places.map { keys[$0] }, aggregates, context), Projection(output, where: nil)))
    }
  }

  func next() throws(SQLError) -> Step {
    while results == nil {
      if run.takesPause() { return .pause }
      if let step = try input.gather(while: { _ in false }) { return step }
      guard let batch = input.take() else {
        results = AppendOperator(count: sets.count) { [sets, run, context] number throws(SQLError) in
          ProjectOperator(try sets[number].groups.takeResults(.all), sets[number].output, run, context, .all)
        }
        break
      }
      try run.charge(batch.count * sets.count)
      for set in sets { try set.groups.add(batch) }
      if memory.holds(sets.reduce(0) { $0 + $1.groups.memoryEstimate }) { continue }
      let largest = sets.map(\.groups).max { $0.memoryEstimate < $1.memoryEstimate }
      return .wait { [limits] () throws(SQLError) in try await largest?.spill(limits) }
    }
    return try results?.next() ?? .end
  }
}
