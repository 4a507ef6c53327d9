import Schema
import Values

/// Reads PL/pgSQL (PostgreSQL manual, chapter 43): here its blocks and declarations. SQL within it goes to `SQLParser`.
struct ProgramParser {
  var text: ProgramText
  var program = Program()
  var names = VariableNames()
  /// The blocks and loops around the current place, the innermost last.
  var labels: [(name: String?, isLoop: Bool)] = []
  let function: FunctionDescriptor
  let dialect: Dialect
  var depth = 0

  /// Statements within each other. The parser recurses on the stack.
  static let depthMax = 200

  mutating func parse() throws(SQLError) {
    let parameters = function.declaredParameters
    for (place, declared) in parameters.enumerated() {
      declare(declared.parameter.name, .given, in: function.name)
      names.entries.append((function.name, "$\(place + 1)", place))
    }
    declare("$0", .result, in: function.name)
    program.found = declare("found", .named(TypeNameSyntax(catalogName: "bool")), in: function.name)
    if function.isTrigger {
      program.firstOfTrigger = program.variables.count
      for variable in TriggerVariable.allCases { declare(variable.rawValue, .given, in: function.name) }
    }
    while text.take("#") {
      let (option, value) = (try text.takeName(), try text.takeName())
      if option == "variable_conflict", let conflict = VariableConflict(rawValue: value) {
        program.conflict = conflict
      } else if option != "print_strict_params", option != "option" {
        throw text.failure()
      }
    }
    program.block = try block(label: try label())
    _ = text.take(";")
    guard text.isAtEnd else { throw text.failure() }
  }

  @discardableResult
  mutating func declare(_ name: String, _ type: Program.VariableType, in label: String?) -> Int {
    program.variables.append(Program.Variable(name: name, type: type, line: text.line))
    names.entries.append((label, name, program.variables.count - 1))
    return program.variables.count - 1
  }

  // MARK: - Blocks

  mutating func label() throws(SQLError) -> String? {
    guard text.take("<<") else { return nil }
    let name = try text.takeName()
    try text.expect(">>")
    return name
  }

  mutating func endLabel(_ label: String?) throws(SQLError) {
    guard let name = text.name(at: text.place) else { return }
    text.place += 1
    guard let label else { throw SQLError(.syntaxError, "end label \"\(name)\" specified for unlabeled block") }
    if name != label { throw SQLError(.syntaxError, "end label \"\(name)\" differs from block's label \"\(label)\"") }
  }

  mutating func block(label: String?) throws(SQLError) -> Program.Block {
    let around = names
    labels.append((label, false))
    defer { (names, labels) = (around, labels.dropLast()) }
    var block = Program.Block(label: label)
    if text.word() == "declare" {
      while text.word() != "begin" {
        if text.take("declare") { continue }
        let name = text.name(at: text.place)
        if names.entries[around.entries.count...].contains(where: { $0.name == name }) {
          throw text.failure("duplicate declaration")
        }
        if let variable = try declaration(in: label) { block.variables.append(variable) }
      }
    }
    try text.expect("begin")
    block.body = try statements()
    if text.take("exception") {
      block.errorVariable = declare("sqlstate", .given, in: label)
      declare("sqlerrm", .given, in: label)
      repeat { block.handlers.append(try handler()) } while text.word() == "when"
    }
    try text.expect("end")
    try endLabel(label)
    return block
  }

  private mutating func handler() throws(SQLError) -> Program.Handler {
    try text.expect("when")
    var states: [String] = []
    repeat { states += text.take("others") ? [""] : try condition().states } while text.take("or")
    try text.expect("then")
    return Program.Handler(states: states, body: try statements())
  }

  /// `division_by_zero` or `SQLSTATE '22012'`.
  mutating func condition() throws(SQLError) -> (name: String, states: [String]) {
    guard text.take("sqlstate") else {
      let name = try text.takeName()
      return (name, try ConditionNames.states(named: name))
    }
    let state = try text.takeString()
    guard ConditionNames.isState(state) else { throw text.failure("invalid SQLSTATE code") }
    return (state, [state])
  }

  // MARK: - Declarations

  /// - Returns: nil for an alias.
  private mutating func declaration(in label: String?) throws(SQLError) -> Int? {
    let line = text.line
    let name = try text.takeName()
    if text.take("alias", "for") {
      let other = try text.takeNames()
      guard let target = names.target(other, hasFields: { _ in false }) else {
        throw SQLError(.undefinedObject, "variable \"\(other.joined(separator: "."))\" does not exist")
      }
      names.entries.append((label, name, target.variable))
      try text.expect(";")
      return nil
    }
    var variable = Program.Variable(name: name, type: .named(TypeNameSyntax(catalogName: "refcursor")), line: line)
    let isScrolled = scrollOption()
    if text.take("cursor") {
      variable.cursor = try cursor(named: name, isScrolled: isScrolled)
    } else {
      variable.isConstant = text.take("constant")
      variable.type = try type(before: [";", "collate", "not", ":=", "=", "default"])
      if text.take("collate") { variable.collation = try text.takeNames() }
      variable.isNotNull = text.take("not", "null")
      if text.takeAssignment() || text.take("default") { variable.initial = try expression(before: ";") }
      if variable.isNotNull, variable.initial == nil {
        throw SQLError("22004", "variable \"\(name)\" must have a default value, since it's declared NOT NULL")
      }
    }
    try text.expect(";")
    let number = declare(name, variable.type, in: label)
    program.variables[number] = variable
    return number
  }

  mutating func scrollOption() -> Bool? { text.take("no", "scroll") ? false : text.take("scroll") ? true : nil }

