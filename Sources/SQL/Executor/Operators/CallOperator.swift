import Values

/// Adds the value of a function of the session to each row.
final class CallOperator: Operator {
  private let input: any Operator
  private let call: AppliedSubquery
  /// Whether a row leaves before the next one makes its call. So `WHERE pg_try_advisory_lock(id) LIMIT 1` takes no lock behind its row.
  private let isRowByRow: Bool
  private var waiting: ArraySlice<Row> = []
  private var ready: [Row] = []

  init(_ input: any Operator, _ call: AppliedSubquery, isRowByRow: Bool) {
    self.input = input
    self.call = call
    self.isRowByRow = isRowByRow
  }

  func next() throws(SQLError) -> Step {
    if !ready.isEmpty { return .rows(exchange(&ready, with: [])) }
    if waiting.isEmpty {
      let step = try input.next()
      guard case .rows(let rows) = step else { return step }
      waiting = rows[...]
    }
    return .wait(compute)
  }

  private func compute() async throws(SQLError) {
    while var row = waiting.popFirst() {
      row.append(try await call.value(for: row))
      ready.append(row)
      if isRowByRow { return }
    }
  }
}
