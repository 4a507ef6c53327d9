import Values

/// Runs a pipeline over rows that are pushed into it, one by one: filter, then project, sort or aggregate.
///
/// The rows that it yields wait in `takeRows` (`.rows`: as they come), or come from `finish` (the others: when all input
/// was seen).
package struct PipelineRunner: Sendable {
  private let context: EvaluationContext
  private let filter: CompiledExpression?
  private let memoryMax: Int
  private var output: Output
  private var ready: [Row] = []
  private var readySize = 0

  private enum Output: Sendable {
    case rows(projection: [CompiledExpression], remaining: Int?)
    case top(projection: [CompiledExpression], TopRows, limit: Int)
    case groups(GroupTable)
    case sample(projection: [CompiledExpression], RowSample)
    /// While the payload is out to be changed, so that it changes in place.
    case busy
  }

  /// `memoryMax` in bytes bounds what `.top` and `.groups` keep.
  /// - Throws: XX000 for an aggregate that this node does not have.
  package init(
    _ pipeline: RowPipeline, _ context: EvaluationContext, memoryMax: Int = 256 << 20
  ) throws(SQLError) {
    self.context = context
    self.memoryMax = memoryMax
    filter = pipeline.filter.map { CompiledExpression(condition: $0) }
    switch pipeline.output {
    case .rows(let projection, let limit):
      output = .rows(projection: projection.map { CompiledExpression($0) }, remaining: limit.map { max(0, $0) })
    case .top(let projection, let keys, let limit):
      let sorter = RowSorter(keys: keys, types: projection.map(\.type))
      output = .top(
        projection: projection.map { CompiledExpression($0) }, TopRows(limit: limit, sorter: sorter), limit: limit)
    case .groups(let groups, let aggregates):
      output = .groups(try GroupTable(by: groups, aggregates: aggregates))
    case .sample(let projection, let size):
      output = .sample(projection: projection.map { CompiledExpression($0) }, RowSample(size: size))
    }
  }

  /// Whether another row could still change the output.
  package var wantsMore: Bool {
    switch output {
    case .rows(_, let remaining): remaining != 0
    case .top(_, _, let limit): limit > 0
    case .groups, .sample: true
    case .busy: false
    }
  }

  /// Bytes held, roughly: kept rows and groups, and rows ready to be taken.
  package var memoryEstimate: Int {
    switch output {
    case .rows, .busy: readySize
    case .top(_, let rows, _): rows.memoryEstimate
    case .groups(let table): table.memoryEstimate
    case .sample(_, let sample): sample.memoryEstimate
    }
  }

  /// Whether the next input row changes nothing, whatever it holds: then it is done, and must not be pushed.
  package mutating func skipsRow() -> Bool {
    guard filter == nil, case .sample(let projection, var sample) = output else { return false }
    output = .busy
    defer { output = .sample(projection: projection, sample) }
    return sample.skips()
  }

  /// Takes the next input row.
  /// - Returns: whether more rows are wanted.
  /// - Throws: what the expressions throw; 53200 beyond `memoryMax`. Nothing more may be pushed then.
  package mutating func push(_ row: Row) throws(SQLError) -> Bool {
    guard wantsMore else { return false }
    if let filter, try !filter.isTrue(row, context) { return true }
    switch output {
    case .rows(let projection, let remaining):
      let projected = try project(row, projection)
      readySize += projected.sizeEstimate
      ready.append(projected)
      if let remaining {
        output = .rows(projection: projection, remaining: remaining - 1)
        return remaining > 1
      }
    case .top(let projection, var rows, let limit):
      let projected = try project(row, projection)
      output = .busy
      rows.insert(projected)
      output = .top(projection: projection, rows, limit: limit)
      try checkMemory()
    case .groups(var table):
      output = .busy
      try table.add(row, context)
      output = .groups(table)
      try checkMemory()
    case .sample(let projection, var sample):
      output = .busy
      defer { output = .sample(projection: projection, sample) }
      if !sample.skips() { sample.keep(try project(row, projection)) }
    case .busy: return false
    }
    return true
  }

  /// Takes rows from the front of some, until it holds so much that this should go on first. None are left where no more are
  /// wanted.
  package mutating func push(
    from rows: inout ArraySlice<Row>, groupBytesMax: Int, rowBytesMax: Int
  ) throws(SQLError) {
    while isGrouping ? memoryEstimate <= groupBytesMax : ready.isEmpty || readySize < rowBytesMax {
      guard let row = rows.popFirst() else { return }
      if try !push(row) { rows = [] }
    }
  }

  /// The projected rows that are ready; empty for `.top` and `.groups` before the end.
  package mutating func takeRows() -> [Row] {
    readySize = 0
    let rows = ready
    ready = []
    return rows
  }

  package var readyCount: Int { ready.count }

  /// Whether it gathers groups: these may be taken before all input was seen, and merged with later ones.
  package var isGrouping: Bool { if case .groups = output { true } else { false } }

  /// The partial groups so far; it begins anew.
  package mutating func takeGroups() -> [Row] {
    guard case .groups(var table) = output else { return [] }
    output = .busy
    defer { output = .groups(table) }
    return table.takePartialRows()
  }

  /// All input was seen: the rows not yet taken. For `.groups` partial groups, to be merged by a `GroupMerger`.
  package mutating func finish() -> [Row] {
    switch output {
    case .rows: return takeRows()
    case .top(_, var rows, _):
      output = .busy
      return rows.takeSorted()
    case .groups(var table):
      output = .busy
      return table.takePartialRows()
    case .sample(_, var sample):
      output = .busy
      return sample.takeRows()
    case .busy: return []
    }
  }

  private func project(_ row: Row, _ projection: [CompiledExpression]) throws(SQLError) -> Row {
    if projection.count == 1 { return [try projection[0].evaluate(row, context)] }
    var gathered = GatheredValues(count: projection.count)
    for expression in projection { try gathered.append(try expression.evaluate(row, context)) }
    return gathered.values
  }

  private func checkMemory() throws(SQLError) {
    if memoryEstimate > memoryMax { throw .tooMuchMemory(atTablet: memoryMax) }
  }
}

extension SQLError {
  package static func tooMuchMemory(atTablet memoryMax: Int) -> SQLError {
    SQLError(
      .outOfMemory, "out of memory",
      detail: "Sorting or grouping needs more than \(memoryMax) bytes at one tablet.",
      hint: "Group or sort fewer rows.")
  }
}
