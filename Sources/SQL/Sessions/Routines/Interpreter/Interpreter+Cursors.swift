import Binder
import Executor
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The cursors of a program, and its loops over rows. Both are portals of the session.
extension Interpreter {
  /// - Parameter query: nil for that of the variable's declaration.
  /// - Returns: the name of the portal, which the variable has from now on.
  func open(
    _ variable: Int, _ query: Program.Query?, _ operands: [TypedValue], isScrolled: Bool?,
    _ session: isolated SQLSession
  ) async throws(SQLError) -> String {
    let given = try frame.cursorName(of: variable)
    try session.routines.endRegionalAttempt()
    if let given, session.portals[given] != nil {
      throw SQLError(.duplicateCursor, "cursor \"\(given)\" already in use")
    }
    if given == nil, frame.program.variables[variable].isConstant {
      throw SQLError("22005", "variable \"\(frame.program.variables[variable].name)\" is declared CONSTANT")
    }
    let declared = frame.program.variables[variable].cursor
    guard let query = query ?? declared.map({ .written($0.query) }) else {
      throw SQLError(.internalError, "a cursor without a query")
    }
    let (statement, parameters) = try await only(query, operands, session)
    let name = given ?? unusedPortalName(session)
    try await CursorCommands.open(
      DeclareCursorSyntax(name: name, query: statement.statement.syntax, isScrolled: isScrolled),
      parameters: parameters,
      like: statement, given: statement.given, in: session, sink: frame.sink)
    frame.values[variable] = .text(name)
    return name
  }

  // MARK: - Loops

  func openLoop(over query: Program.Query, _ operands: [TypedValue], _ use: RowLoop.Use, _ session: isolated SQLSession)
    async throws(SQLError)
  {
    let loop = RowLoop(use)
    guard case .variables = use else {
      loop.statements = try await prepare(query, operands, session)[...]
      return frame.scopes.append(.rows(loop))
    }
    let prepared = try await only(query, operands, session)
    if !prepared.statement.isPrepared { prepared.statement.reader = .loop }
    guard case .rows(let rows, let columns, _, _) = try await start(prepared, session) else {
      throw SQLError("42P11", "cannot open a statement without rows as cursor")
    }
    let portal = Portal(statement: prepared.statement, parameters: [], columns: columns)
    portal.readsInSteps = prepared.statement.readsInSteps
    portal.rows = PortalRows(
      cursor: rows, tagName: .select, count: nil, limits: session.executor(parameters: []).limits,
      in: session.transaction?.data
    )
    let name = unusedPortalName(session)
    session.portals.add(portal, as: name, at: session.statementTime)
    begin(loop, over: name, batchCount: 100, session)
  }

  func openLoop(overCursor cursor: Int, into variable: Int, _ session: isolated SQLSession) async throws(SQLError) {
    let loop = RowLoop(.variables([Program.Target(variable: variable)]))
    loop.restored = (cursor, frame.values[cursor])
    let name = try await open(cursor, nil, [], isScrolled: false, session)
    frame.declare(variable, TypedValue(.null, .record))
    // The body may ask for the row that the cursor stands on.
    begin(loop, over: name, batchCount: 1, session)
  }

  private func begin(_ loop: RowLoop, over name: String, batchCount: Int, _ session: isolated SQLSession) {
    if let portal = session.portals[name] {
      (loop.portal, loop.fields) = ((name, portal, batchCount), (portal.columns ?? []).map(\.field))
      loop.domains = (portal.columns ?? []).map(\.domain)
      session.routines.loopPortals.append(portal)
    }
    frame.scopes.append(.rows(loop))
  }

  /// Gives a loop its next batch, or its end.
  func fetchRows(of loop: RowLoop, _ session: isolated SQLSession) async throws(SQLError) {
    if let (_, portal, count) = loop.portal, let rows = try await portal.take(count) { return loop.take(rows) }
    while loop.portal == nil {
      if let rows = try await loop.cursor?.nextRows() { return loop.take(rows) }
      guard let next = loop.statements.popFirst() else { break }
      let started = try await rows(of: next, session)
      (loop.cursor, loop.fields) = (started?.cursor, started?.fields ?? [])
    }
    loop.isOver = true
  }

