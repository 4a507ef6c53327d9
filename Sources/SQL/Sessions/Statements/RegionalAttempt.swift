import Executor
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// The first attempt of a statement that calls functions. No plan tells which tables these will read, so they get a
/// snapshot of this region. If that misses a commit elsewhere, the statement runs again before its caller has seen a row.
/// No client may notice that, so the attempt ends before anything with an effect (`RoutineState.endRegionalAttempt`).
enum RegionalAttempt {
  case begun
  case hasSnapshot
  /// The statement runs again, with a snapshot of all regions.
  case failed

  /// A query with more rows runs again, too: it could miss after some of them were sent.
  private static let heldRowsMax = 1_000

  static func suits(_ execution: Execution, in session: isolated SQLSession) -> Bool {
    guard callsOnlyReaders(execution.bound), !session.dataPlane.catalog.tablespaces.isEmpty,
      !session.routines.keepsSnapshot, session.routines.regionalAttempt == nil, !session.place.isPart,
      execution.statement.reader != .cursor, !execution.statement.needsAllRegions,
      session.transaction?.data?.hasOwnCatalog(by: .changes) != true
    else { return false }
    if session.settings.currentCharacteristics.level.isolation == .readCommitted { return true }
    return session.runsAlone && session.transaction?.data == nil
  }

  /// As far as the plan tells. The statements of triggers and of `VOLATILE` functions have attempts of their own.
  private static func callsOnlyReaders(_ plan: BoundStatement) -> Bool {
    if case .routine(let routine) = plan.body { return routine.call.function.volatility == .stable }
    guard plan.runsRoutines || plan.beginsWithStableCalls, !plan.slots.contains(where: \.isVolatile) else {
      return false
    }
    switch plan.body {
    case .select(let query): return !query.callsVolatile && !plan.writes
    case .insert, .change: return plan.changes.isEmpty && plan.body.changedTable?.triggers.isEmpty == true
    case .explain, .routine, .utility: return false
    }
  }

  static func run(_ execution: Execution, in session: isolated SQLSession, sink: any ResultSink) async throws(SQLError)
    -> StatementResult
  {
    // Other portals must not compute their rows within the attempt.
    try await session.portals.keepRows(from: execution.bound, in: session.transaction?.data)
    let mark = session.transaction?.data?.mark() ?? SavepointMark(sequence: 0)
    let statementCount = session.transaction?.statementCount ?? 0
    let effects = StatementEffects(in: session, runsRoutines: false)
    session.routines.regionalAttempt = .begun
    defer { session.routines.regionalAttempt = nil }
    do throws(SQLError) {
      let result = try await StatementRun.start(execution.anew(with: execution.bound), in: session, sink: sink)
      guard session.routines.regionalAttempt == .hasSnapshot, case .select = execution.bound.body else { return result }
      if let whole = try await completed(result) { return whole }
      execution.statement.needsAllRegions = true
    } catch {
      guard error.isSnapshotMiss, session.routines.regionalAttempt == .hasSnapshot else { throw error }
    }
    if let data = session.transaction?.data, data.options.isolation == .readCommitted {
      try await data.rollback(to: mark)
    } else {
      await session.transaction?.takeData()?.rollback()
    }
    session.transaction?.forgetStatements(after: statementCount)
    effects.undo(in: session)
    session.registry.countRestart()
    session.routines.regionalAttempt = .failed
    return try await StatementRun.start(execution, in: session, sink: sink)
  }

  /// The result with all its rows; nil where they are too many.
  private static func completed(_ result: StatementResult) async throws(SQLError) -> StatementResult? {
    guard case .rows(let cursor, let columns, let tag, let count) = result else { return result }
    var rows: [Row] = []
    while let more = try await cursor.nextRows() {
      rows += more
      guard rows.count <= heldRowsMax else { return nil }
    }
    return .rows(ListedRows(rows), columns: columns, tag, count: count)
  }
}
