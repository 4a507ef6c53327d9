import Expressions
import Values

/// Runs some subqueries once, and then the query around them, with their values as parameters.
///
/// PostgreSQL runs such a subquery when a row first asks for its value. So its error waits for an expression that reads the parameter.
final class InitPlanOperator: Operator {
  struct Value: Sendable {
    let parameter: Int
    /// Yields one row of one column.
    let open: Opener
    /// Whether expressions read it for each row. Other values only choose keys.
    let isReadForEachRow: Bool
    /// Whether it has no effects, which its error would have to undo.
    let onlyReads: Bool
  }

  private var values: ArraySlice<Value>
  private let openBody: (EvaluationContext) throws(SQLError) -> any Operator
  private let run: Run
  private var context: EvaluationContext
  private var current: (any Operator)?
  /// What the current subquery has met while it waited.
  private var failure: SQLError?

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
      do throws(SQLError) {
        if let error = failure.take() { throw error }
        if let step = try compute(value) { return step }
      } catch {
        guard value.onlyReads, run.executor != nil, error.isOfValues else { throw error }
        context = context.raising(error, for: value.parameter)
      }
      values.removeFirst()
      current = nil
    }
    let body = if let current { current } else { try openBody(context) }
    current = body
    return try body.next()
  }

  /// - Returns: what it has to wait for first.
  private func compute(_ value: Value) throws(SQLError) -> Step? {
    let query = if let current { current } else { try value.open(run, context, .all) }
    current = query
    var parameters = context.parameters
    switch try query.next() {
    case .rows(let rows): parameters[value.parameter] = rows[0].first ?? .null
    case .end: parameters[value.parameter] = .null
    case .wait(let work): return watching(work)
    case let other: return other
    }
    if value.isReadForEachRow { run.weigh(bytes: parameters[value.parameter].heapSizeEstimate) }
    context = context.with(parameters: parameters)
    return nil
  }

  private func watching(_ work: @escaping () async throws(SQLError) -> Void) -> Step {
    .wait {
      do throws(SQLError) { try await work() } catch { self.failure = error }
    }
  }
}
