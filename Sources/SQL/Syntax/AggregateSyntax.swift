import Values

/// `CREATE AGGREGATE`.
package struct CreateAggregateSyntax: Sendable {
  package var name: RelationSyntax
  package var parameters: [(name: String, type: TypeNameSyntax)] = []
  package var step: [String] = []
  package var final: [String]?
  package var state: TypeNameSyntax?
  package var initial: String?
  package var replaces: Bool
}

extension TreeReader {
  /// These only offer faster ways to the same result.
  private static let aggregateHints: Set<String> = [
    "sspace", "combinefunc", "serialfunc", "deserialfunc", "msfunc", "minvfunc", "mstype", "msspace", "mfinalfunc",
    "mfinalfunc_extra", "mfinalfunc_modify", "finalfunc_modify", "minitcond", "sortop", "parallel",
  ]

  func createAggregate(_ body: ParseNode) -> StatementSyntax {
    body.skip()
    var create = CreateAggregateSyntax(
      name: relation(named: body.qualifiedName("defnames")), replaces: body.bool("replace"))
    let arguments = body.list("args")
    guard (arguments.last?["Integer"]?.integer ?? -1) < 0 else {
      return .unsupported("an ordered-set aggregate", hint: nil)
    }
    for parameter in arguments.first?["List"]?.list("items").compactMap({ $0["FunctionParameter"] }) ?? [] {
      if parameter.string("mode") == "FUNC_PARAM_VARIADIC" { return .unsupported("a variadic aggregate", hint: nil) }
      create.parameters.append((parameter.string("name") ?? "", typeName(parameter["argType"])))
    }
    for node in body.list("definition") {
      guard let option = option(node) else { continue }
      var type = typeName(node["DefElem"]?["arg"])
      if type.names.isEmpty, case .text(let name) = option.value { type.names = [name] }
      switch (option.name, option.value) {
      case ("sfunc", _), ("sfunc1", _): create.step = type.names
      case ("finalfunc", _): create.final = type.names
      case ("stype", _), ("stype1", _): create.state = type
      case ("basetype", _): if type.names.last?.lowercased() != "any" { create.parameters = [("", type)] }
      case ("initcond", .text(let text)), ("initcond1", .text(let text)): create.initial = text
      case ("initcond", .number(let number)), ("initcond1", .number(let number)): create.initial = String(number)
      case (let name, _) where Self.aggregateHints.contains(name): break
      default: return .unsupported("the option \(option.name) of an aggregate", hint: nil)
      }
    }
    return .createAggregate(create)
  }
}
