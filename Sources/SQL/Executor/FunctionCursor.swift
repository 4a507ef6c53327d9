import Expressions
import Plan
import Values

/// One call of a function that yields rows, or of one that yields a value, ready to run.
struct CompiledSetCall {
  private let function: BuiltinFunction?
  private let arguments: [CompiledExpression]
  private let types: [SQLType]
  private let value: CompiledExpression?

  init(_ call: Expression, _ context: EvaluationContext?) {
    let folded = context.map { context in call.mapOperands { $0.foldConstants(context) } } ?? call
    if case .call(let id, let operands, _) = folded, let found = FunctionCatalog.function(id), found.returnsSet {
      function = found
      arguments = operands.map { CompiledExpression($0) }
      value = nil
    } else {
      function = nil
      arguments = []
      value = CompiledExpression(folded)
    }
    types = arguments.map(\.type)
  }

  func rows(for row: Row, _ context: EvaluationContext) throws(SQLError) -> FunctionRows {
    guard let function else { return FunctionRows(column: [try value?.evaluate(row, context) ?? .null]) }
    var values: Row = []
    for argument in arguments { values.append(try argument.evaluate(row, context)) }
    return try function.rows(values, types: types, context)
  }
}

/// The functions of one item of FROM, ready to run.
struct CompiledFunctions {
  private let calls: [CompiledSetCall]
  private let widths: [Int]
  private let hasOrdinality: Bool

  init(_ functions: [FunctionSource], hasOrdinality: Bool, folding context: EvaluationContext?) {
    (calls, widths) = (functions.map { CompiledSetCall($0.call, context) }, functions.map(\.types.count))
    self.hasOrdinality = hasOrdinality
  }

  /// - Parameter row: what their arguments read.
  func cursor(for row: Row, _ context: EvaluationContext) throws(SQLError) -> FunctionCursor {
    let rows = try calls.map { call throws(SQLError) in try call.rows(for: row, context) }
    return FunctionCursor(rows, widths: widths, hasOrdinality: hasOrdinality)
  }
}

/// The rows of functions in FROM, side by side.
final class FunctionCursor: RowCursor {
  private var rows: [FunctionRows]
  private let widths: [Int]
  private let hasOrdinality: Bool
  private var number: Int64 = 0
  private static let batchCount = 1_000

  fileprivate init(_ rows: [FunctionRows], widths: [Int], hasOrdinality: Bool) {
    (self.rows, self.widths, self.hasOrdinality) = (rows, widths, hasOrdinality)
  }

  /// Puts the next row behind some values.
  /// - Returns: false at the end.
  func appendNext(to row: inout Row) -> Bool {
    var isOver = true
    for index in widths.indices {
      if rows[index].appendNext(to: &row) { isOver = false } else { row += repeatElement(.null, count: widths[index]) }
    }
    number += 1
    if hasOrdinality { row.append(.int8(number)) }
    return !isOver
  }

  func next() -> [Row]? {
    let width = widths.reduce(hasOrdinality ? 1 : 0, +)
    var batch: [Row] = []
    while batch.count < Self.batchCount {
      var row: Row = []
      row.reserveCapacity(width)
      guard appendNext(to: &row) else { break }
      batch.append(row)
    }
    return batch.isEmpty ? nil : batch
  }
}

/// Puts the values of functions that yield rows behind each row of the input, which comes as often as they have rows.
final class SetStage: RowCursor {
  private let input: any RowCursor
  private let calls: [(call: CompiledSetCall, column: Int)]
  private let context: EvaluationContext
  /// Rows of the input that are still to be taken, and what the functions have left for the current one.
  private var waiting: ArraySlice<Row> = []
  private var current: Row?
  private var sets: [FunctionRows] = []
  private static let batchCount = 1_000

  init(_ input: any RowCursor, _ calls: [SetCall], _ context: EvaluationContext) {
    self.input = input
    self.calls = calls.map { (CompiledSetCall($0.call, context), $0.column) }
    self.context = context
  }

  func next() async throws(SQLError) -> [Row]? {
    var batch: [Row] = []
    while batch.count < Self.batchCount {
      if current == nil {
        if waiting.isEmpty {
          guard let rows = try await input.next() else { break }
          waiting = rows[...]
        }
        guard let row = waiting.popFirst() else { continue }
        sets = []
        for call in calls { sets.append(try call.call.rows(for: row, context)) }
        current = row
      }
      guard var row = current else { continue }
      var isOver = true
      for index in sets.indices {
        let part = sets[index].next()
        if part != nil { isOver = false }
        row.append(part.map { calls[index].column < $0.count ? $0[calls[index].column] : .null } ?? .null)
      }
      if isOver { current = nil } else { batch.append(row) }
    }
    return batch.isEmpty ? nil : batch
  }
}
