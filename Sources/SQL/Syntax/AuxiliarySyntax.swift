import Expressions
import Schema
import Values

/// A statement about a text search configuration or dictionary, an operator, a cast, a publication, a subscription, a
/// statistics object or an event trigger.
package enum AuxiliarySyntax: Sendable {
  package struct Name: Sendable {
    package var kind: Auxiliary.Kind
    /// With a schema or without; empty for a cast.
    package var names: [String]
    /// An operator's operands, or the source and the target of a cast.
    package var types: [TypeNameSyntax] = []
  }

  package enum Change: Sendable {
    case rename(to: String)
    case move(toSchema: String)
    case comment(String?)
    case owner(RoleSyntax)
    /// Of a dictionary. An option without a value is removed.
    case options([Attribute])
    /// `ADD MAPPING`, or `ALTER MAPPING … WITH`, which overrides.
    case map(tokens: [String], dictionaries: [[String]], overrides: Bool)
    /// For all kinds of tokens where none is named.
    case replace(tokens: [String], old: [String], new: [String])
    case unmap(tokens: [String], ifExists: Bool)
    /// `SET STATISTICS` of a statistics object.
    case target(Int)
    /// `ENABLE` or `DISABLE` of an event trigger.
    case firing(EventTrigger.Firing)
  }

  /// One of `(name = value, …)`.
  package struct Attribute: Sendable {
    package var name: String
    /// The parts of a name, or one string; empty where there is no value.
    package var value: [String]
    /// The same, where it can be read as a type.
    package var type: TypeNameSyntax?
  }

  case create(Name, [Attribute])
  /// Without a function it is `WITH INOUT`.
  case createCast(Name, function: FunctionNameSyntax?, CastContext)
  case createStatistics(StatisticsSyntax)
  case createEventTrigger(EventTriggerSyntax)
  case change(Name, Change)
  case drop([Name], ifExists: Bool, cascade: Bool)

  package var command: String {
    switch self {
    case .create(let name, _), .createCast(let name, _, _): "CREATE \(name.kind.keyword)"
    case .createStatistics: "CREATE STATISTICS"
    case .createEventTrigger: "CREATE EVENT TRIGGER"
    case .change(_, .comment): "COMMENT"
    case .change(let name, _): "ALTER \(name.kind.keyword)"
    case .drop(let names, _, _): "DROP \(names.first?.kind.keyword ?? "")"
    }
  }
}

extension Auxiliary.Kind {
  fileprivate var keyword: String { self == .statistics ? "STATISTICS" : rawValue.uppercased() }
}

extension TreeReader {
  /// Nil for any other statement.
  func auxiliary(_ tag: String, _ body: ParseNode) throws(SQLError) -> AuxiliarySyntax? {
    func change(_ member: StaticString, _ read: () -> AuxiliarySyntax.Change) -> AuxiliarySyntax? {
      kind(body, member).map { .change(name(of: body["object"], $0), read()) }
    }
    switch tag {
    case "DefineStmt":
      return kind(body, "kind").map {
        .create(.init(kind: $0, names: body.qualifiedName("defnames")), attributes(body.list("definition")))
      }
    case "CreateCastStmt": return try createCast(body)
    case "CreateEventTrigStmt": return .createEventTrigger(createEventTrigger(body))
    case "AlterEventTrigStmt":
      let firing = EventTrigger.Firing(rawValue: body.string("tgenabled") ?? "") ?? .origin
      return .change(.init(kind: .eventTrigger, names: [body.string("trigname") ?? ""]), .firing(firing))
    case "AlterStatsStmt":
      // A missing statistics object is no error in any statement.
      body["missing_ok"]?.skip()
      return .change(.init(kind: .statistics, names: body.qualifiedName("defnames")), .target(statisticsTarget(body)))
    case "AlterTSConfigurationStmt":
      return .change(.init(kind: .configuration, names: body.qualifiedName("cfgname")), mapping(body))
    case "AlterTSDictionaryStmt":
      return .change(
        .init(kind: .dictionary, names: body.qualifiedName("dictname")), .options(attributes(body.list("options"))))
    case "DropStmt":
      return kind(body, "removeType").map { kind in
        .drop(
          body.list("objects").map { name(of: $0, kind) }, ifExists: body.bool("missing_ok"), cascade: isCascade(body))
      }
    case "RenameStmt": return change("renameType") { .rename(to: body.string("newname") ?? "") }
    case "AlterObjectSchemaStmt": return change("objectType") { .move(toSchema: body.string("newschema") ?? "") }
    case "AlterOwnerStmt": return change("objectType") { .owner(role(body["newowner"])) }
    case "CommentStmt": return change("objtype") { .comment(body.string("comment").flatMap { $0.isEmpty ? nil : $0 }) }
    default: return nil
    }
  }

