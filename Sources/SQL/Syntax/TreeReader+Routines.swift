import Expressions
import Schema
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
        name: relation(named: body.qualifiedName("domainname")), type: typeName(body["typeName"]),
        collation: body["collClause"]?.qualifiedName("collname"), constraints: constraints))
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
    return .alterDomain(relation(named: body.qualifiedName("typeName")), change)
  }

  package mutating func createFunction(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    var create = CreateFunctionSyntax(
      name: relation(named: body.qualifiedName("funcname")), parameters: [],
      result: body["returnType"].map(parameterType),
      returnsSet: body["returnType"]?.bool("setof") ?? false, body: "", replaces: body.bool("replace"))
    create.isProcedure = body.bool("is_procedure")
    for node in body.list("parameters") {
      guard let parameter = node["FunctionParameter"] else { continue }
      let mode: RoutineTraits.Mode
      switch parameter.string("mode") {
      case "FUNC_PARAM_OUT": mode = .output
      case "FUNC_PARAM_INOUT": mode = .both
      case "FUNC_PARAM_TABLE": mode = .column
      case "FUNC_PARAM_VARIADIC": mode = .variadic
      default: mode = .input
      }
      create.parameters.append(
        CreateFunctionSyntax.Parameter(
          name: parameter.string("name") ?? "", type: parameterType(parameter["argType"]), mode: mode,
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
      create.properties = given
      return .createFunction(create)
    }
  }

  package mutating func alterFunction(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    guard let function = body["func"] else { return .unsupported("this form of ALTER FUNCTION", hint: nil) }
    var name = name(ofFunction: function)
    name.kind = routineKind(body.string("objtype")) ?? .routine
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
        given.settings.append(
          (body.string("name") ?? "", body.string("kind") == "VAR_SET_CURRENT" ? nil : try set(body)))
      case ("leakproof", let value): given.hints.append(.init(name: option.name, value: String(value.isTrue)))
      case ("cost", .number(let number)), ("rows", .number(let number)):
        given.hints.append(.init(name: option.name, value: String(number)))
      case ("cost", .text(let text)), ("rows", .text(let text)), ("parallel", .text(let text)):
        given.hints.append(.init(name: option.name, value: text))
      case ("window", _), ("transform", _), ("support", _): return .unsupported("this option of a function", hint: nil)
      // The language and the body.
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
  /// - Parameter type: of the object, as the parser names it.
  func functionName(_ node: ParseNode?, type: String? = nil) -> FunctionNameSyntax? {
    var function = node?["ObjectWithArgs"].map(name(ofFunction:))
    function?.kind = routineKind(type) ?? .routine
    return function
  }

  func routineKind(_ type: String?) -> FunctionNameSyntax.Kind? {
    FunctionNameSyntax.Kind(rawValue: words(of: type).lowercased())
  }

  private func parameterType(_ node: ParseNode?) -> TypeNameSyntax {
    var type = typeName(node)
    if (node?["TypeName"] ?? node)?.bool("pct_type") == true { type.names.append(TypeNameSyntax.ofColumn) }
    return type
  }

  func name(ofFunction body: ParseNode) -> FunctionNameSyntax {
    FunctionNameSyntax(
      name: relation(named: body.qualifiedName("objname")),
      arguments: body.bool("args_unspecified") ? nil : body.list("objargs").map(parameterType))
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
