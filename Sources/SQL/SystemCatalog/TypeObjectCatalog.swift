import Expressions
import Keys
import Plan
import Schema
import Values

/// What `pg_catalog` says of collations and extensions, and what depends on them and on composite types.
enum TypeObjectCatalog {
  static let all = [collations, extensions, availableExtensions, availableVersions]

  /// The ids of the catalogs, as `pg_depend` and `pg_description` name them.
  static let (types, functions, classes): (UInt32, UInt32, UInt32) = (1247, 1255, 1259)
  static let (collationClass, extensionClass, templateClass): (UInt32, UInt32, UInt32) = (3456, 3079, 3764)

  // MARK: - Collations

  private static let collations = VirtualTable(
    "pg_collation",
    [
      "oid", "collname", "collnamespace", "collowner", "collprovider", "collisdeterministic", "collencoding",
      "collcollate", "collctype", "colliculocale", "collversion",
    ]
  ) { input in
    predefined + (input.facts.dialect >= .postgres18 ? PredefinedCollation.of18.map(row(ofPredefined:)) : [])
      + input.objects(.typeObject).compactMap { object in
        object.collation.map { own in
          let schema = RelationCatalog.schemaOID(object.schema, in: input.catalog)
          return [.oid(object.id.rawValue), .text(object.plainName), .oid(schema), object.ownerOID] + row(of: own)
        }
      }
  }

  private static let predefined: [Row] = (PredefinedCollation.byteOrders + PredefinedCollation.ofLanguages).map(
    row(ofPredefined:))

  private static func row(ofPredefined collation: PredefinedCollation) -> Row {
    let front: Row = [.collation(collation.oid), .text(collation.name), .oid(11), .owner]
    if collation.oid == PredefinedCollation.defaultOID {
      return front + [.text("d"), .bool(true), .int4(-1), .null, .null, .null, .null]
    }
    var rest = row(of: collation.descriptor)
    if collation.name == "C" || collation.name == "POSIX" { rest[2] = .int4(-1) }
    return front + rest
  }

  private static func row(of collation: CollationDescriptor) -> Row {
    let (isICU, locale) = (collation.provider == .icu, Datum.text(collation.localeName))
    let version = collation.definition.version
    let front: Row = [.text(isICU ? "i" : "c"), .bool(collation.definition.isDeterministic), .int4(isICU ? -1 : 6)]
    let locales: Row = isICU ? [.null, .null, locale] : [locale, locale, .null]
    return front + locales + [version.isEmpty ? .null : .text(version)]
  }

  // MARK: - Extensions

  private static let extensions = VirtualTable(
    "pg_extension",
    ["oid", "extname", "extowner", "extnamespace", "extrelocatable", "extversion", "extconfig", "extcondition"]
  ) { input in
    let language: Row = [
      .oid(ProgramCatalog.languageExtension), .text(Extension.language.name), .owner, .oid(11), .bool(false),
      .text(Extension.language.version),
    ]
    return [language]
      + input.catalog.installedExtensions.map { object, known -> Row in
        [
          .oid(object.id.rawValue), .text(known.name), object.ownerOID,
          .oid(RelationCatalog.schemaOID(object.schema, in: input.catalog)), .bool(known.isRelocatable),
          .text(known.version),
        ] + dumpedMembers(of: object, in: input.catalog)
      }
  }

  private static func dumpedMembers(of object: TableDescriptor, in catalog: CatalogSnapshot) -> Row {
    if object.extensionName == Extension.postgis.name,
      let systems = catalog.relation(schema: object.schema, name: "spatial_ref_sys")
    {
      let isOfUser = "WHERE NOT \(SQLText.identifier(object.schema)).apus_has_reference_system(srid)"
      return [
        .array(ArrayValue([.oid(systems.id.rawValue)], of: .oid)), .array(ArrayValue([.text(isOfUser)], of: .text)),
      ]
    }
    guard let schema = object.cronSchema else { return [] }
    let ids = CronObjects.dumped.compactMap { catalog.relation(schema: schema, name: $0)?.id.rawValue }
    return [
      .array(ArrayValue(ids.map { .oid($0) }, of: .oid)), .array(ArrayValue(ids.map { _ in .text("") }, of: .text)),
    ]
  }

  private static let availableExtensions = VirtualTable(
    "pg_available_extensions", ["name", "default_version", "installed_version", "comment"]
  ) { input in
    Extension.all.map {
      [.text($0.name), .text($0.version), input.catalog.has($0) ? .text($0.version) : .null, .text($0.comment)]
    }
  }

  private static let availableVersions = VirtualTable(
    "pg_available_extension_versions",
    ["name", "version", "installed", "superuser", "trusted", "relocatable", "schema", "comment"]
  ) { input in
    Extension.all.map { known -> Row in
      [
        .text(known.name), .text(known.version), .bool(input.catalog.has(known)), .bool(true),
        .bool(!known.hasScript),
        .bool(known.isRelocatable), known.schema.map { .text($0) } ?? .null, .text(known.comment),
      ]
    }
  }

