import Executor
import Expressions
import Keys
import Plan
import Planner
import Schema
import SessionState
import Syntax
import Values

/// The cursors of a program, and its loops over rows. Both are portals of the session.
extension Interpreter {
  /// - Parameter query: nil for that of the variable's declaration.
  /// - Returns: the name of the portal, which the variable has from now on.
  func open(
    _ variable: Int, _ query: Program.Query?, isScrolled: Bool?, _ arguments: [Fragment], _ session: isolated SQLSession
  ) async throws(SQLError) -> String {
    let given = try name(of: variable)
    if let given, session.portals[given] != nil {
      throw SQLError(.duplicateCursor, "cursor \"\(given)\" already in use")
    }
    if given == nil, frame.program.variables[variable].isConstant {
      throw SQLError("22005", "variable \"\(frame.program.variables[variable].name)\" is declared CONSTANT")
    }
    let declared = frame.program.variables[variable].cursor
    for (parameter, argument) in zip(declared?.parameters ?? [], arguments) {
      try await initialize(parameter, session)
      try await assign(try await evaluate(argument, session), to: Program.Target(variable: parameter), session)
    }
    guard let query = query ?? declared.map({ .written($0.query) }) else {
      throw SQLError(.internalError, "a cursor without a query")
    }
    let (statement, parameters) = try await only(query, session)
    let name = given ?? unusedPortalName(session)
    try await session.open(
      DeclareCursorSyntax(name: name, query: statement.statement.syntax, isScrolled: isScrolled),
      parameters: parameters,
      like: statement, given: statement.given, sink: frame.sink)
    frame.values[variable] = .text(name)
    return name
  }

  /// - Returns: the name of the portal.
  func openLoop(_ query: Program.Query, _ session: isolated SQLSession) async throws(SQLError) -> String {
    let prepared = try await only(query, session)
    guard case .rows(let rows, let columns, _, _) = try await start(prepared, session) else {
      throw SQLError("42P11", "cannot open a statement without rows as cursor")
    }
    let portal = Portal(statement: prepared.statement, parameters: [], columns: columns)
    portal.readsInSteps = prepared.statement.plan?.readsInSteps ?? true
    portal.rows = PortalRows(cursor: rows, tagName: .select, count: nil, memory: session.limits.execution.memory)
    let name = unusedPortalName(session)
    session.add(portal, as: name)
    return name
  }

  /// Runs the body of a loop for the rows of a portal, and closes that.
  func forEachRow(
    of name: String, into targets: [Program.Target], batchCount: Int, _ loop: LoopRun, _ session: isolated SQLSession
  ) async throws(SQLError) {
    guard let portal = session.portals[name] else { return }
    session.routines.loopPortals.append(portal)
    defer {
      session.routines.loopPortals.removeLast()
      if session.portals[name] === portal { session.portals[name] = nil }
    }
    let fields = (portal.columns ?? []).map(\.field)
    var isEmpty = true
    while let rows = try await portal.take(batchCount) {
      isEmpty = false
      for row in rows {
        try await assign(row, fields, to: targets, session)
        guard try await iterate(loop, session) else { return }
      }
    }
    if isEmpty { try await assign(nil, fields, to: targets, session) }
  }

  /// `FETCH` and `MOVE`.
  func fetch(
    _ variable: Int, _ given: CursorMotion, count: Fragment?, into targets: [Program.Target],
    _ session: isolated SQLSession
  ) async throws(SQLError) {
    let name = try openName(of: variable, session)
    var motion = given
    if let count {
      let number = try await integer(count, "relative or absolute cursor position", session)
      motion =
        switch given {
        case .forward: .forward(number)
        case .backward: .backward(number)
        case .absolute: .absolute(number)
        case .relative: .relative(number)
        }
    }
    switch try await session.fetch(FetchSyntax(cursor: name, motion: motion, isMove: targets.isEmpty), sink: frame.sink)
    {
    case .command(let tag): frame.rowCount = CommandTag.count(in: tag)
    case .rows(let cursor, let columns, _, _):
      let row = try await cursor.next()?.first
      // Another function may have opened the cursor.
      let fields = (columns ?? []).enumerated().map { place, column in
        RecordValue.Field(name: column.name, type: frame.routine.type(of: row?[place] ?? .null, column.type))
      }
      frame.rowCount = row == nil ? 0 : 1
      try await assign(row, fields, to: targets, session)
    }
    frame.setFound(frame.rowCount > 0)
  }

  /// The name of the open portal that a variable stands for.
  func openName(of variable: Int, _ session: isolated SQLSession) throws(SQLError) -> String {
    guard let name = try self.name(of: variable) else {
      throw SQLError("22004", "cursor variable \"\(frame.program.variables[variable].name)\" is null")
    }
    guard session.portals[name] != nil else { throw SQLError(.invalidCursorName, "cursor \"\(name)\" does not exist") }
    return name
  }

  /// The portal that `WHERE CURRENT OF` means where it names a variable.
  func portalName(ofVariable name: String) -> String? {
    let variables = frame.program.variables.indices.reversed().filter { frame.program.variables[$0].name == name }
    return variables.lazy.compactMap { try? self.name(of: $0) }.first
  }

  private func name(of variable: Int) throws(SQLError) -> String? {
    let refcursor: UInt32 = 1790
    guard frame.types[variable].kind.oid == refcursor else {
      let name = frame.program.variables[variable].name
      throw SQLError(.datatypeMismatch, "variable \"\(name)\" must be of type cursor or refcursor")
    }
    return if case .text(let name) = frame.values[variable] { name } else { nil }
  }

  private func only(_ query: Program.Query, _ session: isolated SQLSession) async throws(SQLError) -> Prepared {
    let all = try await prepare(query, session)
    guard all.count == 1 else { throw SQLError("42P11", "cannot open multi-query plan as cursor") }
    guard case .execute(let name, let arguments) = all[0].statement.statement.syntax else { return all[0] }
    let bound = try await session.bindPrepared(
      name: name, arguments, try session.begin(all[0].statement, parameters: all[0].parameters), sink: frame.sink)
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