  func attributes(_ nodes: [ParseNode]) -> [AuxiliarySyntax.Attribute] {
    nodes.compactMap { node in
      guard let option = option(node) else { return nil }
      let type = node["DefElem"]?["arg"]?["TypeName"].map { typeName($0) }
      let value: [String] =
        switch option.value {
        case .text(let text): [text]
        case .number(let number): [String(number)]
        case .list(let names): names
        case .none, .star: []
        }
      let quoted = value.isEmpty ? nil : TypeNameSyntax(names: value, modifiers: [], isArray: false, location: nil)
      return AuxiliarySyntax.Attribute(name: option.name, value: type?.names ?? value, type: type ?? quoted)
    }
  }

  private func kind(_ body: ParseNode, _ member: StaticString) -> Auxiliary.Kind? {
    switch body.string(member) {
    case "OBJECT_TSCONFIGURATION": .configuration
    case "OBJECT_TSDICTIONARY": .dictionary
    case "OBJECT_OPERATOR": .operator
    case "OBJECT_CAST": .cast
    case "OBJECT_PUBLICATION": .publication
    case "OBJECT_SUBSCRIPTION": .subscription
    case "OBJECT_STATISTIC_EXT": .statistics
    case "OBJECT_EVENT_TRIGGER": .eventTrigger
    default: nil
    }
  }

  private func name(of node: ParseNode?, _ kind: Auxiliary.Kind) -> AuxiliarySyntax.Name {
    switch kind {
    case .configuration, .dictionary, .publication, .publicationMember, .subscription, .statistics, .eventTrigger:
      return .init(kind: kind, names: names(of: node))
    case .cast: return .init(kind: kind, names: [], types: node?["List"]?.list("items").map { typeName($0) } ?? [])
    case .operator:
      let body = node?["ObjectWithArgs"]
      // NONE has no node.
      let types = body?.list("objargs").compactMap { $0["TypeName"] }.map { typeName($0) }
      return .init(kind: kind, names: body?.qualifiedName("objname") ?? [], types: types ?? [])
    }
  }

  private func createCast(_ body: ParseNode) throws(SQLError) -> AuxiliarySyntax {
    let cast = AuxiliarySyntax.Name(
      kind: .cast, names: [], types: [typeName(body["sourcetype"]), typeName(body["targettype"])])
    let function = body["func"].map(name(ofFunction:))
    guard function != nil || body.bool("inout") else {
      throw .unsupported("a cast WITHOUT FUNCTION", hint: "Write WITH INOUT.")
    }
    let context = body.string("context")
    return .createCast(
      cast, function: function,
      context == "COERCION_IMPLICIT" ? .implicit : context == "COERCION_ASSIGNMENT" ? .assignment : .explicit)
  }

  private func mapping(_ body: ParseNode) -> AuxiliarySyntax.Change {
    let (tokens, dictionaries) = (body.names("tokentype"), body.list("dicts").map { names(of: $0) })
    body["kind"]?.skip()
    if body.bool("replace"), dictionaries.count == 2 {
      return .replace(tokens: tokens, old: dictionaries[0], new: dictionaries[1])
    }
    return dictionaries.isEmpty
      ? .unmap(tokens: tokens, ifExists: body.bool("missing_ok"))
      : .map(tokens: tokens, dictionaries: dictionaries, overrides: body.bool("override"))
  }
}
