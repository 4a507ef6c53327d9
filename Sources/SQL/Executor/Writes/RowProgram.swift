import Expressions
import Plan
import Schema
import Values

/// Expressions of a write, evaluated for one row after the other. Each subquery and call runs at the first expression that reads it.
struct RowProgram {
  /// What a plan keeps of them.
  final class Compiled: Sendable {
    fileprivate let expressions: [Expression]
    fileprivate let subqueries: [PhysicalSubquery]
    fileprivate let width: Int
    /// For each expression; nil where an execution has to fold a part of it, or to run a subquery.
    fileprivate let values: [CompiledExpression?]
    /// Set where all executions have the same steps.
    fileprivate let steps: [Step]?
    /// As `Returning.readsVersions`.
    fileprivate let readsVersions: Bool

    convenience init(_ returning: PhysicalReturning, of table: TableDescriptor, behind width: Int) {
      let added = returning.readsVersions ? 2 * table.columns.count + 1 : 0
      self.init(
        returning.expressions, returning.subqueries, behind: width + added, readsVersions: returning.readsVersions)
    }

    init(_ expressions: [Expression], _ subqueries: [PhysicalSubquery], behind width: Int, readsVersions: Bool = false)
    {
      self.readsVersions = readsVersions
      self.expressions = expressions
      self.subqueries = subqueries
      self.width = width
      values = expressions.map { expression in
        guard subqueries.isEmpty else { return nil }
        if case .parameter = expression { return CompiledExpression(expression) }
        return expression.dependsOnExecution ? nil : CompiledExpression(expression.foldConstants(IndexEntries.context))
      }
      let known = values.compactMap { $0.map { Step(subqueries: [], value: $0) } }
      steps = known.count == values.count ? known : nil
    }
  }

  fileprivate struct Step: @unchecked Sendable {
    // `@unchecked`: the steps that executions share have no subqueries.
    let subqueries: [AppliedSubquery]
    let value: CompiledExpression
  }

  private var steps: [Step] = []
  private let width: Int
  private var subqueryCount = 0
  let readsVersions: Bool
  private let evaluation: EvaluationContext

  /// - Parameter width: of the rows. The values of the subqueries stand behind these columns.
  init(_ expressions: [Expression], _ subqueries: [PhysicalSubquery], behind width: Int, _ executor: Executor) {
    self.init(Compiled(expressions, subqueries, behind: width), executor)
  }

  init(_ compiled: Compiled, _ executor: Executor) {
    width = compiled.width
    readsVersions = compiled.readsVersions
    evaluation = executor.evaluation
    if let known = compiled.steps {
      steps = known
      return
    }
    let subqueries = compiled.subqueries
    var places: [Int: Int] = [:]
    let hasOrderedCalls = subqueries.containsCall(where: \.isOrdered)
    steps.reserveCapacity(compiled.values.count)
    for (expression, value) in zip(compiled.expressions, compiled.values) {
      if let value {
        steps.append(Step(subqueries: [], value: value))
        continue
      }
      // A stored default may read a setting that a call of the statement changes.
      let isLive = hasOrderedCalls && expression.storedNeedsCatalog
      let folded = isLive ? expression : expression.foldConstants(executor.evaluation)
      guard !subqueries.isEmpty else {
        steps.append(Step(subqueries: [], value: CompiledExpression(folded)))
        continue
      }
      let applied = Self.apply(subqueries, readBy: [folded], at: &places, behind: width, executor)
      steps.append(Step(subqueries: applied, value: CompiledExpression(Self.settled(folded, at: places))))
    }
    subqueryCount = places.count
  }

  /// The subqueries that have no place yet, each behind those whose values it reads.
  private static func apply(
    _ subqueries: [PhysicalSubquery], readBy expressions: [Expression], at places: inout [Int: Int], behind width: Int,
    _ executor: Executor
  ) -> [AppliedSubquery] {
    var applied: [AppliedSubquery] = []
    for number in Set(expressions.flatMap(\.subqueriesUsed)).sorted() where places[number] == nil {
      let subquery = subqueries[number]
      applied += apply(subqueries, readBy: subquery.inputs, at: &places, behind: width, executor)
      let place = width + places.count
      places[number] = place
      let known = places
      applied.append(AppliedSubquery(subquery, at: place, executor) { settled($0, at: known) })
    }
    return applied
  }

  /// - Parameter places: those of the subqueries' values in the row.
  private static func settled(_ expression: Expression, at places: [Int: Int]) -> Expression {
    expression.replacingSubqueries { number, type in places[number].map { .column($0, type) } }
  }

  func values(over row: Row) async throws(SQLError) -> Row {
    var (input, values) = (widened(row), Row())
    values.reserveCapacity(steps.count)
    for step in steps {
      for subquery in step.subqueries { input[subquery.place] = try await subquery.value(for: input) }
      values.append(try step.value.evaluate(input, evaluation))
    }
    return values
  }

  /// Puts the values at some places of another row.
  fileprivate func assign(over row: Row, to target: Row, at places: [Int]) async throws(SQLError) -> Row {
    var input = widened(row)
    var new = target
    for (step, place) in zip(steps, places) {
      for subquery in step.subqueries { input[subquery.place] = try await subquery.value(for: input) }
      new[place] = try step.value.evaluate(input, evaluation)
    }
    return new
  }

  /// Whether all of them are true. None runs behind one that is not.
  func holds(for row: Row) async throws(SQLError) -> Bool {
    var input = widened(row)
    for step in steps {
      for subquery in step.subqueries { input[subquery.place] = try await subquery.value(for: input) }
      guard try step.value.isTrue(input, evaluation) else { return false }
    }
    return true
  }

  private func widened(_ row: Row) -> Row {
    if subqueryCount == 0 { return row }
    // The computed columns of a view count towards the width, and no expression reads their places.
    let own = row.prefix(width)
    return Array(own) + Row(nulls: width + subqueryCount - own.count)
  }
}

/// `SET a = …, b = …`, without the generated columns. The values are computed in the order of the columns, as in PostgreSQL.
struct AssignmentProgram {
  /// What a plan keeps of it.
  final class Compiled: Sendable {
    fileprivate let columns: [Int]
    fileprivate let values: RowProgram.Compiled

    init(_ assignments: [Assignment], of table: TableDescriptor, _ subqueries: [PhysicalSubquery], behind width: Int) {
      let own = assignments.filter { !table.columns[$0.column].isGenerated }.sorted { $0.column < $1.column }
      columns = own.map(\.column)
      values = RowProgram.Compiled(own.map(\.value), subqueries, behind: width)
    }
  }

  private let columns: [Int]
  private let values: RowProgram

  init(_ compiled: Compiled, _ executor: Executor) {
    columns = compiled.columns
    values = RowProgram(compiled.values, executor)
  }

  /// - Parameter input: what the expressions read.
  @inline(__always)
  func apply(to old: Row, seeing input: Row) async throws(SQLError) -> Row {
    try await values.assign(over: input, to: old, at: columns)
  }
}

extension Expression {
  /// Whether it has a parameter, a call that is not immutable, or a call that reads no column.
  fileprivate var dependsOnExecution: Bool {
    isDeeper(than: Self.depthMax) || volatility != .immutable
      || contains { !$0.isConstant && !$0.readsColumns }
  }
}
