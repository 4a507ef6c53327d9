import Schema
import Syntax
import Values

/// Turns a program into its `RoutineCode`.
struct CodeWriter {
  private typealias Instruction = RoutineCode.Instruction

  /// A block or a loop around the statement at hand.
  private struct Enclosure {
    var label: String?
    /// Of a loop: where its next round begins.
    var start: Int?
    /// What a jump has to do that passes its end.
    var closing: Instruction?
    /// The jumps to its end.
    var exits: [Int] = []
  }

  private let program: Program
  private let function: FunctionDescriptor
  private var code = RoutineCode()
  private var enclosures: [Enclosure] = []
  private var place = RoutineCode.Place()

  static func code(of program: Program, _ function: FunctionDescriptor) -> RoutineCode {
    var writer = CodeWriter(program: program, function: function)
    writer.code.operands = Array(repeating: nil, count: program.fragments.count)
    writer.enclose(Enclosure(label: function.name)) { $0.write(program.block) }
    if !function.returnsSet, function.traits.language != .sql {
      if function.result.kind == .void || !function.columns.isEmpty {
        writer.add(.addOutputs)
      } else {
        writer.add(command: .failWithoutReturn)
      }
    }
    writer.add(.finish)
    return writer.code
  }

  // MARK: - Instructions

  private var here: Int { code.instructions.count }

  @discardableResult
  private mutating func add(_ instruction: Instruction) -> Int {
    code.instructions.append(instruction)
    code.places.append(place)
    return here - 1
  }

  private mutating func add(command: RoutineCode.Command) {
    code.commands.append(command)
    add(.command(code.commands.count - 1))
  }

  /// Makes an earlier instruction jump to the next one that is added.
  private mutating func land(_ jump: Int) {
    switch code.instructions[jump] {
    case .jumpIf(let truth, _): code.instructions[jump] = .jumpIf(truth, to: here)
    case .jumpWithoutAsserts: code.instructions[jump] = .jumpWithoutAsserts(to: here)
    case .count(let counter, let variable, _):
      code.instructions[jump] = .count(counter: counter, variable: variable, end: here)
    case .nextElement: code.instructions[jump] = .nextElement(end: here)
    case .nextRow: code.instructions[jump] = .nextRow(end: here)
    default: code.instructions[jump] = .jump(to: here)
    }
  }

  private mutating func evaluate(_ fragment: Fragment, for target: Int? = nil) {
    code.operands[fragment.number] = RoutineCode.Operand(fragment: fragment, target: target)
    add(.evaluate(fragment: fragment.number))
    add(command: .query(fragment))
  }

  private mutating func push(_ fragments: [Fragment]) {
    for fragment in fragments {
      evaluate(fragment)
      add(.push)
    }
  }

  private mutating func pushOperands(of query: Program.Query?) {
    if case .dynamic(let text, let arguments)? = query { push([text] + arguments) }
  }

  private mutating func jump(if condition: Fragment, is truth: Bool) -> Int {
    evaluate(condition)
    return add(.jumpIf(truth, to: 0))
  }

  private mutating func assign(_ value: Fragment, to target: Program.Target) {
    evaluate(value, for: target.fields.isEmpty ? target.variable : nil)
    if target.fields.isEmpty {
      add(.store(variable: target.variable))
    } else {
      code.targets.append(target)
      add(.storeField(target: code.targets.count - 1))
    }
  }

  private mutating func initialize(_ variable: Int, with value: Fragment?) {
    add(.initialize(variable: variable, getsValue: value != nil))
    if let value { assign(value, to: Program.Target(variable: variable)) }
  }

  // MARK: - Blocks

  private mutating func enclose(_ enclosure: Enclosure, _ body: (inout CodeWriter) -> Void) {
    enclosures.append(enclosure)
    body(&self)
    for exit in enclosures.removeLast().exits { land(exit) }
    if let closing = enclosure.closing { add(closing) }
  }

  /// Closes the enclosures from a depth on, for a jump out of them.
  private mutating func close(from depth: Int) {
    for closing in enclosures[depth...].reversed().compactMap(\.closing) { add(closing) }
  }

  private mutating func write(_ block: Program.Block) {
    let around = place
    for number in block.variables {
      let variable = program.variables[number]
      place = RoutineCode.Place(line: variable.line, activity: "during statement block local variable initialization")
      initialize(number, with: variable.initial)
    }
    place = around
    enclose(Enclosure(label: block.label)) { writer in
      if block.handlers.isEmpty { writer.write(block.body) } else { writer.writeProtected(block) }
    }
  }

