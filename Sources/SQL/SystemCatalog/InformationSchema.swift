import Binder
import Keys
import Plan
import Schema
import Values

/// `information_schema` (SQL:2016, part 11), as PostgreSQL 15 shows it: relations and their columns.
enum InformationSchema {
  static let all =
    [catalogName, tables, columns, schemata, views, sequences] + InformationSchemaConstraints.all
    + InformationSchemaObjects.all + InformationSchemaConformance.all

  static func text(_ value: String?) -> Datum { value.map { .text($0) } ?? .null }
  static func yes(_ isSo: Bool) -> Datum { .text(isSo ? "YES" : "NO") }

  private static let schema = "information_schema"

  static let catalogName = VirtualTable("information_schema_catalog_name", in: schema, ["catalog_name"]) { input in
    [[.text(input.facts.database)]]
  }

  static let tables = VirtualTable(
    "tables", in: schema, keys: RowKey.ofTable,
    ["table_catalog", "table_schema", "table_name", "table_type", "is_insertable_into", "is_typed"]
  ) { input in
    func row(_ schema: String, _ name: String, isView: Bool, isWritable: Bool = false) -> Row {
      let kind = TemporarySchema.processID(of: schema) != nil ? "LOCAL TEMPORARY" : isView ? "VIEW" : "BASE TABLE"
      return [
        .text(input.facts.database), .text(schema), .text(name), .text(kind), yes(!isView || isWritable),
        yes(false),
      ]
    }
    let own = input.visibleObjects.filter(\.isInInformationSchema).map {
      row($0.schema, $0.name, isView: $0.view != nil, isWritable: input.writableColumns(ofView: $0).contains(true))
    }
    return own + input.systemRelations.map { row($0.schema, $0.name, isView: $0.hiddenCount == 0) }
  }

  static let columns = VirtualTable(
    "columns", in: schema, keys: RowKey.ofTable,
    [
      "table_catalog", "table_schema", "table_name", "column_name", "ordinal_position", "dtd_identifier",
      "is_nullable", "is_self_referencing", "is_identity",
      "identity_cycle", "is_generated", "is_updatable", "column_default",
      "generation_expression", "identity_generation", "identity_start", "identity_increment", "identity_maximum",
      "identity_minimum",
      "domain_catalog", "domain_schema", "domain_name", "collation_catalog", "collation_schema", "collation_name",
      "interval_type",
    ] + typeColumns + lengthColumns
  ) { input in
    func row(
      _ schema: String, _ table: String, _ name: String, _ number: Int, _ type: SQLType, isNotNull: Bool = false,
      isUpdatable: Bool = false, _ defaults: Row? = nil, identity: SequenceDescriptor? = nil, isGenerated: Bool = false,
      domain: TableDescriptor? = nil, collation: UInt32? = nil
    ) -> Row {
      let names: Row = [
        .text(input.facts.database), .text(schema), .text(table), .text(name), .int4(Int32(number)),
        .text(String(number)), yes(!isNotNull), yes(false), yes(identity != nil),
        yes(identity?.isCyclic ?? false), .text(isGenerated ? "ALWAYS" : "NEVER"), yes(isUpdatable),
      ]
      let bounds: Row = [identity?.start, identity?.increment, identity?.maximum, identity?.minimum].map {
        text($0.map { String($0) })
      }
      let domain = [domain.map { _ in input.facts.database }, domain?.schema, domain?.name].map(text)
      let named = collation.flatMap { $0 == PredefinedCollation.defaultOID ? nil : input.catalog.collationName($0) }
      var further: Row = [named.map { _ in input.facts.database }, named?.schema, named?.name, nil].map(text)
      if type.kind == .interval, case .fields = type.modifier {
        further[3] = .text(TypeCatalog.format(type).dropFirst("interval ".count).uppercased())
      }
      let parts: [Row] = [
        names, defaults ?? [.null, .null, .null], bounds, domain, further, typeNames(type, input), lengths(type),
      ]
      return Row(parts.joined())
    }
    var rows: [Row] = []
    let rights = input.rights
    for object in input.visibleObjects where object.isInInformationSchema {
      let table = input.withDomains(input.catalog.presented(object))
      let writable = input.writableColumns(ofView: object)
      for (place, column) in table.columns.enumerated() where !column.isHidden && rights.sees(column, of: object) {
        var (isGenerated, identity): (Bool, SequenceDescriptor?) = (false, nil)
        var defaults: Row = [.null, .null, .null]
        switch column.defaultValue {
        case .generated(_, let sql): (isGenerated, defaults[1]) = (true, .text(input.naming(sql)))
        case .identity(let always, let sequence):
          (identity, defaults[2]) = (
            input.catalog.tables[sequence]?.sequence, .text(always ? "ALWAYS" : "BY DEFAULT")
          )
        case let other: defaults[0] = text(input.shown(other))
        }
        let domain = column.domain.flatMap { $0.type.isArray ? nil : input.catalog.tables[$0.id] }
        rows.append(
          row(
            object.schema, object.name, column.name, place + 1, column.type,
            isNotNull: column.isNotNull || table.notNullCheck(at: place) != nil || domain?.domain?.isNotNull == true,
            isUpdatable: table.isTable || writable.dropFirst(place).first == true, defaults, identity: identity,
            isGenerated: isGenerated, domain: domain,
            collation: column.collationOID ?? input.catalog.collation(of: column.domain)))
      }
    }
    for view in input.systemRelations {
      let required = view.requiredColumns(in: input.facts.dialect)
      for (index, column) in view.columns.dropLast(view.hiddenCount).enumerated() {
        rows.append(
          row(view.schema, view.name, column.name, index + 1, column.type, isNotNull: required.contains(column.name)))
      }
    }
    return rows
  }