  /// Ends a loop that no error has stopped.
  func end(_ loop: RowLoop, _ session: isolated SQLSession) {
    session.close(loop)
    guard case .variables(let targets) = loop.use else { return frame.note(rowCount: loop.count) }
    if let (variable, value) = loop.restored { frame.values[variable] = value }
    if loop.count == 0 { frame.queue(nil, loop.fields, domains: loop.domains, for: targets) }
    frame.setFound(loop.count > 0)
  }

  // MARK: - Cursors

  /// `FETCH` and `MOVE`.
  func fetch(
    _ variable: Int, _ given: CursorMotion, count: Datum?, into targets: [Program.Target],
    _ session: isolated SQLSession
  ) async throws(SQLError) {
    let name = try openName(of: variable, session)
    var motion = given
    if case .int4(let count)? = count {
      let number = Int(count)
      motion =
        switch given {
        case .forward: .forward(number)
        case .backward: .backward(number)
        case .absolute: .absolute(number)
        case .relative: .relative(number)
        }
    }
    let fetch = FetchSyntax(cursor: name, motion: motion, isMove: targets.isEmpty)
    switch try await CursorCommands.fetch(fetch, in: session, sink: frame.sink) {
    case .command(let tag): frame.rowCount = CommandTag.count(in: tag)
    case .rows(let cursor, let columns, _, _):
      let row = try await cursor.nextRows()?.first
      // Another function may have opened the cursor.
      let fields = (columns ?? []).enumerated().map { place, column in
        RecordValue.Field(name: column.name, type: frame.routine.type(of: row?[place] ?? .null, column.type))
      }
      frame.rowCount = row == nil ? 0 : 1
      frame.queue(row, fields, domains: (columns ?? []).map(\.domain), for: targets)
    }
    frame.setFound(frame.rowCount > 0)
  }

  /// The name of the open portal that a variable stands for.
  func openName(of variable: Int, _ session: isolated SQLSession) throws(SQLError) -> String {
    guard let name = try frame.cursorName(of: variable) else {
      throw SQLError("22004", "cursor variable \"\(frame.program.variables[variable].name)\" is null")
    }
    try session.routines.endRegionalAttempt()
    guard session.portals[name] != nil else { throw SQLError(.invalidCursorName, "cursor \"\(name)\" does not exist") }
    return name
  }

  private func only(_ query: Program.Query, _ operands: [TypedValue], _ session: isolated SQLSession)
    async throws(SQLError) -> Prepared
  {
    let all = try await prepare(query, operands, session)
    guard all.count == 1 else { throw SQLError("42P11", "cannot open multi-query plan as cursor") }
    guard case .execute(let name, let arguments) = all[0].statement.statement.syntax else { return all[0] }
    let execution = try await session.begin(all[0].statement, parameters: all[0].parameters)
    let bound = try await PreparedCommands(execution, sink: frame.sink).bind(name, arguments, in: session)
    return (bound.statement, bound.values)
  }

  private func unusedPortalName(_ session: isolated SQLSession) -> String {
    while true {
      session.routines.unnamedPortalCount += 1
      let name = "<unnamed portal \(session.routines.unnamedPortalCount)>"
      if session.portals[name] == nil { return name }
    }
  }
}

extension RoutineFrame {
  /// The portal that `WHERE CURRENT OF` means where it names a variable.
  func portalName(ofVariable name: String) -> String? {
    let variables = program.variables.indices.reversed().filter { program.variables[$0].name == name }
    return variables.lazy.compactMap { try? self.cursorName(of: $0) }.first
  }

  fileprivate func cursorName(of variable: Int) throws(SQLError) -> String? {
    let refcursor: UInt32 = 1790
    guard declarations[variable].type.kind.oid == refcursor else {
      let name = program.variables[variable].name
      throw SQLError(.datatypeMismatch, "variable \"\(name)\" must be of type cursor or refcursor")
    }
    return if case .text(let name) = values[variable] { name } else { nil }
  }
}

extension SQLSession {
  func close(_ loop: RowLoop) {
    guard let (name, portal, _) = loop.portal else { return }
    routines.loopPortals.removeLast()
    if portals[name] === portal { portals.close(name) }
  }
}
