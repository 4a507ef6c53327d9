import Expressions
import Plan
import Runtime
import Values

/// Gathers all rows into groups. At the gateway, what memory does not hold goes to files.
final class GroupOperator: Operator {
  /// The keys and aggregates, and a table without groups to begin with.
  final class Compiled: Sendable {
    let keys: [Expression]
    let aggregates: [AggregateCall]
    let empty: GroupTable
    let stage: Grouping.Stage

    init(by keys: [Expression], _ aggregates: [AggregateCall], stage: Grouping.Stage = .whole) throws(SQLError) {
      self.keys = keys
      self.aggregates = aggregates
      self.stage = stage
      empty = try GroupTable(by: keys, aggregates: aggregates)
    }
  }

  private let input: any Operator
  private let grouping: Compiled
  private let run: Run
  private let context: EvaluationContext
  private let memory: MemoryShare?
  private var table: GroupTable
  private var waiting: ArraySlice<Row> = []
  private var spilled: SpilledGroups?
  private var groups: (any Operator)?

  init(_ input: any Operator, _ grouping: Compiled, _ run: Run, _ context: EvaluationContext) {
    self.input = input
    self.grouping = grouping
    self.run = run
    self.context = context
    table = grouping.empty
    memory = run.limits?.share()
  }

  func next() throws(SQLError) -> Step {
    while groups == nil {
      if run.takesPause() { return .pause }
      if waiting.isEmpty {
        switch try input.next() {
        case .rows(let rows): waiting = rows[...]
        case .end:
          guard let spilled else {
            groups = ListedRows(grouping.stage == .partial ? table.takePartialRows() : try table.takeResults())
            continue
          }
          groups = spilled.groups
          return .wait(spill)
        case let other: return other
        }
      }
      let bytesMax = memory?.bytesMax ?? .max
      let count = waiting.count
      while table.memoryEstimate <= bytesMax, let row = waiting.popFirst() {
        if grouping.stage == .merging { try table.merge(row) } else { try table.add(row, context) }
      }
      guard let memory, let limits = run.limits else { continue }
      try run.charge((count - waiting.count) / 2)
      if memory.holds(table.memoryEstimate) || table.groupCount == 0 { continue }
      if grouping.stage == .partial {
        memory.hold(0)
        return .rows(table.takePartialRows())
      }
      if spilled == nil { spilled = try SpilledGroups(by: grouping.keys, aggregates: grouping.aggregates, limits) }
      return .wait(spill)
    }
    return try groups?.next() ?? .end
  }

  private func spill() async throws(SQLError) {
    try await spilled?.add(table.takePartialRows())
    memory?.hold(0)
  }
}
