import Coding
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

extension ExpressionBinder {
  /// The type of a cast.
  package func type(_ syntax: TypeNameSyntax) throws(SQLError) -> (SQLType, DeclaredType?) {
    let (type, declared) = try context.valueType(syntax)
    let provided = type.kind.isOfExtension ? (type.kind.element ?? type.kind).oid : nil
    if !type.isOfSystemRows, let own = declared?.id ?? (provided ?? type.kind.ownObject).map({ TableID($0) }) {
      context.names?.note(object: own, at: syntax.location)
    }
    return (type, declared)
  }

  /// - Parameters:
  ///   - isOwn: whether the name means a user's type, even if a built-in one has it, too.
  ///   - madeByUser: finds a type that a user made; of a domain the type below it.
  /// - Throws: 42704 for an unknown type, 0A000 for one that PostgreSQL has and this database has not.
  package static func type(
    _ syntax: TypeNameSyntax, isOwn: Bool = false, _ madeByUser: ([String]) -> SQLType? = { _ in nil }
  ) throws(SQLError) -> SQLType {
    let name = syntax.names.last ?? ""
    let isBuiltIn = syntax.names.count == 1 || syntax.names[0] == "pg_catalog"
    let modifiers = name == "interval" ? Array(syntax.modifiers.dropFirst()) : syntax.modifiers
    var type: SQLType
    do throws(SQLError) {
      if StandardDomain(syntax) != nil { throw .unsupported("a domain of information_schema outside of a cast") }
      guard isBuiltIn, !isOwn else {
        throw SQLError(.undefinedObject, "type \"\(syntax.names.joined(separator: "."))\" does not exist")
      }
      type = try TypeCatalog.named(name, word: syntax.word, modifiers: modifiers)
      if type.kind == .interval, let restricted = try restrictedInterval(syntax) { type = restricted }
    } catch {
      guard error.state == .undefinedObject, let own = madeByUser(syntax.names) else {
        throw error.at(syntax.location)
      }
      do {
        let isModified = syntax.word != nil || (own.kind.isFloatVector || own.kind.isShape) && !modifiers.isEmpty
        type = isModified ? try TypeCatalog.type(own.kind, word: syntax.word, modifiers: modifiers) : own
      } catch { throw error.at(syntax.location) }
    }
    if type.representation == .none, TypeCatalog.entry(type.kind).type != "p" {
      throw .unsupported("the type \(TypeCatalog.format(type))", at: syntax.location)
    }
    if syntax.isArray, type.kind.element == nil {
      guard let array = type.kind.array else {
        throw SQLError(
          .undefinedObject, "could not find array type for data type \(TypeCatalog.format(type))", at: syntax.location)
      }
      type.kind = array
    }
    return type
  }
}

extension BindingContext {
  /// A type that a column can have, also one that a user made.
  package func type(_ syntax: TypeNameSyntax) throws(SQLError) -> SQLType {
    let type = try valueType(syntax).type
    if type.isOfSystemRows {
      throw .unsupported("a column that holds rows of a system relation", hint: "Use to_jsonb.", at: syntax.location)
    }
    return type
  }

  /// The type or relation of a user that the name of a type means; nil where the search path has a built-in one first.
  package func ownType(named names: [String]) -> TableDescriptor? {
    guard
      let own = catalog.type(named: names, searchPath: searchPath, where: { $0.isType || $0.isTable || $0.view != nil })
    else { return nil }
    guard names.count == 1 else { return own }
    let owner = Extension.type(named: names[0]).flatMap { Extension.owning($0.oid) }
    let provider = owner.flatMap { catalog.installed(extension: $0.name)?.schema }
    guard let other = (try? TypeCatalog.named(names[0])) == nil ? provider : "pg_catalog" else { return own }
    // Stored SQL names the types of users by their ids.
    return !isStored && searchPath.schemas.first { $0 == own.schema || $0 == other } == own.schema ? own : nil
  }

