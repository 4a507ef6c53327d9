import Batches
import Keys
import Operations
import Plan
import Schema
import Synchronization
import Values

/// What one execution met, for EXPLAIN ANALYZE.
package final class ExecutionCounters: Sendable {
  /// What a node of the plan gave, over all of its runs.
  package struct Count: Sendable {
    package var rows = 0
    package var runs = 0
    /// Microseconds until the first rows came, and until the last.
    package var first: UInt64 = 0
    package var total: UInt64 = 0
    /// Of a leader's scan: the rows and index entries that it looked at.
    package var rowsRead: Int?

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
  package let hasWholeWrite = Atomic(false)
  package let spills = SpillMeter()
  private let writes = Atomic(0)
  /// The nodes stay alive with their counts, so their addresses stay theirs.
  private let counts = Mutex<[ObjectIdentifier: (node: PlanNode, count: Count)]>([:])
  private let meters = Mutex<[ObjectIdentifier?: ReadMeter]>([:])

  package init() {}

  /// How often the statement asked the data plane to change or lock rows.
  package var writeCount: Int { writes.load(ordering: .relaxed) }
  func countWrite() { writes.add(1, ordering: .relaxed) }

  /// The reads of a scan; for nil, those that belong to no node.
  package func meter(of node: PlanNode?) -> ReadMeter {
    let id = node.map(ObjectIdentifier.init)
    return meters.withLock { meters in
      let meter = meters[id] ?? ReadMeter(partOf: reads)
      meters[id] = meter
      return meter
    }
  }

  /// Nil for a node that did not run.
  package subscript(node: PlanNode) -> Count? { counts.withLock { $0[ObjectIdentifier(node)]?.count } }

  func count(rowsRead: Int, in node: PlanNode) { change(node) { $0.add(rowsRead: rowsRead) } }

  /// The counts as a node sends them: one row for each operator of the tree.
  func rows(for root: PlanNode) -> [Row] {
    root.nodes.map { node in
      guard let count = self[node] else { return [] }
      let rowsRead = count.rowsRead ?? meters.withLock { $0[ObjectIdentifier(node)] }?.figures.rowsRead
      return [count.rows, count.runs, Int(count.first), Int(count.total), rowsRead ?? -1].map { .int8(Int64($0)) }
    }
  }

  /// Takes over what a leader has counted of a whole query.
  package func add(_ rows: [Row], for root: PlanNode) {
    add(rows, for: root) { node, rowsRead in count(rowsRead: rowsRead, in: node) }
    reads.count(rowsReturned: self[root]?.rows ?? 0)
  }

  /// Adds what a leader has counted of one run of an exchange.
  func add(_ answer: PartAnswer, to exchange: PlanNode) {
    add(answer.counts, for: exchange.inputs[0]) { node, rowsRead in
      meter(of: node).countAnswer(of: answer.node, rowsRead: rowsRead, rowsReturned: 0)
    }
    meter(of: exchange).countAnswer(of: answer.node, rowsRead: 0, rowsReturned: answer.rows.count)
  }

  private func add(_ rows: [Row], for root: PlanNode, scanned: (PlanNode, _ rowsRead: Int) -> Void) {
    for (node, row) in zip(root.nodes, rows) {
      let figures = row.compactMap(\.integer)
      guard figures.count == 5 else { continue }
      change(node) { count in
        count.rows &+= Int(figures[0])
        count.runs &+= Int(figures[1])
        count.first &+= UInt64(clamping: figures[2])
        count.total &+= UInt64(clamping: figures[3])
      }
      if figures[4] >= 0 { scanned(node, Int(figures[4])) }
    }
  }

  fileprivate func change(_ node: PlanNode, _ change: (inout Count) -> Void) {
    var count = self[node] ?? Count()
    change(&count)
    counts.withLock { [count] in $0[ObjectIdentifier(node)] = (node, count) }
  }
}

/// Counts the rows that pass, and the time that they take with all that is below.
final class CountingOperator: Operator {
  private let input: any Operator
  private let counters: ExecutionCounters
  private let node: PlanNode
  private let clock: @Sendable () -> Int64
  private var isFirst = true

  /// - Parameter clock: in microseconds.
  init(_ input: any Operator, _ counters: ExecutionCounters, _ node: PlanNode, _ clock: @escaping @Sendable () -> Int64)
  {
    self.input = input
    self.counters = counters
    self.node = node
    self.clock = clock
    counters.change(node) { $0.runs += 1 }
  }

  func next() throws(SQLError) -> Step {
    let start = clock()
    let step = try input.next()
    add(since: start)
    switch step {
    case .rows(let rows): counters.change(node) { $0.rows += rows.count }
    case .columns(let batch): counters.change(node) { $0.rows += batch.count }
    case .end: break
    case .pause: return step
    case .wait(let work): return .wait(timed(work))
    case .lookup(let lookup):
      // The time of a shared read counts for the run that waits for it first.
      lookup.observers[ObjectIdentifier(self)] = { [weak self] in self?.add(since: $0) }
      return step
    }
    isFirst = false
    return step
  }

  private func timed(_ work: @escaping () async throws(SQLError) -> Void) -> () async throws(SQLError) -> Void {
    { [self] () throws(SQLError) in
      let start = clock()
      try await work()
      add(since: start)
    }
  }

  private func add(since start: Int64) {
    let time = UInt64(max(0, clock() - start))
    counters.change(node) { count in
      count.total += time
      if isFirst { count.first += time }
    }
  }
}
