import Definitions
import Schema
import Syntax

/// What event triggers have to know of a definition before it runs.
struct DefinedCommand {
  /// An object that the statement names.
  struct Subject {
    var name: String
    /// How the type of its address ends, where it is a part of a relation or a domain, such as `column`.
    var part: String?
  }

  var tag: String
  /// Under the names that they have afterwards, or had if they are dropped. None where the statement gives no name.
  var subjects: [Subject] = []
  /// The parts that `ALTER` drops.
  var removed: [Subject] = []
  /// The relations that it names. A statement that finds nothing to change is about them all the same.
  var relations: [RelationSyntax] = []
  /// What `GRANT` and its kin are about, such as `TABLE`.
  var grantedType: String?
  /// Whether it has to commit by itself.
  var standsAlone = false

  private init(_ tag: String, names: [String] = []) {
    self.tag = tag
    subjects = names.map { Subject(name: $0) }
  }

  private init(_ tag: String, _ relations: [RelationSyntax], part: String? = nil, named name: String? = nil) {
    self.tag = tag
    self.relations = relations
    subjects = relations.map { Subject(name: name ?? $0.name, part: part) }
  }

  /// Nil for a statement that fires no event trigger.
  init?(_ statement: ParsedScript.Statement) {
    guard let command = Self.command(statement.syntax, text: statement.text), EventTags.firing.contains(command.tag)
    else {
      return nil
    }
    self = command
  }

  private static func tag(_ verb: String, _ kind: some RawRepresentable<String>) -> String {
    "\(verb) \(kind.rawValue.uppercased())"
  }

  private static func command(_ syntax: StatementSyntax, text: String) -> Self? {
    switch syntax {
    case .createTable(let create): return Self("CREATE TABLE", [create.relation])
    case .createTableAs(let create):
      let bytes = Array(text.utf8)
      let isSelect = Lexer.tokens(of: bytes).first.map { !bytes.isWord($0, "create") } ?? false
      let tag = create.isMaterializedView ? "CREATE MATERIALIZED VIEW" : isSelect ? "SELECT INTO" : "CREATE TABLE AS"
      return Self(tag, names: [create.relation.name])
    case .refreshView(let relation, _, _): return Self("REFRESH MATERIALIZED VIEW", [relation])
    case .createView(let create): return Self("CREATE VIEW", [create.relation])
    case .createSequence(let relation, _, _): return Self("CREATE SEQUENCE", [relation])
    case .alterSequence(let relation, _, _): return Self("ALTER SEQUENCE", [relation])
    case .createSchema(let name, _, _, _): return Self("CREATE SCHEMA", names: name.map { [$0] } ?? [])
    case .createEnumeration(let name, _): return Self("CREATE TYPE", [name])
    case .alterEnumeration(let name, _): return Self("ALTER TYPE", [name])
    case .createDomain(let create): return Self("CREATE DOMAIN", [create.name])
    case .alterDomain(let name, let change):
      var command = Self("ALTER DOMAIN", [name])
      if case .dropConstraint(let check, _) = change { command.removed = [Subject(name: check, part: "constraint")] }
      return command
    case .createIndex(let create):
      var command = Self("CREATE INDEX", [create.relation], part: "index", named: create.name ?? "")
      command.standsAlone = create.isConcurrent
      return command
    case .dropIndexes(let indexes, _, _, let isConcurrent):
      var command = Self("DROP INDEX", indexes, part: "index")
      command.standsAlone = isConcurrent
      return command
    case .dropTables(let tables, _, _): return Self("DROP TABLE", tables)
    case .dropObjects(let type, let relations, _, _): return Self(tag("DROP", type), relations)
    case .alterTable(let type, let relation, let alterations, _):
      return altering(relation, alterations, tag("ALTER", type))
    case .createAggregate(let create): return Self("CREATE AGGREGATE", names: [create.name.name])
    case .createFunction(let create):
      return Self(create.isProcedure ? "CREATE PROCEDURE" : "CREATE FUNCTION", names: [create.name.name])
    case .alterFunction(let name, let change):
      return Self(tag("ALTER", name.kind), names: [change.name ?? name.name.name])
    case .dropFunctions(let names, _, _):
      return Self(tag("DROP", names.first?.kind ?? .function), names: names.map(\.name.name))
    case .trigger(let relation, var name, let change):
      if case .rename(let new) = change { name = new }
      return Self(change.command, [relation], part: "trigger", named: name)
    case .policy(let policy):
      let name = if case .rename(let new) = policy.change { new } else { policy.name }
      return Self(policy.command, [policy.table], part: "policy", named: name)
    case .rename(let rename):
      let part = rename.part == nil ? nil : rename.type == .column ? "column" : "constraint"
      return Self(tag("ALTER", rename.altered), [rename.relation], part: part, named: rename.name)
    case .moveToSchema(let type, let relation, _, _): return Self(tag("ALTER", type), [relation])
    case .comment(let comment):
      let part = comment.part == nil ? nil : comment.type == .column ? "column" : "constraint"
      if let function = comment.function { return Self("COMMENT", names: [function.name.name]) }
      return Self("COMMENT", [comment.relation], part: part, named: comment.part)
    case .access(let access): return command(access)
    case .typeDefinition(let definition): return command(definition)
    default: return nil
    }
  }

