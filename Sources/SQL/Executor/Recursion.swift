import Expressions
import Plan
import Runtime
import Values

/// The rows of `WITH RECURSIVE`, or of a kept table of WITH that reads them. A batch is computed only when a reader asks for more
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
  private var all: GrowingRows
  /// The rows of the last complete step; nil before the first.
  private var latest: KeptRows?
  /// The step that is under way, and its rows so far.
  private var step: (any RowCursor)?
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

  /// Some rows from a position on; nil at the end.
  fileprivate func rows(from position: Int, _ executor: Executor) async throws(SQLError) -> [Row]? {
    while position == all.count, latest?.isEmpty != true {
      if let failure { throw failure }
      do throws(SQLError) {
        try await advance(executor)
      } catch {
        failure = error
        throw error
      }
    }
    return position < all.count ? try await all.rows(from: position) : nil
  }

  /// Adds the next batch of the current step, or ends that step.
  private func advance(_ executor: Executor) async throws(SQLError) {
    if step == nil { step = try await openStep(executor) }
    guard var rows = try await step?.next() else {
      step = nil
      latest = try await new.finish()
      new = RowKeeper(what, executor.limits)
      return
    }
    try await Pace.breathe()
    if next?.isAll == false {
      rows = rows.filter { known.insert(GroupKey(zip($0, types).map { $0.groupable(as: $1) })).inserted }
      for row in rows { knownSize += row.sizeEstimate }
      guard knownMemory.holds(knownSize) else { throw .tooMuchMemory(what, knownMemory) }
    }
    if next != nil { try await new.append(rows) }
    try await all.append(rows)
  }

  /// Opens the first query, or the recursive term over the rows that were new in the step before.
  private func openStep(_ around: Executor) async throws(SQLError) -> any RowCursor {
    var executor = around
    executor.commonRows = CommonRows(ownedBy: owner)
    guard let latest, let next else { return try await executor.open(first) }
    executor.commonRows[next.working] = latest
    return try await executor.open(next.query)
  }
}

/// One reader's place in the rows of a recursion.
final class RecursionCursor: RowCursor {
  private let recursion: Recursion
  private let executor: Executor
  private var position = 0

  init(_ recursion: Recursion, _ executor: Executor) {
    self.recursion = recursion
    self.executor = executor
  }

  func next() async throws(SQLError) -> [Row]? {
    let rows = try await recursion.rows(from: position, executor)
    position += rows?.count ?? 0
    return rows
  }
}
