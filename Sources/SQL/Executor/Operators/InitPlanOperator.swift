import Expressions
import Values

/// Runs some subqueries once, and then the query around them, with their values as parameters.
final class InitPlanOperator: Operator {
  struct Value: Sendable {
    let parameter: Int
    /// Yields one row of one column.
    let open: Opener
    /// Whether expressions read it for each row. Other values only choose keys.
    let isReadForEachRow: Bool
  }

  private var values: ArraySlice<Value>
  private let openBody: (EvaluationContext) throws(SQLError) -> any Operator
  private let run: Run
  private var context: EvaluationContext
  private var current: (any Operator)?

  init(
    _ values: [Value], _ run: Run, _ context: EvaluationContext,
    then open: @escaping (EvaluationContext) throws(SQLError) -> any Operator
  ) {
    self.values = values[...]
    self.run = run
    self.context = context
    openBody = open
  }

  func next() throws(SQLError) -> Step {
    while let value = values.first {
      let query = if let current { current } else { try value.open(run, context, .all) }
      current = query
      var parameters = context.parameters
      switch try query.next() {
      case .rows(let rows): parameters[value.parameter] = rows[0].first ?? .null
      case .end: parameters[value.parameter] = .null
      case let other: return other
      }
      if value.isReadForEachRow { run.weigh(bytes: parameters[value.parameter].heapSizeEstimate) }
      context = context.with(parameters: parameters)
      values.removeFirst()
      current = nil
    }
    let body = if let current { current } else { try openBody(context) }
    current = body
    return try body.next()
  }
}
