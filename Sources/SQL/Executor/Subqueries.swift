import Coding
import Expressions
import Keys
import Plan
import Runtime
import SessionState
import Values

/// A function of the session, or a query in an expression of a write, as its values are asked for row by row. What depends on the same values of the outer row is
/// computed once.
final class AppliedSubquery {
  /// The column that its value becomes.
  let place: Int
  private let plan: PhysicalSubquery
  private let executor: Executor
  private let parameters: [CompiledExpression]
  private let premises: [CompiledExpression]
  private let isVolatile: Bool
  /// Set for a call whose arguments are the parameters, or that has none.
  private var function: (calls: any RepeatedFunction, hasArguments: Bool)?
  /// By the bytes of the values: a month equals 30 days, and may give another result.
  private var known: [[UInt8]: SubqueryResult] = [:]
  private var knownSize = 0
  /// The latest calls that have needed no session. After some of them it does not pay to look for an earlier result.
  private var quickCallCount = 0
  private static let quickCallsMin = 16
  private let memory: MemoryShare

  /// - Parameter settle: brings what its parameters read to the places of the row.
  init(_ plan: PhysicalSubquery, at place: Int, _ executor: Executor, _ settle: (Expression) -> Expression) {
    let plan = plan.mappingInputs { settle($0.foldConstants(executor.evaluation)) }
    isVolatile = plan.isVolatile
    self.plan = plan
    self.place = place
    self.executor = plan.isOfPolicy ? executor.inPresent : executor
    memory = executor.limits.share()
    parameters = plan.outer.map { CompiledExpression($0.value) }
    premises = plan.guards.map { CompiledExpression($0) }
    guard case .call(.routine(let call, let arguments)) = plan.kind else { return }
    let numbers = arguments.map { if case .parameter(let number, _) = $0 { number } else { -1 } }
    if numbers.isEmpty || numbers == plan.outer.map(\.parameter), let calls = executor.calls?.repeated(call) {
      function = (calls, !numbers.isEmpty)
    }
  }

  func value(for row: Row) async throws(SQLError) -> Datum {
    // One batch of outer rows can mean thousands of scans.
    try Pace.checkCancellation()
    for premise in premises {
      guard try premise.isTrue(row, executor.evaluation) else { return plan.skippedValue }
    }
    var values: Row = []
    for parameter in parameters { values.append(try parameter.evaluate(row, executor.evaluation)) }
    if !isVolatile, quickCallCount < Self.quickCallsMin, let found = known[Self.key(of: values)] {
      return try found.value(for: row, executor.evaluation)
    }
    let result: SubqueryResult
    if let (calls, hasArguments) = function {
      let (value, isQuick) = try await calls.value(for: hasArguments ? values : [])
      quickCallCount = isQuick ? quickCallCount + 1 : 0
      // Such a call costs less than keeping its value.
      if isQuick { return value }
      result = .value(value)
    } else {
      result = try await executor.run(plan, with: values)
    }
    if !isVolatile {
      knownSize += result.sizeEstimate + values.sizeEstimate
      if !memory.holds(knownSize) {
        known = [:]
        knownSize = 0
        memory.hold(0)
      }
      known[Self.key(of: values)] = result
    }
    return try result.value(for: row, executor.evaluation)
  }

  /// Whether it is `nextval` of one sequence, and every row calls it.
  var drawsForEachRow: Bool {
    guard case .call(.nextValue) = plan.kind, let name = plan.outer.first?.value else { return false }
    let isUnguarded = plan.guards.allSatisfy { $0.isSame(as: .constant(.bool(true), .boolean)) }
    return isUnguarded && !name.readsColumns && !name.isVolatile
  }

  /// The values of so many rows, where it `drawsForEachRow`. Nil for one of these sequences.
  func nextValues(count: Int, besides others: [TableID]) async throws(SQLError) -> [Int64]? {
    try Pace.checkCancellation()
    return try await executor.calls?.nextValues(
      of: plan.outer[0].value, count: count, besides: others, executor.evaluation)
  }

  private static func key(of values: Row) -> [UInt8] {
    var writer = ByteWriter()
    for value in values { writer.write(value) }
    return writer.bytes
  }
}

/// What one run of a subquery gave.
package enum SubqueryResult {
  case value(Datum)
  /// For comparisons with its rows.
  case rows(ComparedRows)

  package var sizeEstimate: Int {
    switch self {
    case .value(let value): 64 + value.heapSizeEstimate
    case .rows(let rows): rows.sizeEstimate
    }
  }

  package func value(for row: Row, _ context: EvaluationContext) throws(SQLError) -> Datum {
    switch self {
    case .value(let value): value
    case .rows(let rows): try rows.holds(for: row, context)
    }
  }
}

