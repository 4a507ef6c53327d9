import Keys
import Values

/// Adds the value of a function of the session to each row.
final class CallOperator: Operator {
  private let input: any Operator
  private let call: AppliedSubquery
  /// Whether a row leaves before the next one makes its call. So `WHERE pg_try_advisory_lock(id) LIMIT 1` takes no lock behind its row.
  private let isRowByRow: Bool
  /// Set where a call of `nextval` may take the values of many rows together, unless its sequence is among these.
  private var interleaved: [TableID]?
  private var waiting: ArraySlice<Row> = []
  private var ready: [Row] = []

  /// Fewer rows take their values one by one, so that a statement which fails has used those of PostgreSQL.
  private static let batchCounts = 64...10_000

  init(_ input: any Operator, _ call: AppliedSubquery, isRowByRow: Bool, batchesBesides interleaved: [TableID]?) {
    self.interleaved = call.drawsForEachRow ? interleaved : nil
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
    if let others = interleaved, waiting.count >= Self.batchCounts.lowerBound {
      let count = min(waiting.count, Self.batchCounts.upperBound)
      if let values = try await call.nextValues(count: count, besides: others) {
        ready = zip(waiting, values).map { $0 + [.int8($1)] }
        waiting = waiting.dropFirst(count)
        return
      }
      interleaved = nil
    }
    while var row = waiting.popFirst() {
      row.append(try await call.value(for: row))
      ready.append(row)
      if isRowByRow { return }
    }
  }
}
