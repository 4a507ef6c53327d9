import Expressions
import Keys
import Plan
import Schema
import Values

/// Turns a subquery that reads no table into an expression, which tablets can evaluate (`ValueQuery`).
///
/// It takes one call of functions in FROM, or a subquery or a table of WITH there, with conditions, groups, an order and a constant limit.
struct ValueQueryPlanner {
  /// What the collation of a user has for its id in a coded query, which holds the whole definition.
  fileprivate static let namelessCollationOID: UInt32 = 1 << 28

  /// What is left for a query and all of its subqueries, in coded bytes. Each reference to a table of WITH is planned again, so
  /// a short text can stand for a query of any size.
  private final class Budget {
    static let bytesPerPlan = 4_096
    var bytes = 16 << 20
  }

  private let budget: Budget
  private let outer: [OuterValue]
  private let parameters: [Int]
  private var stages: [ValueQuery.Stage] = []
  private var isStable = false
  private var isPossible = true

  /// - Returns: nil for any other query, and where its value depends on more than its inputs and on settings.
  static func expression(of subquery: BoundSubquery) -> Expression? { expression(of: subquery, within: Budget()) }

  private static func expression(of subquery: BoundSubquery, within budget: Budget) -> Expression? {
    let result: ValueQuery.Result
    switch subquery.kind {
    case .scalar: result = .scalar
    case .exists: result = .exists
    case .array where subquery.query.columns.first?.type.kind.element == nil: result = .array
    case .array, .quantified, .call: return nil
    }
    var planner = ValueQueryPlanner(outer: subquery.outer, budget)
    planner.add(subquery.query)
    guard planner.isPossible else { return nil }
    let query = ValueQuery.expression(
      planner.stages, yielding: result, subquery.type, inputs: subquery.outer.map(\.value), isStable: planner.isStable)
    if case .constant(.bytes(let coded), _)? = query.operands.first { budget.bytes -= coded.count }
    return budget.bytes < 0 ? nil : query
  }

  private init(outer: [OuterValue], _ budget: Budget) {
    self.budget = budget
    self.outer = outer
    parameters = outer.map(\.parameter)
  }

  /// A subquery does not list the inputs that a table of WITH around it reads, so it gets all of this query's.
  private func passingInputs(to subquery: BoundSubquery) -> BoundSubquery {
    guard subquery.query.containsQuery(where: { if case .common = $0.source { true } else { false } }) else {
      return subquery
    }
    var passed = subquery
    for input in outer where !subquery.outer.contains(where: { $0.parameter == input.parameter }) {
      passed.outer.append(OuterValue(parameter: input.parameter, value: .parameter(input.parameter, input.value.type)))
    }
    return passed
  }

  private mutating func add(_ plan: SelectPlan) {
    budget.bytes -= Budget.bytesPerPlan
    guard budget.bytes >= 0, plan.windows.isEmpty, plan.distinctOn.isEmpty, plan.groupingSets == nil,
      plan.offset == nil, !plan.hasTies,
      !plan.isSingleRow, !plan.sets.contains(where: \.isInKey)
    else { return isPossible = false }
    var values: [Expression?] = []
    for subquery in plan.subqueries {
      let inner = passingInputs(to: subquery).mappingInputs { $0.putting(values) }
      values.append(Self.expression(of: inner, within: budget))
      if budget.bytes < 0 { return isPossible = false }
    }
    var types = plan.source.types
    addSource(plan.source, values)
    guard isPossible else { return }
    var filter = plan.filter.map { settled($0, values) }
    if case .grouped(let keys, _, let having, _) = plan.shape,
      case .grouped(let own, let aggregates, _, _) = plan.shape.mappingInputs({ settled($0, values) })
    {
      stages.append(.init(RowPipeline(filter: filter, output: .groups(by: own, aggregates: aggregates))))
      (types, filter) = (keys.map(\.type) + aggregates.map(\.type), having.map { settled($0, values) })
    }
    add(filter: filter, Self.columns(types))
    let sets = plan.sets.map { ValueQuery.Expansion(settled($0.call, values), columns: $0.column..<$0.column + 1) }
    let output = plan.shape.projection.map { value in
      let overSets = value.replacing { node in
        if case .placeholder(.setCall(let place), let type) = node { .column(types.count + place, type) } else { nil }
      }
      return settled(overSets, values)
    }
    stages.append(.init(RowPipeline(filter: nil, output: .rows(projection: output, limit: nil)), after: sets))
    addOrder(of: plan, Self.columns(output.map(\.type)))
  }