/// The rows of `x operator ANY (SELECT …)`, ready for one `x` after the other.
package struct ComparedRows {
  private let isAll: Bool
  /// Of the equality `x = column`, which is most of them: the values, found by hash, and whether there is a NULL.
  private var members: (test: CompiledExpression, type: TypeKind, values: Set<GroupKey>, hasNull: Bool)?
  /// The comparison with each row.
  private var comparisons: [CompiledExpression] = []
  package let sizeEstimate: Int

  init(_ rows: [Row], _ comparison: Expression, isAll: Bool, _ context: EvaluationContext) throws(SQLError) {
    self.isAll = isAll
    sizeEstimate = 64 + rows.reduce(0) { $0 + 2 * $1.sizeEstimate }
    if !isAll, case .call(let function, let operands, _) = comparison, Comparison(function) == .equal,
      operands[0].type.kind == operands[1].type.kind,
      !operands[0].hasPlaceholder(), operands[1].readsOnlySubqueryRow
    {
      let type = operands[1].type.kind
      let column = CompiledExpression(operands[1].overSubqueryRow)
      var values: Set<GroupKey> = []
      var hasNull = false
      for row in rows {
        let value = try column.evaluate(row, context)
        if value.isNull { hasNull = true } else { values.insert(GroupKey([value.groupable(as: type)])) }
      }
      members = (CompiledExpression(operands[0]), type, values, hasNull)
      return
    }
    comparisons = rows.map { CompiledExpression(comparison.comparing(with: $0)) }
  }

  /// Kleene's OR over all rows, or AND.
  package func holds(for row: Row, _ context: EvaluationContext) throws(SQLError) -> Datum {
    if let members {
      if members.values.isEmpty, !members.hasNull { return .bool(false) }
      let value = try members.test.evaluate(row, context)
      if value.isNull { return .null }
      if members.values.contains(GroupKey([value.groupable(as: members.type)])) { return .bool(true) }
      return members.hasNull ? .null : .bool(false)
    }
    var result = Datum.bool(isAll)
    for comparison in comparisons {
      switch try comparison.evaluate(row, context) {
      case .bool(let value) where value != isAll: return .bool(value)
      case .null: result = .null
      default: break
      }
    }
    return result
  }
}

extension Expression {
  /// A comparison with a subquery's row, whose values are known.
  func comparing(with row: Row) -> Expression {
    replacing { node in
      if case .placeholder(.subqueryColumn(let place), let type) = node { .constant(row[place], type) } else { nil }
    }
  }
}

extension Executor {
  /// Runs a subquery for one row of the query around it.
  fileprivate func run(_ subquery: PhysicalSubquery, with values: [Datum]) async throws(SQLError) -> SubqueryResult {
    var copy = self
    if subquery.isCorrelated {
      var parameters = evaluation.parameters
      for (outer, value) in zip(subquery.outer, values) { parameters[outer.parameter] = value }
      copy = with(parameters: parameters)
      copy.commonRows = CommonRows(around: commonRows)
    }
    if case .call(let source) = subquery.kind {
      guard let calls else { throw SQLError(.internalError, "a function of the session without one") }
      return .value(try await calls.value(of: source, copy.evaluation))
    }
    let query = subquery.query.bound
    if case .scalar = subquery.kind, query.isRowOfValues, query.subqueries.isEmpty {
      return .value(try query.shape.projection[0].evaluate(row: [], copy.evaluation))
    }
    let cursor = try await copy.open(subquery.query)
    switch subquery.kind {
    case .exists: return .value(.bool(try await cursor.nextRows() != nil))
    case .scalar: return .value(try await cursor.onlyRow()?[0] ?? .null)
    case .array:
      let rows = try await copy.all(of: cursor, "A subquery")
      let array = Expression.call(.array, rows.map { .constant($0[0], query.columns[0].type) }, subquery.type)
      let element = subquery.type.kind.element ?? .text
      return .value(rows.isEmpty ? .array(ArrayValue([], of: element)) : try array.evaluate(row: [], evaluation))
    case .quantified(let comparison, let isAll):
      let rows = try await copy.all(of: cursor, "A subquery")
      return .rows(try ComparedRows(rows, comparison.foldConstants(evaluation), isAll: isAll, evaluation))
    case .call: throw SQLError(.internalError, "a function is no query")
    }
  }

  /// All rows of an operator, as far as memory goes.
  package func all(of cursor: any Operator, _ what: String) async throws(SQLError) -> [Row] {
    let memory = limits.share()
    var (all, size): ([Row], Int) = ([], 0)
    while let rows = try await cursor.nextRows() {
      for row in rows { size += row.sizeEstimate }
      guard memory.holds(size) else { throw .tooMuchMemory(what, memory) }
      all += rows
    }
    return all
  }
}

extension Operator {
  /// - Throws: 21000 where there are several.
  fileprivate func onlyRow() async throws(SQLError) -> Row? {
    guard let rows = try await nextRows() else { return nil }
    guard rows.count == 1, try await nextRows() == nil else { throw .moreThanOneRow }
    return rows[0]
  }
}

extension SQLError {
  static var moreThanOneRow: SQLError {
    SQLError(SQLState(code: "21000"), "more than one row returned by a subquery used as an expression")
  }
}
