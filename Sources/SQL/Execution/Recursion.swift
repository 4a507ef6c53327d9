import Executor
import Expressions
import Runtime
import Values

/// The rows of `WITH RECURSIVE`. A step runs only when a reader asks for more rows than there are, so that a LIMIT ends a
/// recursion that has no end of its own.
final class Recursion: @unchecked Sendable {
  // `@unchecked`: it belongs to one statement, whose stages run one at a time.

  private let what: String
  private let types: [TypeKind]
  private let first: SelectPlan
  private let next: SelectPlan
  private let working: CommonTable
  private let isAll: Bool
  private var all: GrowingRows
  /// The rows of the last step; nil before the first.
  private var latest: KeptRows?
  /// The rows that UNION has met.
  private var known: Set<GroupKey> = []
  private var knownSize = 0
  private let knownMemory: MemoryShare

  init(
    _ table: CommonTable, first: SelectPlan, next: SelectPlan, working: CommonTable, isAll: Bool,
    _ limits: ExecutionLimits
  ) {
    what = "WITH RECURSIVE \(table.name)"
    types = table.columns.map(\.type.kind)
    self.first = first
    self.next = next
    self.working = working
    self.isAll = isAll
    all = GrowingRows(what, limits)
    knownMemory = limits.share()
  }

  /// Some rows from a position on; nil at the end.
  fileprivate func rows(from position: Int, _ executor: Executor) async throws(SQLError) -> [Row]? {
    if position == all.count, latest?.isEmpty != true { try await step(executor) }
    return position < all.count ? try await all.rows(from: position) : nil
  }

  /// Runs the first query, or the second over the rows that were new in the step before.
  private func step(_ around: Executor) async throws(SQLError) {
    var executor = around
    executor.commonRows = CommonRows(around: around.commonRows)
    executor.commonRows[working] = latest
    let cursor = try await executor.open(latest == nil ? first : next)
    var new = RowKeeper(what, executor.limits)
    while var rows = try await cursor.next() {
      try await Pace.breathe()
      if !isAll {
        rows = rows.filter { known.insert(GroupKey(zip($0, types).map { $0.groupable(as: $1) })).inserted }
        for row in rows { knownSize += row.sizeEstimate }
        guard knownMemory.holds(knownSize) else { throw .tooMuchMemory(what, knownMemory) }
      }
      try await new.append(rows)
      try await all.append(rows)
    }
    latest = try await new.finish()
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
