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

  /// - Throws: 42704 where there is none of this name.
  package func collation(named names: [String], at location: Int?) throws(SQLError) -> Collation.Definition {
    if names.dropLast().last ?? "pg_catalog" == "pg_catalog",
      let predefined = PredefinedCollation.named(names.last ?? "")
    {
      if predefined.oid == PredefinedCollation.defaultOID { return facts.locale.collation }
      if predefined.locale != nil { try catalog.requireUpgrade(for: "collations of ICU") }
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

  /// The function that does the work of another one in the database's locale, and for the collations of its arguments.
  func localized(_ id: FunctionID, over arguments: @autoclosure () -> [SQLType]) -> FunctionID {
    catalog.clusterVersion < ClusterVersion.databaseLocales ? id : facts.locale.function(id, over: arguments())
  }

  /// What a value of `jsonb` is ordered by in a database with a language; nil for any other value and database.
  func orderedJSON(_ value: Expression) throws(SQLError) -> Expression? {
    guard value.type.kind == .jsonb, let collation = try defaultCollation(of: .text) else { return nil }
    return .call(.collatedJSON, [value, .constant(.text(""), SQLType(TypeKind.text.collated(by: collation)))], .jsonb)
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

  /// Refuses to use what nodes of an earlier release could not read.
  /// - Parameter what: its name in the plural, such as "triggers".
  package func requireUpgrade(for what: String, to version: UInt32 = ClusterVersion.applications) throws(SQLError) {
    guard clusterVersion < version else { return }
    throw SQLError(
      .objectNotInPrerequisiteState, "\(what) need cluster version \(version)",
      hint: "Upgrade all nodes, then run apus upgrade finalize.")
  }
}

extension SQLType {
  /// - Throws: 42804 for a type without collations, 0A000 for one that takes only the order of bytes here.
  fileprivate func require(_ collation: Collation, at location: Int?) throws(SQLError) {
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

extension ColumnDescriptor {
  /// As expressions see it: also with a collation such as `C`, which its type does not keep.
  var collatedType: SQLType {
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

  /// `COLLATION FOR (value)`.
  mutating func collationName(of syntax: ExpressionSyntax) throws(SQLError) -> Expression {
    let type = try bindUnsettled(syntax).type
    try type.require(try Collation.of(Collation.Definition(oid: PredefinedCollation.defaultOID)), at: nil)
    let oid = type.kind.collation?.oid ?? TypeCatalog.entry(type.kind).collation
    return .constant(context.format.names?.name(of: oid, as: .regcollation).map { .text($0) } ?? .null, .text)
  }
}