  private mutating func addSource(_ source: RowSource, _ values: [Expression?]) {
    switch source {
    case .nothing: break
    case .subquery(let inner): add(inner)
    case .common(let table):
      // Such a query is immutable, so each place that reads it may compute it again.
      if case .query(let inner) = table.rows { add(inner) } else { isPossible = false }
    case .functions(let functions, let hasOrdinality):
      let calls = functions.map { ValueQuery.Expansion(settled($0.call, values), columns: 0..<$0.types.count) }
      let all = RowPipeline(filter: nil, output: .rows(projection: Self.columns(source.types), limit: nil))
      stages.append(.init(all, after: calls, hasOrdinality: hasOrdinality))
    default: isPossible = false
    }
  }

  private mutating func addOrder(of plan: SelectPlan, _ columns: [Expression]) {
    if plan.isDistinct { stages.append(.init(RowPipeline(filter: nil, output: .groups(by: columns, aggregates: [])))) }
    if !plan.sort.isEmpty {
      stages.append(.init(RowPipeline(filter: nil, output: .top(projection: columns, keys: plan.sort, limit: .max))))
    }
    var limit: Int?
    if let given = plan.limit {
      let folded = given.foldConstants(EvaluationContext(statementTime: 0, transactionTime: 0), includingStable: false)
      guard case .constant(.int8(let count), _) = folded, count >= 0 else { return isPossible = false }
      limit = Int(count)
    }
    add(filter: nil, Array(columns.prefix(plan.visibleCount)), limit: limit)
  }

  private mutating func add(filter: Expression?, _ projection: [Expression], limit: Int? = nil) {
    stages.append(.init(RowPipeline(filter: filter, output: .rows(projection: projection, limit: limit))))
  }

  private static func columns(_ types: [SQLType]) -> [Expression] { types.enumerated().map { .column($0, $1) } }

  /// The expression with its subqueries written out, and with parameters by their places among the inputs.
  private mutating func settled(_ given: Expression, _ values: [Expression?]) -> Expression {
    let value = given.putting(values)
    let overColumns = value.replacing { node in
      guard case .parameter(let number, let type) = node, parameters.contains(number) else { return nil }
      return .column(0, type)
    }
    // A restore gives objects other ids, and does not look into the coded query.
    let namesObject = value.contains { node in
      node.type.kind.ownObject != nil || node.type.composite != nil
        || node.type.kind.order.map {
          $0.oid != Self.namelessCollationOID && PredefinedCollation.with(oid: $0.oid) == nil
        }
          == true
    }
    if overColumns.volatility == .stable { isStable = true }
    if namesObject || overColumns.containsParameter || overColumns.hasPlaceholder()
      || overColumns.promisedImmutable.fixing(.standard)?.volatility != .immutable
    {
      isPossible = false
    }
    return value.replacing { node in
      guard case .parameter(let number, let type) = node else { return nil }
      return parameters.firstIndex(of: number).map { .parameter($0, type) }
    }
  }
}

extension SelectPlan.Shape {
  /// The same with other keys and other arguments of its aggregates.
  fileprivate func mappingInputs(_ map: (Expression) -> Expression) -> SelectPlan.Shape {
    guard case .grouped(let keys, let aggregates, _, _) = self else { return self }
    return SelectPlan.Shape.grouped(by: keys, aggregates: aggregates, having: nil, projection: []).mapped(map)
  }
}

extension ExpressionBinder {
  /// Whether the body of a function should become an expression even if it is more than one: where no subquery can stand, and in a
  /// query that an index with this call may serve.
  func needsExpression(for call: OwnCall) -> Bool {
    guard call.function.volatility == .immutable, !call.function.returnsSet, !storesRoutines, !context.skipsBodies
    else { return false }
    return subqueries == nil
      || context.catalog.tables.objects(.mentions(call.id)).contains {
        $0.indexes.contains { $0.recordedFunctions.contains(call.id) }
      }
  }

  /// The body of a function that reads no table; nil for any other.
  func valueQuery(for given: OwnCall) throws(SQLError) -> Expression? {
    var call = given
    if var own = call.function.inputCollation?.definition, own.locale != nil,
      PredefinedCollation.with(oid: own.oid) == nil
    {
      own.oid = ValueQueryPlanner.namelessCollationOID
      call.function.take(try Collation.of(own))
    }
    var binder = self
    binder.subqueries = []
    _ = try binder.subquery(for: call)
    guard let query = binder.subqueries?.last, !binder.dependsOnTime,
      !call.arguments.contains(where: \.isVolatile)
    else { return nil }
    return ValueQueryPlanner.expression(of: query)
  }
}
