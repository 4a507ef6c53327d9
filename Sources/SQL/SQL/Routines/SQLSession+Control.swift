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

/// The interpreter: blocks, branches and loops.
extension SQLSession {
  func execute(_ block: Program.Block, _ frame: RoutineFrame) async throws(SQLError) -> ControlFlow {
    for variable in block.variables { try await initialize(variable, frame) }
    let flow = block.handlers.isEmpty ? try await execute(block.body, frame) : try await executeProtected(block, frame)
    if case .exit(isContinue: false, let label?) = flow, label == block.label { return .next }
    return flow
  }

  private func execute(_ statements: [Program.Statement], _ frame: RoutineFrame) async throws(SQLError) -> ControlFlow {
    let around = frame.current
    for statement in statements {
      frame.current = statement
      try await step()
      let flow = try await execute(statement.action, frame)
      if case .next = flow { continue }
      return flow
    }
    frame.current = around
    return .next
  }

  private func execute(_ action: Program.Action, _ frame: RoutineFrame) async throws(SQLError) -> ControlFlow {
    switch action {
    case .block(let block): return try await execute(block, frame)
    case .assign(let target, let value): try await assign(try await evaluate(value, frame), to: target, frame)
    case .choose(let branches, let otherwise):
      for branch in branches where try await holds(branch.condition, frame) {
        return try await execute(branch.body, frame)
      }
      guard let otherwise else {
        throw SQLError("20000", "case not found", hint: "CASE statement is missing ELSE part.")
      }
      return try await execute(otherwise, frame)
    case .loop(let label, let loop, let body): return try await execute(loop, label: label, body, frame)
    case .exit(let isContinue, let label, let condition):
      if let condition, try await !holds(condition, frame) { break }
      return .exit(isContinue: isContinue, label: label)
    case .return(let value):
      if !frame.function.returnsSet { try await addResult(value, frame) }
      return .returned
    case .returnNext(let value): try await addResult(value, frame)
    case .returnQuery(let query): try await addResults(of: query, frame)
    case .result(let last): try await addResults(ofLast: last, frame)
    case .raise(let raise): try await self.raise(raise, frame)
    case .assert(let condition, let message):
      if (try? settings.value("plpgsql.check_asserts")) == "off" { break }
      if try await holds(condition, frame) { break }
      var text: String?
      if let message { text = self.text(of: try await evaluate(message, frame)) }
      throw SQLError("P0004", text ?? "assertion failed")
    case .execute(let query, let targets, let isStrict):
      try await execute(query, into: targets, isStrict: isStrict, frame)
    case .perform(let query):
      try await forEachRow(of: .written(query), frame) { _, _ in }
    case .diagnostics(let isStacked, let items): try await assignDiagnostics(items, isStacked: isStacked, frame)
    case .open(let cursor, let query, let isScrolled, let arguments):
      _ = try await open(cursor, query, isScrolled: isScrolled, arguments, frame)
    case .fetch(let cursor, let motion, let count, let targets):
      try await fetch(cursor, motion, count: count, into: targets, frame)
    case .close(let cursor): portals[try openName(of: cursor, frame)] = nil
    case .endTransaction(let commits, let chains): try await endTransaction(commits: commits, chains: chains, frame)
    }
    return .next
  }

  // MARK: - Exceptions

