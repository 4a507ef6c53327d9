import Executor
import Expressions
import Keys
import Schema
import Syntax
import Values

/// Runs the code of a call, and of the functions that its expressions call, until it needs its session.
///
/// It never waits and never touches the session, so it can run on any thread. An instruction that stops it has had no effect, and runs
/// again when the `Interpreter` has done what the `Stop` says.
final class RoutineMachine: @unchecked Sendable {
  // `@unchecked`: a session runs one statement, and waits for it. So one thread at a time uses the frames and the compiled routines.

  enum Stop: Sendable {
    case finished
    /// Its fuel is spent: others are to get a turn.
    case pause
    /// The next computation needs a thread for queries.
    case costly
    /// The innermost frame has a role or settings of its own.
    case enter
    /// The innermost frame has finished, and the session knows it.
    case leave
    case plan(fragment: Int)
    case type(variable: Int)
    case conversion(Conversion.Key)
    /// `checks` have to hold.
    case checks
    /// The session makes the next call of the frame's formula, or compiles its function.
    case call
    case rows
    case results
    case closeScope
    case command(Int)
  }

  /// The innermost last.
  var frames: [RoutineFrame] = []
  /// How many calls run around the first frame.
  var depthAround = 0
  var environment: RoutineEnvironment
  /// Whether it runs on a thread for queries.
  var mayComputeLong = false
  /// Whether it has entered a block with a handler for `query_canceled`.
  var catchesCancels = false
  /// How much it may do before it pauses: 1 for a jump, or for a few operations on numbers.
  var fuel = 0
  /// What keeps a conversion from its result.
  var obstacle = Stop.costly
  /// The checks of domains that call functions, each with its value.
  var checks: [(rule: Expression, value: Datum)] = []
  /// The arguments of a call, or the row of a conversion.
  var scratch: Row = []

  /// Of an operation whose time grows with its values.
  static let linearCost = 32
  /// PostgreSQL ends such a chain where its stack does. Here the frames are on the heap.
  private static let depthMax = 1_000

  init(_ environment: RoutineEnvironment) { self.environment = environment }

  /// - Returns: whether the session has to enter the frame before it runs.
  @discardableResult
  func push(_ frame: RoutineFrame) throws(SQLError) -> Bool {
    guard depthAround + frames.count < Self.depthMax else {
      throw SQLError(
        .statementTooComplex, "stack depth limit exceeded", hint: "Functions may call each other \(Self.depthMax) deep."
      )
    }
    frames.append(frame)
    fuel -= 4
    return frame.site.hasOwnContext
  }

  /// Removes the innermost frame, which has finished, and hands its result to the formula that has called it.
  func pop() {
    let callee = frames.removeLast()
    frames.last?.finishCall(with: callee.result ?? .null)
  }

  /// - Throws: an error of the innermost frame, at its position.
  func advance() throws(SQLError) -> Stop {
    while let frame = frames.last {
      if let stop = try run(frame, environment) { return stop }
    }
    return .finished
  }

  /// - Returns: nil where another frame is the innermost now.
  private func run(_ frame: RoutineFrame, _ environment: RoutineEnvironment) throws(SQLError) -> Stop? {
    let (routine, context) = (frame.routine, environment.context)
    let instructions = routine.code.instructions
    while true {
      switch instructions[frame.position] {
      case .evaluate(let fragment), .perform(let fragment):
        if fuel < 0 { return .pause }
        guard let formula = frame.formula ?? routine.formula(fragment, in: frame, environment) else {
          return .plan(fragment: fragment)
        }
        guard formula.isSimple else { break }
        if formula.registerCount > frame.values.count { frame.addRegisters(upTo: formula.registerCount) }
        if !formula.calls.isEmpty {
          frame.formula = formula
          while frame.callCount < formula.calls.count {
            let depth = frames.count
            if let stop = try call(formula.calls[frame.callCount], frame, context) { return stop }
            if frames.count != depth { return nil }
          }
        }
        if let stop = try compute(formula, frame, context) { return stop }
        if case .perform = instructions[frame.position] { frame.note(rowCount: 1) }
        frame.position += 1
      case .initialize(let variable, let getsValue):
        if let stop = try initialize(variable, getsValue: getsValue, frame) { return stop }
      case .store(let variable): if let stop = try store(in: variable, frame) { return stop }
      case .storeField(let target): if let stop = try store(in: routine.code.targets[target], frame) { return stop }
      case .storeAll: if let stop = try storeAll(frame) { return stop }
      case .push: frame.operands.append(frame.takeValue())
      case .jump(let target):
        if fuel < 0 { return .pause }
        fuel -= 1
        frame.position = target
        continue
      case .jumpIf(let truth, let target):
        if let stop = try convert(to: .boolean, nil, frame) { return stop }
        let holds = if case .bool(true) = frame.value.datum { true } else { false }
        guard holds == truth else { break }
        frame.position = target
        continue
      case .jumpWithoutAsserts(let target):
        if environment.checksAsserts { break }
        frame.position = target
        continue
      case .integer(let use, let counter): if let stop = try integer(use, of: counter, frame) { return stop }
      case .count(let counter, let variable, let end):
        guard let number = frame.counters[counter].advance() else {
          frame.position = end
          continue
        }
        frame.declare(variable, TypedValue(.int4(number), .int4))
      case .endCount(let counter): frame.setFound(frame.counters[counter].hasRun)
      case .openElements(let number):
        let (targets, slice) = routine.code.elementLoops[number]
        frame.scopes.append(.elements(try ElementLoop(frame.takeValue(), slice: slice, for: targets, in: frame)))
      case .nextElement(let end):
        if case .elements(let loop)? = frame.scopes.last, loop.advance(frame) { break }
        frame.position = end
        continue
      case .nextRow(let end):
        guard case .rows(let loop)? = frame.scopes.last else { break }
        if try loop.advance(frame) { break }
        guard loop.isOver else { return .rows }
        frame.position = end
        continue
      case .protect(let block):
        if routine.code.protections[block].catchesCancels { catchesCancels = true }
        frame.scopes.append(.protection(block: block, savepoint: nil))
      case .closeScope: guard frame.closeScope() else { return .closeScope }
      case .addResult: if let stop = try addResult(frame) { return stop }
      case .addOutputs:
        if frame.hasResultsToKeep { return .results }
        try frame.add(result: frame.outputs)
      case .finish:
        if frame.keeper != nil, !frame.results.isEmpty { return .results }
        if frame.entry != nil { return .leave }
        pop()
        return nil
      case .command(let number): return .command(number)
      }
      frame.position += 1
    }
  }

