import Schema
import Values

/// The statements that choose what runs next.
extension ProgramParser {
  /// Up to the word that ends them.
  mutating func statements() throws(SQLError) -> [Program.Statement] {
    guard depth < Self.depthMax else { throw Nesting.tooDeep }
    depth += 1
    defer { depth -= 1 }
    var all: [Program.Statement] = []
    while !["end", "else", "elsif", "elseif", "when", "exception"].contains(text.word()) || isAssignment {
      if text.take("null", ";") { continue }
      let label = try label()
      let line = text.line
      all.append(Program.Statement(action: try action(label: label), line: line))
      try text.expect(";")
    }
    return all
  }

  private mutating func action(label: String?) throws(SQLError) -> Program.Action {
    if label == nil, isAssignment { return try assignment() }
    switch text.word() {
    case "declare", "begin": return .block(try block(label: label))
    case "loop", "while", "for", "foreach": return try loop(label: label)
    case _ where label != nil: throw text.failure()
    case "if": return try conditional()
    case "case": return try selection()
    case "exit", "continue": return try exit()
    case "return": return try result()
    default: return try command()
    }
  }

  private mutating func conditional() throws(SQLError) -> Program.Action {
    try text.expect("if")
    var branches: [(condition: Fragment, body: [Program.Statement])] = []
    repeat {
      let condition = try expression(before: "then")
      try text.expect("then")
      branches.append((condition, try statements()))
    } while text.take("elsif") || text.take("elseif")
    let otherwise = text.take("else") ? try statements() : []
    guard text.take("end", "if") else { throw text.failure() }
    return .choose(branches, otherwise: otherwise)
  }

  /// `CASE`. A variable holds its operand, so that this is computed once.
  private mutating func selection() throws(SQLError) -> Program.Action {
    let (line, around) = (text.line, names)
    defer { names = around }
    try text.expect("case")
    let operand = text.word() == "when" ? nil : try expression(before: "when")
    let variable = operand.map { _ in declare("case operand", .given, in: nil) }
    var branches: [(condition: Fragment, body: [Program.Statement])] = []
    repeat {
      try text.expect("when")
      let range = try text.skip(to: ["then"])
      if range.isEmpty { throw text.failure("missing expression") }
      let sql = variable == nil ? text.text(range) : "\"case operand\" IN (\(text.text(range)))"
      let condition = try fragment("SELECT " + sql, reading: range, and: variable.map { [$0] } ?? [])
      try text.expect("then")
      branches.append((condition, try statements()))
    } while text.word() == "when"
    let choice = Program.Action.choose(branches, otherwise: text.take("else") ? try statements() : nil)
    guard text.take("end", "case") else { throw text.failure() }
    guard let operand, let variable else { return choice }
    let actions: [Program.Action] = [.assign(Program.Target(variable: variable), operand), choice]
    return .block(Program.Block(body: actions.map { Program.Statement(action: $0, line: line) }))
  }

  // MARK: - Loops

  private mutating func loop(label: String?) throws(SQLError) -> Program.Action {
    let around = names
    labels.append((label, true))
    defer { (names, labels) = (around, labels.dropLast()) }
    var loop = Program.Loop.while(nil)
    if text.take("while") {
      loop = .while(try expression(before: "loop"))
    } else if text.take("for") {
      loop = try forLoop(label: label)
    } else if text.take("foreach") {
      let targets = try targets()
      var slice = 0
      if text.take("slice") {
        guard text.kind == .number, let count = Int(text.text(text.place..<text.place + 1)) else {
          throw text.failure()
        }
        (slice, text.place) = (count, text.place + 1)
      }
      guard text.take("in", "array") else { throw text.failure() }
      loop = .elements(targets, slice: slice, try expression(before: "loop"))
    }
    try text.expect("loop")
    let body = try statements()
    guard text.take("end", "loop") else { throw text.failure() }
    try endLabel(label)
    return .loop(label: label, loop, body)
  }

  /// What follows `IN` decides whether the names before it are variables already.
  private mutating func forLoop(label: String?) throws(SQLError) -> Program.Loop {
    let written = try text.skip(to: ["in"])
    try text.expect("in")
    func ownName() throws(SQLError) -> String {
      guard written.count == 1, let name = text.name(at: written.lowerBound) else {
        throw SQLError(.syntaxError, "integer FOR loop must have only one target variable")
      }
      return name
    }
    if ["loop", "("].contains(text.word(1)), let name = text.name(at: text.place),
      let cursor = names.target([name], hasFields: { _ in false })?.variable, program.variables[cursor].cursor != nil
    {
      text.place += 1
      let arguments = try arguments(ofCursor: cursor)
      return .cursor(variable: declare(try ownName(), .given, in: label), cursor: cursor, arguments: arguments)
    }
    let start = text.place
    _ = try text.skip(to: ["loop", ".."])
    let isRange = text.word() == ".."
    text.place = isRange ? start : written.lowerBound
    guard isRange else {
      let targets = try targets()
      try text.expect("in")
      return .rows(targets, try query(before: "loop"))
    }
    let isReverse = text.take("reverse")
    let first = try expression(before: "..")
    try text.expect("..")
    let last = try expression(before: "loop", "by")
    let step = text.take("by") ? try expression(before: "loop") : nil
    let variable = declare(try ownName(), .named(TypeNameSyntax(catalogName: "int4")), in: label)
    return .integers(variable: variable, from: first, to: last, step: step, isReverse: isReverse)
  }

  private mutating func exit() throws(SQLError) -> Program.Action {
    let isContinue = text.word() == "continue"
    text.place += 1
    let label = text.word() == "when" || text.word() == ";" ? nil : try text.takeName()
    if let label {
      guard let named = labels.last(where: { $0.name == label }) ?? (label == function.name ? (label, false) : nil)
      else {
        throw SQLError(
          .syntaxError, "there is no label \"\(label)\" attached to any block or loop enclosing this statement")
      }
      if isContinue, !named.isLoop {
        throw SQLError(.syntaxError, "block label \"\(label)\" cannot be used in CONTINUE")
      }
    } else if !labels.contains(where: \.isLoop) {
      throw SQLError(
        .syntaxError,
        isContinue
          ? "CONTINUE cannot be used outside a loop" : "EXIT cannot be used outside a loop, unless it has a label")
    }
    return .exit(isContinue: isContinue, label: label, condition: text.take("when") ? try expression(before: ";") : nil)
  }

  // MARK: - RETURN

  private mutating func result() throws(SQLError) -> Program.Action {
    try text.expect("return")
    let form = text.take("next") ? " NEXT" : text.take("query") ? " QUERY" : ""
    if !form.isEmpty, !function.returnsSet {
      throw SQLError(.datatypeMismatch, "cannot use RETURN\(form) in a non-SETOF function")
    }
    if form == " QUERY" { return .returnQuery(try query(before: ";")) }
    let place: String? =
      if function.traits.isProcedure {
        "a procedure"
      } else if function.returnsSet, form.isEmpty {
        "function returning set"
      } else if !function.columns.isEmpty {
        "function with OUT parameters"
      } else {
        function.result.kind == .void && form.isEmpty ? "function returning void" : nil
      }
    if let place, text.word() != ";" {
      throw SQLError(
        function.traits.isProcedure ? .syntaxError : .datatypeMismatch,
        "RETURN\(form) cannot have a parameter in \(place)")
    }
    let value = place == nil ? try expression(before: ";") : nil
    return form.isEmpty ? .return(value) : .returnNext(value)
  }
}
