import Expressions
import Plan
import Runtime
import Schema
import Values

/// A condition and output columns, compiled.
final class Projection: Sendable {
  private let filter: CompiledExpression?
  private let output: [CompiledExpression]
  /// Where the output is columns of the input: their positions.
  private let positions: [Int]?
  private let widthMin: Int

  private static let rowBytesMax = 256 << 20

  init(_ output: [Expression], where filter: Expression?) {
    self.filter = filter.map { CompiledExpression($0) }
    let positions = output.compactMap { if case .column(let position, _) = $0 { position } else { nil } }
    self.positions = positions.count == output.count ? positions : nil
    self.output = positions.count == output.count ? [] : output.map { CompiledExpression($0) }
    widthMin = positions.max().map { $0 + 1 } ?? 0
  }

  var hasFilter: Bool { filter != nil }
  /// Whether its output may be larger than its input.
  var computes: Bool { positions == nil }

  func admits(_ row: Row, _ context: EvaluationContext) throws(SQLError) -> Bool {
    try filter?.isTrue(row, context) ?? true
  }

  func output(of row: Row, _ context: EvaluationContext) throws(SQLError) -> Row {
    if let positions {
      guard widthMin <= row.count else { throw SQLError(.internalError, "a row lacks a column of its plan") }
      return positions.map { row[$0] }
    }
    var (values, bytes): (Row, Int) = ([], 0)
    values.reserveCapacity(output.count)
    for expression in output {
      let value = try expression.evaluate(row, context)
      bytes += value.heapSizeEstimate
      guard bytes <= Self.rowBytesMax || output.count <= 4 else { throw .valuesTooLarge }
      values.append(value)
    }
    return values
  }
}

/// Filters rows and computes their output. It computes nothing for rows beyond its caller's bound: that might fail.
final class ProjectOperator: Operator {
  private let input: any Operator
  private let projection: Projection
  private let run: Run
  private let context: EvaluationContext
  private var remaining: Int
  private var waiting: ArraySlice<Row> = []
  private var hasYielded = false

  /// A batch ends behind the row with which it has so much.
  private static let batchBytesMax = 1 << 20

  init(_ input: any Operator, _ projection: Projection, _ run: Run, _ context: EvaluationContext, bound: Int? = nil) {
    (self.input, self.projection, self.run, self.context) = (input, projection, run, context)
    remaining = bound ?? .max
  }

  func next() throws(SQLError) -> Step {
    while remaining > 0 {
      if waiting.isEmpty {
        let step = try input.next()
        guard case .rows(let rows) = step else { return step }
        waiting = rows[...]
      }
      if !hasYielded, run.isDueToYield(rows: waiting.count) {
        hasYielded = true
        return .wait(Pace.breathe)
      }
      hasYielded = false
      let rows = try nextBatch()
      if !rows.isEmpty { return .rows(rows) }
    }
    return .end
  }

  func progress() throws(SQLError) -> Progress { Progress(inputs: [try input.progress().behind(waiting)]) }

  private func nextBatch() throws(SQLError) -> [Row] {
    var (rows, bytes, rest): ([Row], Int, ArraySlice<Row>) = ([], 0, waiting)
    rows.reserveCapacity(min(waiting.count, 64))
    while rows.count < remaining, bytes < Self.batchBytesMax, let row = rest.popFirst() {
      guard try projection.admits(row, context) else { continue }
      let output = try projection.output(of: row, context)
      bytes += output.sizeEstimate
      rows.append(output)
    }
    try run.charge(bytes >> 10)
    (waiting, remaining) = (rest, remaining - rows.count)
    return rows
  }
}

/// Gathers all rows into groups. At the gateway, what memory does not hold goes to files.
final class GroupOperator: Operator {
  /// The keys and aggregates, and a table without groups to begin with.
  final class Grouping: Sendable {
    let keys: [Expression]
    let aggregates: [AggregateCall]
    let empty: GroupTable
    /// Whether the input has partial groups.
    let merges: Bool

    init(by keys: [Expression], _ aggregates: [AggregateCall], merges: Bool = false) throws(SQLError) {
      (self.keys, self.aggregates, self.merges) = (keys, aggregates, merges)
      empty = try GroupTable(by: keys, aggregates: aggregates)
    }
  }

  private let input: any Operator
  private let grouping: Grouping
  private let run: Run
  private let context: EvaluationContext
  private let memory: MemoryShare?
  private var table: GroupTable
  private var waiting: ArraySlice<Row> = []
  /// At a node, all rows so far. Not every aggregate has a state that can travel.
  private var taken: [[Row]] = []
  private var spilled: SpilledGroups?
  private var groups: (any Operator)?

