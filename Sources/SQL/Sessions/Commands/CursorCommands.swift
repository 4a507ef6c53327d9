import Executor
import Plan
import Syntax
import Values

/// Cursors: portals that SQL makes and reads.
enum CursorCommands {
  static func declare(
    _ cursor: DeclareCursorSyntax, _ execution: Execution, in session: isolated SQLSession, sink: any ResultSink
  ) async throws(SQLError) {
    guard cursor.isHeld || session.transaction?.phase == .block || !session.place.isAlone else {
      throw SQLError(.noActiveTransaction, "DECLARE CURSOR can only be used in transaction blocks")
    }
    try await open(
      cursor, parameters: execution.executor.evaluation.parameters, like: execution.statement,
      given: execution.bound.parameterTypes, in: session, sink: sink)
  }

  /// - Parameter outer: the statement that has the cursor's query.
  static func open(
    _ cursor: DeclareCursorSyntax, parameters: [Datum], like outer: CachedStatement, given: [SQLType],
    in session: isolated SQLSession, sink: any ResultSink
  ) async throws(SQLError) {
    guard session.portals[cursor.name] == nil else {
      throw SQLError(.duplicateCursor, "cursor \"\(cursor.name)\" already exists")
    }
    try session.portals.requireRoom(for: cursor.name)
    let history = try cursor.history()
    func statement(_ query: StatementSyntax) -> CachedStatement {
      let parsed = ParsedScript.Statement(
        syntax: query, text: outer.statement.text, parameterCount: outer.statement.parameterCount)
      let statement = CachedStatement(parsed, text: outer.text, given: given)
      statement.arguments = outer.arguments
      if !cursor.isHeld { statement.reader = .cursor }
      return statement
    }
    let (begun, current) = try await session.beginQuery(of: cursor, statement, parameters: parameters)
    try ForeignScan.refuseAddresses(among: begun.bound.columns ?? [], ofCursor: cursor.name, session.settings)
    guard begun.bound.changes.isEmpty else {
      throw SQLError(.featureNotSupported, "DECLARE CURSOR must not contain data-modifying statements in WITH")
    }
    guard begun.bound.columns != nil,
      case .rows(let rows, let columns, _, _) = try await StatementRun.start(begun, in: session, sink: sink)
    else {
      throw SQLError("42P11", "cannot open a statement without rows as cursor")
    }
    let portal = Portal(
      statement: begun.statement, parameters: parameters,
      columns: columns.map { Array($0.dropLast(current?.count ?? 0)) })
    portal.current = current
    portal.isBinary = cursor.isBinary
    portal.readsInSteps = begun.statement.readsInSteps
    let portalRows = PortalRows(
      cursor: rows, tagName: .select, count: nil, limits: begun.executor.limits, in: session.transaction?.data)
    portal.rows = portalRows
    portal.scrolled = ScrolledRows(
      portalRows, history: history)
    if cursor.isHeld { portal.hold = .wanted }
    session.portals.add(portal, as: cursor.name, at: session.statementTime)
  }

  static func fetch(_ fetch: FetchSyntax, in session: isolated SQLSession, sink: any ResultSink) async throws(SQLError)
    -> StatementResult
  {
    guard let portal = session.portals[fetch.cursor], portal !== session.runningPortal else {
      throw SQLError(.invalidCursorName, "cursor \"\(fetch.cursor)\" does not exist")
    }
    // A client has bound it, and not executed it yet.
    if portal.rows == nil, portal.columns != nil, !portal.isDone, !portal.isStarted {
      try await PortalRun(portal, rowsMax: 0, sink: sink, meter: nil).begin(session)?.finish()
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
