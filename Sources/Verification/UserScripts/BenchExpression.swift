import Runtime

/// An expression of `\set` or `\if` (pgbench's manual, "Built-in Operators").
indirect enum BenchExpression: Sendable {
  case constant(BenchValue)
  case variable(String)
  /// An operator or a function.
  case call(String, [BenchExpression])
  case choice([(condition: BenchExpression, value: BenchExpression)], otherwise: BenchExpression)

  init(parsing text: String) throws(BenchValue.Failure) {
    var parser = Parser(tokens: try Self.tokens(of: text)[...])
    self = try parser.expression(from: 0, depth: 0)
    if let rest = parser.tokens.first { throw .init("syntax error at \"\(rest)\"") }
  }

  func value(_ variables: [String: BenchValue], _ random: inout SeededRandom) throws(BenchValue.Failure) -> BenchValue {
    switch self {
    case .constant(let value): return value
    case .variable(let name):
      guard let known = variables[name] else { throw .init("there is no variable \"\(name)\"") }
      guard let value = known.typed else { throw .init("variable \"\(name)\" is not a number: \(known.sql)") }
      return value
    case .choice(let branches, let otherwise):
      for branch in branches where try branch.condition.value(variables, &random).isTrue {
        return try branch.value.value(variables, &random)
      }
      return try otherwise.value(variables, &random)
    case .call(let name, let operands):
      var values: [BenchValue] = []
      for operand in operands {
        let value = try operand.value(variables, &random)
        // AND and OR stop at the first operand that decides them.
        if value != .null, name == (value.isTrue ? "or" : "and") { return .bool(value.isTrue) }
        values.append(value)
      }
      return try BenchFunctions.value(of: name, values, &random)
    }
  }

  private static let tokensMax = 1_000

  private static func tokens(of text: String) throws(BenchValue.Failure) -> [String] {
    let token = /\s*(:[\w]+|[A-Za-z_]\w*|(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?|<=|>=|<>|!=|<<|>>|\S)/
    let all = text.matches(of: token).map { $0.1.hasPrefix(":") ? String($0.1) : $0.1.lowercased() }
    guard all.count <= tokensMax else { throw .init("an expression has at most \(tokensMax) parts") }
    return all
  }
}

extension BenchExpression {
  fileprivate struct Parser {
    var tokens: ArraySlice<String>

    /// The binary operators, from the one that binds least. `NOT` and `IS` have places among them.
    private static let levels: [[String]] = [
      ["or"], ["and"], ["not"], ["is", "isnull", "notnull"], ["<", "<=", ">", ">=", "=", "<>", "!="],
      ["|", "#", "&", "<<", ">>"], ["+", "-"], ["*", "/", "%"],
    ]
    private static let depthMax = 50

    private mutating func take(_ token: String) -> Bool {
      guard tokens.first == token else { return false }
      tokens.removeFirst()
      return true
    }

    private mutating func expect(_ token: String) throws(BenchValue.Failure) {
      guard take(token) else {
        throw .init("\"\(token)\" is expected \(tokens.first.map { "at \"\($0)\"" } ?? "at the end")")
      }
    }

    /// Reads operators of a level and of all that bind more.
    mutating func expression(from lowest: Int, depth: Int) throws(BenchValue.Failure) -> BenchExpression {
      guard depth <= Self.depthMax else { throw .init("the expression is nested too deeply") }
      var left = try operand(depth: depth + 1)
      while let name = tokens.first, name != "not", let level = Self.levels.firstIndex(where: { $0.contains(name) }),
        level >= lowest
      {
        tokens.removeFirst()
        left =
          Self.levels[level][0] == "is"
          ? try test(left, by: name) : .call(name, [left, try expression(from: level + 1, depth: depth + 1)])
      }
      return left
    }

    private mutating func test(_ operand: BenchExpression, by name: String) throws(BenchValue.Failure)
      -> BenchExpression
    {
      let isNegated = name == "notnull" || name == "is" && take("not")
      guard let value = name == "is" ? tokens.popFirst().flatMap(Self.keyword) : .null else {
        throw .init("NULL, TRUE or FALSE is expected behind IS")
      }
      let test = BenchExpression.call("is", [operand, .constant(value)])
      return isNegated ? .call("not", [test]) : test
    }

    private static func keyword(_ token: String) -> BenchValue? {
      ["null": .null, "true": .bool(true), "false": .bool(false)][token]
    }

    private mutating func operand(depth: Int) throws(BenchValue.Failure) -> BenchExpression {
      guard let token = tokens.popFirst() else { throw .init("the expression is incomplete") }
      switch token {
      case "not": return .call("not", [try expression(from: 3, depth: depth)])
      case "+": return try expression(from: Self.levels.count, depth: depth)
      case "-": return .call("-", [.constant(.integer(0)), try expression(from: Self.levels.count, depth: depth)])
      case "~": return .call("#", [.constant(.integer(-1)), try expression(from: 6, depth: depth)])
      case "case": return try choice(depth: depth)
      case "(":
        let inner = try expression(from: 0, depth: depth)
        try expect(")")
        return inner
      default: break
      }
      if token.count > 1, token.hasPrefix(":") { return .variable(String(token.dropFirst())) }
      if let value = Self.keyword(token) { return .constant(value) }
      if token.first?.isNumber == true || token.first == ".", let value = BenchValue.text(token).typed {
        return .constant(value)
      }
      guard take("(") else { throw .init("syntax error at \"\(token)\"") }
      return try call(of: token, depth: depth)
    }

    private mutating func call(of name: String, depth: Int) throws(BenchValue.Failure) -> BenchExpression {
      var arguments: [BenchExpression] = []
      if !take(")") {
        repeat { arguments.append(try expression(from: 0, depth: depth)) } while take(",")
        try expect(")")
      }
      guard let counts = BenchFunctions.argumentCounts[name] else {
        throw .init("the function \(name) is not supported")
      }
      guard counts.contains(arguments.count) else { throw .init("\(name) has the wrong number of arguments") }
      // A hash without a seed takes the run's.
      return .call(
        name, arguments + (name.hasPrefix("hash") && arguments.count == 1 ? [.variable("default_seed")] : []))
    }

    private mutating func choice(depth: Int) throws(BenchValue.Failure) -> BenchExpression {
      var branches: [(condition: BenchExpression, value: BenchExpression)] = []
      repeat {
        try expect("when")
        let condition = try expression(from: 0, depth: depth)
        try expect("then")
        branches.append((condition, try expression(from: 0, depth: depth)))
      } while tokens.first == "when"
      let otherwise = take("else") ? try expression(from: 0, depth: depth) : .constant(.null)
      try expect("end")
      return .choice(branches, otherwise: otherwise)
    }
  }
}
