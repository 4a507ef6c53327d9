import Binder
import Executor
import Operations
import Plan
import Schema
import SessionState
import Values

/// How often, and after what pause, a statement runs again that lost against another transaction.
enum RestartPolicy {
  static let restartsMax = 5
  private static let firstPauseNanoseconds: UInt64 = 1_000_000

  /// Twice as long each time, less up to half of it by chance, so that two losers do not meet again.
  static func pauseNanoseconds(before restart: Int, random: UInt64) -> UInt64 {
    let whole = firstPauseNanoseconds << UInt64(restart)
    return whole - random % (whole / 2)
  }
}

extension SQLSession {
  /// Carries a statement out up to its first rows. If it fails with 40001 it is undone and runs again, as long as the
  /// client cannot tell: none of its rows were sent, and no statement before it relied on the same snapshot (but see `isFinal`). So does one that
  /// was part of a deadlock where no statement before it can hold locks: its own are free then.
  /// - Parameter hasSnapshot: whether a function has taken the snapshot of its first attempt.
  func startRestarting(_ begun: Execution, hasSnapshot: Bool, sink: any ResultSink) async throws(SQLError)
    -> StatementResult
  {
    var execution = begun
    var restarts = 0
    var planned = try await optimize(execution)
    if hasOpenRows { try await keepOpenRows(from: execution.plan) }
    if planned.leaderQuery != nil, runsAlone, transaction?.data == nil, planned.near == nil,
      let rows = try await rowsAtLeader(execution)
    {
      return .rows(ListedRows(rows), columns: execution.plan.columns, .select, count: nil)
    }
    while true {
      let query: SelectPlan? = if case .select(let query) = execution.plan.body { query } else { nil }
      let access = planned.near == nil ? execution.plan.rowAccess : .several
      let data = try dataTransaction(for: access, writes: execution.plan.writes, query: query)
      let isolation = data?.options.isolation ?? .readCommitted
      if let data, isolation != .readCommitted {
        if !data.hasSnapshot { try await SnapshotChoice.tryRegion(for: execution, planned, in: data, of: self) }
        // Also by a statement that finds no reason to look at a row.
        try await data.fixSnapshot()
      }
      let mark = data?.mark()
      let choosesSnapshot = !hasSnapshot || restarts > 0
      if let data, choosesSnapshot { try await chooseSnapshot(for: execution, planned.near ?? planned, in: data) }
      execution.executor.transaction = data
      if execution.plan.writes { execution.executor.beginning = mark }
      let catalogVersion = catalog.version
      let effects = StatementEffects(in: self, runsRoutines: execution.plan.runsRoutines)
      // What was read before is of an older snapshot.
      execution.executor.commonRows = CommonRows()
      do throws(SQLError) {
        if let data, let near = planned.near {
          if mayLookUp(near.nearLookups, for: execution.plan), try await near.findsNearRows(for: execution.executor) {
            execution.plan = near.plan
            execution.planned = near
          } else if choosesSnapshot {
            try await chooseSnapshot(for: execution, planned, in: data)
          }
        }
        if isolation == .serializable { try await execution.executor.notePartitions(readBy: execution.plan) }
        var result = try await carryOut(execution, sink: sink)
        if !result.isComplete { result = try await result.withFirstRows() }
        if data != nil || execution.plan.changesRows && transaction?.data != nil { try await finishStep(result) }
        return result
      } catch {
        // An application's own 40001 is no conflict.
        if error.isRaised { throw error }
        // The statements of a function have had their own attempts. Only the client's statement gets more.
        if !routines.frames.isEmpty, error.context != nil { throw error }
        if error.isSnapshotMiss, routines.isInRegionalAttempt { throw error }
        let isAlone = routines.frames.isEmpty && transaction?.phase == .implicit && transaction?.statementCount == 0
        // It has waited for a transaction that gave the name of its table to another one.
        var isReplaced = false
        if error.state == .undefinedTable, catalog.version != catalogVersion {
          isReplaced = (try? await replanned(execution, of: runningPortal)) != nil
        }
        guard error.state == .serializationFailure || error.state == .deadlockDetected && isAlone || isReplaced,
          !isFinal(error, in: data), restarts < RestartPolicy.restartsMax,
          await undo(data, to: mark, wroteAlone: execution.plan.changesRows)
        else { throw error }
      }
      effects.undo(in: self)
      restarts += 1
      registry.countRestart()
      let pause = RestartPolicy.pauseNanoseconds(before: restarts, random: random.next())
      guard await loop.sleep(nanoseconds: pause) else { throw RunningStatement.Reason.userRequest.error }
      // What it lost against may have been a change of the table.
      let wasLifted = execution.statement.lifted != nil && runningPortal?.sentText != nil
      execution = try await replanned(execution, of: runningPortal)
      if wasLifted, !execution.plan.slots.isEmpty { execution.executor = try await filled(execution, sink: sink) }
      planned = try await optimize(execution)
    }
  }

