import Expressions
import Plan
import Planner
import Schema
import Values

/// Compiles the expressions of a plan once, and yields what starts its operators for each execution.
struct PlanCompiler {
  /// At the gateway, the values of the only execution. Nil at the node that has the rows.
  var folding: EvaluationContext?
  var isCounted: Bool
  /// The parameters that are read for each row. The others only choose keys.
  var rowParameters: Set<Int> = []
  /// At the node, in the order in which they begin to run.
  private(set) var scans: [LeaderScan.Compiled] = []

  init(folding: EvaluationContext?, isCounted: Bool) { (self.folding, self.isCounted) = (folding, isCounted) }

  /// - Parameter progress: at the gateway, what a node has done of it.
  mutating func compile(_ node: PlanNode, from progress: Progress = .none) throws(SQLError) -> Opener {
    if progress.isOver { return { _, _, _ in ListedRows(progress.rows) } }
    guard progress.rows.isEmpty else {
      var rest = progress
      rest.rows = []
      let (open, counted) = (try compile(node, from: rest), Self.isTop(node) ? 0 : progress.rows.count)
      return { run, context, demand throws(SQLError) in
        ContinuedRows(progress.rows, then: try open(run, context, demand.after(counted)))
      }
    }
    if folding != nil, let open = try openerAtGateway(of: node, from: progress) { return open }
    return counted(try opener(of: node, from: progress), as: node.step)
  }

  /// Whether it takes a demand to mean the first rows of the sort above it.
  private static func isTop(_ node: PlanNode) -> Bool {
    if case .scan(let scan) = node.operation, case .top = scan.output { true } else { false }
  }

  private func counted(_ open: @escaping Opener, as step: String?) -> Opener {
    guard isCounted, let step else { return open }
    return { run, context, demand throws(SQLError) in
      let input = try open(run, context, demand)
      return run.counters.map { CountingOperator(input, $0, (run.executor?.part ?? "") + step, context.clock) } ?? input
    }
  }

  private func folded(_ expression: Expression) -> Expression {
    folding.map { expression.foldConstants($0) } ?? expression
  }

  /// Nil for a node whose operator is the same everywhere.
  private func openerAtGateway(of node: PlanNode, from progress: Progress) throws(SQLError) -> Opener? {
    let rows: Opener
    switch node.operation {
    case .scan(let scan):
      let step = node.step ?? PlanStep.scan
      rows = Self.awaiting { around, demand throws(SQLError) in
        var executor = around
        executor.scanStep = step
        return try await executor.open(scan, demand, within: progress.keys)
      }
      guard case .groups(let keys, let aggregates) = scan.output else { break }
      let open = counted(rows, as: node.step)
      let partial: Opener = { run, context, demand throws(SQLError) in
        ContinuedRows(progress.state, then: try open(run, context, demand))
      }
      let merge = try grouping(partial, by: keys, aggregates, merges: true)
      return counted(merge, as: PlanStep.merge(of: step))
    case .source(let source, let filter):
      let filter = filter.map(folded)
      rows = Self.awaiting { executor, _ throws(SQLError) in try await executor.open(source, where: filter) }
    case .block(let plan): rows = Self.awaiting { executor, _ throws(SQLError) in try await executor.openBlock(plan) }
    case .initPlan(let first, let body):
      rows = Self.awaiting { executor, demand throws(SQLError) in
        try await executor.open(first, then: body, demand, from: progress)
      }
    case .relation, .join, .subplan:
      // Their stages count themselves.
      return Self.awaiting { executor, demand throws(SQLError) in
        let types = node.types.map(\.kind)
        let stages = StageBuilder(executor: executor)
        return WholeRows(
          try await stages.open(node, at: Array(types.indices), types: types, demand, from: progress), types)
      }
    case .result, .project, .group, .sort, .unique, .limit, .append: return nil
    }
    return counted(rows, as: node.step)
  }

  private func grouping(_ open: @escaping Opener, by keys: [Expression], _ aggregates: [AggregateCall], merges: Bool)
    throws(SQLError) -> Opener
  {
    let calls = folding.map { context in aggregates.map { $0.folded(context) } } ?? aggregates
    let grouping = try GroupOperator.Grouping(by: keys.map(folded), calls, merges: merges)
    return { run, context, _ throws(SQLError) in GroupOperator(try open(run, context, .all), grouping, run, context) }
  }

