import Binder
import Executor
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Does for the innermost call of a machine what takes the session: it plans, and runs statements.
struct Interpreter {
  let frame: RoutineFrame
  let machine: RoutineMachine

  func serve(_ need: RoutineMachine.Stop, _ session: isolated SQLSession) async throws(SQLError) {
    switch need {
    case .finished, .pause, .costly, .enter, .leave: break
    case .plan(let fragment): try plan(fragment, session)
    case .type(let variable): try resolveType(of: variable, session)
    case .conversion(let key): frame.routine.add(try Conversion(key, in: context(of: session)), for: key)
    case .checks:
      for (rule, value) in machine.checks {
        let caller = CallingStatement(beginning: frame.beginning)
        _ = try await session.callingExecutor(session.evaluation(parameters: [value]), from: caller, sink: frame.sink)
          .value(ofStored: rule, [])
      }
      frame.hasPassedChecks = true
    case .call:
      guard let call = frame.formula?.calls[frame.callCount] else { break }
      if let function = call.function {
        call.site = try session.site(of: function, from: nil)
      } else {
        let context = session.routineEnvironment().context.with(parameters: frame.values)
        let caller = session.formulaAsStatement(of: frame)
        let values = SlotValues(context, of: caller, on: session.queryLoop, sink: frame.sink)
        frame.finishCall(with: try await values.value(of: call.source, in: session))
      }
    case .rows: if case .rows(let loop)? = frame.scopes.last { try await fetchRows(of: loop, session) }
    case .results: try await frame.keepResults()
    case .closeScope:
      switch frame.scopes.popLast() {
      case .protection(_, let savepoint?): session.release(savepoint: savepoint)
      case .rows(let loop): end(loop, session)
      default: break
      }
      frame.position += 1
    case .command(let number):
      try await execute(frame.routine.code.commands[number], session)
      frame.position += 1
    }
  }

  private func execute(_ command: RoutineCode.Command, _ session: isolated SQLSession)
    async throws(SQLError)
  {
    // A query may compute one of several operands.
    let operands = if case .query = command { [TypedValue]() } else { exchange(&frame.operands, with: []) }
    switch command {
    case .query(let fragment): frame.value = try await value(ofQuery: fragment, session)
    case .perform(let query): try await perform(query, session)
    case .execute(let query, let targets, let isStrict):
      try await execute(query, operands, into: targets, isStrict: isStrict, session)
    case .openLoop(let query, let use): try await openLoop(over: query, operands, use, session)
    case .openCursorLoop(let variable, let cursor): try await openLoop(overCursor: cursor, into: variable, session)
    case .open(let cursor, let query, let isScrolled):
      _ = try await open(cursor, query, operands, isScrolled: isScrolled, session)
    case .fetch(let cursor, let motion, let targets):
      try await fetch(cursor, motion, count: operands.first?.datum, into: targets, session)
    case .close(let cursor): session.portals.close(try openName(of: cursor, session))
    case .raise(let raise): try await self.raise(raise, operands, session)
    case .failAssertion:
      let message = operands.isEmpty ? nil : try messageText(of: operands[0], session)
      throw SQLError("P0004", message ?? "assertion failed")
    case .failCase: throw SQLError("20000", "case not found", hint: "CASE statement is missing ELSE part.")
    case .failWithoutReturn:
      let kind = frame.program.firstOfTrigger == nil ? "function" : "trigger procedure"
      throw SQLError("2F005", "control reached end of \(kind) without RETURN")
    case .diagnostics(let isStacked, let items): try assignDiagnostics(items, isStacked: isStacked, session)
    case .endTransaction(let commits, let chains):
      guard frame.mayEndTransaction else { throw SQLError("2D000", "invalid transaction termination") }
      if frame.isProtected {
        throw SQLError("2D000", "cannot \(commits ? "commit" : "roll back") while a subtransaction is active")
      }
      try await session.endTransactionOfRoutine(commits: commits, chains: chains)
    }
  }

  private func plan(_ fragment: Int, _ session: isolated SQLSession) throws(SQLError) {
    guard let operand = frame.routine.code.operands[fragment] else { throw SQLError(.internalError, "no expression") }
    let environment = session.routineEnvironment()
    let plan = try session.plan(of: cached(operand.fragment, session))
    frame.routine.formulas[fragment] = Formula(operand, plan, in: frame, environment)
  }

  private func resolveType(of number: Int, _ session: isolated SQLSession) throws(SQLError) {
    let variable = frame.program.variables[number]
    guard case .named(let name) = variable.type else { return }
    let (type, declared) = try context(of: session).type(of: variable, named: name, in: frame.function)
    guard type.representation != .none else {
      throw SQLError(.featureNotSupported, "variable \"\(variable.name)\" has pseudo-type \(TypeCatalog.format(type))")
    }
    frame.routine.namedTypes[number] = Declaration(type, declared)
  }

  private func context(of session: isolated SQLSession) -> BindingContext {
    var context = session.bindingContext()
    frame.routine.shapes = frame.routine.shapes.with(context.catalog)
    context.shapes = frame.routine.shapes
    return context
  }

  func text(of value: TypedValue, _ session: isolated SQLSession) -> String? {
    value.datum.isNull ? nil : TextFormat.text(value.datum, as: value.type, settings: session.formatSettings)
  }

  /// The text of any value for a message, within the node's memory.
  func messageText(of value: TypedValue, _ session: isolated SQLSession) throws(SQLError) -> String? {
    if value.datum.isNull { return nil }
    var buffer = TextBuffer()
    try buffer.append(value.datum, as: value.type, settings: session.formatSettings)
    return buffer.text
  }
}