  /// The rows of `pg_proc` of the extensions that a database has, in the order of `ProgramCatalog.functions`.
  static func functionRows(in catalog: CatalogSnapshot) -> [Row] {
    catalog.installedExtensions.flatMap { object, known in
      known.functions.map { function -> Row in
        let marked = object.volatility(of: function)
        let volatility = marked == .immutable ? "i" : marked == .stable ? "s" : "v"
        let arguments = function.argumentTypes.map { Datum.oid($0.oid) }
        let front: Row = [
          .oid(function.id.rawValue), .text(function.name), .oid(13), .text(function.kind == .aggregate ? "a" : "f"),
          .bool(function.returnsSet), .bool(function.isStrict), .text(volatility), .text("s"), .oid(0),
          .oid(function.returnType.oid),
        ]
        let rest: Row = [
          .array(ArrayValue(arguments, of: .oid, lowerBound: 0)), .int2(Int16(arguments.count)), .null, .null, .null,
          .int2(0),
          .text(function.name), .oid(RelationCatalog.schemaOID(object.schema, in: catalog)), .owner, .float4(1),
        ]
        return front + rest
      }
    }
  }

  // MARK: - Dependencies

  /// Rows of `pg_depend`. pg_dump leaves out the members of an extension, and orders composite types by the rest.
  static func dependencies(of objects: [TableDescriptor], in catalog: CatalogSnapshot) -> [Row] {
    func row(
      _ relation: UInt32, _ object: UInt32, column: Int = 0, on other: UInt32, _ referenced: UInt32, _ type: String
    ) -> Row {
      [.oid(relation), .oid(object), .int4(Int32(column)), .oid(other), .oid(referenced), .int4(0), .text(type)]
    }
    var rows: [Row] = []
    for (object, known) in catalog.installedExtensions {
      let id = object.id.rawValue
      rows.append(row(extensionClass, id, on: 2615, RelationCatalog.schemaOID(object.schema, in: catalog), "n"))
      rows += known.functions.map { row(functions, $0.id.rawValue, on: extensionClass, id, "e") }
      for member in catalog.members(of: object) {
        let (list, oid): (UInt32, UInt32) =
          member.isSchema
          ? (2615, RelationCatalog.schemaOID(member.name, in: catalog))
          : member.domain != nil
            ? (types, catalog.oid(of: DeclaredType(member.id, isArray: false)))
            : (member.function == nil ? classes : functions, member.id.rawValue)
        rows.append(row(list, oid, on: extensionClass, id, "e"))
      }
      if let required = known.required.flatMap({ catalog.installed(extension: $0) }) {
        rows.append(row(extensionClass, id, on: extensionClass, required.id.rawValue, "n"))
      }
      if known.name == SearchLanguage.unaccent.name {
        rows.append(
          row(Auxiliary.Kind.dictionary.classID, SearchLanguage.unaccent.dictionaryOID, on: extensionClass, id, "e"))
        rows.append(row(templateClass, SearchDictionary.Template.unaccent.oid, on: extensionClass, id, "e"))
      }
      rows += TypeCatalog.all.filter { known.oids.contains($0.oid) }.map {
        row(types, $0.oid, on: extensionClass, id, "e")
      }
    }
    for object in objects {
      let id = object.id.rawValue
      if object.isComposite || object.isTable || object.view != nil {
        let type = SQLType(composite: id).oid
        rows.append(
          object.isComposite ? row(classes, id, on: types, type, "i") : row(types, type, on: classes, id, "i"))
        rows.append(row(types, SQLType(composite: id, isArray: true).oid, on: types, type, "i"))
        for (place, column) in object.columns.enumerated() where !column.isHidden {
          let own = column.domain.map { catalog.oid(of: $0.type) } ?? column.type.oid
          if own >= TypeKind.extensionOIDs.lowerBound {
            rows.append(row(classes, id, column: place + 1, on: types, own, "n"))
          }
        }
      }
      for (place, column) in object.columns.enumerated() {
        guard let collation = column.collation, catalog.tables[TableID(collation)] != nil else { continue }
        rows.append(row(classes, id, column: place + 1, on: collationClass, collation, "n"))
      }
    }
    return rows
  }
}

extension PredefinedCollation {
  package var descriptor: CollationDescriptor {
    guard isOfICU else {
      let locale = ["ucs_basic": "C", "pg_c_utf8": "C.UTF-8"][name] ?? name
      return CollationDescriptor(definition, provider: .libc, localeName: locale)
    }
    return CollationDescriptor(definition, provider: .icu, localeName: locale ?? "")
  }
}

extension CatalogSnapshot {
  /// By id, without `plpgsql`.
  var installedExtensions: [(object: TableDescriptor, known: Extension)] {
    listed(.typeObject).compactMap { object in object.extensionName.flatMap(Extension.named).map { (object, $0) } }
  }

  fileprivate func has(_ known: Extension) -> Bool {
    known.name == Extension.language.name || installed(extension: known.name) != nil
  }

  /// The schema of a built-in type, function or operator; nil for one of an extension that the database has not created.
  package func schema(ofBuiltIn oid: UInt32) -> String? {
    guard let owner = Extension.owning(oid) else { return "pg_catalog" }
    return installed(extension: owner.name)?.schema
  }

  /// Nil for an id that no collation has.
  func collationName(_ oid: UInt32) -> (schema: String, name: String)? {
    if let predefined = PredefinedCollation.with(oid: ListedCollation.storedOID(of: oid)) {
      return ("pg_catalog", predefined.name)
    }
    return tables[TableID(oid)].flatMap { $0.collation == nil ? nil : ($0.schema, $0.plainName) }
  }

  /// With their schemas.
  var collationNames: [(schema: String, name: String)] {
    (PredefinedCollation.byteOrders + PredefinedCollation.ofLanguages).map { ("pg_catalog", $0.name) }
      + listed(.typeObject).filter { $0.collation != nil }.map { ($0.schema, $0.plainName) }
  }
}

extension ColumnDescriptor {
  /// Nil for the collation of its type's entry.
  var collationOID: UInt32? { collation ?? type.kind.order?.oid }
}
