import Expressions
import Plan
import Planner
import Values

/// Rows behind whose columns stages put the values of subqueries, window functions and set-returning functions.
struct WidenedRows {
  private(set) var rows: any RowCursor
  private(set) var types: [TypeKind]
  private let executor: Executor
  /// Where the values stand that expressions number apart.
  private var places: [Int: Int]

  init(_ rows: any RowCursor, _ types: [TypeKind], places: [Int: Int] = [:], _ executor: Executor) {
    self.rows = rows
    self.types = types
    self.places = places
    self.executor = executor
  }

  /// The expression over these rows.
  func settled(_ expression: Expression) -> Expression { expression.mapColumns { places[$0] ?? $0 } }

  mutating func keep(where condition: Expression) {
    rows = projected(types.enumerated().map { .column($0.offset, SQLType($0.element)) }, where: condition)
  }

  func projected(_ output: [Expression], where condition: Expression? = nil) -> any RowCursor {
    executor.projecting(rows, to: output.map(settled), where: condition.map(settled))
  }

  mutating func add(_ windows: [WindowCall]) {
    if windows.isEmpty { return }
    let calls = windows.map { $0.mapped(folded) }
    rows = WindowStage(rows, calls, width: types.count, executor.evaluation, executor.limits)
    for (number, call) in calls.enumerated() { place(WindowCall.valueBase + number, call.type) }
  }

  /// Adds those of a plan's subqueries whose inputs are there.
  mutating func add(subqueries numbers: Set<Int>, of plan: SelectPlan) {
    var applied: [AppliedSubquery] = []
    for number in numbers.sorted() where canAdd(SubqueryPlan.valueBase + number, from: plan.subqueries[number].inputs) {
      let subquery = plan.subqueries[number]
      applied.append(AppliedSubquery(subquery, at: types.count, executor.within(PlanStep.expression), settled))
      place(SubqueryPlan.valueBase + number, subquery.type)
    }
    if !applied.isEmpty { rows = RowSubqueryStage(rows, applied) }
  }

  /// Adds set-returning functions level by level, the innermost first. Those of one level advance together.
  /// - Parameter subqueries: each is added as soon as its inputs are there.
  mutating func addSets(of plan: SelectPlan, inKeys: Bool, with subqueries: Set<Int>) {
    while true {
      add(subqueries: subqueries, of: plan)
      let level = plan.sets.enumerated().filter {
        $1.isInKey == inKeys && canAdd(SetCall.valueBase + $0, from: [$1.call])
      }
      if level.isEmpty { return }
      rows = SetStage(rows, level.map { $1.mapped(settled) }, executor.evaluation)
      for (number, call) in level { place(SetCall.valueBase + number, call.type) }
    }
  }

  private func folded(_ expression: Expression) -> Expression { settled(expression.foldConstants(executor.evaluation)) }

  private func canAdd(_ value: Int, from inputs: [Expression]) -> Bool {
    places[value] == nil
      && inputs.flatMap(\.columnsUsed).allSatisfy {
        $0 < SubqueryPlan.valueBase || SubqueryPlan.results.contains($0) || places[$0] != nil
      }
  }

  private mutating func place(_ value: Int, _ type: SQLType) {
    places[value] = types.count
    types.append(type.kind)
  }
}
