import Expressions
import Values

/// Domains, and functions that users write.
extension TreeReader {
  package mutating func createDomain(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    var constraints: [ConstraintSyntax] = []
    for node in body.list("constraints") {
      if let constraint = node["Constraint"] { constraints.append(try self.constraint(constraint)) }
    }
    return .createDomain(
      CreateDomainSyntax(
        name: relation(named: body.names("domainname")), type: typeName(body["typeName"]),
        collation: body["collClause"]?.names("collname"), constraints: constraints))
  }

  package mutating func alterDomain(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    let name = body.string("name") ?? ""
    let change: DomainChangeSyntax
    switch body.string("subtype") {
    case "T": change = .setDefault(try optional(body["def"]))
    case "N": change = .setNotNull(false)
    case "O": change = .setNotNull(true)
    case "C":
      guard let node = body["def"]?["Constraint"] else { return .unsupported("this form of ALTER DOMAIN", hint: nil) }
      change = .addConstraint(try constraint(node))
    case "X":
      // Nothing depends on the constraint of a domain.
      body["behavior"]?.skip()
      change = .dropConstraint(name, ifExists: body.bool("missing_ok"))
    case "V": change = .validateConstraint(name)
    default: return .unsupported("this form of ALTER DOMAIN", hint: nil)
    }
    return .alterDomain(relation(named: body.names("typeName")), change)
  }

  package mutating func createFunction(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    if body.bool("is_procedure") { return .unsupported("CREATE PROCEDURE", hint: nil) }
    var create = CreateFunctionSyntax(
      name: relation(named: body.names("funcname")), parameters: [], result: body["returnType"].map { typeName($0) },
      returnsSet: body["returnType"]?.bool("setof") ?? false, body: "", replaces: body.bool("replace"))
    for node in body.list("parameters") {
      guard let parameter = node["FunctionParameter"] else { continue }
      let mode: CreateFunctionSyntax.Parameter.Mode
      switch parameter.string("mode") {
      case "FUNC_PARAM_OUT": mode = .output
      case "FUNC_PARAM_INOUT": mode = .both
      case "FUNC_PARAM_TABLE": mode = .column
      case "FUNC_PARAM_VARIADIC": mode = .variadic
      default: mode = .input
      }
      create.parameters.append(
        CreateFunctionSyntax.Parameter(
          name: parameter.string("name") ?? "", type: typeName(parameter["argType"]), mode: mode,
          defaultValue: try optional(parameter["defexpr"])))
    }
    if let statements = body["sql_body"] {
      // They are parsed again as a text of their own.
      statements.skip()
      (create.body, create.language, create.isStandardBody) = (unquotedBody(), "sql", true)
    }
    for option in options(body.list("options")) {
      switch (option.name, option.value) {
      case ("language", .text(let language)): create.language = language.lowercased()
      case ("as", _) where create.isStandardBody: throw SQLError("42P13", "duplicate function body specified")
      case ("as", .list(let parts)): create.body = parts.first ?? ""
      case ("as", .text(let text)): create.body = text
      default: break
      }
    }
    return try properties(body.list("options")) { given in
      (create.isSecurityDefiner, create.searchPath) = (given.isSecurityDefiner ?? false, given.searchPath ?? nil)
      (create.isStrict, create.volatility) = (given.isStrict ?? false, given.volatility ?? .volatile)
      return .createFunction(create)
    }
  }

  package mutating func alterFunction(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    guard let function = body["func"], body.string("objtype") != "OBJECT_PROCEDURE" else {
      return .unsupported("this form of ALTER FUNCTION", hint: nil)
    }
    let name = name(ofFunction: function)
    return try properties(body.list("actions")) { .alterFunction(name, $0) }
  }

  /// The statement with the options that CREATE and ALTER share, unless one of these is refused.
  private mutating func properties(_ nodes: [ParseNode], _ statement: (FunctionChangeSyntax) -> StatementSyntax)
    throws(SQLError) -> StatementSyntax
  {
    var given = FunctionChangeSyntax()
    for node in nodes {
      guard let option = option(node) else { continue }
      switch (option.name, option.value) {
      case ("volatility", .text(let volatility)):
        given.volatility = volatility == "immutable" ? .immutable : volatility == "stable" ? .stable : .volatile
      case ("strict", let value): given.isStrict = value.isTrue
      case ("security", let value): given.isSecurityDefiner = value.isTrue
      case ("set", _):
        guard let body = node["DefElem"]?["arg"]?["VariableSetStmt"] else { continue }
        let setting = try set(body)
        switch setting.change {
        case .value(let schemas) where setting.name == "search_path": given.searchPath = schemas.filter { !$0.isEmpty }
        case .resetAll: given.searchPath = .some(nil)
        case .toDefault where setting.name == "search_path": given.searchPath = .some(nil)
        default: return .unsupported("a function with settings of its own", hint: "Only search_path can be set.")
        }
      case ("window", _), ("transform", _), ("support", _): return .unsupported("this option of a function", hint: nil)
      // Estimates, and promises that nothing here depends on.
      default: break
      }
    }
    return statement(given)
  }

  /// The text between `BEGIN ATOMIC` and the last `END`, or that behind `RETURN` as a query.
  private func unquotedBody() -> String {
    var lexer = Lexer(Array(source[..<statementEnd]), from: statementStart)
    var (start, end, isExpression) = (statementEnd, statementEnd, false)
    var (depth, previous): (Int, Token?) = (0, nil)
    while let token = lexer.next() {
      defer { previous = token }
      if token.kind == .mark(UInt8(ascii: "(")) { depth += 1 }
      if token.kind == .mark(UInt8(ascii: ")")) { depth -= 1 }
      if start < statementEnd {
        if !isExpression, source.isWord(token, "end") { end = token.start }
        continue
      }
      // Both words may also be names: of the function, a parameter or a type.
      guard depth == 0, let previous, previous.kind != .mark(UInt8(ascii: ".")) else { continue }
      if source.isWord(token, "atomic"), source.isWord(previous, "begin") {
        start = token.end
      } else if source.isWord(token, "return"), !source.isWord(previous, "function"),
        !source.isWord(previous, "returns"), !source.isWord(previous, "setof")
      {
        (start, isExpression) = (token.end, true)
      }
    }
    let text = String(decoding: source[start..<end], as: UTF8.self)
    return isExpression ? "SELECT\(text)" : text
  }

  /// `f`, or `f(int, text)`.
  func functionName(_ node: ParseNode?) -> FunctionNameSyntax? {
    node?["ObjectWithArgs"].map(name(ofFunction:))
  }

  private func name(ofFunction body: ParseNode) -> FunctionNameSyntax {
    FunctionNameSyntax(
      name: relation(named: body.names("objname")),
      arguments: body.bool("args_unspecified") ? nil : body.list("objargs").map { typeName($0) })
  }
}

extension OptionSyntax.Value {
  fileprivate var isTrue: Bool {
    switch self {
    case .text(let text): text == "true"
    case .number(let number): number != 0
    default: false
    }
  }
}
