import Expressions
import Plan
import Runtime
import Values

/// The rows of a kept table of WITH whose readers may stop early. It computes a batch only when a reader asks for more rows than there
/// are, so a LIMIT ends a recursion that has no end of its own.
final class OnDemandRows: @unchecked Sendable {
  // `@unchecked`: it belongs to one statement, whose operators run one at a time.

  private let query: PhysicalQuery
  private weak let owner: CommonRows?
  private let all: GrowingRows
  private var source: (any Operator)?
  /// The query cannot go on after an error, so later readers get the same one.
  private var failure: SQLError?

  /// - Parameter owner: keeps these rows.
  init(of query: PhysicalQuery, named name: String, owner: CommonRows, _ limits: ExecutionLimits) {
    self.query = query
    self.owner = owner
    all = GrowingRows("WITH \(name)", limits)
  }

  /// All rows, from the first on.
  func reader(_ executor: Executor, _ demand: Demand) -> any Operator {
    var position = 0
    return AwaitedRows(rows: { () throws(SQLError) in
      if position == self.all.count { try await self.addBatch(executor, demand) }
      guard position < self.all.count else { return nil }
      let rows = try await self.all.rows(from: position)
      position += rows.count
      return rows
    })
  }

  private func addBatch(_ around: Executor, _ demand: Demand) async throws(SQLError) {
    if let failure { throw failure }
    do throws(SQLError) {
      if source == nil {
        var executor = around
        executor.commonRows = CommonRows(ownedBy: owner)
        source = try await executor.open(query.tree, demand.unbounded)
      }
      guard let rows = try await source?.nextRows() else {
        source = ListedRows([])
        return
      }
      try await all.append(rows)
    } catch {
      failure = error
      throw error
    }
  }
}