  static let typeColumns = ["data_type", "udt_catalog", "udt_schema", "udt_name"]
  static let lengthColumns = [
    "character_maximum_length", "character_octet_length", "numeric_precision", "numeric_precision_radix",
    "numeric_scale",
    "datetime_precision",
  ]

  /// The values of `typeColumns`.
  static func typeNames(_ type: SQLType, _ input: VirtualTables.Input) -> Row {
    let entry = TypeCatalog.entry(type.kind)
    let isArray = type.kind.element != nil && !type.kind.isVector
    let own = type.ownObject.flatMap { input.catalog.tables[TableID($0)] }
    let name: String? = own.map { isArray ? input.catalog.arrayTypeName(of: $0) : $0.name }
    let schema = own?.schema ?? input.catalog.schema(ofBuiltIn: type.kind.oid) ?? "pg_catalog"
    return [
      .text(isArray ? "ARRAY" : schema == "pg_catalog" ? entry.sqlName : "USER-DEFINED"), .text(input.facts.database),
      .text(schema), .text(name ?? entry.internalName),
    ]
  }

  /// The values of `lengthColumns`.
  static func lengths(_ type: SQLType) -> Row {
    let shape = TypeShape(type)
    return [shape.length, shape.octets, shape.precision, shape.radix, shape.scale, shape.fraction]
  }

  /// What the columns about lengths and digits say of a type.
  private struct TypeShape {
    var length = Datum.null
    var octets = Datum.null
    var precision = Datum.null
    var radix = Datum.null
    var scale = Datum.null
    var fraction = Datum.null

    init(_ type: SQLType) {
      switch type.kind {
      case .text, .varchar, .char:
        octets = .int4(1_073_741_824)
        if case .length(let count) = type.modifier { (length, octets) = (.int4(count), .int4(count &* 4)) }
      case .int2: (precision, radix, scale) = (.int4(16), .int4(2), .int4(0))
      case .int4: (precision, radix, scale) = (.int4(32), .int4(2), .int4(0))
      case .int8: (precision, radix, scale) = (.int4(64), .int4(2), .int4(0))
      case .float4: (precision, radix) = (.int4(24), .int4(2))
      case .float8: (precision, radix) = (.int4(53), .int4(2))
      case .numeric:
        radix = .int4(10)
        if case .precisionScale(let digits, let behind) = type.modifier {
          (precision, scale) = (.int4(digits), .int4(behind))
        }
      case .bit, .varbit: if case .length(let count) = type.modifier { length = .int4(count) }
      case .date: fraction = .int4(0)
      case .time, .timeTZ, .timestamp, .timestampTZ, .interval:
        fraction = .int4(6)
        if case .fraction(let digits) = type.modifier { fraction = .int4(digits) }
        if case .fields(_, let digits) = type.modifier, digits >= 0 { fraction = .int4(digits) }
      default: break
      }
    }
  }