  /// An error puts the scope of its handler in the place of the block's.
  private mutating func writeProtected(_ block: Program.Block) {
    let number = code.protections.count
    code.protections.append(RoutineCode.Protection(errorVariable: block.errorVariable))
    add(.protect(block: number))
    enclose(Enclosure(closing: .closeScope)) { writer in
      writer.write(block.body)
      for handler in block.handlers {
        writer.exit(from: writer.enclosures.count - 1)
        writer.code.protections[number].handlers.append((handler.states, writer.here))
        if handler.states.contains(where: SQLState.queryCanceled.belongs) {
          writer.code.protections[number].catchesCancels = true
        }
        writer.write(handler.body)
      }
    }
  }

  private mutating func exit(from depth: Int) {
    close(from: depth + 1)
    let jump = add(.jump(to: 0))
    enclosures[depth].exits.append(jump)
  }

  // MARK: - Statements

  private mutating func write(_ statements: [Program.Statement]) {
    let around = place
    for statement in statements {
      place = RoutineCode.Place(line: statement.line, activity: "at " + statement.action.name)
      write(statement.action)
    }
    place = around
  }

  private mutating func write(_ action: Program.Action) {
    switch action {
    case .block(let block): write(block)
    case .assign(let target, let value): assign(value, to: target)
    case .choose(let branches, let otherwise): choose(branches, otherwise: otherwise)
    case .loop(let label, let loop, let body): write(loop, label: label, body)
    case .exit(let isContinue, let label, let condition):
      let skip = condition.map { jump(if: $0, is: false) }
      let depth = enclosures.lastIndex { label == nil ? $0.start != nil : $0.label == label } ?? 0
      if isContinue, let start = enclosures[depth].start {
        close(from: depth + 1)
        add(.jump(to: start))
      } else {
        exit(from: depth)
      }
      if let skip { land(skip) }
    case .return(let value): writeReturn(value)
    case .returnNext(let value):
      if let value { evaluate(value) }
      add(value == nil ? .addOutputs : .addResult)
    case .returnQuery(let query): addResults(of: query, .results)
    case .result(let last): writeResult(last)
    case .raise(let raise):
      push(raise.arguments + raise.options.map(\.value))
      add(command: .raise(raise))
    case .assert(let condition, let message):
      let skips = [add(.jumpWithoutAsserts(to: 0)), jump(if: condition, is: true)]
      push(message.map { [$0] } ?? [])
      add(command: .failAssertion)
      for skip in skips { land(skip) }
    case .execute(let query, let targets, let isStrict):
      pushOperands(of: query)
      add(command: .execute(query, into: targets, isStrict: isStrict))
      add(.storeAll)
    case .perform(let query):
      if mayBeFormula(query) {
        let instruction = add(.perform(fragment: query.number))
        if function.traits.language != .sql { code.places[instruction].statement = query.statement.text }
      }
      add(command: .perform(query))
    case .diagnostics(let isStacked, let items):
      add(command: .diagnostics(isStacked: isStacked, items))
      add(.storeAll)
    case .open(let cursor, let query, let isScrolled, let arguments):
      pass(arguments, to: cursor)
      pushOperands(of: query)
      add(command: .open(cursor: cursor, query, isScrolled: isScrolled))
    case .fetch(let cursor, let motion, let count, let targets):
      if let count {
        evaluate(count)
        add(.integer(.position, counter: 0))
        add(.push)
      }
      add(command: .fetch(cursor: cursor, motion, into: targets))
      add(.storeAll)
    case .close(let cursor): add(command: .close(cursor: cursor))
    case .endTransaction(let commits, let chains): add(command: .endTransaction(commits: commits, chains: chains))
    }
  }

  private mutating func choose(
    _ branches: [(condition: Fragment, body: [Program.Statement])], otherwise: [Program.Statement]?
  ) {
    var ends: [Int] = []
    for (number, branch) in branches.enumerated() {
      let skip = jump(if: branch.condition, is: false)
      write(branch.body)
      if number + 1 < branches.count || otherwise?.isEmpty != true { ends.append(add(.jump(to: 0))) }
      land(skip)
    }
    if let otherwise { write(otherwise) } else { add(command: .failCase) }
    for end in ends { land(end) }
  }

  private mutating func pass(_ arguments: [Fragment], to cursor: Int) {
    for (parameter, argument) in zip(program.variables[cursor].cursor?.parameters ?? [], arguments) {
      initialize(parameter, with: argument)
    }
  }

  /// Notes a query without FROM as an operand.
  private mutating func mayBeFormula(_ query: Fragment) -> Bool {
    guard case .select(let select) = query.statement.syntax, select.from.isEmpty, query.statement.readTime == nil
    else { return false }
    code.operands[query.number] = RoutineCode.Operand(fragment: query, isStatement: true)
    return true
  }

  // MARK: - Results

