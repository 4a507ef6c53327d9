import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

extension BindingContext {
  /// The collation of a user by its name, or by the mark that stored SQL has for it.
  package func ownCollation(named names: [String]) -> TableDescriptor? {
    let name = names.last ?? ""
    let wanted = names.count == 1 && name.hasPrefix("#") ? name : TableDescriptor.objectName(ofCollation: name)
    return catalog.type(named: names.dropLast() + [wanted], searchPath: searchPath) { $0.collation != nil }
  }

  /// Whether the search path has a user's collation of this name before `pg_catalog`.
  package func hidesPredefinedCollation(named names: [String]) -> Bool {
    guard !isStored, let own = ownCollation(named: names) else { return false }
    return searchPath.schemas.prefix { $0 != "pg_catalog" }.contains(own.schema)
  }

  /// - Throws: 42704 where there is none of this name.
  package func collation(named names: [String], at location: Int?) throws(SQLError) -> Collation.Definition {
    if names.dropLast().last ?? "pg_catalog" == "pg_catalog",
      let predefined = PredefinedCollation.named(names.last ?? "", in: isStored ? .postgres18 : dialect),
      !hidesPredefinedCollation(named: names)
    {
      if predefined.oid == PredefinedCollation.defaultOID { return facts.locale.collation }
      return predefined.definition
    }
    try requireUsage(ofSchema: names.dropLast().last, at: location)
    guard let own = ownCollation(named: names)?.collation else {
      throw SQLError(
        .undefinedObject, "collation \"\(names.joined(separator: "."))\" for encoding \"UTF8\" does not exist",
        at: location)
    }
    return own.definition
  }

  /// The collation that a value of a type has without `COLLATE`; nil in a database that orders texts by their bytes.
  func defaultCollation(of kind: TypeKind) throws(SQLError) -> Collation? {
    guard let definition = facts.locale.collation(of: kind) else { return nil }
    return try Collation.of(definition)
  }

  func withDefaultCollation(_ value: Expression) throws(SQLError) -> Expression {
    guard !value.type.kind.hasCollation, let collation = try defaultCollation(of: value.type.kind) else { return value }
    return value.collated(byDefault: collation)
  }

  /// A text keeps the database's language when it is cast to `name`. A literal beside it becomes a `name` too, and brings the
  /// collation `C` of that type, to which the default one yields.
  /// - Parameter type: the one that all operands take on.
  func withCollationOfLiterals(_ type: SQLType, among operands: [SQLType]) throws(SQLError) -> SQLType {
    guard type.kind.hasDatabaseLanguage, type.kind.holdsNames, operands.contains(where: { $0.kind == .unknown })
    else { return type }
    return SQLType(type.kind.collated(by: try defaultCollation(of: .name)), type.modifier)
  }

  /// The function that does the work of another one in the database's dialect and locale, and for the collations of its arguments.
  func localized(_ id: FunctionID, over arguments: @autoclosure () -> [SQLType]) -> FunctionID {
    if dialect >= .postgres18, FunctionCatalog.function(id.changedIn18) != nil { return id.changedIn18 }
    let chosen = facts.locale.function(id, over: arguments())
    let isForASCII = chosen == id.asASCIICaseChange && facts.locale == DatabaseLocale()
    return isForASCII && changesCaseOfAllLetters(in: arguments()[0].kind) ? id : chosen
  }

  /// Whether `lower` and its kin know all letters in spite of a collation by bytes, in a database that names no locale.
  private func changesCaseOfAllLetters(in kind: TypeKind) -> Bool {
    guard let collation = kind.collation, kind != .name else { return false }
    // A collation of a user does not say which letters it knows.
    return catalog.tables[TableID(collation.oid)] != nil
  }

  /// Whether the order of a type's values depends on a language for the `jsonb` in them.
  package func ordersJSONByLanguage(in type: SQLType) -> Bool {
    guard facts.locale.language != nil else { return false }
    guard type.holdsRows else { return (type.kind.element ?? type.kind) == .jsonb }
    return shapes.fields(of: SQLType(.record, type.modifier))?.contains { ordersJSONByLanguage(in: $0.type) } ?? true
  }

