import Batches
import Plan
import Schema
import Synchronization
import Values

/// What one execution met, for EXPLAIN ANALYZE.
package final class ExecutionCounters: Sendable {
  /// What a step of the plan gave, over all of its runs.
  package struct Step {
    package var rows = 0
    var runs = 0
    /// Microseconds until the first rows came, and until the last.
    package var first: UInt64 = 0
    package var total: UInt64 = 0

    package init(rows: Int = 0, runs: Int = 0, first: UInt64 = 0, total: UInt64 = 0) {
      self.rows = rows
      self.runs = runs
      self.first = first
      self.total = total
    }
  }

  /// All reads of the statement.
  package let reads = ReadMeter()
  package let spills = SpillMeter()
  private let writes = Atomic(0)
  private let steps = Mutex<[String: Step]>([:])
  private let meters = Mutex<[String: ReadMeter]>([:])

  private let lookups = Mutex<[String: [JoinKey]]>([:])

  package init() {}

  /// Records the keys by which a join looked up the rows of one of its relations.
  func note(_ keys: [JoinKey], of relation: String) { lookups.withLock { $0[relation] = keys } }

  func lookups(of relation: String) -> [JoinKey] { lookups.withLock { $0[relation] ?? [] } }

  /// How often the statement asked the data plane to change or lock rows.
  package var writeCount: Int { writes.load(ordering: .relaxed) }
  func countWrite() { writes.add(1, ordering: .relaxed) }

  /// The reads of one step.
  package func meter(of step: String) -> ReadMeter {
    meters.withLock { meters in
      let meter = meters[step] ?? ReadMeter(partOf: reads)
      meters[step] = meter
      return meter
    }
  }

  /// Nil for a step that did not run.
  package subscript(step: String) -> Step? { steps.withLock { $0[step] } }

  fileprivate func began(_ step: String) { steps.withLock { $0[step, default: Step()].runs += 1 } }

  fileprivate func gave(_ rows: Int, _ step: String, after microseconds: Int64, isFirst: Bool) {
    steps.withLock { steps in
      steps[step]?.rows += rows
      steps[step]?.total += UInt64(max(0, microseconds))
      if isFirst { steps[step]?.first += UInt64(max(0, microseconds)) }
    }
  }
}

/// Names the steps of a plan, each within the query that it belongs to.
enum PlanStep {
  static let scan = "scan"
  static let group = "group"
  static let sort = "sort"
  static let limit = "limit"
  static let subquery = "subquery"
  static let common = "common"
  static let expression = "expression"
  static func branch(_ number: Int) -> String { "branch \(number)" }
  static func relation(_ leaf: JoinLeaf) -> String { "relation \(leaf.offset)" }
  static func join(_ tree: JoinTree) -> String { "join \(tree.leaves.map(\.offset).sorted())" }
}

/// Counts the rows that pass, and the time that they take with all that is below.
final class CountingCursor: RowCursor {
  private let input: any RowCursor
  private let counters: ExecutionCounters
  private let step: String
  private let clock: @Sendable () -> Int64
  private var isFirst = true

  /// - Parameter clock: in microseconds.
  init(_ input: any RowCursor, _ counters: ExecutionCounters, _ step: String, _ clock: @escaping @Sendable () -> Int64)
  {
    self.input = input
    self.counters = counters
    self.step = step
    self.clock = clock
    counters.began(step)
  }

  func next() async throws(SQLError) -> [Row]? {
    let start = clock()
    let rows = try await input.next()
    counters.gave(rows?.count ?? 0, step, after: clock() - start, isFirst: isFirst)
    isFirst = false
    return rows
  }
}

/// The same for batches.
final class CountingStage: BatchCursor {
  private let input: any BatchCursor
  private let counters: ExecutionCounters
  private let step: String
  private let clock: @Sendable () -> Int64
  private var isFirst = true

  init(
    _ input: any BatchCursor, _ counters: ExecutionCounters, _ step: String, _ clock: @escaping @Sendable () -> Int64
  ) {
    self.input = input
    self.counters = counters
    self.step = step
    self.clock = clock
    counters.began(step)
  }

  func next() async throws(SQLError) -> Batch? {
    let start = clock()
    let batch = try await input.next()
    counters.gave(batch?.count ?? 0, step, after: clock() - start, isFirst: isFirst)
    isFirst = false
    return batch
  }
}