  private mutating func cursor(named name: String, isScrolled: Bool?) throws(SQLError) -> Program.Cursor {
    let around = names
    defer { names = around }
    var parameters: [Int] = []
    if text.take("(") {
      repeat {
        let parameter = try text.takeName()
        parameters.append(declare(parameter, try type(before: [")", ","]), in: name))
      } while text.take(",")
      try text.expect(")")
    }
    guard text.take("for") || text.take("is") else { throw text.failure() }
    return Program.Cursor(parameters: parameters, query: try statement(before: ";"), isScrolled: isScrolled)
  }

  private mutating func type(before ends: [String]) throws(SQLError) -> Program.VariableType {
    let start = text.place
    if text.name(at: start) != nil {
      let written = try text.takeNames()
      if text.take("%", "rowtype") {
        return .named(TypeNameSyntax(names: written, modifiers: [], isArray: takeArrayMark()))
      }
      if text.take("%", "type") {
        let isArray = takeArrayMark()
        if let target = names.target(written, hasFields: { _ in true }) {
          if isArray { throw .unsupported("an array of the %TYPE of a variable", hint: "Name the type.") }
          return .like(target)
        }
        return .named(TypeNameSyntax(names: written + [TypeNameSyntax.ofColumn], modifiers: [], isArray: isArray))
      }
    }
    text.place = start
    let range = try text.skip(to: ends)
    if range.isEmpty { throw text.failure("missing data type declaration") }
    guard
      case .select(let query)? = try SQLParser.parse("SELECT CAST(NULL AS \(text.text(range)))").statements.first?
        .syntax,
      case .cast(_, var type, _)? = query.items.first?.value
    else { throw text.failure() }
    type.location = nil
    return .named(type)
  }

  /// `[]` or `ARRAY` behind `%TYPE` and `%ROWTYPE`.
  private mutating func takeArrayMark() -> Bool {
    dialect >= .postgres18 && (text.take("[", "]") || text.take("array"))
  }

  // MARK: - SQL

  mutating func expression(before ends: String...) throws(SQLError) -> Fragment {
    let range = try text.skip(to: ends)
    if range.isEmpty { throw text.failure("missing expression") }
    return try fragment("SELECT " + text.text(range), reading: range)
  }

  mutating func statement(before ends: String...) throws(SQLError) -> Fragment {
    let range = try text.skip(to: ends)
    return try fragment(text.text(range), reading: range)
  }

  /// - Parameters:
  ///   - range: the tokens that the SQL was made of.
  ///   - others: variables that it reads besides.
  mutating func fragment(_ sql: String, reading range: Range<Int>, and others: [Int] = []) throws(SQLError) -> Fragment
  {
    guard let statement = try SQLParser.parse(sql, in: dialect).statements.first else {
      throw text.failure("missing SQL statement")
    }
    let written = Set(range.compactMap(text.name(at:)))
    let mentioned = Set(names.entries.filter { written.contains($0.name) }.map(\.variable) + others)
    if statement.parameterCount > function.declaredParameters.count, !statement.syntax.isPreparation {
      throw SQLError(.undefinedParameter, "there is no parameter $\(statement.parameterCount)")
    }
    let fragment = Fragment(
      number: program.fragments.count, statement: statement, names: names, mentioned: mentioned.sorted())
    program.fragments.append(fragment)
    return fragment
  }

  /// A variable that is to get a value.
  mutating func target() throws(SQLError) -> Program.Target {
    let written = try text.takeNames()
    guard let target = names.target(written, hasFields: { _ in true }) else {
      throw SQLError(.syntaxError, "\"\(written.joined(separator: "."))\" is not a known variable")
    }
    let variable = program.variables[target.variable]
    if variable.isConstant { throw SQLError("22005", "variable \"\(variable.name)\" is declared CONSTANT") }
    return target
  }

  mutating func targets() throws(SQLError) -> [Program.Target] {
    var all = [try target()]
    while text.take(",") { all.append(try target()) }
    return all
  }
}

extension StatementSyntax {
  /// Whether its `$n` are parameters of what it defines.
  fileprivate var isPreparation: Bool {
    switch self {
    case .prepare, .createFunction: true
    default: false
    }
  }
}

extension Program {
  /// - Throws: 42601 and its kin, with the line in the context.
  package init(_ function: FunctionDescriptor, in dialect: Dialect = .postgres18) throws(SQLError) {
    guard function.traits.language == .plpgsql else {
      self.init(statements: try SQLParser.parse(function.body, in: dialect).statements, of: function)
      return
    }
    var parser = ProgramParser(text: ProgramText(function.body), function: function, dialect: dialect)
    do throws(SQLError) {
      try parser.parse()
    } catch {
      var error = error
      error.position = nil
      error.context = "compilation of PL/pgSQL function \"\(function.name)\" near line \(parser.text.line)"
      throw error
    }
    self = parser.program
  }

  private init(statements: [ParsedScript.Statement], of function: FunctionDescriptor) {
    self.init(variables: function.parameters.map { Variable(name: $0.name, type: .given) }, conflict: .useColumn)
    for (number, statement) in statements.enumerated() {
      let fragment = Fragment(
        number: number, statement: statement, names: VariableNames(of: function), mentioned: Array(variables.indices))
      fragments.append(fragment)
      // PostgreSQL runs a query to its end if its WITH changes data.
      var takesAll = function.returnsSet
      if case .select(let query) = statement.syntax, query.with?.tables.contains(where: { $0.change != nil }) == true {
        takesAll = true
      }
      let isResult = number == statements.count - 1 && function.result.kind != .void
      block.body.append(
        Statement(
          action: isResult ? .result(takesAll ? fragment : fragment.limited(to: 1)) : .perform(fragment),
          line: number + 1))
    }
  }
}
