import Executor
import Mutants
import Plan
import Syntax
import Values

// Cursors: portals that SQL makes and reads. They end with their transaction unless they are held.

extension SQLSession {
  func declare(_ cursor: DeclareCursorSyntax, _ execution: Execution, sink: any ResultSink) async throws(SQLError) {
    guard cursor.isHeld || transaction?.phase == .block || !place.isAlone else {
      throw SQLError(.noActiveTransaction, "DECLARE CURSOR can only be used in transaction blocks")
    }
    try await open(
      cursor, parameters: execution.executor.evaluation.parameters, like: execution.statement,
      given: execution.plan.parameterTypes, sink: sink)
  }

  /// - Parameter outer: the statement that has the cursor's query.
  func open(
    _ cursor: DeclareCursorSyntax, parameters: [Datum], like outer: CachedStatement, given: [SQLType],
    sink: any ResultSink
  ) async throws(SQLError) {
    guard portals[cursor.name] == nil else {
      throw SQLError(.duplicateCursor, "cursor \"\(cursor.name)\" already exists")
    }
    guard portals.count < limits.portalsMax else {
      throw SQLError(.insufficientResources, "too many portals (\(limits.portalsMax))", hint: "Close some first.")
    }
    let history = try cursor.history()
    func statement(_ query: StatementSyntax) -> CachedStatement {
      let parsed = ParsedScript.Statement(
        syntax: query, text: outer.statement.text, parameterCount: outer.statement.parameterCount)
      let statement = CachedStatement(parsed, text: outer.text, given: given)
      statement.arguments = outer.arguments
      if !cursor.isHeld { statement.reader = .cursor }
      return statement
    }
    let (begun, current) = try await beginQuery(of: cursor, statement, parameters: parameters)
    try ForeignScan.refuseAddresses(among: begun.plan.columns ?? [], ofCursor: cursor.name, settings)
    guard begun.plan.changes.isEmpty else {
      throw SQLError(.featureNotSupported, "DECLARE CURSOR must not contain data-modifying statements in WITH")
    }
    guard begun.plan.columns != nil, case .rows(let rows, let columns, _, _) = try await start(begun, sink: sink) else {
      throw SQLError("42P11", "cannot open a statement without rows as cursor")
    }
    let portal = Portal(
      statement: begun.statement, parameters: parameters,
      columns: columns.map { Array($0.dropLast(current?.count ?? 0)) })
    (portal.current, portal.isBinary) = (current, cursor.isBinary)
    portal.readsInSteps = begun.statement.readsInSteps
    let portalRows = PortalRows(
      cursor: rows, tagName: .select, count: nil, limits: begun.executor.limits, in: transaction?.data)
    portal.rows = portalRows
    portal.scrolled = ScrolledRows(
      portalRows, history: history)
    if cursor.isHeld { portal.hold = .wanted }
    add(portal, as: cursor.name)
  }

  /// Before a commit: cursors that outlive it get all of their rows.
  func holdCursors() async throws(SQLError) {
    for portal in portals.values where portal.hold == .wanted {
      try await portal.rows?.keepAll()
      portal.hold = .held
    }
  }

  /// The portals of a transaction end with it.
  func dropPortals() {
    if portals.isEmpty { return }
    if portals.values.contains(where: { $0.hold == .held }) {
      portals = portals.filter { $0.value.hold == .held }
    } else {
      portals.removeAll(keepingCapacity: true)
    }
  }

