import Batches
import Coding
import Expressions
import MVCC
import Schema
import Values

/// The pipeline of a read as loops over columns. Each column is made only for the rows that are left when it is needed.
struct ColumnPipeline {
  /// One of the conditions that all must hold.
  private struct Step {
    let condition: BatchExpression
    /// Those that it reads, and none before it.
    let columns: [Int]
    /// Those that nothing behind it reads.
    let lastUsed: [Int]
  }

  /// The positions of all columns that it reads.
  let columns: [Int]
  private let codec: RowCodec
  private let context: EvaluationContext
  private let filter: [Step]
  /// The conditions on the range of a column, up to the first condition that may fail: passing a segment over would hide its error.
  private let ranges: [(position: Int, range: ValueRange)]
  /// What the output reads, and no condition before it.
  private let outputColumns: [Int]
  private let projection: [BatchExpression]
  private var grouping: HashGrouping?
  private var top: FirstRows?
  private var ready: [Batch] = []
  private(set) var readyCount = 0
  private(set) var readySize = 0
  /// What the read's limit still allows.
  private(set) var rowsWanted = Int.max

  /// - Parameter rowCount: what earlier batches of the read have yielded.
  init(_ pipeline: RowPipeline, _ codec: RowCodec, behind rowCount: Int, _ context: EvaluationContext) throws(SQLError)
  {
    (columns, self.codec, self.context) = (pipeline.columnsUsed, codec, context)
    switch pipeline.output {
    case .rows(let expressions, let limit):
      projection = expressions.map { BatchExpression($0) }
      rowsWanted = limit.map { max(0, $0 - rowCount) } ?? .max
    case .top(let expressions, let keys, let limit):
      projection = expressions.map { BatchExpression($0) }
      top = FirstRows(limit, by: keys, types: expressions.map(\.type))
    case .groups(let keys, let aggregates):
      projection = []
      grouping = try HashGrouping(by: keys, aggregates: aggregates, context)
    case .sample: throw SQLError(.internalError, "a sample is taken row by row")
    }

    let conditions = pipeline.filter?.conjuncts ?? []
    let outputUses = Set(pipeline.output.expressions.flatMap(\.columnsUsed))
    var met: Set<Int> = []
    var steps: [Step] = []
    for (place, condition) in conditions.enumerated() {
      let used = condition.columnsUsed
      let later = conditions[(place + 1)...].reduce(outputUses) { $0.union($1.columnsUsed) }
      steps.append(
        Step(
          condition: BatchExpression(condition), columns: used.subtracting(met).sorted(),
          lastUsed: met.union(used).subtracting(later).sorted()))
      met.formUnion(used)
    }
    filter = steps
    outputColumns = outputUses.subtracting(met).sorted()
    ranges = conditions.prefix(while: \.cannotFail).compactMap { ValueRange($0) }.compactMap { range in
      if case .column(let position, _) = range.operand { (position, range) } else { nil }
    }
  }

  var hasFilter: Bool { !filter.isEmpty }

  var yieldsRowsAsTheyCome: Bool { grouping == nil && top == nil }

  /// What its groups or its first rows take in memory; nil where it yields rows as they come.
  var heldBytes: Int? { grouping?.memoryEstimate ?? top?.memoryEstimate }

  /// False where the least and the greatest values of a segment show that no row of it passes.
  func mayTake(from segment: ColumnSegment) -> Bool {
    ranges.allSatisfy { position, range in segment.mayHaveValue(at: position) { range.mayHold(within: $0, scale: $1) } }
  }

  /// Has filter and output look at some rows.
  mutating func push(_ rows: [Int32], of source: some ColumnSource) throws(MVCCError) {
    var batch = Batch(count: rows.count, columns: [Column?](repeating: nil, count: codec.columnCount))
    var rows = rows
    func keep(_ kept: [Int32]) { (batch, rows) = (batch.taking(kept), rows.taking(kept)) }
    for step in filter {
      try add(step.columns, of: rows, from: source, to: &batch)
      let holding: [Int32]
      do { holding = try step.condition.truths(batch, context) } catch { throw .statement(error) }
      if holding.isEmpty { return }
      for column in step.lastUsed { batch.columns[column] = nil }
      if holding.count < batch.count { keep(holding) }
    }
    if batch.count > rowsWanted { keep([Int32](rows: 0..<rowsWanted)) }
    try add(outputColumns, of: rows, from: source, to: &batch)
    do { try take(batch) } catch { throw .statement(error) }
  }

  private func add(_ positions: [Int], of rows: [Int32], from source: some ColumnSource, to batch: inout Batch)
    throws(MVCCError)
  {
    do { for position in positions { batch.columns[position] = try source.column(position, of: rows) } } catch {
      throw .unreadableRow(of: codec, error)
    }
  }

  private mutating func take(_ batch: Batch) throws(SQLError) {
    if grouping != nil { return try grouping?.add(batch) ?? () }
    var columns: [Column?] = []
    for expression in projection { columns.append(try expression.evaluate(batch, context)) }
    let projected = Batch(count: batch.count, columns: columns)
    if top != nil { return top?.insert(projected) ?? () }
    rowsWanted -= projected.count
    readyCount += projected.count
    ready.append(projected.detached)
    readySize += ready[ready.count - 1].sizeEstimate
  }

  /// Its output: partial groups and first rows as rows, and other rows in the form that the reader wants.
  mutating func finish(asColumns: Bool) throws(SQLError) -> (rows: [Row], columns: [Batch]) {
    if let rows = try grouping?.partialRows() ?? top?.takeSorted() { return (rows, []) }
    let types = projection.map(\.type.kind)
    guard asColumns else { return (ready.flatMap { $0.rows(types: types) }, []) }
    // What a filter leaves of each batch may be a few rows, which would cost their readers more than to put them together.
    var (batches, parts, count): ([Batch], [Batch], Int) = ([], [], 0)
    for (place, batch) in ready.enumerated() {
      parts.append(batch)
      count += batch.count
      guard 2 * count > Batch.usualCount || place == ready.count - 1 else { continue }
      batches.append(.concatenating(exchange(&parts, with: []), types: types))
      count = 0
    }
    return ([], batches)
  }
}
