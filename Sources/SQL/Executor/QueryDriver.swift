import Plan
import Runtime
import Values

/// Drives the operators of a query in a task of their own, so that no long computation holds up the session's loop, which also drives
/// consensus.
package final class QueryDriver: @unchecked Sendable {
  // `@unchecked`: each fetch has ended before the following one begins.
  private let query: PhysicalQuery
  private let executor: Executor
  private let thread: any Loop
  private let demand: Demand
  private var root: (any Operator)?
  private var isOver = false

  /// The first batch of a reader that may stop early. Later ones grow.
  private static let firstRowCount = 32

  /// - Parameter loop: set for a query that begins there, which spares it two thread switches for each read. It goes on on the thread
  ///   if it turns out to be long (`RowBudget`).
  package init(
    _ query: PhysicalQuery, _ executor: Executor, on thread: any Loop, beginningOn loop: (any Loop)? = nil,
    mayStopEarly: Bool = false
  ) {
    demand = Demand(expected: mayStopEarly ? Self.firstRowCount : nil)
    var own = executor
    own.budget = loop.map { RowBudget(on: $0, then: thread) }
    self.query = query
    self.executor = own
    self.thread = thread
  }

  package var isOnThread: Bool { executor.budget?.isSpent ?? true }

  package var rows: any Operator { AwaitedRows(rows: fetch) }

  private func fetch() async throws(SQLError) -> [Row]? {
    if isOver { return nil }
    let place: any TaskExecutor = if let budget = executor.budget { budget } else { thread }
    return try await place.compute { () throws(SQLError) in try await self.advance() }
  }

  /// A short query yields all its rows at once.
  private func advance() async throws(SQLError) -> [Row]? {
    if root == nil { root = try await executor.open(query.tree, demand) }
    var all: [Row] = []
    while let rows = try await root?.nextRows() {
      if all.isEmpty { all = rows } else { all += rows }
      if isOnThread || all.count >= demand.expected ?? .max { return all }
    }
    root = nil
    isOver = true
    return all.isEmpty ? nil : all
  }
}