  /// False where the choice of the plan would tell the client of a row that it may not read: `EXPLAIN` shows the plan, and
  /// `apus.home_region_only` refuses the general one.
  private func mayLookUp(_ lookups: [NearLookup], for plan: StatementPlan) -> Bool {
    if case .explain = plan.body { return lookups.allSatisfy { $0.mayBeShown(to: rights) } }
    return !settings.isHomeRegionOnly || !lookups.contains(where: \.mayFindHiddenRows)
  }

  /// Whether PostgreSQL's client gets this 40001, too. The snapshot of a block is that of its first statement, also if that loses.
  private func isFinal(_ error: SQLError, in data: (any Transaction)?) -> Bool {
    if error.cause == .movedToOtherPartition { return true }
    return transaction?.phase == .block && transaction?.isStale == false
      && data?.options.isolation ?? .readCommitted > .readCommitted
      && error.cause == .concurrentChange
  }

  func chooseSnapshot(for execution: Execution, _ planned: PlannedStatement, in data: any Transaction)
    async throws(SQLError)
  {
    if routines.keepsSnapshot {
      routines.sharedReadCount &+= 1
    } else if planned.callsStableFunctionForRows {
      // No plan tells which tables the function will read.
      data.beginStatement()
    } else {
      data.beginStatement { [catalog, context = execution.executor.evaluation] in planned.keys(in: catalog, context) }
      return
    }
    if routines.isInRegionalAttempt { try await SnapshotChoice.tryRegion(for: execution, planned, in: data, of: self) }
    try await data.takeSnapshot()
  }

  /// A statement of the data plane's transaction succeeded. If it was the only one, and has no rows to come, it commits
  /// now, while it could still run again.
  private func finishStep(_ result: StatementResult) async throws(SQLError) {
    transaction?.statementCount += 1
    guard let current = transaction, current.phase == .implicit, current.statementCount == 1, mayCommitByItself,
      result.isComplete
    else { return }
    try await commitStep()
  }

  /// Commits what the running statement has done, as no other belongs to its transaction.
  func commitStep() async throws(SQLError) {
    try await runDeferredAtCommit()
    let data = transaction?.data
    transaction?.data = nil
    do throws(SQLError) {
      if let data { try await commit(data) }
    } catch {
      if error.state != .statementCompletionUnknown { await data?.rollback() }
      throw error
    }
  }

  /// - Returns: whether the transaction is as it was before the statement.
  private func undo(_ data: (any Transaction)?, to mark: SavepointMark?, wroteAlone: Bool) async -> Bool {
    guard let data, let mark else {
      // A read or write of its own that fails with 40001 has done nothing. A write may have begun a transaction for its steps.
      guard wroteAlone, let own = transaction?.data.take() else { return true }
      await own.rollback()
      return true
    }
    // `finishStep` rolled it back.
    if transaction?.data == nil { return true }
    let isStale = transaction?.isStale ?? false
    if data.options.isolation == .readCommitted, !isStale {
      do throws(SQLError) {
        try await data.rollback(to: mark)
        routines.lockedVersions.forgetThose(notIn: catalog)
        return true
      } catch {
        // It can only be rolled back whole.
      }
    }
    guard let current = transaction, current.statementCount == 0, current.savepoints.isEmpty else { return false }
    transaction?.data = nil
    transaction?.wantsNewest = isStale
    await data.rollback()
    return true
  }
}

extension StatementResult {
  /// Whether all that it yields is here.
  var isComplete: Bool {
    switch self {
    case .command: true
    case .rows(_, _, let tag, _): tag != .select && tag != .fetch
    }
  }

  /// The same, with the first rows fetched. A `LockingCursor` has found them, and must not lock them yet.
  func withFirstRows() async throws(SQLError) -> StatementResult {
    guard case .rows(let cursor, let columns, let tag, let count) = self, tag == .select, !(cursor is LockingCursor)
    else { return self }
    return .rows(try await cursor.started(), columns: columns, tag, count: count)
  }
}
