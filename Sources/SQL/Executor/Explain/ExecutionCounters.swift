import Batches
import Operations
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
    /// Of a leader's scan: the rows and index entries that it looked at.
    var rowsRead: Int?

    package init(rows: Int = 0, runs: Int = 0, first: UInt64 = 0, total: UInt64 = 0) {
      self.rows = rows
      self.runs = runs
      self.first = first
      self.total = total
    }

    fileprivate mutating func add(rowsRead more: Int) { rowsRead = (rowsRead ?? 0) + more }
  }

  /// All reads of the statement.
  package let reads = ReadMeter()
  /// All of its waits, with those of its writes and functions.
  package let roundTrips = RoundTripMeter()
  /// Whether a leader has run a whole write. It counts no steps of that.
  let hasWholeWrite = Atomic(false)
  package let spills = SpillMeter()
  private let writes = Atomic(0)
  private let steps = Mutex<[String: Step]>([:])
  private let meters = Mutex<[String: ReadMeter]>([:])

  private let lookups = Mutex<[String: [JoinKey]]>([:])
  private let narrowedQueries = Mutex<[String: SelectPlan]>([:])

  package init() {}

  /// Records the query that has run in the place of a part (`FirstRowsBound`, `NearestSearch`).
  func note(narrowed query: SelectPlan, as part: String) { narrowedQueries.withLock { $0[part] = query } }

  func narrowed(_ part: String) -> SelectPlan? { narrowedQueries.withLock { $0[part] } }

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

  func count(rowsRead: Int, in step: String) { steps.withLock { $0[step]?.add(rowsRead: rowsRead) } }

  /// The steps as a leader sends them.
  var asRows: [Row] {
    steps.withLock { $0 }.sorted { $0.key < $1.key }.map { name, step in
      [.text(name)]
        + [step.rows, step.runs, Int(step.first), Int(step.total), step.rowsRead ?? -1].map { .int8(Int64($0)) }
    }
  }

  /// Takes over the steps that a leader has counted.
  package func add(_ rows: ArraySlice<Row>, returning count: Int) {
    reads.count(rowsReturned: count)
    for row in rows {
      let figures = row.compactMap(\.integer)
      guard case .text(let name)? = row.first, figures.count == 5 else { continue }
      var step = Step(
        rows: Int(figures[0]), runs: Int(figures[1]), first: UInt64(clamping: figures[2]),
        total: UInt64(clamping: figures[3]))
      if figures[4] >= 0 { step.rowsRead = Int(figures[4]) }
      steps.withLock { [step] in $0[name] = step }
    }
  }

  func began(_ step: String) { steps.withLock { $0[step, default: Step()].runs += 1 } }

  func gave(_ rows: Int, _ step: String, after microseconds: Int64, isFirst: Bool) {
    steps.withLock { steps in
      steps[step]?.rows += rows
      steps[step]?.total += UInt64(max(0, microseconds))
      if isFirst { steps[step]?.first += UInt64(max(0, microseconds)) }
    }
  }
}

/// Counts the rows that pass, and the time that they take with all that is below.
final class CountingOperator: Operator {
  private let input: any Operator
  private let counters: ExecutionCounters
  private let step: String
  private let clock: @Sendable () -> Int64
  /// When the caller first asked for the next rows.
  private var start: Int64?
  private var isFirst = true

  /// - Parameter clock: in microseconds.
  init(_ input: any Operator, _ counters: ExecutionCounters, _ step: String, _ clock: @escaping @Sendable () -> Int64) {
    (self.input, self.counters, self.step, self.clock) = (input, counters, step, clock)
    counters.began(step)
  }

  func progress() throws(SQLError) -> Progress { try input.progress() }

  func next() throws(SQLError) -> Step {
    let began = start ?? clock()
    start = began
    let result = try input.next()
    var count = 0
    switch result {
    case .wait: return result
    case .rows(let rows): count = rows.count
    case .end: break
    }
    counters.gave(count, step, after: clock() - began, isFirst: isFirst)
    (start, isFirst) = (nil, false)
    return result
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