  private static func altering(_ relation: RelationSyntax, _ alterations: [AlterationSyntax], _ tag: String) -> Self {
    var command = Self(tag, [relation])
    for alteration in alterations {
      switch alteration {
      case .dropColumn(let name, _, _): command.removed.append(Subject(name: name, part: "column"))
      case .dropConstraint(let name, _, _): command.removed.append(Subject(name: name, part: "constraint"))
      case .setDefault(let column, nil): command.removed.append(Subject(name: column, part: "default value"))
      case .detachPartition(_, isConcurrent: true): command.standsAlone = true
      default: break
      }
    }
    return command
  }

  private static func command(_ syntax: AccessSyntax) -> Self? {
    var command = Self(syntax.command)
    switch syntax {
    case .privileges(let change, _), .defaultPrivileges(let change, _, _):
      if change.objects == .database || change.objects == .tablespace { return nil }
      command.grantedType = change.objects == .largeObject ? "LARGE OBJECT" : "\(change.objects)".uppercased()
    case .changeOwner(.function(let name), _, _): command.subjects = [Subject(name: name.name.name)]
    case .changeOwner(.type(_, let name), _, _), .changeOwner(.relation(let name), _, _):
      return Self(syntax.command, [name])
    case .changeOwner(.schema(let name), _, _): command.subjects = [Subject(name: name)]
    case .comment: return nil
    default: break
    }
    return command
  }

  private static func command(_ syntax: TypeDefinitionSyntax) -> Self? {
    let tag = syntax.command
    switch syntax {
    case .createComposite(let name, _), .createRange(let name, _), .createCollation(let name, _, _):
      return Self(tag, [name])
    case .alterComposite(let name, let alterations): return altering(name, alterations, tag)
    case .renameAttribute(let name, _, let new): return Self(tag, [name], part: "column", named: new)
    case .createExtension(let name, _, _): return Self(tag, names: [name])
    case .change(_, _, .rename(let new)), .auxiliary(.change(_, .rename(let new))): return Self(tag, names: [new])
    case .change(_, let name, _): return Self(tag, names: [name.name])
    case .drop(_, let names, _, _): return Self(tag, names: names.map(\.name))
    case .auxiliary(.change(let name, _)):
      return name.kind == .eventTrigger ? nil : Self(tag, names: [name.names.last ?? ""])
    case .auxiliary(.drop(let names, _, _)):
      var command = Self(tag, names: names.map { $0.names.last ?? "" })
      command.standsAlone = names.contains { $0.kind == .subscription }
      return command
    case .auxiliary: return Self(tag)
    case .publication(let publication): return Self(tag, names: [publication.name])
    case .subscription(let subscription):
      var command = Self(tag, names: [subscription.name])
      command.standsAlone = true
      return command
    }
  }
}
