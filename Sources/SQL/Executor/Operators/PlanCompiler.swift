import Expressions
import Plan
import Planner
import Schema
import Values

/// Compiles the expressions of a plan once, and yields what starts its operators for each execution.
struct PlanCompiler {
  /// At the gateway, the values of the only execution. Nil for a leader's plan.
  var folding: EvaluationContext?
  var isCounted: Bool
  /// The parameters that are read for each row. The others only choose keys.
  var rowParameters: Set<Int> = []
  /// Of a leader's plan, in the order in which they begin to run.
  private(set) var scans: [LeaderScan.Compiled] = []

  init(folding: EvaluationContext?, isCounted: Bool) { (self.folding, self.isCounted) = (folding, isCounted) }

  mutating func compile(_ node: PlanNode) throws(SQLError) -> Opener {
    let open = try opener(of: node)
    guard isCounted, let step = node.step else { return open }
    return { run, context, demand throws(SQLError) in
      let input = try open(run, context, demand)
      return run.counters.map { CountingOperator(input, $0, (run.executor?.part ?? "") + step, context.clock) } ?? input
    }
  }

  private func folded(_ expression: Expression) -> Expression {
    folding.map { expression.foldConstants($0) } ?? expression
  }

  private mutating func opener(of node: PlanNode) throws(SQLError) -> Opener {
    switch node.operation {
    case .scan(let scan) where folding == nil:
      let compiled = try LeaderScan.Compiled(scan, step: node.step)
      scans.append(compiled)
      return { run, context, demand throws(SQLError) in try LeaderScan(compiled, run, context, demand) }
    case .scan(let scan):
      return Self.awaiting { executor, bound throws(SQLError) in try await executor.open(scan, bound: bound) }
    case .source(let source, let filter):
      let filter = filter.map(folded)
      return Self.awaiting { executor, _ throws(SQLError) in try await executor.open(source, where: filter) }
    case .block(let plan): return Self.awaiting { executor, _ throws(SQLError) in try await executor.openBlock(plan) }
    case .result: return { _, _, _ in ListedRows([[]]) }
    case .project(let input, let filter, let output):
      let (open, projection) = (try compile(input), Projection(output.map(folded), where: filter.map(folded)))
      return { run, context, demand throws(SQLError) in
        let input = try open(run, context, projection.hasFilter ? demand.unbounded : demand)
        return ProjectOperator(input, projection, run, context, bound: demand.bound)
      }
    case .group(let input, let keys, let aggregates, let merges):
      let calls = folding.map { context in aggregates.map { $0.folded(context) } } ?? aggregates
      let (open, grouping) = (
        try compile(input), try GroupOperator.Grouping(by: keys.map(folded), calls, merges: merges)
      )
      return { run, context, _ throws(SQLError) in GroupOperator(try open(run, context, .all), grouping, run, context) }
    case .sort(let input, let keys):
      let (open, sorter) = (try compile(input), RowSorter(keys: keys, types: input.types))
      var isTop = false
      if folding != nil, case .scan(let scan) = input.operation, case .top = scan.output { isTop = true }
      return { [isTop] run, context, demand throws(SQLError) in
        SortOperator(try open(run, context, isTop ? demand : .all), sorter, run, bound: demand.bound)
      }
    case .unique(let input, let columns):
      let keys = columns.map { SortKey(column: $0, descending: false, nullsFirst: false) }
      let (open, sorter) = (try compile(input), RowSorter(keys: keys, types: input.types))
      return { run, context, demand throws(SQLError) in UniqueOperator(try open(run, context, demand.unbounded), sorter)
      }
    case .limit(let input, let clause):
      let (open, ties) = (try compile(input), clause.ties.map { RowSorter(keys: $0, types: input.types) })
      return { run, context, _ throws(SQLError) in
        let slice = try Slice(clause, context)
        let input = try open(run, context, Demand(bound: slice.needed, expected: slice.needed ?? slice.limit))
        return LimitOperator(input, slice, ties: ties, visibleCount: clause.visibleCount)
      }
    case .append(let branches):
      var openers: [Opener] = []
      for branch in branches { openers.append(try compile(branch)) }
      return { [openers] run, context, demand in AppendOperator(openers, run, context, demand) }
    case .nestedLoop(let outer, let inner, let parameters, let kind):
      let open = try compile(outer)
      let loop = NestedLoopOperator.Loop(try compile(inner), width: inner.types.count, parameters, kind)
      return { run, context, demand throws(SQLError) in
        NestedLoopOperator(try open(run, context, demand.unbounded), loop, run, context, demand)
      }
    case .initPlan(let query, let kind, let parameter, let body):
      let (openQuery, openBody, value) = (try compile(query), try compile(body), CompiledValue(kind))
      let isReadForEachRow = rowParameters.contains(parameter)
      return { run, context, demand throws(SQLError) in
        let rows = try openQuery(run, context, value.rowsWanted.map(Demand.first) ?? .all).firstWithoutWaiting(
          value.rowsWanted)
        var parameters = context.parameters
        parameters[parameter] = try value.value(of: rows, beside: [], context)
        if isReadForEachRow { run.weigh(bytes: parameters[parameter].heapSizeEstimate) }
        return try openBody(run, context.with(parameters: parameters), demand)
      }
    }
  }

  /// For rows that the gateway has to wait for.
  private static func awaiting(
    _ open: @escaping @Sendable (Executor, _ bound: Int?) async throws(SQLError) -> any RowCursor
  ) -> Opener {
    { run, _, demand throws(SQLError) in
      guard let executor = run.executor else {
        throw SQLError(.internalError, "an operator of the gateway at a leader")
      }
      return AwaitedRows { () throws(SQLError) in try await open(executor, demand.bound) }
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
