import Expressions
import Plan
import Runtime
import Values

/// A cursor whose output is volatile, such as `clock_timestamp()`. It computes the output of a row only when that row is fetched.
package final class LazyCursor: Operator, @unchecked Sendable {
  // `@unchecked`: each fetch has ended before the following one begins.
  private var root: any Operator = ListedRows([])
  private var rows: any Operator = ListedRows([])

  /// What the operators below the output read ahead at first.
  private static let firstRowCount = 32

  package static func suits(_ query: PhysicalQuery) -> Bool {
    guard query.tree.onlyReads, case .project(_, let output) = query.tree.root.operation else { return false }
    return output.contains(where: \.isVolatile)
  }

  /// Reads the first rows, so the query has its snapshot from here on.
  package init(_ query: PhysicalQuery, _ executor: Executor, on thread: any Loop) async throws(SQLError) {
    try await thread.compute { () throws(SQLError) in
      self.root = try await executor.open(query.tree, Demand(expected: Self.firstRowCount))
      try await (self.root as? ProjectOperator)?.readAhead()
    }
    rows = AwaitedRows(rows: { [unowned self] () throws(SQLError) in
      try await thread.compute { [self] () throws(SQLError) in try await root.nextRows() }
    })
  }

  package func willFetch(_ count: Int) { (root as? ProjectOperator)?.stepRowsMax = max(1, count) }

  package func next() throws(SQLError) -> Step { try rows.next() }
}
