import Expressions
import Plan
import Planner
import Values

/// A subquery over functions alone: `EXISTS (SELECT FROM jsonb_array_elements(t.doc) e WHERE …)`. No way to rows depends on its
/// parameters, so it is compiled once for all outer rows.
struct FunctionSubquery {
  private let opener: Opener
  private let run: Run

  /// Nil for any other.
  init?(_ subquery: SubqueryPlan, _ executor: Executor) {
    guard subquery.isCorrelated, !subquery.isCall, case .functions = subquery.query.source,
      case let query = subquery.neededQuery, query.subqueries.isEmpty, !query.needsBlock, !query.isSingleRow
    else { return nil }
    var compiler = PlanCompiler(folding: nil, isCounted: executor.counters != nil)
    guard let opener = try? compiler.compile(PlanNode(of: query)) else { return nil }
    (self.opener, run) = (opener, Run(executor))
    run.rowsBetweenYields = 1_000
  }

  func open(_ context: EvaluationContext) throws(SQLError) -> any RowCursor { Driver(try opener(run, context, .all)) }
}

extension SubqueryPlan {
  /// As much of its query as its value needs.
  var neededQuery: SelectPlan {
    guard case .exists = kind else { return query }
    var first = query.computing(only: [])
    first.limit = first.limit ?? .constant(.int8(1), .int8)
    return first
  }
}

/// The rows of functions in FROM.
final class FunctionScan: Operator {
  private let open: () throws(SQLError) -> FunctionCursor
  private var cursor: FunctionCursor?

  /// The functions are called when their first row is wanted.
  init(_ functions: CompiledFunctions, _ context: EvaluationContext) {
    open = { () throws(SQLError) in try functions.cursor(for: [], context) }
  }

  func next() throws(SQLError) -> Step {
    if cursor == nil { cursor = try open() }
    return cursor?.next().map(Step.rows) ?? .end
  }

  func progress() throws(SQLError) -> Progress { throw SQLError(.internalError, "a function's rows at a leader") }
}
