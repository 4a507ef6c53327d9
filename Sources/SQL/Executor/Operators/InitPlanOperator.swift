import Expressions
import Values

/// Runs a subquery once at a node, and then the query around it, with the subquery's value as a parameter.
final class InitPlanOperator: Operator {
  private let query: any Operator
  private let kind: CompiledValue
  private let context: EvaluationContext
  private let open: (Datum) throws(SQLError) -> any Operator
  private var rows: [Row] = []
  private var value: Datum?
  private var body: (any Operator)?

  init(
    _ query: any Operator, _ kind: CompiledValue, _ context: EvaluationContext,
    then open: @escaping (Datum) throws(SQLError) -> any Operator
  ) {
    (self.query, self.kind, self.context, self.open) = (query, kind, context, open)
  }

  func next() throws(SQLError) -> Step {
    if let body { return try body.next() }
    while rows.count < kind.rowsWanted ?? .max, let more = try query.nextWithoutWaiting() { rows += more }
    let found = try kind.value(of: rows, beside: [], context)
    value = found
    body = try open(found)
    return try next()
  }

  func progress() throws(SQLError) -> Progress {
    guard let value else { return Progress(inputs: [try query.progress().behind(rows)]) }
    return Progress(state: [[value]], inputs: [.over, try body?.progress() ?? .none])
  }
}
