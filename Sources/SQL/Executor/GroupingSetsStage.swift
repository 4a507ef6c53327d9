import Batches
import Expressions
import Plan
import Runtime
import Values

/// Gathers all rows into the groups of several groupings at once. A row has all keys, NULL where its grouping is without one, and
/// behind them which grouping it is of. What memory does not hold goes to files.
final class GroupingSetsStage: RowCursor {
  private struct Grouping {
    let keys: [Expression]
    /// Where they stand among all keys.
    let places: [Int]
    var groups: HashGrouping
    var spilled: SpilledGroups?
  }

  private let input: any BatchCursor
  private let keyCount: Int
  /// The key that holds the number of a group's set. The keys behind it belong to every set.
  private let numberPlace: Int
  private let aggregates: [AggregateCall]
  private let context: EvaluationContext
  private let limits: ExecutionLimits
  private let memory: MemoryShare
  private var groupings: [Grouping] = []
  private var isGathered = false
  /// The grouping whose rows come out, and those.
  private var current = 0
  private var result: (any RowCursor)?

  init(
    _ input: any BatchCursor, _ sets: GroupingSets, by keys: [Expression], _ aggregates: [AggregateCall],
    _ context: EvaluationContext, _ limits: ExecutionLimits
  ) throws(SQLError) {
    self.input = input
    keyCount = keys.count
    numberPlace = sets.keyCount
    self.aggregates = aggregates
    self.context = context
    self.limits = limits
    memory = limits.share()
    for set in sets.sets {
      let places = set.sorted() + Array(keys.indices.dropFirst(numberPlace + 1))
      let own = places.map { keys[$0] }
      groupings.append(
        Grouping(keys: own, places: places, groups: try HashGrouping(by: own, aggregates: aggregates, context)))
    }
  }

  func next() async throws(SQLError) -> [Row]? {
    if !isGathered { try await gather() }
    isGathered = true
    while current < groupings.count {
      let rows: any RowCursor
      if let known = result { rows = known } else { rows = try await self.rows(of: current) }
      result = rows
      if let groups = try await rows.next() {
        let places = groupings[current].places
        return groups.map { group in
          var row = Row(repeating: .null, count: keyCount)
          for (index, place) in places.enumerated() { row[place] = group[index] }
          row[numberPlace] = .int4(Int32(current))
          return row + group[places.count...]
        }
      }
      result = nil
      current += 1
    }
    return nil
  }

  private func gather() async throws(SQLError) {
    while let batch = try await input.next() {
      try await Pace.breathe()
      for index in groupings.indices { try groupings[index].groups.add(batch) }
      if !memory.holds(groupings.reduce(0) { $0 + $1.groups.memoryEstimate }) {
        let largest = groupings.indices.max {
          groupings[$0].groups.memoryEstimate < groupings[$1].groups.memoryEstimate
        }
        try await spill(largest ?? 0)
      }
    }
  }

  private func spill(_ index: Int) async throws(SQLError) {
    let keys = groupings[index].keys
    if groupings[index].spilled == nil {
      groupings[index].spilled = try SpilledGroups(by: keys, aggregates: aggregates, limits)
    }
    try await groupings[index].spilled?.add(try groupings[index].groups.partialRows())
    groupings[index].groups = try HashGrouping(by: keys, aggregates: aggregates, context)
  }

  private func rows(of index: Int) async throws(SQLError) -> any RowCursor {
    guard let spilled = groupings[index].spilled else { return ListCursor(try groupings[index].groups.rows()) }
    try await spill(index)
    return spilled
  }
}
