import Expressions
import Plan
import Values

/// One call of a function that yields rows, or of one that yields a value, ready to run.
struct CompiledSetCall {
  private let function: BuiltinFunction?
  private let arguments: [CompiledExpression]
  private let types: [SQLType]
  private let value: CompiledExpression?

  init(_ call: Expression) {
    if case .call(let id, let operands, _) = call, let found = FunctionCatalog.function(id), found.returnsSet {
      function = found
      arguments = operands.map { CompiledExpression($0) }
      value = nil
    } else {
      function = nil
      arguments = []
      value = CompiledExpression(call)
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
  fileprivate let calls: [CompiledSetCall]
  fileprivate let widths: [Int]
  fileprivate let hasOrdinality: Bool

  init(_ functions: [FunctionSource], hasOrdinality: Bool) {
    calls = functions.map { CompiledSetCall($0.call) }
    widths = functions.map(\.types.count)
    self.hasOrdinality = hasOrdinality
  }
}

private let stepRowsMax = 1_000

/// The rows of functions in FROM, side by side.
final class FunctionScan: Operator {
  private let functions: CompiledFunctions
  private let run: Run
  private let context: EvaluationContext
  private var rows: [FunctionRows]?
  private var stepRows: Int
  private var number: Int64 = 0

  init(_ functions: CompiledFunctions, _ run: Run, _ context: EvaluationContext, _ demand: Demand) {
    self.functions = functions
    self.run = run
    self.context = context
    stepRows = min(max(1, demand.expected ?? .max), stepRowsMax)
  }

  func next() throws(SQLError) -> Step {
    if run.takesPause() { return .pause }
    if rows == nil { rows = try functions.calls.map { call throws(SQLError) in try call.rows(for: [], context) } }
    var sets = rows.take() ?? []
    defer { rows = sets }
    let width = functions.widths.reduce(functions.hasOrdinality ? 1 : 0, +)
    var made: [Row] = []
    while made.count < stepRows {
      var row: Row = []
      row.reserveCapacity(width)
      var isOver = true
      for index in sets.indices {
        if sets[index].appendNext(to: &row) {
          isOver = false
        } else {
          row += repeatElement(.null, count: functions.widths[index])
        }
      }
      if isOver { break }
      number += 1
      if functions.hasOrdinality { row.append(.int8(number)) }
      made.append(row)
    }
    stepRows = min(4 * stepRows, stepRowsMax)
    try run.charge(made.count)
    return made.isEmpty ? .end : .rows(made)
  }
}

/// Puts the values of functions that yield rows behind each row of the input, which comes as often as they have rows.
final class ExpandOperator: Operator {
  private let input: any Operator
  private let calls: [(call: CompiledSetCall, column: Int)]
  private let run: Run
  private let context: EvaluationContext
  private var stepRows: Int
  /// Rows of the input that are still to be taken, and what the functions have left for the current one.
  private var waiting: ArraySlice<Row> = []
  private var current: Row?
  private var sets: [FunctionRows] = []

  init(
    _ input: any Operator, _ calls: [(call: CompiledSetCall, column: Int)], _ run: Run, _ context: EvaluationContext,
    _ demand: Demand
  ) {
    self.input = input
    self.calls = calls
    self.run = run
    self.context = context
    stepRows = min(max(1, demand.expected ?? .max), stepRowsMax)
  }

  func next() throws(SQLError) -> Step {
    if run.takesPause() { return .pause }
    var made: [Row] = []
    while made.count < stepRows {
      guard var row = current else {
        if made.isEmpty, run.takesPause() { return .pause }
        if let row = waiting.popFirst() {
          sets = try calls.map { call throws(SQLError) in try call.call.rows(for: row, context) }
          current = row
          try run.charge(1)
          continue
        }
        guard made.isEmpty else { break }
        let step = try input.next()
        guard case .rows(let rows) = step else { return step }
        waiting = rows[...]
        continue
      }
      var isOver = true
      for index in sets.indices {
        let width = row.count
        if sets[index].appendNext(to: &row) { isOver = false }
        if row.count == width + 1, calls[index].column == 0 { continue }
        let value = row.dropFirst(width + calls[index].column).first ?? .null
        row.replaceSubrange(width..., with: CollectionOfOne(value))
      }
      if isOver { current = nil } else { made.append(row) }
    }
    stepRows = min(4 * stepRows, stepRowsMax)
    try run.charge(made.count)
    return .rows(made)
  }
}