  static let schemata = VirtualTable(
    "schemata", in: schema, keys: ["schema_name": .schema], ["catalog_name", "schema_name", "schema_owner"]
  ) { input in
    let system = RelationCatalog.systemSchemas.map { (name: $0.name, owner: RoleID.superuser) }
    let own = input.visibleObjects.filter(\.isSchema).map { (name: $0.name, owner: $0.access.owner) }
    return (system + own).sorted { $0.name < $1.name }.map {
      [.text(input.facts.database), .text($0), input.name(ofRole: $1)]
    }
  }

  static let views = VirtualTable(
    "views", in: schema, from: .moment, keys: RowKey.ofTable,
    [
      "table_catalog", "table_schema", "table_name", "view_definition", "check_option", "is_updatable",
      "is_insertable_into", "is_trigger_updatable", "is_trigger_deletable", "is_trigger_insertable_into",
    ]
  ) { input in
    let names = CatalogNames(catalog: input.catalog, searchPath: input.settings.searchPath, facts: input.facts)
    return input.visibleObjects.compactMap { object in
      guard object.view != nil, !object.isMaterializedView else { return nil }
      let own: Row = [
        .text(input.facts.database), .text(object.schema), .text(object.name),
        .text(names.storedSQL(of: object)), .text(object.traits.checkOption?.rawValue.uppercased() ?? "NONE"),
      ]
      let isWritable = names.writableColumns(of: object)?.contains(true) ?? false
      let instead = [TriggerDescriptor.Operation.update, .delete, .insert].map { operation in
        yes(object.triggers.contains { $0.isForEachRow && $0.operations.contains(operation) })
      }
      return own + [yes(isWritable), yes(isWritable)] + instead
    }
  }

  static let sequences = VirtualTable(
    "sequences", in: schema, keys: ["sequence_schema": .member, "sequence_name": .name],
    [
      "sequence_catalog", "sequence_schema", "sequence_name", "data_type", "numeric_precision",
      "numeric_precision_radix", "numeric_scale", "start_value", "minimum_value", "maximum_value", "increment",
      "cycle_option",
    ]
  ) { input in
    input.visibleObjects.compactMap { object in
      // That of an identity column is shown with its column.
      guard let sequence = object.sequence, !(object.sequenceOwner?.isIdentity ?? false) else { return nil }
      let shape = TypeShape(SQLType(sequence.type))
      let own: Row = [
        .text(input.facts.database), .text(object.schema), .text(object.name),
        .text(TypeCatalog.format(SQLType(sequence.type))), shape.precision, shape.radix, shape.scale,
      ]
      let bounds = [sequence.start, sequence.minimum, sequence.maximum, sequence.increment]
      return own + bounds.map { Datum.text(String($0)) } + [yes(sequence.isCyclic)]
    }
  }
}

extension TableDescriptor {
  /// Whether `information_schema` lists it and its columns. Materialized views are not in the standard.
  var isInInformationSchema: Bool {
    (isTable || view != nil || partition != nil) && !isMaterializedView
  }
}

extension VirtualTables.Input {
  /// Empty for any other relation, and for a view that cannot be written to.
  fileprivate func writableColumns(ofView object: TableDescriptor) -> [Bool] {
    guard object.view != nil else { return [] }
    return CatalogNames(catalog: catalog, searchPath: [], facts: facts).writableColumns(of: object) ?? []
  }

  /// A view with the domains of its columns.
  func withDomains(_ object: TableDescriptor) -> TableDescriptor {
    if object.view == nil { return object }
    return CatalogNames(catalog: catalog, searchPath: [], facts: facts).bindingContext.withDomains(object)
  }

  /// A default as SQL.
  func shown(_ value: DefaultValue?) -> String? {
    guard let stored = value?.stored else { return nil }
    let sql = DefaultValue.shown(stored) { oid in
      catalog.tables[TableID(oid)].map {
        ($0.schema == "public" ? "" : "\(Deparser.quoted($0.schema)).") + Deparser.quoted($0.name)
      } ?? "?"
    }
    return naming(sql)
  }

  /// Stored SQL as users see it.
  func naming(_ sql: String) -> String {
    CatalogNames(catalog: catalog, searchPath: settings.searchPath, facts: facts).naming(sql)
  }
}