  // MARK: - Formulas

  /// Skips a call, or pushes the frame of its function.
  private func call(_ call: Formula.Call, _ frame: RoutineFrame, _ context: EvaluationContext) throws(SQLError) -> Stop?
  {
    if call.terms.isCostly, !mayComputeLong { return .costly }
    let terms = call.terms
    for number in 0..<call.conditionCount {
      if case .bool(true) = try terms.value(number, over: &frame.values, context) { continue }
      frame.finishCall(with: .null)
      return nil
    }
    guard let site = call.site, !site.routine.isEvicted else { return .call }
    defer { scratch.removeAll(keepingCapacity: true) }
    for number in call.conditionCount..<terms.count {
      scratch.append(try terms.value(number, over: &frame.values, context))
    }
    if call.terms.isCostly { fuel -= Self.linearCost }
    if site.skips(scratch) {
      frame.finishCall(with: .null)
      return nil
    }
    return try push(RoutineFrame(site, scratch, sink: frame.sink)) ? .enter : nil
  }

  /// The part of a formula behind its calls.
  private func compute(_ formula: Formula, _ frame: RoutineFrame, _ context: EvaluationContext) throws(SQLError)
    -> Stop?
  {
    let terms = formula.terms
    if terms.isCostly, !mayComputeLong { return .costly }
    if case nil = formula.edit {
      let value = try terms.value(0, over: &frame.values, context)
      frame.value = TypedValue(value, formula.lacksShape ? frame.routine.type(of: value, formula.type) : formula.type)
    } else if let stop = try edit(formula, frame, context) {
      return stop
    }
    fuel -= formula.cost
    if frame.formula != nil { frame.endFormula() }
    return nil
  }

  private func edit(_ formula: Formula, _ frame: RoutineFrame, _ context: EvaluationContext) throws(SQLError) -> Stop? {
    guard let edit = formula.edit else { return nil }
    defer { scratch.removeAll(keepingCapacity: true) }
    for number in 0..<formula.terms.count {
      scratch.append(try formula.terms.value(number, over: &frame.values, context))
    }
    frame.value = TypedValue(.null, formula.type)
    if try edit.apply(to: &frame.values[edit.variable], scratch) {
      frame.value.datum = frame.values[edit.variable]
      return nil
    }
    guard mayComputeLong || edit.startsSmall(frame.values[edit.variable], scratch) else { return .costly }
    frame.value.datum = try edit.value(from: frame.values[edit.variable], scratch, context)
    return nil
  }

  // MARK: - Counters and results

  private func integer(_ use: RoutineCode.IntegerUse, of counter: Int, _ frame: RoutineFrame) throws(SQLError) -> Stop?
  {
    if let stop = try convert(to: .int4, nil, frame) { return stop }
    guard case .int4(let number) = frame.value.datum else {
      let what =
        switch use {
        case .first, .firstOfReverse: "lower bound of FOR loop"
        case .last: "upper bound of FOR loop"
        case .step: "BY value of FOR loop"
        case .position: "relative or absolute cursor position"
        }
      throw SQLError("22004", "\(what) cannot be null")
    }
    switch use {
    case .first: frame.counters[counter] = Counter(next: Int(number), step: 1)
    case .firstOfReverse: frame.counters[counter] = Counter(next: Int(number), step: -1)
    case .last: frame.counters[counter].last = Int(number)
    case .step:
      guard number > 0 else { throw SQLError(.invalidParameterValue, "BY value of FOR loop must be greater than zero") }
      frame.counters[counter].step *= Int(number)
    case .position: break
    }
    return nil
  }

  private func addResult(_ frame: RoutineFrame) throws(SQLError) -> Stop? {
    if frame.hasResultsToKeep { return .results }
    let result = frame.routine.result
    if result.type.kind == .record, !frame.value.datum.isNull {
      guard case .record(let row) = frame.value.datum else {
        throw SQLError(.datatypeMismatch, "cannot return non-composite value from function returning composite type")
      }
      if let count = frame.routine.rowType(result.type, environment)?.fields.count, count != row.values.count {
        throw SQLError(
          .datatypeMismatch,
          frame.program.firstOfTrigger == nil
            ? "returned record type does not match expected record type"
            : "returned row structure does not match the structure of the triggering table",
          detail: "Number of returned columns (\(row.values.count)) does not match expected column count (\(count)).")
      }
    }
    if let stop = try convert(to: result.type, result.declared, frame) { return stop }
    try frame.add(result: frame.takeValue().datum)
    return nil
  }
}
