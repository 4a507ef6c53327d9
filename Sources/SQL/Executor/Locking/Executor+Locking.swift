import Expressions
import Keys
import Plan
import Planner
import Schema
import Values

/// Chooses how a query with `FOR UPDATE` or its kin locks its rows.
extension Executor {
  /// A query of one table whose way is chosen.
  /// - Returns: nil where its scan can lock the rows: all of them are wanted, and the order of the locks is free or is the scan's.
  func open(_ plan: SelectPlan, locking: RowLocking) async throws(SQLError) -> (any RowCursor)? {
    guard plan.source.isTable, let table = plan.soleTable else { return nil }
    // Only the gateway leaves out the rows that the statement or its triggers have changed.
    let isPlain = !settings.optimizes || beginning.map { transaction?.hasWritten(to: table.id, since: $0) } == true
    if plan.mayStopEarly, !plan.needsBlock, !isPlain {
      let slice = try Slice(RowLimit(of: plan), evaluation)
      guard slice.limit != 0, let locker = try await TableLocker(plan, of: table, locking, self) else {
        return ListCursor([])
      }
      let batching = locker.leaderChooses ? .chosenByLeader(catalog.map) : batching(of: [locking], for: plan)
      return limited(locker, batching, slice, of: plan)
    }
    // A list that is too long for the tablets may still reject rows.
    let hasLateCondition = plan.filter?.columnsUsed.contains { $0 >= SubqueryPlan.valueBase } == true
    let needsOrder = !plan.sort.isEmpty && locking.policy.waits ? try !scansInOrder(plan) : false
    guard plan.mayStopEarly || hasLateCondition || needsOrder || isPlain else { return nil }
    var late = plan
    late.locking = nil
    late.lockAtGateway(table, locking)
    return try await openLocking(joined: late)
  }

  /// A query whose `joinLocks` say what it locks, with the results of its fixed subqueries.
  func openLocking(joined plan: SelectPlan) async throws(SQLError) -> any RowCursor {
    guard let transaction else { throw SQLError(.internalError, "row locks without a transaction") }
    try await transaction.takeSnapshot()
    let slice = try Slice(RowLimit(of: plan), evaluation)
    return limited(JoinLocker(plan, self), batching(of: plan.joinLocks.map(\.locking), for: plan), slice, of: plan)
  }

  /// Whether one tablet's scan meets the rows in the query's order.
  private func scansInOrder(_ plan: SelectPlan) throws(SQLError) -> Bool {
    guard case .table(let table, let keys) = plan.source, plan.direction == .forward else { return false }
    return try selection(of: keys, in: table).map { dataPlane.tabletCount(of: $0, in: table) <= 1 } ?? true
  }

  private func batching(of locks: [RowLocking], for plan: SelectPlan) -> LockingCursor.Batching {
    guard settings.optimizes, !plan.hasEffectsBehindSort else { return .single }
    guard !plan.sort.isEmpty, locks.contains(where: \.policy.waits) else { return .any }
    return locks.count == 1 ? .ascending(catalog.map) : .single
  }

  private func limited(
    _ locker: any RowLocker, _ batching: LockingCursor.Batching, _ slice: Slice, of plan: SelectPlan
  ) -> any RowCursor {
    let locked = LockingCursor(locker, batching, wanted: slice.rowsRead(plan.rowsDemanded))
    return slicing(
      rowLockFlag?.watching(locked) ?? locked, offset: slice.offset, limit: slice.limit, visibleCount: plan.visibleCount
    )
  }
}

extension Slice {
  /// How many rows of its input it is sure to read.
  /// - Parameter demanded: the same of its own reader; nil for all.
  func rowsRead(_ demanded: Int?) -> Int {
    let (sum, isOverflow) = min(limit ?? .max, demanded ?? .max).addingReportingOverflow(offset)
    return isOverflow ? .max : sum
  }
}