  func fetch(_ fetch: FetchSyntax, sink: any ResultSink) async throws(SQLError) -> StatementResult {
    guard let portal = portals[fetch.cursor], portal !== runningPortal else {
      throw SQLError(.invalidCursorName, "cursor \"\(fetch.cursor)\" does not exist")
    }
    // A client has bound it, and not executed it yet.
    if portal.rows == nil, portal.columns != nil, !portal.isDone, !portal.isStarted {
      _ = try await start(portal, sink: sink)
    }
    guard let rows = portal.rows else {
      throw SQLError(.objectNotInPrerequisiteState, "portal \"\(fetch.cursor)\" cannot be run")
    }
    let scrolled = portal.scrolled ?? ScrolledRows(rows, history: .none)
    portal.scrolled = scrolled
    let cursor: any Operator
    switch fetch.motion {
    case .forward(0) where fetch.isMove, .backward(0) where fetch.isMove, .relative(0) where fetch.isMove:
      return .command(tag: "MOVE \(scrolled.isOnRow ? 1 : 0)")
    case .forward(let count) where count ?? 1 > 0: cursor = portal.next(count ?? .max)
    case .backward(let count?) where count < 0: cursor = portal.next(-max(count, -Int.max))
    default:
      cursor = ListedRows(portal.shown(try await scrolled.go(fetch.motion)))
      if !scrolled.isOnRow { _ = portal.shown([]) }
    }
    guard fetch.isMove else {
      return .rows(
        cursor, columns: try portal.columns?.formatted([portal.isBinary ? .binary : .text]), .fetch, count: nil)
    }
    var moved = 0
    while let batch = try await cursor.nextRows() { moved += batch.count }
    return .command(tag: "MOVE \(moved)")
  }
}

extension SQLSession {
  /// A cursor yields the rows as they were when it was opened. The tablets do not know what a transaction had written by
  /// then, so before a statement that writes, the rows that open cursors have left are fetched and kept here.
  ///
  /// So are those of a cursor that looks up rows by an index, where the statement is to see a newer snapshot: the transaction holds
  /// the history of its latest snapshot only.
  func keepOpenRows(from plan: StatementPlan) async throws(SQLError) {
    if case .select = plan.body {
      try await keepOpenRows(writing: false)
    } else {
      try await keepOpenRows(writing: plan.writes)
    }
  }

  var hasOpenRows: Bool { transaction?.data != nil && portals.values.contains { $0.rows != nil } }

  /// - Parameter locking: whether a `LockingCursor` locks its rows now, as their table may change. Otherwise it only finds them.
  func keepOpenRows(writing: Bool, locking: Bool = false) async throws(SQLError) {
    guard let data = transaction?.data, hasOpenRows, Rule.cursorsAreSnapshots.holds else { return }
    for portal in portals.values.sorted(by: { $0.number < $1.number }) {
      // The running statement may be that of a function which the portal is calling.
      guard let rows = portal.rows, !rows.isFetching else { continue }
      let losesSnapshot = (portal.readsInSteps || rows.locksAtFetch) && data.options.isolation == .readCommitted
      guard writing || losesSnapshot else { continue }
      if writing { try await rows.restoreLocks() }
      do throws(SQLError) {
        if rows.locksAtFetch, !locking {
          try await rows.keepCandidates()
        } else {
          try await rows.keepAll(defersErrors: portal.statement.plan?.runsRoutines == false)
        }
      } catch {
        portal.hasFailedAhead = true
        throw error
      }
    }
  }
}

extension DeclareCursorSyntax {
  /// Without an option, PostgreSQL scrolls where its plan can run backwards. Those of joins, groups, locks and constants cannot.
  fileprivate func history() throws(SQLError) -> ScrolledRows.History {
    guard case .select(let select) = query else { return .none }
    let locks = !select.locking.isEmpty
    if locks, isScrolled == true {
      throw SQLError(
        .featureNotSupported, "DECLARE SCROLL CURSOR ... FOR UPDATE is not supported",
        detail: "Scrollable cursors must be READ ONLY.")
    }
    if let isScrolled { return isScrolled ? .all : .none }
    let joins = select.from.count > 1 || select.from.contains { if case .join = $0 { true } else { false } }
    let readsNothing = select.from.isEmpty && select.values.isEmpty && select.setOperation == nil
    return locks || (select.orderBy.isEmpty && (joins || readsNothing || !select.groupBy.isEmpty)) ? .none : .recent
  }
}