  init(_ input: any Operator, _ grouping: Grouping, _ run: Run, _ context: EvaluationContext) {
    (self.input, self.grouping, self.run, self.context) = (input, grouping, run, context)
    table = grouping.empty
    memory = run.executor?.limits.share()
  }

  func next() throws(SQLError) -> Step {
    while groups == nil {
      if waiting.isEmpty {
        switch try input.next() {
        case .rows(let rows):
          waiting = rows[...]
          if run.tablet != nil { taken.append(rows) }
        case .wait(let work): return .wait(work)
        case .end:
          guard let spilled else {
            groups = ListedRows(try table.takeResults())
            continue
          }
          groups = AwaitedRows(spilled)
          return .wait(spill)
        }
      }
      let bytesMax = memory?.bytesMax ?? .max
      let count = waiting.count
      while table.memoryEstimate <= bytesMax, let row = waiting.popFirst() {
        if grouping.merges { try table.merge(row) } else { try table.add(row, context) }
      }
      guard let memory, let limits = run.executor?.limits else { continue }
      if memory.holds(table.memoryEstimate) {
        guard run.isDueToYield(rows: count) else { continue }
        return .wait(Pace.breathe)
      }
      if spilled == nil { spilled = try SpilledGroups(by: grouping.keys, aggregates: grouping.aggregates, limits) }
      return .wait(spill)
    }
    return try groups?.next() ?? .end
  }

  func progress() throws(SQLError) -> Progress {
    if let groups { return try groups.progress() }
    return Progress(inputs: [try input.progress().behind(taken.joined())])
  }

  private func spill() async throws(SQLError) {
    try await spilled?.add(table.takePartialRows())
    memory?.hold(0)
  }
}

/// Sorts all rows, or keeps the first of them. At the gateway, what memory does not hold goes to files.
final class SortOperator: Operator {
  private let input: any Operator
  private let sorter: RowSorter
  private let run: Run
  private let memory: MemoryShare?
  /// The first rows, as long as memory holds them.
  private var top: TopRows?
  private var rows: [Row] = []
  private var size = 0
  private var runs: SortedRuns?
  private var sorted: (any Operator)?

  /// Up to this many first rows are kept in a heap, also at the tablets; more take a sort.
  static let topRowsMax = 100_000

  init(_ input: any Operator, _ sorter: RowSorter, _ run: Run, bound: Int? = nil) {
    (self.input, self.sorter, self.run) = (input, sorter, run)
    memory = run.executor?.limits.share()
    if let bound, bound <= Self.topRowsMax { top = TopRows(limit: bound, sorter: sorter) }
  }

  func next() throws(SQLError) -> Step {
    while sorted == nil {
      switch try input.next() {
      case .wait(let work): return .wait(work)
      case .rows(let more): if try !holds(more) { return .wait(spill) }
      case .end:
        if let runs {
          sorted = AwaitedRows { runs.merged() }
          return .wait(spill)
        }
        if top == nil { sorter.sort(&rows) }
        sorted = ListedRows(top?.takeSorted() ?? rows)
        rows = []
      }
    }
    return try sorted?.next() ?? .end
  }

  func progress() throws(SQLError) -> Progress {
    if let sorted { return try sorted.progress() }
    return Progress(inputs: [try input.progress().behind(top?.takeSorted() ?? rows)])
  }

  /// - Returns: false where the rows have to go to a file.
  private func holds(_ more: [Row]) throws(SQLError) -> Bool {
    if top == nil { rows += more } else { for row in more { top?.insert(row) } }
    guard let memory, let limits = run.executor?.limits else { return true }
    size = top?.memoryEstimate ?? more.reduce(size) { $0 + $1.sizeEstimate }
    if memory.holds(size) { return true }
    guard let space = limits.spillSpace else { throw .tooMuchMemory("Sorting", memory) }
    rows += top?.takeSorted() ?? []
    top = nil
    if runs == nil { runs = SortedRuns(sorter, in: space, memoryMax: limits.memoryBytesMax) }
    return false
  }

  private func spill() async throws(SQLError) {
    try await runs?.add(rows)
    (rows, size) = ([], 0)
    memory?.hold(0)
  }
}

/// `DISTINCT ON`: the first row of each combination of some columns. Rows with equal ones follow one another.
final class UniqueOperator: Operator {
  private let input: any Operator
  private let sorter: RowSorter
  private var latest: Row?

  init(_ input: any Operator, _ sorter: RowSorter, from progress: Progress) {
    (self.input, self.sorter, latest) = (input, sorter, progress.state.first)
  }

  func progress() throws(SQLError) -> Progress {
    Progress(state: latest.map { [$0] } ?? [], inputs: [try input.progress()])
  }