  /// A block with handlers runs behind a savepoint.
  private func executeProtected(_ block: Program.Block, _ frame: RoutineFrame) async throws(SQLError) -> ControlFlow {
    let savepoint = try makeSavepoint("")
    frame.protectedDepth += 1
    defer { frame.protectedDepth -= 1 }
    let handler: Program.Handler
    var failure: SQLError
    do throws(SQLError) {
      let flow = try await execute(block.body, frame)
      release(savepoint: savepoint)
      return flow
    } catch {
      defer { release(savepoint: savepoint) }
      guard let found = block.handlers.first(where: { $0.states.contains(where: error.state.belongs) }) else {
        throw error
      }
      (handler, failure) = (found, shown(error))
      let phase = transaction?.phase ?? .implicit
      try await rollBack(toSavepoint: savepoint)
      transaction?.phase = phase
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
    return try await execute(handler.body, frame)
  }

  // MARK: - Loops

  private func execute(
    _ loop: Program.Loop, label: String?, _ body: [Program.Statement], _ frame: RoutineFrame
  ) async throws(SQLError) -> ControlFlow {
    let run = LoopRun(label: label, body: body, statement: frame.current)
    switch loop {
    case .while(let condition):
      repeat {
        if let condition, try await !holds(condition, frame) { break }
      } while try await iterate(run, frame)
      return run.outcome
    case .integers(let variable, let first, let last, let step, let isReverse):
      let start = try await integer(first, "lower bound of FOR loop", frame)
      let end = try await integer(last, "upper bound of FOR loop", frame)
      let distance = if let step { try await integer(step, "BY value of FOR loop", frame) } else { 1 }
      guard distance > 0 else {
        throw SQLError(.invalidParameterValue, "BY value of FOR loop must be greater than zero")
      }
      for number in stride(from: start, through: end, by: isReverse ? -distance : distance) {
        frame.declare(variable, TypedValue(.int4(Int32(number)), .int4))
        guard try await iterate(run, frame) else { break }
      }
    case .rows(let targets, let query):
      try await forEachRow(of: try await openLoop(query, frame), into: targets, batchCount: 100, run, frame)
    case .cursor(let variable, let cursor, let arguments):
      let before = frame.values[cursor]
      let name = try await open(cursor, nil, isScrolled: false, arguments, frame)
      frame.declare(variable, TypedValue(.null, .record))
      // The body may ask for the row that the cursor stands on.
      try await forEachRow(of: name, into: [Program.Target(variable: variable)], batchCount: 1, run, frame)
      frame.values[cursor] = before
    case .elements(let targets, let slice, let array):
      for part in try parts(of: try await evaluate(array, frame), slice: slice, for: targets, frame) {
        if targets.count > 1, case .record(let row) = part.datum {
          try await assign(row.values, row.fields, to: targets, frame)
        } else {
          try await assign(part, to: targets[0], frame)
        }
        guard try await iterate(run, frame) else { break }
      }
    }
    frame.setFound(run.count > 0)
    return run.outcome
  }

  /// Runs the body of a loop once.
  /// - Returns: whether the loop goes on.
  func iterate(_ loop: LoopRun, _ frame: RoutineFrame) async throws(SQLError) -> Bool {
    loop.count += 1
    try await step()
    let flow = try await execute(loop.body, frame)
    frame.current = loop.statement
    if case .next = flow { return true }
    if case .exit(let isContinue, let label) = flow, label == nil || label == loop.label { return isContinue }
    loop.outcome = flow
    return false
  }

  /// The elements of an array, or its slices of so many dimensions.
  private func parts(
    of value: TypedValue, slice: Int, for targets: [Program.Target], _ frame: RoutineFrame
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

  private func endTransaction(commits: Bool, chains: Bool, _ frame: RoutineFrame) async throws(SQLError) {
    guard frame.mayEndTransaction else { throw SQLError("2D000", "invalid transaction termination") }
    guard frame.protectedDepth == 0 else {
      throw SQLError("2D000", "cannot \(commits ? "commit" : "roll back") while a subtransaction is active")
    }
    for portal in routines.loopPortals where portal.hold == .none { portal.hold = .wanted }
    let characteristics = settings.currentCharacteristics
    // The rest of the procedure needs a transaction, also to handle an error of this one.
    defer {
      let began = exchange(&statementTime, with: now())
      beginImplicitTransaction()
      statementTime = began
      if chains { settings.setCharacteristics(characteristics) }
    }
    if commits { return try await commitTransaction() }
    try await holdCursors()
    await rollBackTransaction()
  }
}

extension SQLState {
  /// Whether a handler for a code, a class or `OTHERS` takes it.
  fileprivate func belongs(to condition: String) -> Bool {
    if condition.isEmpty { return self != .queryCanceled && code != "P0004" }
    return code == condition || condition.hasSuffix("000") && code.hasPrefix(condition.prefix(2))
  }
}
