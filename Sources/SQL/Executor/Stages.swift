import Batches
import Expressions
import Plan
import Runtime
import Values

/// Lets the rows through for which all conditions are true. Each is tested on the rows that the ones before it left.
final class FilterStage: BatchCursor {
  private let input: any BatchCursor
  private let conditions: [BatchExpression]
  private let context: EvaluationContext

  init(_ input: any BatchCursor, _ conditions: [Expression], _ context: EvaluationContext) {
    self.input = input
    self.conditions = conditions.map { BatchExpression($0) }
    self.context = context
  }

  func next() async throws(SQLError) -> Batch? {
    while var batch = try await input.next() {
      for condition in conditions where batch.count > 0 {
        let rows = try condition.truths(batch, context)
        if rows.count < batch.count { batch = batch.taking(rows) }
      }
      if batch.count > 0 { return batch }
    }
    return nil
  }
}

/// Computes the output columns, and makes rows of them.
final class ProjectStage: RowCursor {
  private let input: any BatchCursor
  private let projection: [BatchExpression]
  private let context: EvaluationContext
  /// What was too large to be computed with the rows before it; the next ones last.
  private var waiting: [Batch] = []
  private static let bytesMax = 64 << 20

  init(_ input: any BatchCursor, _ projection: [Expression], _ context: EvaluationContext) {
    self.input = input
    self.projection = projection.map { BatchExpression($0) }
    self.context = context
  }

  func next() async throws(SQLError) -> [Row]? {
    var next = waiting.popLast()
    if next == nil { next = try await input.next() }
    guard var batch = next else { return nil }
    while true {
      do throws(SQLError) {
        return try compute(batch)
      } catch {
        guard error == .valuesTooLarge, batch.count > 1 else { throw error }
        let halves = batch.halves
        waiting.append(halves.back)
        batch = halves.front
      }
    }
  }

  private func compute(_ batch: Batch) throws(SQLError) -> [Row] {
    var columns: [Column?] = []
    var bytes = 0
    for expression in projection {
      let column = try expression.evaluate(batch, context)
      bytes += column.sizeEstimate
      guard bytes <= Self.bytesMax * (batch.count == 1 ? 4 : 1) else { throw .valuesTooLarge }
      columns.append(column)
    }
    return Batch(count: batch.count, columns: columns).rows(types: projection.map(\.type.kind))
  }
}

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

/// Rows of one relation as batches of the wide row.
final class RelationStage: BatchCursor {
  private let input: any RowCursor
  private let places: [Int]
  private var builder: BatchBuilder

  /// - Parameter places: where each column of a row goes.
  init(_ input: any RowCursor, at places: [Int], types: [TypeKind]) {
    self.input = input
    self.places = places
    builder = BatchBuilder(types: types, places: places)
  }

  func next() async throws(SQLError) -> Batch? {
    guard let rows = try await input.next() else { return nil }
    for row in rows { builder.append(row, at: places) }
    return builder.finish()
  }
}

/// Yields one row at a time, so that later stages compute nothing for rows that a limit leaves out.
final class RowByRowStage: BatchCursor {
  private let input: any BatchCursor
  private var batch: Batch?
  private var place = 0

  init(_ input: any BatchCursor) { self.input = input }

  func next() async throws(SQLError) -> Batch? {
    while place >= batch?.count ?? 0 {
      guard let next = try await input.next() else { return nil }
      (batch, place) = (next, 0)
    }
    defer { place += 1 }
    return batch?.taking([Int32(place)])
  }
}