  func next() throws(SQLError) -> Step {
    while true {
      let step = try input.next()
      guard case .rows(let rows) = step else { return step }
      var first: [Row] = []
      for row in rows {
        if let latest, sorter.compare(latest, row) == 0 { continue }
        latest = row
        first.append(row)
      }
      if !first.isEmpty { return .rows(first) }
    }
  }
}

/// What LIMIT and OFFSET leave of a query's rows in one execution.
struct Slice {
  var limit: Int?
  var offset = 0
  /// How many rows the client can need from the front of the order.
  var needed: Int?

  init(limit: Int?, offset: Int) { (self.limit, self.offset) = (limit, offset) }

  /// What a node's `LimitOperator` has left of it.
  func rest(after progress: Progress) -> Slice {
    guard let counts = progress.state.first?.compactMap(\.integer), counts.count == 2 else { return self }
    var rest = Slice(limit: limit.map { _ in Int(counts[1]) }, offset: Int(counts[0]))
    rest.needed = needed.map { _ in Int(counts[0] + counts[1]) }
    return rest
  }

  init(_ clause: RowLimit, _ context: EvaluationContext) throws(SQLError) {
    limit = try Self.count(clause.limit, "LIMIT", context)
    let written = try Self.count(clause.offset, "OFFSET", context) ?? 0
    offset = clause.keepsSkippedRows ? 0 : written
    guard let count = limit else { return }
    let (sum, isOverflow) = count.addingReportingOverflow(written)
    if clause.keepsSkippedRows, count > 0 { limit = isOverflow ? nil : sum }
    if clause.ties == nil, !isOverflow { needed = sum }
  }

  static func count(_ expression: Expression?, _ clause: String, _ context: EvaluationContext) throws(SQLError) -> Int?
  {
    guard let expression, case .int8(let value) = try expression.evaluate(row: [], context) else { return nil }
    guard value >= 0 else {
      throw SQLError(SQLState(code: clause == "LIMIT" ? "2201W" : "2201X"), "\(clause) must not be negative")
    }
    return Int(value)
  }
}

/// OFFSET and LIMIT, and the cut of columns that were there to sort by.
final class LimitOperator: Operator {
  private let input: any Operator
  private var toSkip: Int
  private var remaining: Int
  private let visibleCount: Int
  /// The order in which rows beside the last one count as it does; nil where they do not.
  private let ties: RowSorter?
  private var last: Row?

  init(
    _ input: any Operator, _ slice: Slice, ties: RowSorter? = nil, visibleCount: Int, from progress: Progress = .none
  ) {
    (self.input, self.ties, self.visibleCount) = (input, ties, visibleCount)
    (toSkip, remaining, last) = (slice.offset, slice.limit ?? .max, progress.state.dropFirst().first)
  }

  func progress() throws(SQLError) -> Progress {
    guard remaining > 0 || last != nil else { return .over }
    let counts: Row = [.int8(Int64(toSkip)), .int8(Int64(remaining))]
    return Progress(state: [counts] + (last.map { [$0] } ?? []), inputs: [try input.progress()])
  }

  func next() throws(SQLError) -> Step {
    while remaining > 0 || last != nil {
      var rows: [Row]
      switch try input.next() {
      case .rows(let some): rows = some
      case let other: return other
      }
      if toSkip > 0 {
        let skipped = min(toSkip, rows.count)
        rows.removeFirst(skipped)
        toSkip -= skipped
      }
      var count = min(rows.count, remaining)
      remaining -= count
      if let ties, remaining == 0 {
        if count > 0 { last = rows[count - 1] }
        while let last, count < rows.count, ties.compare(last, rows[count]) == 0 { count += 1 }
        if count < rows.count { last = nil }
      }
      if rows.count > count { rows.removeLast(rows.count - count) }
      if rows.isEmpty { continue }
      for index in rows.indices where rows[index].count > visibleCount {
        rows[index].removeLast(rows[index].count - visibleCount)
      }
      return .rows(rows)
    }
    return .end
  }
}

/// The rows of several plans, one after the other.
final class AppendOperator: Operator {
  private var branches: ArraySlice<Opener>
  private let run: Run
  private let context: EvaluationContext
  private let demand: Demand
  private var current: (any Operator)?

  init(_ branches: [Opener], _ run: Run, _ context: EvaluationContext, _ demand: Demand) {
    (self.branches, self.run, self.context, self.demand) = (branches[...], run, context, demand)
  }

  func next() throws(SQLError) -> Step {
    while true {
      switch try current?.next() ?? .end {
      case .end:
        guard let open = branches.first else { return .end }
        current = try open(run, context, demand)
        branches.removeFirst()
      case let step: return step
      }
    }
  }

  func progress() throws(SQLError) -> Progress {
    guard let current else { return .none }
    return Progress(inputs: repeatElement(.over, count: branches.startIndex - 1) + [try current.progress()])
  }
}
