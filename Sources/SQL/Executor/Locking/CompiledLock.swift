import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// The `lock` operator of a query with `FOR UPDATE` or its kin. Each execution chooses how it locks its rows.
struct CompiledLock: Sendable {
  let plan: LockPlan
  /// As `LockPlan` lists them.
  let inputs: [Opener]
  /// The places of the plan's `output` and `source` in the rows of the search.
  let output: [Int]
  let source: [Int]
  private let lockedScan: LockedScan?
  private let node: ObjectIdentifier

  init(_ plan: LockPlan, at node: PlanNode, inputs: [Opener]) throws(SQLError) {
    let search = Layout(node.inputs[0].columns)
    self.plan = plan
    self.inputs = inputs
    output = try search.places(of: plan.output)
    source = try search.places(of: plan.source.map(\.column))
    lockedScan = LockedScan(node)
    self.node = ObjectIdentifier(node)
  }

  func open(_ executor: Executor, _ demand: Demand) async throws(SQLError) -> any Operator {
    let rows = try await lockedRows(executor, demand)
    return executor.rowLockFlag?.watching(rows) ?? rows
  }

  private func lockedRows(_ executor: Executor, _ demand: Demand) async throws(SQLError) -> any Operator {
    guard let transaction = executor.transaction else {
      throw SQLError(.internalError, "row locks without a transaction")
    }
    let mayStopEarly = demand.bound != nil || demand.expected != nil
    let wanted = demand.bound ?? (mayStopEarly ? 1 : .max)
    let link = executor.cursorLink?.lockNode == node ? executor.cursorLink : nil
    // Only the gateway leaves out the rows that the statement or its triggers have changed, or statements between two fetches.
    let hasWritten = executor.beginning.map { transaction.hasWritten(to: plan.locks[0].table.id, since: $0) } ?? false
    if let locked = lockedScan, !hasWritten, link == nil {
      let reader = executor.counting(locked.node)
      if mayStopEarly {
        guard let locker = try await TableLocker(locked, reader) else { return ListedRows([]) }
        return OrderedLocks(
          locker, locker.leaderChooses ? .chosenByLeader(executor.catalog.map) : batching(executor), wanted: wanted
        ).rows
      }
      // The tablets lock their rows side by side, each in the order of its keys.
      if plan.hasOrder && locked.locking.policy.waits ? try isInOrder(locked, executor) : true {
        var rows = TabletScan.open(locked.scan, reader, .all, locking: locked.locking)
        if let counters = executor.counters {
          rows = CountingOperator(rows, counters, locked.node, executor.evaluation.clock)
        }
        if locked.sort.isEmpty { return rows }
        return SortOperator(
          rows, RowSorter(keys: locked.sort, types: locked.scan.output.expressions.map(\.type)), Run(executor))
      }
    }
    try await transaction.takeSnapshot()
    let locker = JoinLocker(self, mayStopEarly: mayStopEarly || link != nil && executor.calls == nil, executor)
    let locks = OrderedLocks(locker, batching(executor), wanted: wanted, for: link)
    link?.locks = locks
    link?.locker = locker
    return locks.rows
  }

  /// Whether one tablet's scan meets the rows in the query's order.
  private func isInOrder(_ locked: LockedScan, _ executor: Executor) throws(SQLError) -> Bool {
    guard case .table(let table, let keys) = locked.scan.access, locked.scan.direction == .forward, locked.sort.isEmpty
    else { return false }
    return try executor.selection(of: keys, in: table).map { executor.dataPlane.tabletCount(of: $0, in: table) <= 1 }
      ?? true
  }

  private func batching(_ executor: Executor) -> OrderedLocks.Batching {
    guard executor.settings.optimizes, !plan.hasEffectsBehindSort else { return .single }
    guard plan.hasOrder, plan.locks.contains(where: \.locking.policy.waits) else { return .any }
    guard plan.locks.count == 1 else { return .single }
    let mayTryTwice = plan.leftOut == .nothing && plan.locks[0].locking.policy == .wait
    return .ascending(executor.catalog.map, mayTryTwice ? executor.transaction : nil)
  }
}
