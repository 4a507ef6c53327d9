import Expressions
import Operations
import Plan
import Runtime
import Values

/// One run of a loop's inner plan, with the rows that it has found. All outer rows with the same parameters may read it.
final class InnerRun {
  private let wanted: Int?
  /// The rows after which the loop's reader will probably stop.
  private let expected: Int?
  private let loop: NestedLoopOperator.Compiled
  private let run: Run
  private let context: EvaluationContext
  private var source: (any Operator)?
  private var rows: [Row] = []
  /// The first rows are gone where memory does not hold all.
  private(set) var droppedCount = 0
  private(set) var bytes = 0
  /// The part of `bytes` that `KnownRuns` has counted.
  fileprivate var countedBytes = 0
  private(set) var isOver = false
  /// Of `= ANY`: the values of its rows so far, which each outer row looks up.
  var members = (values: Set<GroupKey>(), hasNull: false, rowCount: 0)
  /// What stopped it while it ran ahead of its turn.
  private var obstacle: Result<Step, SQLError>?

  /// - Parameter wanted: it ends with so many rows.
  init(of loop: NestedLoopOperator.Compiled, _ run: Run, _ context: EvaluationContext, wanted: Int?, expected: Int?) {
    self.wanted = wanted
    self.expected = expected
    self.loop = loop
    self.run = run
    self.context = context
  }

  var count: Int { droppedCount + rows.count }

  func rows(from position: Int) -> ArraySlice<Row> { rows[(position - droppedCount)...] }

  func again() -> InnerRun { InnerRun(of: loop, run, context, wanted: wanted, expected: expected) }

  /// - Returns: nil where it has more rows or is over, and otherwise what to wait for.
  func advance() throws(SQLError) -> Step? {
    if let step = try obstacle.take()?.get() {
      guard case .lookup(let lookup) = step, lookup.isServed else { return step }
    }
    let own =
      if let source { source } else {
        try loop.inner(run, context, Demand(bound: wanted, expected: wanted ?? expected))
      }
    source = own
    switch try own.next() {
    case .rows(let more):
      if rows.isEmpty { rows = more } else { rows += more }
      for row in more { bytes += row.sizeEstimate }
      isOver = count >= wanted ?? .max
    case .end: isOver = true
    case let other: return other
    }
    if isOver { source = nil }
    return nil
  }

  /// Goes on as far as it can without waiting. An error of its values is kept for its turn, which a limit may spare it.
  /// - Returns: whether it has stopped for a pause.
  func runAhead(rowsMax: Int) throws(SQLError) -> Bool {
    if case .success(.lookup(let lookup))? = obstacle, lookup.isServed { obstacle = nil }
    while obstacle == nil, !isOver, rows.count < rowsMax {
      do throws(SQLError) {
        obstacle = try advance().map { .success($0) }
        guard case .success(.pause)? = obstacle else { continue }
        obstacle = nil
        return true
      } catch {
        guard error.isOfValues else { throw error }
        obstacle = .failure(error)
      }
    }
    return false
  }

  /// Forgets the rows that its only reader has taken.
  fileprivate func drop(first count: Int) {
    for row in rows.prefix(count) { bytes -= row.sizeEstimate }
    rows.removeFirst(count)
    droppedCount += count
  }
}

/// The runs of a loop by their parameters, as far as memory holds them. Many outer rows often refer to few keys.
struct KnownRuns {
  /// A month equals 30 days, and may give another result.
  private struct Key: Hashable {
    let values: Row

    static func == (a: Key, b: Key) -> Bool { a.values.isIdentical(to: b.values) }
    func hash(into hasher: inout Hasher) { GroupKey(values).hash(into: &hasher) }
    func _rawHashValue(seed: Int) -> Int { GroupKey(values)._rawHashValue(seed: seed) }
  }

  private let repetition: NestedLoop.Repetition
  private let memory: MemoryShare?
  private var runs: [Key: InnerRun] = [:]
  private var bytes = 0
  /// Falls with each run, and rises with each one that is spared. At 0, looking for an earlier run costs more than it saves.
  private var credit: Int
  /// Without parameters there is one run for all rows.
  private let isOnlyRun: Bool

  /// Each growth of the dictionary hashes its keys again.
  private static let firstRoom = 24

  /// - Parameter limits: nil at a leader, whose budget bounds the rows.
  init(_ loop: NestedLoop, _ limits: ExecutionLimits?) {
    repetition = loop.repetition
    isOnlyRun = loop.parameters.isEmpty && loop.repetition != .inTurn
    // Dropping the only run would mean one run for each row, so `work_mem` does not bound it.
    let bytesMax = isOnlyRun ? ExecutionLimits().memoryBytesMax : 0
    memory = limits.map { MemoryShare(of: $0.memory, bytesMax: max(bytesMax, $0.memoryBytesMax)) }
    credit =
      switch repetition {
      case .shared: memory == nil ? 32 : 4_096
      case .sharedInTurn: .max / 2
      case .each, .inTurn: 0
      }
  }

  var bytesMax: Int { memory?.bytesMax ?? .max }

  subscript(parameters: Row) -> InnerRun? {
    mutating get {
      guard credit > 0, let run = runs[Key(values: parameters)], run.droppedCount == 0 else { return nil }
      credit += 8
      return run
    }
  }

  mutating func add(_ run: InnerRun, for parameters: Row) {
    guard credit > 0 else { return }
    if runs.count == 1 { runs.reserveCapacity(Self.firstRoom) }
    credit -= 1
    bytes += parameters.sizeEstimate + 200
    runs[Key(values: parameters)] = run
    if credit == 0 || memory?.holds(bytes) == false { forget() }
  }

  /// Counts the new rows of the first turn's run.
  /// - Parameter taken: how many of its rows that turn has read.
  mutating func note(_ run: InnerRun, taken: Int) throws(SQLError) {
    guard let memory else { return }
    bytes = (runs.isEmpty ? run.countedBytes : bytes) + run.bytes - run.countedBytes
    run.countedBytes = run.bytes
    if memory.holds(bytes) { return }
    // A second run could give other rows.
    if isOnlyRun, repetition == .sharedInTurn { throw .tooMuchMemory("A subquery", memory) }
    forget()
    if !memory.holds(run.bytes) { run.drop(first: taken - run.droppedCount) }
    run.countedBytes = run.bytes
  }

  private mutating func forget() {
    runs = [:]
    bytes = 0
    memory?.hold(0)
  }
}
