import Plan
import Runtime
import Values

/// A query whose stages run on a thread for queries, so that no computation of a client holds up the session's loop, which
/// also drives consensus.
package final class QueryThreadCursor: RowCursor {
  private let run: QueryRun

  package init(_ query: SelectPlan, _ executor: Executor, on loop: any Loop) {
    run = QueryRun(query, executor, on: loop)
  }

  package func next() async throws(SQLError) -> [Row]? { try await run.next() }
}

/// The stages of one query. They belong to this actor, and so to its loop.
private actor QueryRun {
  private nonisolated let loop: any Loop
  nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }
  private let query: SelectPlan
  private let executor: Executor
  private var cursor: (any RowCursor)?

  init(_ query: SelectPlan, _ executor: Executor, on loop: any Loop) {
    self.query = query
    self.executor = executor
    self.loop = loop
  }

  func next() async throws(SQLError) -> [Row]? {
    if let cursor { return try await cursor.next() }
    let cursor = try await executor.open(query)
    self.cursor = cursor
    return try await cursor.next()
  }
}
