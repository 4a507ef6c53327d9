import Executor
import Expressions
import Keys
import Plan
import Planner
import Schema
import SessionState
import Syntax
import Values

/// How a statement of a program ends.
enum ControlFlow {
  case next
  case exit(isContinue: Bool, label: String?)
  case returned
}

/// One run of a loop.
final class LoopRun {
  let label: String?
  let body: [Program.Statement]
  /// The loop itself.
  let statement: Program.Statement?
  var count = 0
  /// How the loop's statement ends.
  var outcome = ControlFlow.next

  init(label: String?, body: [Program.Statement], statement: Program.Statement?) {
    (self.label, self.body, self.statement) = (label, body, statement)
  }
}

/// Runs the program of one call. The session plans and runs the statements and the expressions in it.
struct Interpreter {
  let frame: RoutineFrame

  func run(in session: isolated SQLSession) async throws(SQLError) {
    do throws(SQLError) {
      try await session.routines.step()
      if case .returned = try await execute(frame.program.block, session) { return }
      frame.current = nil
      try returnAtEnd()
    } catch { throw frame.isRepeatingError ? error : error.leaving(frame.location) }
  }

  private func returnAtEnd() throws(SQLError) {
    let function = frame.function
    if function.returnsSet || function.traits.language == .sql { return }
    if function.result.kind == .void || !function.columns.isEmpty { return try frame.add(result: frame.outputs) }
    let kind = frame.program.firstOfTrigger == nil ? "function" : "trigger procedure"
    throw SQLError("2F005", "control reached end of \(kind) without RETURN")
  }

  // MARK: - Blocks and branches

  func execute(_ block: Program.Block, _ session: isolated SQLSession) async throws(SQLError) -> ControlFlow {
    for variable in block.variables { try await initialize(variable, session) }
    let flow =
      block.handlers.isEmpty ? try await execute(block.body, session) : try await executeProtected(block, session)
    if case .exit(isContinue: false, let label?) = flow, label == block.label { return .next }
    return flow
  }

  private func execute(_ statements: [Program.Statement], _ session: isolated SQLSession) async throws(SQLError)
    -> ControlFlow
  {
    let around = frame.current
    for statement in statements {
      frame.current = statement
      try await session.routines.step()
      let flow = try await execute(statement.action, session)
      if case .next = flow { continue }
      return flow
    }
    frame.current = around
    return .next
  }

  private func execute(_ action: Program.Action, _ session: isolated SQLSession) async throws(SQLError) -> ControlFlow {
    switch action {
    case .block(let block): return try await execute(block, session)
    case .assign(let target, let value): try await assign(try await evaluate(value, session), to: target, session)
    case .choose(let branches, let otherwise):
      for branch in branches where try await holds(branch.condition, session) {
        return try await execute(branch.body, session)
      }
      guard let otherwise else {
        throw SQLError("20000", "case not found", hint: "CASE statement is missing ELSE part.")
      }
      return try await execute(otherwise, session)
    case .loop(let label, let loop, let body): return try await execute(loop, label: label, body, session)
    case .exit(let isContinue, let label, let condition):
      if let condition, try await !holds(condition, session) { break }
      return .exit(isContinue: isContinue, label: label)
    case .return(let value):
      if !frame.function.returnsSet { try await addResult(value, session) }
      return .returned
    case .returnNext(let value): try await addResult(value, session)
    case .returnQuery(let query): try await addResults(of: query, session)
    case .result(let last): try await addResults(ofLast: last, session)
    case .raise(let raise): try await self.raise(raise, session)
    case .assert(let condition, let message):
      if (try? session.settings.value("plpgsql.check_asserts")) == "off" { break }
      if try await holds(condition, session) { break }
      var text: String?
      if let message { text = self.text(of: try await evaluate(message, session), session) }
      throw SQLError("P0004", text ?? "assertion failed")
    case .execute(let query, let targets, let isStrict):
      try await execute(query, into: targets, isStrict: isStrict, session)
    case .perform(let query):
      try await forEachRow(of: .written(query), session) { _, _ in }
    case .diagnostics(let isStacked, let items): try await assignDiagnostics(items, isStacked: isStacked, session)
    case .open(let cursor, let query, let isScrolled, let arguments):
      _ = try await open(cursor, query, isScrolled: isScrolled, arguments, session)
    case .fetch(let cursor, let motion, let count, let targets):
      try await fetch(cursor, motion, count: count, into: targets, session)
    case .close(let cursor): session.portals[try openName(of: cursor, session)] = nil
    case .endTransaction(let commits, let chains): try await endTransaction(commits: commits, chains: chains, session)
    }
    return .next
  }

  // MARK: - Exceptions

  /// A block with handlers runs behind a savepoint.
  private func executeProtected(_ block: Program.Block, _ session: isolated SQLSession) async throws(SQLError)
    -> ControlFlow
  {
    let savepoint = try session.makeSavepoint("")
    frame.protectedDepth += 1
    defer { frame.protectedDepth -= 1 }
    let handler: Program.Handler
    var failure: SQLError
    do throws(SQLError) {
      let flow = try await execute(block.body, session)
      session.release(savepoint: savepoint)
      return flow
    } catch {
      defer { session.release(savepoint: savepoint) }
      guard let found = block.handlers.first(where: { $0.states.contains(where: error.state.belongs) }) else {
        throw error
      }
      (handler, failure) = (found, session.shown(error))
      let phase = session.transaction?.phase ?? .implicit
      try await session.rollBack(toSavepoint: savepoint)
      session.transaction?.phase = phase
    }
    if !frame.isRepeatingError { failure = failure.leaving(frame.location) }
    frame.declare(block.errorVariable, TypedValue(.text(failure.state.code), .text))
    frame.declare(block.errorVariable + 1, TypedValue(.text(failure.message), .text))
    let around = frame.handled
    (frame.handled, frame.isRepeatingError) = (failure, false)
    frame.protectedDepth -= 1
    defer {
      frame.handled = around
      frame.protectedDepth += 1
    }
    return try await execute(handler.body, session)
  }