  /// What a value with `jsonb` is ordered by in a database with a language; nil for any other value and database.
  func orderedJSON(_ value: Expression) throws(SQLError) -> Expression? {
    guard ordersJSONByLanguage(in: value.type), let collation = try defaultCollation(of: .text) else { return nil }
    let language = Expression.constant(.text(""), SQLType(TypeKind.text.collated(by: collation)))
    return .call(.collatedJSON, [value, language], value.type)
  }

  /// The operands of a function as it has to get them, where it compares their order.
  func operands(_ given: [Expression], orderedFor id: FunctionID) throws(SQLError) -> [Expression] {
    guard given.contains(where: { ordersJSONByLanguage(in: $0.type) }),
      ["<", "<=", ">", ">="].contains(FunctionCatalog.operatorName(of: id))
    else { return given }
    let ordered = try given.map { value throws(SQLError) in try orderedJSON(value) }.compactMap(\.self)
    return ordered.count == given.count ? ordered : given
  }

  /// `GREATEST` or `LEAST`.
  func extremum(of values: [Expression], _ type: SQLType, isGreatest: Bool) throws(SQLError) -> Expression {
    func chosen(_ values: [Expression]) -> Expression { isGreatest ? .greatest(values, type) : .least(values, type) }
    guard ordersJSONByLanguage(in: type) else { return chosen(values) }
    let ordered = try values.map { value throws(SQLError) in try orderedJSON(value) ?? value }
    return .call(.plainJSON, [chosen(ordered)], type)
  }

  /// The type of a column, which without `COLLATE` has the collation of its domain.
  package func collate(column type: TypeNameSyntax, by names: [String]?, at location: Int?) throws(SQLError) -> (
    SQLType, oid: UInt32?
  ) {
    let inherited = catalog.collation(of: domain(type)).flatMap(PredefinedCollation.with).map { [$0.name] }
    return try collate(try self.type(type), by: names ?? inherited, at: location)
  }

  /// A value that is cast to a domain with a collation that orders by bytes, which the domain's type does not keep.
  func withCollation(of declared: DeclaredType, _ value: Expression) throws(SQLError) -> Expression {
    guard let oid = catalog.tables[declared.id]?.domain?.collation, !value.type.kind.hasExplicitCollation,
      (value.type.kind.element ?? value.type.kind) != .citext
    else { return value }
    return value.collated(like: TypeKind.text.collated(by: try Collation.of(Collation.Definition(oid: oid))))
  }

  /// A type as a column or a domain has it with `COLLATE`.
  /// - Returns: also the collation's id; nil for the default one. The type itself keeps only a collation of ICU.
  /// - Throws: 42804 for a type without collations.
  package func collate(_ type: SQLType, by names: [String]?, at location: Int?) throws(SQLError) -> (
    SQLType, oid: UInt32?
  ) {
    guard let names else {
      guard !type.kind.hasCollation, let collation = try defaultCollation(of: type.kind), !collation.isByteOrder else {
        return (type, nil)
      }
      return (SQLType(type.kind.collated(by: collation), type.modifier), nil)
    }
    let collation = try Collation.of(try collation(named: names, at: location))
    try type.require(collation, at: location)
    let foldsASCII = facts.locale.collation(of: type.kind) == .asciiLetters
    let kind = type.kind.collated(
      by: foldsASCII ? try Collation.of(.asciiLetters) : collation.isByteOrder ? nil : collation)
    return (SQLType(kind, type.modifier), collation.oid == PredefinedCollation.defaultOID ? nil : collation.oid)
  }
}

extension CatalogSnapshot {
  /// What a column has from its domain (`DomainDescriptor.collation`).
  package func collation(of domain: ColumnDomain?) -> UInt32? { domain.flatMap { tables[$0.id]?.domain?.collation } }

}

