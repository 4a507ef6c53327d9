import Binder
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// The rows of users' operators, casts and range types, in the order of the columns that their catalogs fill.
enum AuxiliaryCatalog {
  static func operators(in catalog: CatalogSnapshot) -> [Row] {
    /// PostgreSQL would make an empty operator for a name that leads to none.
    func partner(_ name: String, _ operands: [SQLType]) -> Datum {
      let own = catalog.auxiliaries.first { $0.own.name == name && $0.own.operatorDefinition?.operands == operands }
      let builtIn = FunctionCatalog.operators.first {
        $0.name == name && [$0.left, $0.right].compactMap(\.self) == operands.map(\.kind)
      }
      return .oid(own?.id.rawValue ?? builtIn?.oid ?? 0)
    }
    return catalog.auxiliaries.compactMap { id, schema, auxiliary in
      guard let own = auxiliary.operatorDefinition, let object = catalog.tables[id] else { return nil }
      let result =
        catalog.tables[own.function]?.function.map { $0.declaredResult.map(catalog.oid) ?? $0.result.oid }
        ?? FunctionCatalog.function(FunctionID(own.function.rawValue))?.returnType.oid
      let front: Row = [
        .oid(id.rawValue), .text(auxiliary.name), .text(own.left == nil ? "l" : "b"), .bool(own.merges),
        .bool(own.hashes),
        .oid(own.left?.oid ?? 0), .oid(own.right.oid), .oid(result ?? 0),
      ]
      let rest: Row = [
        partner(own.commutator, own.operands.reversed()), partner(own.negator, own.operands),
        .oid(own.function.rawValue),
        .oid(RelationCatalog.schemaOID(schema, in: catalog)), object.ownerOID, .oid(own.restriction), .oid(own.join),
      ]
      return front + rest
    }
  }

  static func casts(in catalog: CatalogSnapshot) -> [Row] {
    catalog.auxiliaries.compactMap { id, _, auxiliary -> Row? in
      guard let own = auxiliary.castDefinition else { return nil }
      let context = own.context == .implicit ? "i" : own.context == .assignment ? "a" : "e"
      return [
        .oid(id.rawValue), .oid(own.source.oid), .oid(own.target.oid), .oid(own.function?.rawValue ?? 0),
        .text(context),
        .text(own.function == nil ? "i" : "f"),
      ]
    }
  }

  static func ranges(in catalog: CatalogSnapshot) -> [Row] {
    catalog.listed(.typeObject).compactMap { object -> Row? in
      guard let own = object.rangeType else { return nil }
      return [
        .oid(object.ownType.oid), .oid(own.subtype.oid), .oid(object.partIDs[.rowArrayType] ?? 0),
        .oid(TypeCatalog.entry(own.subtype).collation), .oid(OperatorClass.standard(for: own.subtype)?.oid ?? 0),
        .oid(0),
        .oid(own.difference?.rawValue ?? 0),
      ]
    }
  }
}

extension Auxiliary.Kind {
  /// The id of its catalog, as `pg_depend` and `pg_description` name it.
  var classID: UInt32 {
    switch self {
    case .configuration: 3602
    case .dictionary: 3600
    case .operator: 2617
    case .cast: 2605
    case .publication: 6104
    case .publicationMember: 6106
    case .subscription: 6100
    case .statistics: 3381
    case .eventTrigger: 3466
    }
  }
}

extension CatalogNames {
  /// Of a user's object or of the dictionary `unaccent`, with the schema unless the search path leads to it.
  func searchName(_ oid: UInt32) -> String? {
    if oid == SearchLanguage.unaccent.dictionaryOID { return qualifier(ofBuiltIn: oid) + SearchLanguage.unaccent.name }
    guard let object = catalog.tables[TableID(oid)], let own = object.auxiliary else { return nil }
    return (isInReach(object) ? "" : SQLText.identifier(object.schema) + ".") + SQLText.identifier(own.name)
  }

  /// Of a built-in object, where the search path leads to a user's namesake.
  func hiddenSearchName(_ oid: UInt32, as type: TypeKind) -> String? {
    guard searchPath.schemas.first != "pg_catalog", let name = SearchLanguage.with(oid: oid, as: type)?.name(as: type),
      bindingContext.searchNamesakes(type)[name] != nil
    else { return nil }
    return "pg_catalog." + name
  }

  /// Of a user's object, or of a built-in one whose name begins with the database.
  func searchID(named name: String, as type: TypeKind) throws(SQLError) -> UInt32 {
    let (kind, parts): (Auxiliary.Kind, [String]) = (
      type == .regconfig ? .configuration : .dictionary, try QualifiedNameText.parts(of: name, in: facts.database)
    )
    if let builtIn = try? SearchLanguage.named(parts.map(SQLText.identifier).joined(separator: "."), as: type) {
      return builtIn.oid(as: type)
    }
    guard let object = bindingContext.searchObject(kind, named: parts) else {
      throw SQLError(.undefinedObject, "\(kind.rawValue) \"\(parts.joined(separator: "."))\" does not exist")
    }
    return object.id.rawValue
  }

  func isInReach(_ object: TableDescriptor) -> Bool {
    guard let own = object.auxiliary else { return isOnPath(object.schema) }
    if own.kind == .operator { return isVisible(operator: object.id.rawValue, named: own.name) }
    if own.kind == .statistics { return bindingContext.searchObject(own.kind, named: [own.name])?.id == object.id }
    let type: TypeKind = own.kind == .configuration ? .regconfig : .regdictionary
    return (try? SearchLanguage.named(SQLText.identifier(own.name), as: type)) == nil
      && bindingContext.searchObject(own.kind, named: [own.name])?.id == object.id
  }

  /// Stored SQL has `OPERATOR("#16384".+)` for a user's operator.
  func namingOwnOperators(in bytes: [UInt8]) -> [UInt8] {
    guard bytes.firstRange(of: "OPERATOR(\"#".utf8) != nil else { return bytes }
    let tokens = Lexer.tokens(of: bytes)
    var replacements: [Int: String] = [:]
    for first in tokens.indices.dropLast(5) where bytes.isWord(tokens[first], "operator") {
      let mark = bytes[tokens[first + 2].start..<tokens[first + 2].end]
      guard let object = object(markedBy: mark), object.auxiliary != nil else { continue }
      replacements[first + 2] = SQLText.identifier(object.schema)
      if isInReach(object) { for part in [0, 1, 2, 3, 5] { replacements[first + part] = "" } }
    }
    return Array(bytes.replacingTokens(tokens) { replacements[$0] }.utf8)
  }

  /// There is no such type here, but a dump names it.
  func multirangeName(_ oid: UInt32) -> String? {
    guard
      let object = catalog.tables.objects(.part(oid)).first(where: {
        $0.rangeType != nil && $0.partIDs[.rowArrayType] == oid
      })
    else { return nil }
    return (isVisible(object) ? "" : SQLText.identifier(object.schema) + ".")
      + SQLText.identifier(object.rangeType?.multirangeName ?? "")
  }
}