  /// As in PostgreSQL, no handler of the function catches an error of the conversion to its type.
  private mutating func writeReturn(_ value: Fragment?) {
    if let value { evaluate(value) }
    close(from: 0)
    let activity =
      program.firstOfTrigger == nil ? "while casting return value to function's return type" : "during function exit"
    place = RoutineCode.Place(activity: activity)
    if !function.returnsSet { add(value == nil ? .addOutputs : .addResult) }
    add(.finish)
  }

  private mutating func writeResult(_ last: Fragment) {
    if !function.returnsSet, function.result.kind != .record, mayBeFormula(last) {
      add(.evaluate(fragment: last.number))
      let skip = add(.jump(to: 0))
      add(.addResult)
      add(.finish)
      land(skip)
    }
    addResults(of: .written(last), .lastOfSQL)
  }

  private mutating func addResults(of query: Program.Query, _ use: RowLoop.Use) {
    pushOperands(of: query)
    add(command: .openLoop(query, use))
    repeating(.nextRow(end: 0), label: nil, closing: .closeScope) { $0.add(.addResult) }
  }

  // MARK: - Loops

  /// - Parameter head: begins a round, or jumps to the end.
  private mutating func repeating(
    _ head: Instruction?, label: String?, closing: Instruction?, _ body: (inout CodeWriter) -> Void
  ) {
    let start = here
    enclose(Enclosure(label: label, start: start, closing: closing, exits: head == nil ? [] : [start])) { writer in
      if let head { writer.add(head) }
      body(&writer)
      writer.add(.jump(to: start))
    }
  }

  private mutating func write(_ loop: Program.Loop, label: String?, _ body: [Program.Statement]) {
    var head = Instruction.nextRow(end: 0)
    switch loop {
    case .while(let condition):
      return repeating(nil, label: label, closing: nil) { writer in
        if let condition {
          let exit = writer.jump(if: condition, is: false)
          writer.enclosures[writer.enclosures.count - 1].exits.append(exit)
        }
        writer.write(body)
      }
    case .integers(let variable, let first, let last, let step, let isReverse):
      let counter = code.counterCount
      code.counterCount += 1
      let uses: [RoutineCode.IntegerUse] = [isReverse ? .firstOfReverse : .first, .last, .step]
      for case (let bound?, let use) in zip([first, last, step], uses) {
        evaluate(bound)
        add(.integer(use, counter: counter))
      }
      head = .count(counter: counter, variable: variable, end: 0)
      return repeating(head, label: label, closing: .endCount(counter: counter)) { $0.write(body) }
    case .rows(let targets, let query):
      pushOperands(of: query)
      add(command: .openLoop(query, .variables(targets)))
    case .cursor(let variable, let cursor, let arguments):
      pass(arguments, to: cursor)
      add(command: .openCursorLoop(variable: variable, cursor: cursor))
    case .elements(let targets, let slice, let array):
      evaluate(array)
      code.elementLoops.append((targets, slice))
      add(.openElements(loop: code.elementLoops.count - 1))
      head = .nextElement(end: 0)
    }
    repeating(head, label: label, closing: .closeScope) { writer in
      writer.add(.storeAll)
      writer.write(body)
    }
    // A query without rows gives its variables NULL.
    add(.storeAll)
  }
}

extension Program.Action {
  /// As PostgreSQL names the statement in the context of an error.
  fileprivate var name: String {
    switch self {
    case .block: "statement block"
    case .assign: "assignment"
    case .choose(_, let otherwise): otherwise == nil ? "CASE" : "IF"
    case .loop(_, .while(let condition), _): condition == nil ? "LOOP" : "WHILE"
    case .loop(_, .integers, _): "FOR with integer loop variable"
    case .loop(_, .rows(_, .written), _): "FOR over SELECT rows"
    case .loop(_, .rows, _): "FOR over EXECUTE statement"
    case .loop(_, .cursor, _): "FOR over cursor"
    case .loop(_, .elements, _): "FOREACH over array"
    case .exit(let isContinue, _, _): isContinue ? "CONTINUE" : "EXIT"
    case .return, .result: "RETURN"
    case .returnNext: "RETURN NEXT"
    case .returnQuery: "RETURN QUERY"
    case .raise: "RAISE"
    case .assert: "ASSERT"
    case .execute(.dynamic, _, _): "EXECUTE"
    case .execute: "SQL statement"
    case .perform: "PERFORM"
    case .diagnostics(let isStacked, _): isStacked ? "GET STACKED DIAGNOSTICS" : "GET DIAGNOSTICS"
    case .open: "OPEN"
    case .fetch(_, _, _, let targets): targets.isEmpty ? "MOVE" : "FETCH"
    case .close: "CLOSE"
    case .endTransaction(let commits, _): commits ? "COMMIT" : "ROLLBACK"
    }
  }
}
