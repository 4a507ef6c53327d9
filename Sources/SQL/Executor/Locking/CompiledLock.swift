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
  private let search: RowSearch?
  private let node: ObjectIdentifier
  /// The locked tables whose rows move with those of another one.
  private let followers: [TableDescriptor]

  init(_ plan: LockPlan, at node: PlanNode, inputs: [Opener]) throws(SQLError) {
    let layout = Layout(node.inputs[0].columns)
    self.plan = plan
    self.inputs = inputs
    output = try layout.places(of: plan.output)
    source = try layout.places(of: plan.source.map(\.column))
    lockedScan = LockedScan(node)
    search = lockedScan.map { RowSearch($0.scan.access.rows, of: $0.scan.access.table) }
    self.node = ObjectIdentifier(node)
    followers = plan.locks.map(\.table).filter { $0.parentKey != nil }
  }

  func open(_ executor: Executor, _ demand: Demand) async throws(SQLError) -> any Operator {
    guard let transaction = executor.transaction else {
      throw SQLError(.internalError, "row locks without a transaction")
    }
    let link = executor.cursorLink?.lockNode == node ? executor.cursorLink : nil
    // Only the gateway leaves out the rows that the statement or its triggers have changed, or statements between two fetches.
    let hasWritten = executor.beginning.map { transaction.hasWritten(to: plan.locks[0].table.id, since: $0) } ?? false
    let scan = hasWritten || link != nil ? nil : lockedScan
    if let scan, let rows = try await lockAtLeader(scan, demand, executor.counting(scan.node)) {
      if !rows.isEmpty { executor.rowLockFlag?.set() }
      return counted(ListedRows(rows), as: scan.node, executor)
    }
    let beginning = executor.beginning ?? transaction.mark()
    let rows = try await lockInSteps(scan, for: link, in: transaction, executor, demand)
    return executor.rowLockFlag?.watching(rows, of: followers, in: transaction, since: beginning) ?? rows
  }

  /// - Parameter scan: set where the tablets may test and lock the rows.
  private func lockInSteps(
    _ scan: LockedScan?, for link: LockingCursor.Link?, in transaction: any Transaction, _ executor: Executor,
    _ demand: Demand
  ) async throws(SQLError) -> any Operator {
    let mayStopEarly = demand.mayStopEarly
    let wanted = demand.bound ?? (mayStopEarly ? 1 : .max)
    if let locked = scan {
      // The locks must find the rows that the entries of the index lead to.
      if search?.index != nil { try await transaction.takeSnapshot(for: .statement) }
      let reader = executor.counting(locked.node)
      if mayStopEarly {
        guard let locker = try await TableLocker(locked, reader) else { return ListedRows([]) }
        return OrderedLocks(
          locker, locker.leaderChooses ? .chosenByLeader(executor.catalog.map) : batching(executor), wanted: wanted
        ).rows
      }
      // The tablets lock their rows side by side, each in the order of its keys.
      if plan.hasOrder && locked.locking.policy.waits ? try isInOrder(locked, executor) : true {
        let rows = counted(
          TabletScan.open(locked.scan, reader, .all, locking: locked.locking), as: locked.node, executor)
        if locked.sort.isEmpty { return rows }
        return SortOperator(
          rows, RowSorter(keys: locked.sort, types: locked.scan.output.expressions.map(\.type)), Run(executor))
      }
    }
    try await transaction.takeSnapshot(for: .statement)
    let locker = JoinLocker(self, mayStopEarly: mayStopEarly || link != nil && executor.calls == nil, executor)
    let locks = OrderedLocks(locker, batching(executor), wanted: wanted, for: link)
    link?.locks = locks
    link?.locker = locker
    return locks.rows
  }

  /// The rule that has a leader find and lock the rows in one request.
  /// A query with a limit or an order needs a single key for that.
  /// - Returns: nil, with nothing done, where it takes several steps.
  private func lockAtLeader(_ locked: LockedScan, _ demand: Demand, _ executor: Executor) async throws(SQLError)
    -> [Row]?
  {
    let takesAll = !demand.mayStopEarly && !plan.hasOrder
    guard let search, takesAll || search.keys.isPoints, search.fitsLeader(in: executor.transaction) else { return nil }
    let evaluation = executor.evaluation
    var entries: TableRead?
    if let index = search.index { entries = try search.entries(of: index, evaluation) }
    let keys = search.index == nil ? try search.keys.selection(in: search.table, evaluation) : entries?.selection
    let filter = locked.scan.filter?.foldConstants(evaluation)
    guard let keys, filter?.isNeverTrue != true else { return nil }
    if !takesAll {
      guard case .points(let listed) = keys, listed.count == 1 else { return nil }
    }
    let output = locked.scan.output.expressions.map { $0.foldConstants(evaluation) }
    let pipeline = RowPipeline(filter: filter, output: .rows(projection: output, limit: nil))
    let read = executor.tableRead(search.table, entries == nil ? keys : .points([]), pipeline, direction: nil)
    let write = LeaderWrite(.lock(read, locked.locking), keySource: entries)
    guard let result = try await executor.result(atLeader: write, on: search.table) else { return nil }
    executor.count(search.scan)
    return result.returned
  }

  private func counted(_ rows: any Operator, as scan: PlanNode, _ executor: Executor) -> any Operator {
    executor.counters.map { CountingOperator(rows, $0, scan, executor.evaluation.clock) } ?? rows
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
