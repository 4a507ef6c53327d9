import Operations
import Plan
import Runtime
import Schema
import Values

/// Drives the query of a cursor with `FOR UPDATE` or its kin. It locks a row when the client fetches it, as PostgreSQL does.
package final class LockingCursor: Operator, @unchecked Sendable {
  // `@unchecked`: each piece of work on the thread has ended before the following one begins.

  /// What the cursor and the `lock` operator of its query tell each other.
  final class Link: @unchecked Sendable {
    // `@unchecked`: the cursor and its operators take turns, and never run at the same time.

    let lockNode: ObjectIdentifier
    /// These two are set when the operator opens.
    weak var locks: OrderedLocks?
    weak var locker: JoinLocker?
    /// The most rows that one step may lock.
    var fetchCount = 1

    fileprivate init(to node: PlanNode) { lockNode = ObjectIdentifier(node) }
  }

  private let link: Link
  private let thread: any Loop
  private var root: (any Operator)?
  private var ready: Step?
  /// Whether its search has run to its end.
  package private(set) var hasKeptCandidates = false

  /// Opens a query, and finds its first rows without locking them.
  /// - Returns: nil where other reads lie above the locks. These need the snapshot for as long as rows come.
  package init?(_ query: PhysicalQuery, _ executor: Executor, on thread: any Loop) async throws(SQLError) {
    guard let node = query.tree.root.topLock, case .lock(let plan) = node.operation else { return nil }
    for lock in plan.locks { try await executor.willLock(lock.table) }
    link = Link(to: node)
    self.thread = thread
    var own = executor
    own.cursorLink = link
    try await thread.compute { [own] () throws(SQLError) in try await self.open(query, own) }
  }

  private func open(_ query: PhysicalQuery, _ executor: Executor) async throws(SQLError) {
    let opened = try await executor.open(query)
    // Subqueries that run once come before the locks, and `LIMIT 0` never opens them.
    while link.locks == nil {
      switch try opened.next() {
      case .pause: try await Pace.yieldIfDue()
      case .wait(let work): try await work()
      case .lookup(let lookup): try await lookup.serve()
      case .end: return
      case .rows, .columns: throw SQLError(.internalError, "a cursor has rows that it has not locked")
      }
    }
    root = opened
    try await link.locks?.findCandidates()
  }

  /// The next step locks at most so many rows.
  package func willFetch(_ count: Int) { link.fetchCount = max(1, count) }

  package func next() -> Step {
    if let step = ready.take() { return step }
    if root == nil { return .end }
    return .wait { () throws(SQLError) in
      let rows = try await self.thread.compute { () throws(SQLError) in try await self.root?.nextRows() }
      if let rows { self.ready = .rows(rows) } else { self.root = nil }
    }
  }

  /// - Returns: what takes the locks of all later steps again, after a rollback has freed them.
  package func keepLockedRows() -> (_ fetchedCount: Int) async throws(SQLError) -> Void {
    let locker = link.locker
    locker?.keepLockedRows()
    return { count throws(SQLError) in try await locker?.lockAgain(skipping: count) }
  }

  /// Finds all rows that are left, and locks none of them.
  package func keepCandidates() async throws(SQLError) {
    try await thread.compute { () throws(SQLError) in try await self.link.locker?.keepCandidates() }
    hasKeptCandidates = true
  }
}

extension Executor {
  /// A later fetch could not run the query again, so a change of the table has to come before the cursor or behind its transaction.
  fileprivate func willLock(_ table: TableDescriptor) async throws(SQLError) {
    var current = table
    current.version = version(of: table.id, planned: table.version)
    try await transaction?.lock(.table(current), deadline: deadline)
  }
}

extension PlanNode {
  /// The `lock` operator that all its rows come from, each as it is asked for.
  fileprivate var topLock: PlanNode? {
    switch operation {
    case .lock: self
    case .project, .call, .limit, .initPlan: inputs.last?.topLock
    default: nil
    }
  }
}