extension TypeKind {
  var holdsNames: Bool { (element ?? self) == .name }

  /// Whether it has the language of its database, and no `COLLATE` has asked for that.
  fileprivate var hasDatabaseLanguage: Bool { order?.oid == PredefinedCollation.defaultOID && !hasExplicitCollation }
}

extension SQLType {
  /// - Throws: 42804 for a type without collations, 0A000 for one that takes only the order of bytes here.
  func require(_ collation: Collation, at location: Int?) throws(SQLError) {
    if kind.isCollatable, (kind.element ?? kind) != .citext { return }
    let shown = TypeCatalog.format(unmodified)
    guard TypeCatalog.entry(kind).collation != 0 else {
      throw SQLError(.datatypeMismatch, "collations are not supported by type \(shown)", at: location)
    }
    guard collation.isByteOrder || collation.oid == PredefinedCollation.defaultOID else {
      throw .unsupported(
        "a collation of ICU for the type \(shown)", hint: "Use text with a nondeterministic collation.", at: location)
    }
  }
}

extension SQLError {
  package static func unsupportedOrderOfJSON(in what: String, at location: Int?) -> SQLError {
    .unsupported(
      "\(what) in a database with a language", hint: "Use a database with LC_COLLATE 'C'.", at: location)
  }
}

extension ColumnDescriptor {
  /// As expressions see it: also with a collation such as `C`, which its type does not keep.
  package var collatedType: SQLType {
    guard let collation, !type.kind.hasCollation else { return type }
    return SQLType(type.kind.collated(by: try? Collation.of(Collation.Definition(oid: collation))), type.modifier)
  }
}

extension ExpressionBinder {
  /// `operand COLLATE name`.
  mutating func collated(_ operand: ExpressionSyntax, by names: [String], at location: Int?) throws(SQLError)
    -> Expression
  {
    var value = try bindUnsettled(operand)
    let collation = try Collation.of(try context.collation(named: names, at: location))
    try value.type.require(collation, at: location)
    if case .parameter = value, value.type.kind == .unknown {
      value = try coerce(value, to: .text, .implicit, at: location)
    }
    if !collation.isByteOrder || value.type.kind.order != nil || context.catalog.tables[TableID(collation.oid)] != nil {
      context.names?.note(collation: TableID(collation.oid), named: names)
    }
    // The types in a stored expression keep no collation that orders by bytes.
    if collation.isByteOrder, let own = context.catalog.tables[TableID(collation.oid)] {
      context.calledFunctions?.note(own.id)
    }
    return value.collated(like: TypeKind.text.collated(by: collation, isExplicit: true))
  }

  /// The operands of a call, where one has the database's language and a literal beside it becomes a `name`.
  /// - Returns: the literals with their type and its collation `C`; nil for any other call.
  mutating func namesInByteOrder(_ given: [Expression], takenAs wanted: [SQLType]) throws(SQLError) -> [Expression]? {
    guard given.contains(where: { $0.type.kind != .unknown && $0.type.kind.hasDatabaseLanguage }) else { return nil }
    let places = zip(given.indices, wanted).filter { place, type in
      given[place].type.kind == .unknown && !given[place].type.kind.hasExplicitCollation && type.kind.holdsNames
    }
    guard !places.isEmpty, let bytes = try context.defaultCollation(of: .name) else { return nil }
    var names = given
    for (place, type) in places {
      names[place] = try coerce(given[place], to: type, .implicit, at: nil).collated(byDefault: bytes)
    }
    return names
  }

  /// `COLLATION FOR (value)`.
  mutating func collationName(of syntax: ExpressionSyntax) throws(SQLError) -> Expression {
    let type = try bindUnsettled(syntax).type
    try type.require(try Collation.of(Collation.Definition(oid: PredefinedCollation.defaultOID)), at: nil)
    let oid = type.kind.collation?.oid ?? TypeCatalog.entry(type.kind).collation
    return .constant(context.format.names?.name(of: oid, as: .regcollation).map { .text($0) } ?? .null, .text)
  }
}
