import Executor
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// Chooses the snapshot of a statement. It takes that of one region where this gives a client no error that PostgreSQL rules out.
enum SnapshotChoice {
  /// Begins a statement of the data plane's transaction, and tells that which keys the snapshot has to be right for.
  static func begin(
    _ execution: Execution, _ planned: PlannedStatement, in data: any Transaction, of session: isolated SQLSession
  ) async throws(SQLError) {
    if beginScoped(execution, planned, in: data, of: session) { return }
    try await beginShared(execution, planned, in: data, of: session)
  }

  /// For a statement whose first read may take the snapshot.
  /// - Returns: false for one that shares its snapshot with functions, and may wait before they read.
  static func beginScoped(
    _ execution: Execution, _ planned: PlannedStatement, in data: any Transaction, of session: isolated SQLSession
  ) -> Bool {
    if session.routines.keepsSnapshot || planned.stableCalls == .atAnyTime { return false }
    data.beginStatement { [catalog = session.catalog, context = execution.evaluation] in
      planned.stableCalls == .never ? planned.keys(in: catalog, context) : [.everything]
    }
    return true
  }

  static func beginShared(
    _ execution: Execution, _ planned: PlannedStatement, in data: any Transaction, of session: isolated SQLSession
  ) async throws(SQLError) {
    // No plan tells which tables a function will read.
    if session.routines.keepsSnapshot {
      session.routines.sharedReadCount &+= 1
    } else {
      data.beginStatement(reading: nil)
    }
    if session.routines.isInRegionalAttempt { try await tryRegion(for: execution, planned, in: data, of: session) }
    try await data.takeSnapshot(for: .statement)
  }

  /// Takes a snapshot of this region, for a transaction above `READ COMMITTED`, or for a statement that shares its snapshot with functions.
  static func tryRegion(
    for execution: Execution, _ planned: PlannedStatement, in data: any Transaction, of session: isolated SQLSession
  ) async throws(SQLError) {
    let reach =
      session.dataPlane.catalog.tablespaces.isEmpty ? nil : await reach(of: execution, planned, in: data, session)
    guard let reach, try await data.takeSnapshot(for: .region(reach)).isRegional else { return }
    if session.routines.regionalAttempt == .begun { session.routines.regionalAttempt = .hasSnapshot }
  }

  private static func reach(
    of execution: Execution, _ planned: PlannedStatement, in data: any Transaction, _ session: isolated SQLSession
  ) async -> (@Sendable () -> SnapshotReach)? {
    if session.routines.regionalAttempt == .failed { return nil }
    let plan = execution.plan
    let catalog = session.catalog
    let context = execution.evaluation
    let isolation = data.options.isolation
    let mayMiss =
      switch isolation {
      case .readCommitted: false
      // The session repeats such a statement.
      case .repeatableRead: plan.changesRows && !plan.runsRoutines && session.runsAlone
      case .serializable: !data.options.isReadOnly
      }
    let likely = planned.near ?? planned
    if session.routines.isInRegionalAttempt { return { .beginning(likely.keys(in: catalog, context)) } }
    guard isolation > .readCommitted else { return nil }
    if session.runsAlone, case .select = plan.body, !plan.writes, !plan.runsRoutines, planned.near == nil || !mayMiss {
      return { .only(planned.keys(in: catalog, context)) }
    }
    if mayMiss { return { .beginning(likely.keys(in: catalog, context)) } }
    guard session.facts.databaseObject(in: catalog).tablespace != TablespaceDescriptor.clusterID else {
      guard let keys = await KnownBlock.keys(from: execution, in: session) else { return nil }
      // A change of definitions may still lead a later statement elsewhere.
      return { .beginning(keys) }
    }
    // The catalog of such a database has no tables of other ones.
    return {
      .only(catalog.tables.values.filter { $0.schema != "sys" }.flatMap(catalog.placedRanges).map(\.range).merged)
    }
  }
}
