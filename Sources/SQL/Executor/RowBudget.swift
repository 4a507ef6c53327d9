import Expressions
import Operations
import Plan
import Runtime
import Schema
import Synchronization
import Values

/// The rows that a query may read and join on the session's loop, which also drives consensus. Beyond them it goes on on a query thread.
///
/// It is the executor of the query's task, so all that the query has done stays as it is.
final class RowBudget: TaskExecutor {
  private let left = Atomic(RowBudget.rowsMax)
  private let loop: any Loop
  private let thread: any Loop

  static let rowsMax = 600

  init(on loop: any Loop, then thread: any Loop) { (self.loop, self.thread) = (loop, thread) }

  var isSpent: Bool { left.load(ordering: .relaxed) < 0 }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    (isSpent ? thread : loop).execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }

  /// Returns on the query thread, once the budget is spent.
  func charge(_ rows: Int) async {
    if left.subtract(rows, ordering: .relaxed).newValue < 0, loop.isCurrent { await Task.yield() }
  }

  /// For a read that has to be waited for. The query moves before one that may yield many rows.
  func admit(_ read: TableRead, in catalog: CatalogSnapshot) async {
    guard case .ranges(let ranges) = read.selection else { return }
    if case .rows = read.pipeline.output,
      read.pipeline.filter == nil || ranges.first != catalog.tables[read.table]?.wholeRange
    {
      return
    }
    await leaveLoop()
  }

  func leaveLoop() async { await charge(Self.rowsMax + 1) }

  /// Charges without moving. The next suspension does that.
  /// - Returns: whether these rows have spent the budget.
  func runsOut(with rows: Int) -> Bool {
    let (old, new) = left.subtract(rows, ordering: .relaxed)
    return old >= 0 && new < 0
  }
}
