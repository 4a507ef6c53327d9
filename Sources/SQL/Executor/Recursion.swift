import Expressions
import Plan
import Runtime
import Values

/// The rows of `WITH RECURSIVE`, or of a kept table of WITH whose readers may stop early. A batch is computed only when a reader asks for more
/// rows than there are, so that a LIMIT ends a recursion that has no end of its own.
package final class Recursion: @unchecked Sendable {
  // `@unchecked`: it belongs to one statement, whose stages run one at a time.

  /// The recursive term: `UNION [ALL] query`, which reads the rows of the last step as `working`.
  struct Term {
    var query: SelectPlan
    var working: CommonTable
    var isAll: Bool
  }

  private let what: String
  private let types: [TypeKind]
  private let first: SelectPlan
  private let next: Term?
  private weak let owner: CommonRows?
  private let all: GrowingRows
  private var stepCount = 0
  /// The rows of the last complete step; nil before the first.
  private var latest: KeptRows?
  /// The step that is under way, and its rows so far.
  private var step: (any Operator)?
  private var new: RowKeeper
  /// A step cannot go on after an error, so later readers get the same one.
  private var failure: SQLError?
  /// The rows that UNION has met.
  private var known: Set<GroupKey> = []
  private var knownSize = 0
  private let knownMemory: MemoryShare

  /// - Parameter owner: keeps the recursion.
  init(_ table: CommonTable, first: SelectPlan, next: Term?, owner: CommonRows, _ limits: ExecutionLimits) {
    what = next == nil ? "WITH \(table.name)" : "WITH RECURSIVE \(table.name)"
    types = table.columns.map(\.type.kind)
    self.first = first
    self.next = next
    self.owner = owner
    new = RowKeeper(what, limits)
    all = GrowingRows(what, limits)
    knownMemory = limits.share()
  }

  /// All rows, from the first on.
  func reader(_ executor: Executor, _ demand: Demand) -> any Operator {
    var position = 0
    return AwaitedRows(rows: { () throws(SQLError) in
      let rows = try await self.rows(from: position, executor, demand)
      position += rows?.count ?? 0
      return rows
    })
  }

  /// Some rows from a position on; nil at the end.
  private func rows(from position: Int, _ executor: Executor, _ demand: Demand) async throws(SQLError) -> [Row]? {
    // A step may have one row only. The operators above work better on batches.
    let wanted = demand.expected == nil && executor.calls == nil ? min(position / 4 + 1, 1_024) : 1
    while all.count < position + wanted, latest?.isEmpty != true, failure == nil {
      do throws(SQLError) {
        try await advance(executor, demand)
      } catch {
        failure = error
        guard error.isOfValues else { throw error }
      }
    }
    if position < all.count { return try await all.rows(from: position) }
    if let failure { throw failure }
    return nil
  }

  /// Adds the next batch of the current step, or ends that step.
  private func advance(_ executor: Executor, _ demand: Demand) async throws(SQLError) {
    if step == nil { step = try await openStep(executor, demand) }
    guard var rows = try await step?.nextRows() else {
      step = nil
      latest = try await new.finish()
      new = RowKeeper(what, executor.limits)
      return
    }
    stepCount += 1
    if rows.count > 16 || stepCount % 32 == 0 { try await Pace.breathe() }
    if next?.isAll == false {
      rows = rows.filter { known.insert(GroupKey(zip($0, types).map { $0.groupable(as: $1) })).inserted }
      for row in rows { knownSize += row.sizeEstimate }
      guard knownMemory.holds(knownSize) else { throw .tooMuchMemory(what, knownMemory) }
    }
    if next != nil { try await new.append(rows) }
    try await all.append(rows)
  }

  /// Opens the first query, or the recursive term over the rows that were new in the step before.
  private func openStep(_ around: Executor, _ demand: Demand) async throws(SQLError) -> any Operator {
    var executor = around
    executor.commonRows = CommonRows(ownedBy: owner)
    guard let latest, let next else { return try await executor.open(first, next == nil ? demand.unbounded : .all) }
    executor.commonRows[next.working] = latest
    return try await executor.open(next.query)
  }
}