  private mutating func opener(of node: PlanNode, from progress: Progress) throws(SQLError) -> Opener {
    let below = progress[input: 0]
    switch node.operation {
    case .scan(let scan):
      let compiled = try LeaderScan.Compiled(scan.atNode, step: node.step)
      scans.append(compiled)
      return { run, context, demand throws(SQLError) in try LeaderScan(compiled, run, context, demand) }
    case .source(.functions(let sources, let hasOrdinality), _):
      let functions = CompiledFunctions(sources, hasOrdinality: hasOrdinality, folding: nil)
      return { _, context, _ in FunctionScan(functions, context) }
    case .source, .relation, .block: throw Self.misplaced
    case .result: return { _, _, _ in ListedRows([[]]) }
    case .project(let input, let filter, let output):
      let (open, projection) = (
        try compile(input, from: below), Projection(output.map(folded), where: filter.map(folded))
      )
      return { run, context, demand throws(SQLError) in
        let input = try open(run, context, projection.hasFilter ? demand.unbounded : demand)
        return ProjectOperator(input, projection, run, context, bound: demand.bound)
      }
    case .group(let input, let keys, let aggregates):
      return try grouping(try compile(input, from: below), by: keys, aggregates, merges: false)
    case .sort(let input, let keys):
      let (open, sorter) = (try compile(input, from: below), RowSorter(keys: keys, types: input.types))
      let isTop = folding != nil && Self.isTop(input)
      return { run, context, demand throws(SQLError) in
        SortOperator(try open(run, context, isTop ? demand : .all), sorter, run, bound: demand.bound)
      }
    case .unique(let input, let columns):
      let keys = columns.map { SortKey(column: $0, descending: false, nullsFirst: false) }
      let (open, sorter) = (try compile(input, from: below), RowSorter(keys: keys, types: input.types))
      return { run, context, demand throws(SQLError) in
        UniqueOperator(try open(run, context, demand.unbounded), sorter, from: progress)
      }
    case .limit(let input, let clause):
      let (open, ties) = (try compile(input, from: below), clause.ties.map { RowSorter(keys: $0, types: input.types) })
      return { run, context, _ throws(SQLError) in
        let slice = try Slice(clause, context).rest(after: progress)
        let input = try open(run, context, Demand(bound: slice.needed, expected: slice.needed ?? slice.limit))
        return LimitOperator(input, slice, ties: ties, visibleCount: clause.visibleCount, from: progress)
      }
    case .append(let branches):
      var openers: [Opener] = []
      for branch in branches { openers.append(try compile(branch, from: progress[input: openers.count])) }
      return { [openers] run, context, demand in AppendOperator(openers, run, context, demand) }
    case .join(let left, let join):
      guard let inner = join.eachRow else { throw Self.misplaced }
      let padding = join.kind == .left ? Row(repeating: .null, count: inner.plan.types.count) : nil
      return try loop(over: left, inner, .join(padding: padding))
    case .subplan(let input, let subplan):
      let condition = subplan.condition.map { CompiledExpression($0) }
      return try loop(over: input, subplan.eachRow, .subplan(CompiledValue(subplan.value), guard: condition))
    case .initPlan(let first, let body):
      let (openQuery, openBody) = (try compile(first.query), try compile(body))
      let (value, parameter) = (CompiledValue(first.value), first.parameter)
      let isReadForEachRow = rowParameters.contains(parameter)
      return { run, context, demand throws(SQLError) in
        let query = try openQuery(run, context, value.rowsWanted.map(Demand.first) ?? .all)
        return InitPlanOperator(query, value, context) { found throws(SQLError) in
          var parameters = context.parameters
          parameters[parameter] = found
          if isReadForEachRow { run.weigh(bytes: found.heapSizeEstimate) }
          return try openBody(run, context.with(parameters: parameters), demand)
        }
      }
    }
  }

  private mutating func loop(over outer: PlanNode, _ inner: InnerPlan, _ kind: NestedLoopOperator.Loop.Kind)
    throws(SQLError) -> Opener
  {
    let open = try compile(outer)
    let loop = NestedLoopOperator.Loop(try compile(inner.plan), inner.parameters, kind)
    return { run, context, demand throws(SQLError) in
      NestedLoopOperator(try open(run, context, demand.unbounded), loop, run, context, demand)
    }
  }

  private static var misplaced: SQLError { SQLError(.internalError, "an operator of the gateway at a node") }

  /// For rows that the gateway has to wait for.
  private static func awaiting(
    _ open: @escaping @Sendable (Executor, Demand) async throws(SQLError) -> any RowCursor
  ) -> Opener {
    { run, _, demand throws(SQLError) in
      guard let executor = run.executor else { throw misplaced }
      return AwaitedRows { () throws(SQLError) in try await open(executor, demand) }
    }
  }
}

extension AggregateCall {
  func folded(_ context: EvaluationContext) -> AggregateCall { mapped { $0.foldConstants(context) } }
}

/// Single operators over the rows of a cursor, for the stages of a block.
extension Executor {
  func projecting(_ rows: any RowCursor, to output: [Expression], where filter: Expression? = nil) -> any RowCursor {
    Driver(ProjectOperator(AwaitedRows(rows), Projection(output, where: filter), Run(self), evaluation))
  }

  func grouping(_ rows: any RowCursor, by keys: [Expression], _ aggregates: [AggregateCall]) throws(SQLError)
    -> any RowCursor
  {
    Driver(GroupOperator(AwaitedRows(rows), try GroupOperator.Grouping(by: keys, aggregates), Run(self), evaluation))
  }

  /// Each different row once.
  func distinct(_ rows: any RowCursor, _ types: [SQLType]) throws(SQLError) -> any RowCursor {
    try grouping(rows, by: types.enumerated().map { .column($0.offset, $0.element) }, [])
  }

  func sorting(_ rows: any RowCursor, by sorter: RowSorter) -> any RowCursor {
    Driver(SortOperator(AwaitedRows(rows), sorter, Run(self)))
  }

  func slicing(_ rows: any RowCursor, offset: Int, limit: Int?, visibleCount: Int) -> any RowCursor {
    Driver(LimitOperator(AwaitedRows(rows), Slice(limit: limit, offset: offset), visibleCount: visibleCount))
  }
}
