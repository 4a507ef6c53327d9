import Binder
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The names of catalog objects as one session sees them: what `regclass`, `regtype` and their like are read and written by.
package final class CatalogNames: ObjectNames.Source {
  package let catalog: CatalogSnapshot
  package let searchPath: SearchPath
  let facts: SessionFacts
  /// Those that clients can connect to.
  let databases: @Sendable () -> [(oid: UInt32, name: String)]
  package let roles: (current: RoleID, session: RoleID)
  var views: VirtualTables { .of(facts.dialect) }

  package init(
    catalog: CatalogSnapshot, searchPath: SearchPath, facts: SessionFacts,
    roles: (current: RoleID, session: RoleID) = (.superuser, .superuser),
    databases: @escaping @Sendable () -> [(oid: UInt32, name: String)] = { [] }
  ) {
    self.databases = databases
    self.roles = roles
    self.catalog = catalog
    self.searchPath = searchPath
    self.facts = facts
  }

  /// The same session's names in another catalog.
  package func with(_ other: CatalogSnapshot) -> CatalogNames {
    CatalogNames(
      catalog: other, searchPath: searchPath, facts: facts, roles: roles, databases: databases)
  }

  /// The table or partition of an index, a constraint or another part that has no descriptor of its own.
  func owner(of oid: UInt32) -> TableDescriptor? {
    // A table has the ids of what its partitions have of their own, too.
    if let partition = catalog.partitionPartIndex.owners[oid] { return catalog.tables[partition] }
    if facts.dialect >= .postgres18, let own = NotNullConstraint.owners(of: oid, in: catalog).first { return own }
    return catalog.tables.objects(.part(oid)).first { ($0.isTable || $0.partition != nil) && !$0.isOfOtherDatabase }
      ?? catalog.tables[TableID(oid)]?.indexedTable.flatMap { catalog.tables[$0] }
  }

  func listedIndex(_ oid: UInt32) -> ListedIndex? {
    owner(of: oid).flatMap { catalog.listedIndexes(of: $0).first { $0.oid == oid } }
  }

  func listedConstraint(_ oid: UInt32) -> ListedConstraint? {
    owner(of: oid).flatMap { catalog.listedConstraints(of: $0, in: facts.dialect).first { $0.oid == oid } }
  }

  // MARK: - From ids to names

  package func name(of oid: UInt32, as type: TypeKind) -> String? {
    switch type {
    case .regclass: relationName(oid)
    case .regtype:
      TypeCatalog.kind(oid: oid).map {
        qualifier(ofType: $0) + naming(TypeCatalog.format(SQLType($0)).replacingBlankPadded())
      }
        ?? catalog.declaredType(oid: oid).map { naming($0.mark) } ?? multirangeName(oid)
        ?? SQLType(oid: oid).flatMap { name(ofSystemRows: $0) }
        ?? StandardDomain.allCases.first { $0.oid == oid }.map { "information_schema.\($0.rawValue)" }
    case .regnamespace: catalog.schemaName(oid).map(Deparser.quoted)
    case .regrole: facts.name(of: RoleID(oid), in: catalog).map(Deparser.quoted)
    case .regproc, .regprocedure: functionName(oid, withArguments: type == .regprocedure)
    case .regoper, .regoperator: operatorName(oid, withOperands: type == .regoperator)
    case .regcollation: collationName(oid)
    case .regconfig, .regdictionary: searchName(oid) ?? hiddenSearchName(oid, as: type)
    default: labels(of: type).first { $0.number == oid }?.name
    }
  }

  package func labels(of type: TypeKind) -> [EnumerationLabel] {
    type.enumeration.flatMap { catalog.tables[TableID($0)]?.labels } ?? []
  }

  /// With the schema, unless the search path leads to it.
  private func relationName(_ oid: UInt32) -> String? {
    guard let (schema, name) = relation(oid) else { return nil }
    let isVisible = (try? relationID(named: [name])) == oid
    return (isVisible ? "" : Deparser.quoted(schema) + ".") + Deparser.quoted(name)
  }

  private func relation(_ oid: UInt32) -> (schema: String, name: String)? {
    if let view = views.table(oid: oid) { return (view.schema, view.name) }
    // An index of a single partition is in that one's schema.
    if let object = catalog.tables[TableID(oid)], !object.isIndex || !catalog.isPartitioned(object) {
      return object.isRelation ? (object.schema, object.name) : nil
    }
    return listedIndex(oid).map { ($0.table.schema, $0.name) }
  }

  /// Nil for what is no relation.
  package func isVisible(relation oid: UInt32) -> Bool? {
    relation(oid).map { (try? relationID(named: [$0.name])) == oid }
  }

  package func isVisible(_ object: TableDescriptor) -> Bool {
    if let function = object.function { return isVisible(function: object.id.rawValue, named: function.name) }
    if object.isType { return bindingContext.ownType(named: [object.name])?.id == object.id }
    return isVisible(relation: object.id.rawValue) ?? false
  }

  // MARK: - From names to ids

  package func objectID(of name: String, as type: TypeKind) throws(SQLError) -> UInt32 {
    switch type {
    case .regclass: return try relationID(named: try QualifiedNameText.parts(of: name, in: facts.database))
    case .regtype:
      if let parts = try? QualifiedNameText.parts(of: name, in: facts.database), parts.count == 2,
        parts[0] == "information_schema", let domain = StandardDomain(rawValue: parts[1])
      {
        return domain.oid
      }
      let syntax = try Self.syntax(ofType: name)
      // The parser leaves a database out.
      let parts = SQLText.names(in: name, separator: ".").flatMap { $0.count > 2 ? $0 : nil } ?? syntax.names
      let schema = try reachableSchema(of: try QualifiedNameText.inOwnDatabase(parts, facts.database))
      do throws(SQLError) {
        let (type, declared) = try bindingContext.valueType(syntax)
        return declared.map(catalog.oid) ?? type.kind.oid
      } catch {
        if error.state == .undefinedObject, let array = arrayType(syntax, in: schema) { return array }
        guard error.state == .featureNotSupported, let refused = try builtInType(named: name) else { throw error }
        return refused.oid
      }
    case .regoper, .regoperator: return try operatorID(named: name, hasOperands: type == .regoperator)
    case .regconfig, .regdictionary: return try searchID(named: name, as: type)
    case .regproc, .regprocedure: return try functionID(named: name, hasArguments: type == .regprocedure)
    case .regnamespace:
      let schema = try Self.onlyPart(of: name)
      let oid = RelationCatalog.schemaOID(schema, in: catalog)
      guard catalog.schemaName(oid) != nil else {
        throw SQLError(SQLState(code: "3F000"), "schema \"\(schema)\" does not exist")
      }
      return oid
    case .regrole:
      return try facts.role(named: try Self.onlyPart(of: name), in: catalog).rawValue
    case .regcollation:
      let parts = try QualifiedNameText.parts(of: name, in: facts.database)
      _ = try reachableSchema(of: parts)
      return ListedCollation.oid(ofStored: try bindingContext.collation(named: parts, at: nil).oid)
    case _ where type.enumeration != nil:
      let labels = labels(of: type)
      // Stored SQL has their numbers.
      let number = name.hasPrefix("#") ? UInt32(name.dropFirst()) : nil
      if let label = labels.first(where: { $0.name == name }) ?? labels.first(where: { $0.number == number }) {
        return label.number
      }
      throw SQLError(
        .invalidTextRepresentation,
        "invalid input value for enum \(naming(TypeCatalog.format(SQLType(type)))): \"\(name)\"")
    default:
      throw .unsupported("a name as \(TypeCatalog.format(SQLType(type)))", hint: "Use the object's id.")
    }
  }

  /// The schema that a name stands for: `pg_temp` is the session's own.
  func schema(named name: String) -> String {
    name == TemporarySchema.alias ? bindingContext.temporarySchema ?? name : name
  }

  private func relationID(named parts: [String]) throws(SQLError) -> UInt32 {
    let name = parts.last ?? ""
    let given = try reachableSchema(of: parts)
    for schema in given.map({ [$0] }) ?? searchPath.schemas {
      if let view = views.table(schema: schema, name: name) { return view.oid }
      if let table = catalog.relation(schema: schema, name: name), table.isRelation { return table.id.rawValue }
      let qualified = CatalogSnapshot.QualifiedName(schema: schema, name: name)
      if let key = catalog.tables.objects(.primaryKey(qualified)).last?.partIDs[.primaryKeyIndex] { return key }
      if let index = catalog.partitionPartIndex.indexes[qualified] { return index }
    }
    throw SQLError(.undefinedTable, "relation \"\(parts.joined(separator: "."))\" does not exist")
  }

  /// The schema that a name begins with; nil where it has none. Stored SQL has the ids of objects, so it needs no privilege.
  /// - Throws: 3F000 where that does not exist, 42501 where the role may not use it.
  func reachableSchema(of parts: [String]) throws(SQLError) -> String? {
    guard let given = parts.dropLast().last.map({ schema(named: $0) }) else { return nil }
    if roles.current != .superuser, facts.rights(of: roles.current, in: catalog).usable([given], in: catalog).isEmpty {
      throw SQLError(.insufficientPrivilege, "permission denied for schema \(given)")
    }
    if RelationCatalog.schemaOID(given, in: catalog) == 0, given != "pg_toast",
      TemporarySchema.processID(of: given) == nil
    {
      throw SQLError(SQLState(code: "3F000"), "schema \"\(given)\" does not exist")
    }
    return given
  }

  /// A table or view that a function names.
  package func object(named name: String) throws(SQLError) -> TableDescriptor? {
    catalog.tables[TableID(try relationID(named: try QualifiedNameText.parts(of: name, in: facts.database)))]
  }

  /// A type as SQL writes it: `timestamp(3) with time zone`, `int[]`.
  package func type(named text: String) throws(SQLError) -> (type: SQLType, declared: DeclaredType?) {
    try bindingContext.valueType(try Self.syntax(ofType: text))
  }

  /// The array of a user's type by the name that `pg_type` has for it: `_mood`.
  private func arrayType(_ syntax: TypeNameSyntax, in schema: String?) -> UInt32? {
    guard let name = syntax.names.last, name.hasPrefix("_"), !syntax.isArray else { return nil }
    var element = syntax
    (element.names, element.isArray) = ((schema.map { [$0] } ?? []) + [String(name.dropFirst())], true)
    guard let (type, declared) = try? bindingContext.valueType(element) else { return nil }
    return declared.map(catalog.oid) ?? type.kind.oid
  }

  /// Also finds a type that no value can have here.
  private func builtInType(named text: String) throws(SQLError) -> TypeKind? {
    let syntax = try Self.syntax(ofType: text)
    let kind = (try? TypeCatalog.named(syntax.names.last ?? ""))?.kind
    return syntax.isArray && kind?.element == nil ? kind?.array : kind
  }

  private static func syntax(ofType text: String) throws(SQLError) -> TypeNameSyntax {
    // The parser knows all spellings; what is more than a type gives another statement.
    let script = try? SQLParser.parse("SELECT NULL::\(text)")
    guard script?.statements.count == 1, case .select(let select)? = script?.statements[0].syntax,
      select.items.count == 1, case .cast(.constant(.null, _), var type, _) = select.items[0].value,
      select.items[0].name == nil, select.isItemsAlone
    else { throw SQLError(.syntaxError, "invalid type name \"\(text)\"") }
    type.location = nil
    return type
  }

  package var bindingContext: BindingContext {
    var format = FormatSettings.standard
    format.names = ObjectNames(self)
    format.dialect = facts.dialect
    return BindingContext(
      catalog: catalog, virtualTables: views, searchPath: searchPath, format: format, now: 0, facts: facts)
  }

  private static func onlyPart(of name: String) throws(SQLError) -> String {
    guard let parts = SQLText.names(in: name, separator: "."), parts.count == 1 else {
      throw SQLError("42602", "invalid name syntax")
    }
    return parts[0]
  }
}

extension String {
  /// `character` for `bpchar`: what a type is called where no length is known.
  fileprivate func replacingBlankPadded() -> String {
    replacing("bpchar", with: "character").replacing("\"bit\"", with: "bit")
  }
}