  // MARK: - Loops

  private func execute(
    _ loop: Program.Loop, label: String?, _ body: [Program.Statement], _ session: isolated SQLSession
  ) async throws(SQLError) -> ControlFlow {
    let run = LoopRun(label: label, body: body, statement: frame.current)
    switch loop {
    case .while(let condition):
      repeat {
        if let condition, try await !holds(condition, session) { break }
      } while try await iterate(run, session)
      return run.outcome
    case .integers(let variable, let first, let last, let step, let isReverse):
      let start = try await integer(first, "lower bound of FOR loop", session)
      let end = try await integer(last, "upper bound of FOR loop", session)
      let distance = if let step { try await integer(step, "BY value of FOR loop", session) } else { 1 }
      guard distance > 0 else {
        throw SQLError(.invalidParameterValue, "BY value of FOR loop must be greater than zero")
      }
      for number in stride(from: start, through: end, by: isReverse ? -distance : distance) {
        frame.declare(variable, TypedValue(.int4(Int32(number)), .int4))
        guard try await iterate(run, session) else { break }
      }
    case .rows(let targets, let query):
      try await forEachRow(of: try await openLoop(query, session), into: targets, batchCount: 100, run, session)
    case .cursor(let variable, let cursor, let arguments):
      let before = frame.values[cursor]
      let name = try await open(cursor, nil, isScrolled: false, arguments, session)
      frame.declare(variable, TypedValue(.null, .record))
      // The body may ask for the row that the cursor stands on.
      try await forEachRow(of: name, into: [Program.Target(variable: variable)], batchCount: 1, run, session)
      frame.values[cursor] = before
    case .elements(let targets, let slice, let array):
      for part in try parts(of: try await evaluate(array, session), slice: slice, for: targets) {
        if targets.count > 1, case .record(let row) = part.datum {
          try await assign(row.values, row.fields, to: targets, session)
        } else {
          try await assign(part, to: targets[0], session)
        }
        guard try await iterate(run, session) else { break }
      }
    }
    frame.setFound(run.count > 0)
    return run.outcome
  }

  /// Runs the body of a loop once.
  /// - Returns: whether the loop goes on.
  func iterate(_ loop: LoopRun, _ session: isolated SQLSession) async throws(SQLError) -> Bool {
    loop.count += 1
    try await session.routines.step()
    let flow = try await execute(loop.body, session)
    frame.current = loop.statement
    if case .next = flow { return true }
    if case .exit(let isContinue, let label) = flow, label == nil || label == loop.label { return isContinue }
    loop.outcome = flow
    return false
  }

  /// The elements of an array, or its slices of so many dimensions.
  private func parts(
    of value: TypedValue, slice: Int, for targets: [Program.Target]
  ) throws(SQLError) -> [TypedValue] {
    if value.datum.isNull { throw SQLError("22004", "FOREACH expression must not be null") }
    guard case .array(let array) = value.datum else {
      throw SQLError(
        .datatypeMismatch, "FOREACH expression must yield an array, not type \(TypeCatalog.format(value.type))")
    }
    guard slice <= array.dimensions.count else {
      throw SQLError(
        .arraySubscriptError, "slice dimension (\(slice)) is out of the valid range 0..\(array.dimensions.count)")
    }
    guard targets[0].fields.isEmpty == false || (frame.types[targets[0].variable].kind.element != nil) == (slice > 0)
    else {
      let rule = slice > 0 ? "FOREACH ... SLICE loop variable must be" : "FOREACH loop variable must not be"
      throw SQLError(.datatypeMismatch, "\(rule) of an array type")
    }
    if slice == 0 { return array.elements.map { TypedValue($0, SQLType(array.elementType, value.type.modifier)) } }
    let dimensions = Array(array.dimensions.suffix(slice))
    let size = dimensions.reduce(1) { $0 * Int($1.count) }
    return stride(from: 0, to: array.elements.count, by: size).map { start in
      let part = ArrayValue(Array(array.elements[start..<start + size]), of: array.elementType, dimensions: dimensions)
      return TypedValue(.array(part), value.type)
    }
  }

  // MARK: - Transactions

  private func endTransaction(commits: Bool, chains: Bool, _ session: isolated SQLSession) async throws(SQLError) {
    guard frame.mayEndTransaction else { throw SQLError("2D000", "invalid transaction termination") }
    guard frame.protectedDepth == 0 else {
      throw SQLError("2D000", "cannot \(commits ? "commit" : "roll back") while a subtransaction is active")
    }
    try await session.endTransactionOfRoutine(commits: commits, chains: chains)
  }
}

extension SQLState {
  /// Whether a handler for a code, a class or `OTHERS` takes it.
  fileprivate func belongs(to condition: String) -> Bool {
    if condition.isEmpty { return self != .queryCanceled && code != "P0004" }
    return code == condition || condition.hasSuffix("000") && code.hasPrefix(condition.prefix(2))
  }
}