  /// A type that a value in a query can have.
  package func valueType(_ syntax: TypeNameSyntax) throws(SQLError) -> (type: SQLType, declared: DeclaredType?) {
    let own = ownType(named: syntax.names)
    if own == nil {
      try requireNoRefusedType(syntax)
      if let system = systemRowType(syntax) { return system }
    }
    var isMultirange = false
    let type = try ExpressionBinder.type(syntax, isOwn: own != nil) { names in
      if let own { return own.domain?.type ?? (own.hasOwnType ? SQLType(own.ownType) : rowType(of: own)) }
      if let provided = extensionType(named: names) { return SQLType(provided) }
      isMultirange = catalog.tables.objects(.typeObject).contains { $0.rangeType?.multirangeName == names.last }
      return isMultirange ? .text : nil
    }
    if isMultirange { throw .unsupported("the multirange of a user's range type", at: syntax.location) }
    guard let own, !own.hasOwnType else { return (type, nil) }
    if syntax.isArray, own.domain?.type.kind.element != nil {
      throw .unsupported(
        "an array of a domain over an array", hint: "Use an array of two dimensions.", at: syntax.location)
    }
    return (type, DeclaredType(own.id, isArray: syntax.isArray))
  }

  package func rowType(of relation: TableDescriptor) -> SQLType { SQLType(composite: relation.id.rawValue) }

  /// The rules of a column of this type; nil where it names no domain.
  package func domain(_ syntax: TypeNameSyntax) -> ColumnDomain? {
    (try? valueType(syntax))?.declared.flatMap(catalog.columnDomain)
  }
}

extension ExpressionBinder {
  /// Tests a value on its way into a domain, as a column of it would. Any other type lets it pass.
  package mutating func checked(_ value: Expression, as declared: DeclaredType?) -> Expression {
    guard let domain = declared.flatMap(context.catalog.columnDomain) else { return value }
    context.calledFunctions?.note(domain.id)
    var value = value
    // The parameters and the result of a function have no length or precision, but their domains may.
    if let modifier = context.catalog.tables[domain.id]?.domain?.type.modifier, modifier != .none,
      value.type.modifier == .none, !SQLType(value.type.kind, modifier).hasShape
    {
      value = .cast(value, to: SQLType(value.type.kind, modifier), isExplicit: false)
    }
    if domain.rules.isEmpty { return value }
    if domain.needsSession {
      if subqueries != nil {
        let test = SlotSource.domain(domain.id, value)
        return sessionCall(
          context.roles.isOfDefiner ? .within(context.function, test) : test, of: domain.id, value.type)
      }
      return .call(.routine, [.constant(.oid(domain.id.rawValue), .oid), value], value.type)
    }
    func names(_ rule: ColumnDomain.Rule) -> [Expression] {
      [.constant(.oid(domain.id.rawValue), .oid), .constant(rule.check.map { .text($0.name) } ?? .null, .text)]
    }
    if !value.isVolatile, !domain.rules.contains(where: \.isForElements) {
      // Written out, the rules need not be decoded for each row. But each of them computes the value again.
      let clauses = domain.rules.map {
        WhenClause(condition: $0.violation(by: value), result: .call(.domainViolation, names($0), value.type))
      }
      return .when(clauses, otherwise: value, value.type)
    }
    return domain.rules.reduce(value) { value, rule in
      let tested = rule.isForElements ? SQLType(value.type.kind.element ?? .text) : value.type
      var coded = ByteWriter()
      coded.write(rule.violation(by: .column(0, tested)))
      let test: [Expression] = [.constant(.bytes(coded.bytes), .bytea), .constant(.bool(rule.isForElements), .boolean)]
      return .call(.domainRule, [value] + names(rule) + test, value.type)
    }
  }
}

extension ColumnDomain.Rule {
  /// True where one value breaks the rule.
  package func violation(by value: Expression) -> Expression {
    guard let check else { return .isNull(value) }
    return .isBool(check.expression.replacing { if case .column(0, _) = $0 { value } else { nil } }, expected: false)
  }
}
