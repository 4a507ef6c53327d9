import Executor
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// The first attempt of a statement that calls functions. No plan tells which tables these will read, so they get a
/// snapshot of this region. If that misses a commit elsewhere, the statement runs again before its caller has seen a row.
enum RegionalAttempt {
  case begun
  case hasSnapshot
  /// The statement runs again, with a snapshot of all regions.
  case failed

  /// A query with more rows runs again, too: it could miss after some of them were sent.
  private static let heldRowsMax = 1_000

  static func suits(_ execution: Execution, in session: isolated SQLSession) -> Bool {
    let plan = execution.plan
    guard plan.runsRoutines || !plan.slots.isEmpty, !session.routines.keepsSnapshot,
      session.routines.regionalAttempt == nil, !session.dataPlane.catalog.tablespaces.isEmpty, !session.place.isPart,
      execution.statement.reader != .cursor, plan.runsRoutines || plan.beginsWithStableCalls,
      !plan.slots.contains(where: \.isVolatile), session.transaction?.data?.changesSchema != true,
      session.settings.currentCharacteristics.level.isolation == .readCommitted
        || session.runsAlone && session.transaction?.data == nil
    else { return false }
    switch plan.body {
    case .select(let query): return !query.callsVolatile && !plan.writes
    case .insert, .change: return true
    case .explain, .routine, .utility: return false
    }
  }

  static func run(_ execution: Execution, in session: isolated SQLSession, sink: any ResultSink) async throws(SQLError)
    -> StatementResult
  {
    // Other portals must not compute their rows within the attempt.
    try await session.keepOpenRows(from: execution.plan)
    let mark = session.transaction?.data?.mark() ?? SavepointMark(sequence: 0)
    let statementCount = session.transaction?.statementCount ?? 0
    let effects = StatementEffects(in: session, runsRoutines: true)
    let portals = Array(session.portals.values)
    func isNew(_ portal: Portal) -> Bool { !portals.contains { $0 === portal } }
    session.routines.regionalAttempt = .begun
    defer { session.routines.regionalAttempt = nil }
    do throws(SQLError) {
      let result = try await session.start(execution, sink: sink)
      guard session.routines.regionalAttempt == .hasSnapshot else { return result }
      let whole = try await completed(result)
      // A function's cursor outlives the statement.
      for portal in session.portals.values.filter(isNew).sorted(by: { $0.number < $1.number })
      where session.transaction?.data != nil {
        try await portal.rows?.keepAll()
      }
      return whole
    } catch  where error.isSnapshotMiss {}
    for (name, portal) in session.portals where isNew(portal) { session.portals[name] = nil }
    if let data = session.transaction?.data, data.options.isolation == .readCommitted {
      try await data.rollback(to: mark)
    } else {
      await session.transaction?.data.take()?.rollback()
    }
    session.transaction?.statementCount = statementCount
    effects.undo(in: session)
    session.registry.countRestart()
    session.routines.regionalAttempt = .failed
    return try await session.start(execution, sink: sink)
  }

  private static func completed(_ result: StatementResult) async throws(SQLError) -> StatementResult {
    guard case .rows(let cursor, let columns, .select, let count) = result else { return result }
    var rows: [Row] = []
    while let more = try await cursor.nextRows() {
      rows += more
      guard rows.count <= heldRowsMax else { throw .snapshotMiss }
    }
    return .rows(ListedRows(rows), columns: columns, .select, count: count)
  }
}
