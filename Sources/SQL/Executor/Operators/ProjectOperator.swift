import Batches
import Expressions
import Values

/// A condition and output columns, compiled.
final class Projection: Sendable {
  let expressions: [Expression]
  let condition: Expression?
  private let filter: CompiledExpression?
  private let output: [CompiledExpression]
  /// Where the output is columns of the input: their positions.
  let positions: [Int]?
  private let widthMin: Int
  private let keepsOrder: Bool
  private let repeatsColumn: Bool

  /// No estimate of memory counts the slots that a shortened row keeps.
  private static let unusedSlotsMax = 2
  private static let rowBytesMax = 256 << 20

  init(_ output: [Expression], where filter: Expression?) {
    expressions = output
    condition = filter
    self.filter = filter.map { CompiledExpression(condition: $0) }
    let positions = output.compactMap { if case .column(let position, _) = $0 { position } else { nil } }
    self.positions = positions.count == output.count ? positions : nil
    self.output = positions.count == output.count ? [] : output.map { CompiledExpression($0) }
    widthMin = positions.max().map { $0 + 1 } ?? 0
    keepsOrder = zip(positions, positions.dropFirst()).allSatisfy(<)
    repeatsColumn = Set(positions).count < positions.count
  }

  /// Whether its output may be larger than its input.
  var computes: Bool { positions == nil }

  /// With the values of one execution as constants: lists become sets then, and patterns are compiled once.
  func folded(_ context: EvaluationContext) -> Projection {
    if condition == nil, !computes { return self }
    return Projection(expressions.map { $0.foldConstants(context) }, where: condition?.foldConstants(context))
  }

  func admits(_ row: Row, _ context: EvaluationContext) throws(SQLError) -> Bool {
    try filter?.isTrue(row, context) ?? true
  }

  /// Whether the memory of a row suits one of this width.
  static func mayReuse(_ row: Row, for width: Int) -> Bool { (width...width + unusedSlotsMax).contains(row.count) }

  /// The output in the memory of its row, where it only leaves out a few columns.
  func output(inPlaceOf row: consuming Row, _ context: EvaluationContext) throws(SQLError) -> Row {
    guard keepsOrder, let positions, widthMin <= row.count, Self.mayReuse(row, for: positions.count) else {
      return try output(of: row, context)
    }
    for place in positions.indices { row.swapAt(place, positions[place]) }
    while row.count > positions.count { row.removeLast() }
    return row
  }

  /// The output of a row that the caller will fill anew. The values move, which spares counting their references.
  func output(emptying row: inout Row, _ context: EvaluationContext) throws(SQLError) -> Row {
    guard let positions, !repeatsColumn, widthMin <= row.count else { return try output(of: row, context) }
    return row.take(at: positions)
  }

  func output(of row: Row, _ context: EvaluationContext) throws(SQLError) -> Row {
    if let positions {
      guard widthMin <= row.count else { throw SQLError(.internalError, "a row lacks a column of its plan") }
      return positions.map { row[$0] }
    }
    var values: Row = []
    var bytes = 0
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
  private var projection: Projection
  private let run: Run
  private let context: EvaluationContext
  private let demand: Demand
  private var remaining: Int
  private var waiting = RowQueue()
  /// The next one last.
  private var batches: [Batch] = []
  private lazy var overColumns = ColumnProjection(projection.folded(context))
  private var rowCount = 0
  /// The error of a row, while the caller gets the rows before it.
  private var failure: SQLError?
  /// Of one step.
  var stepRowsMax = Int.max

  /// A step ends behind the row with which it has so much.
  private static let stepBytesMax = 1 << 20
  /// After so many rows it pays to compile the expressions for this execution.
  private static let foldedRowsMin = 64

  init(_ input: any Operator, _ projection: Projection, _ run: Run, _ context: EvaluationContext, _ demand: Demand) {
    self.input = input
    self.projection = projection
    self.run = run
    self.context = context
    self.demand = demand
    remaining = demand.bound ?? .max
  }

  func next() throws(SQLError) -> Step {
    while remaining > 0 {
      if let failure { throw failure }
      if run.takesPause() { return .pause }
      if let batch = batches.popLast() {
        if let output = try output(of: batch) { return demand.step(output, overColumns.types) }
      } else if !waiting.isEmpty {
        let rows = try projectWaiting()
        if !rows.isEmpty { return .rows(rows) }
      } else {
        switch try input.next() {
        case .rows(let rows): waiting = RowQueue(rows)
        case .columns(let batch): batches = [batch]
        case let other: return other
        }
      }
    }
    return .end
  }

  /// Takes the first rows of its input, and computes nothing for them.
  func readAhead() async throws(SQLError) {
    precondition(rowCount == 0 && waiting.isEmpty, "a projection reads ahead behind its first rows")
    waiting = RowQueue(try await input.nextRows() ?? [])
  }

  private func projectWaiting() throws(SQLError) -> [Row] {
    if run.tablet == nil, rowCount < Self.foldedRowsMin, rowCount + waiting.count >= Self.foldedRowsMin {
      projection = projection.folded(context)
      rowCount = Self.foldedRowsMin
    }
    var rows: [Row] = []
    var bytes = 0
    let count = waiting.count
    rows.reserveCapacity(min(count, 64))
    do throws(SQLError) {
      while rows.count < min(remaining, stepRowsMax), bytes < Self.stepBytesMax,
        count - waiting.count < Batch.usualCount,
        let row = waiting.next()
      {
        guard try projection.admits(row, context) else { continue }
        let output = try projection.output(inPlaceOf: row, context)
        bytes += output.sizeEstimate
        rows.append(output)
      }
    } catch {
      // The caller may stop before this row.
      guard demand.expected != nil, error.isOfValues else { throw error }
      failure = error
    }
    let taken = count - waiting.count
    try run.charge(bytes >> 10 + (run.tablet == nil ? taken / 2 : 0))
    rowCount += taken
    remaining -= rows.count
    return rows
  }

  private func output(of batch: Batch) throws(SQLError) -> Batch? {
    try run.charge(batch.count / 2)
    do throws(SQLError) {
      return try overColumns.output(of: batch, context)
    } catch {
      guard error.cause == .valuesTooLarge, batch.count > 1 else { throw error }
      let halves = batch.halves
      batches += [halves.back, halves.front]
      return nil
    }
  }
}

/// A `Projection` for rows that come column by column.
private struct ColumnProjection {
  private let conditions: [BatchExpression]
  private let output: [BatchExpression]
  let types: [TypeKind]

  private static let bytesMax = 64 << 20

  init(_ projection: Projection) {
    conditions = (projection.condition?.conjuncts ?? []).map { BatchExpression($0) }
    output = projection.expressions.map { BatchExpression($0) }
    types = output.map(\.type.kind)
  }

  /// Nil where no row passes. Each condition is tested on the rows that the ones before it leave.
  func output(of given: Batch, _ context: EvaluationContext) throws(SQLError) -> Batch? {
    var batch = given
    for condition in conditions {
      let rows = try condition.truths(batch, context)
      if rows.isEmpty { return nil }
      if rows.count < batch.count { batch = batch.taking(rows) }
    }
    var columns: [Column?] = []
    var bytes = 0
    for expression in output {
      let column = try expression.evaluate(batch, context)
      bytes += column.sizeEstimate
      guard bytes <= Self.bytesMax * (given.count == 1 ? 4 : 1) else { throw .valuesTooLarge }
      columns.append(column)
    }
    return Batch(count: batch.count, columns: columns)
  }
}
