import Binder
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// The relations of `pg_catalog` about the server: databases, roles, settings; and the views that list objects by name.
package enum ServerCatalog {
  package static let all = [
    database, settings, tables, views, materializedViews, indexes, sequences,
  ]

  private static let databaseOID: UInt32 = 5

  /// Those that one can connect to.
  package static func databases(_ dataPlane: any DataPlane, _ facts: SessionFacts) -> [(oid: UInt32, name: String)] {
    let own = facts.clusterDatabases.enumerated().map { (oid: databaseOID + UInt32($0), name: $1) }
    return own + dataPlane.cluster.catalog.databases.map { (oid: $0.id.rawValue, name: String($0.name.dropLast())) }
  }

  package static let database = VirtualTable(
    "pg_database",
    ["datfrozenxid", "datminmxid"] + [
      "oid", "datname", "datdba", "encoding", "datlocprovider", "datallowconn", "datconnlimit", "dattablespace",
      "datcollate", "datctype", "datacl", "datistemplate", "daticulocale", "datcollversion",
    ]
  ) { input in
    // The cluster's own database has several names. A program that visits all databases is to take it once.
    let aliases = input.facts.clusterDatabases
    let visited = [input.facts.database, "postgres"].first(where: aliases.contains) ?? aliases.first
    return databases(input.dataPlane, input.facts).map { oid, name in
      let allowsConnections = name == visited || !aliases.contains(name)
      let record = input.facts.databaseObject(name, in: input.catalog)
      let database = record.database ?? DatabaseDescriptor()
      let icuLocale = database.locale.isOfICU ? database.locale.language : nil
      return oldestTransactions + [
        .oid(oid), .text(name), record.ownerOID, .int4(6), .text(icuLocale == nil ? "c" : "i"),
        .bool(allowsConnections && database.allowsConnections), .int4(database.connectionLimit),
        .oid(record.tablespace.rawValue), .text(database.locale.collate),
        .text(database.locale.characters), input.acl(record.access.grants), .bool(database.isTemplate),
        icuLocale.map { .text($0) } ?? .null,
        database.locale.language == nil ? .null : .text(database.locale.collation.version),
      ]
    }
  }

  /// The oldest transaction id and multixact id of a table or a database. Rows have times in their place, which never wrap around.
  /// So both stay the first that PostgreSQL gives out, and `age` and `mxid_age` say 0 of them.
  static let oldestTransactions: Row = [.oid(3), .oid(1)]

  package static let settings = VirtualTable(
    "pg_settings", from: .moment,
    [
      "name", "setting", "unit", "category", "short_desc", "context", "vartype", "source", "min_val", "max_val",
      "boot_val", "reset_val", "pending_restart", "enumvals",
    ]
  ) { input in
    input.settings.all.map { definition, value, reset in
      let (type, unit, low, high) = definition.shape
      var choices = Datum.null
      if case .choice(let values) = definition.kind {
        choices = .array(ArrayValue(values.map { .text($0) }, of: .text))
      }
      return [
        .text(definition.name), .text(definition.inBaseUnit(value)), unit.map { .text($0) } ?? .null,
        .text(definition.category), .text(definition.summary), .text(definition.isReadOnly ? "internal" : "user"),
        .text(type), .text(value == reset ? "default" : "session"), low.map { .text($0) } ?? .null,
        high.map { .text($0) } ?? .null, .text(definition.inBaseUnit(definition.initial)),
        .text(definition.inBaseUnit(reset)), .bool(false), choices,
      ]
    }
  }

  // MARK: - Objects by name

  private static func tablespace(_ id: TableID, in catalog: CatalogSnapshot, _ facts: SessionFacts) -> Datum {
    if id == facts.databaseObject(in: catalog).tablespace { return .null }
    return .text(catalog.tablespaces[id]?.name ?? TablespaceDescriptor.clusterName)
  }

  package static let tables = VirtualTable(
    "pg_tables", keys: RowKey.named("tablename"),
    [
      "schemaname", "tablename", "tableowner", "tablespace", "hasindexes", "hasrules", "hastriggers", "rowsecurity",
    ]
  ) { input in
    input.presentedTables.filter { !$0.isMaterializedView }.map { table in
      [
        .text(table.schema), .text(table.name), input.ownerName(of: table),
        tablespace(table.tablespace, in: input.catalog, input.facts), .bool(table.hasUserKey || !table.indexes.isEmpty),
        .bool(false), .bool(input.catalog.hasTriggers(table)), .bool(table.traits.hasRowSecurity),
      ]
    }
  }

  static let views = VirtualTable(
    "pg_views", from: .moment, keys: RowKey.named("viewname"), ["schemaname", "viewname", "viewowner", "definition"]
  ) { input in
    let names = CatalogNames(catalog: input.catalog, searchPath: input.settings.searchPath, facts: input.facts)
    return input.objects(.view).compactMap { object in
      guard object.view != nil, !object.isMaterializedView else { return nil }
      return [
        .text(object.schema), .text(object.name), input.ownerName(of: object),
        .text(names.storedSQL(of: object)),
      ]
    }
  }

  static let materializedViews = VirtualTable(
    "pg_matviews", from: .moment, keys: RowKey.named("matviewname"),
    ["schemaname", "matviewname", "matviewowner", "tablespace", "hasindexes", "ispopulated", "definition"]
  ) { input in
    let names = CatalogNames(catalog: input.catalog, searchPath: input.settings.searchPath, facts: input.facts)
    return input.tables.compactMap { object in
      guard case .materializedView(_, let isPopulated) = object.kind else { return nil }
      return [
        .text(object.schema), .text(object.name), input.ownerName(of: object),
        tablespace(object.tablespace, in: input.catalog, input.facts), .bool(!object.indexes.isEmpty),
        .bool(isPopulated),
        .text(names.storedSQL(of: object)),
      ]
    }
  }

  package static let indexes = VirtualTable(
    "pg_indexes", from: .moment, keys: ["schemaname": .member, "tablename": .name, "indexname": .name],
    ["schemaname", "tablename", "indexname", "tablespace", "indexdef"]
  ) { input in
    let names = CatalogNames(catalog: input.catalog, searchPath: input.settings.searchPath, facts: input.facts)
    return input.listedIndexes.map { listed in
      [
        .text(listed.table.schema), .text(listed.table.name), .text(listed.name),
        tablespace(listed.tablespace, in: input.catalog, input.facts), .text(names.naming(listed.definition())),
      ]
    }
  }

  package static let sequences: VirtualTable = {
    var view = sequenceDefinitions
    view.rows = { input in
      var rows = await sequenceDefinitions.rows(input)
      let rights = input.rights
      for place in rows.indices {
        guard case .text(let schema) = rows[place][0], case .text(let name) = rows[place][1],
          let object = input.catalog.relation(schema: schema, name: name).flatMap(input.present),
          rights.has([.usage, .select], on: object),
          let position = try? await input.dataPlane.position(of: object.id, in: nil), position.isCalled
        else { continue }
        rows[place][rows[place].count - 1] = .int8(position.value)
      }
      return rows
    }
    return view
  }()

  /// Without `last_value`, which changes while the catalog stays the same.
  private static let sequenceDefinitions = VirtualTable(
    "pg_sequences", keys: RowKey.named("sequencename"),
    [
      "schemaname", "sequencename", "sequenceowner", "data_type", "start_value", "min_value", "max_value",
      "increment_by", "cycle", "cache_size",
    ]
  ) { input in
    input.objects.compactMap { object in
      guard let sequence = object.sequence else { return nil }
      return [
        .text(object.schema), .text(object.name), input.ownerName(of: object), .oid(sequence.type.oid),
        .int8(sequence.start), .int8(sequence.minimum), .int8(sequence.maximum), .int8(sequence.increment),
        .bool(sequence.isCyclic), .int8(input.catalog.cache(of: object)),
      ]
    }
  }
}

/// Relations about what this database does not have, and so without rows. Where it has large objects, the binder puts views in the
/// place of their two.
enum EmptyCatalog {
  static let all = [
    "pg_foreign_data_wrapper", "pg_foreign_server", "pg_foreign_table",
    "pg_init_privs", "pg_largeobject", "pg_largeobject_metadata", "pg_parameter_acl",
    "pg_prepared_xacts", "pg_replication_origin", "pg_rules", "pg_seclabel", "pg_seclabels",
    "pg_shseclabel", "pg_statistic_ext_data", "pg_transform",
    "pg_user_mapping", "pg_user_mappings",
  ].map { VirtualTable($0, from: .program) }
}

extension SettingDefinition {
  /// `vartype`, `unit`, `min_val`, `max_val` of `pg_settings`.
  fileprivate var shape: (type: String, unit: String?, low: String?, high: String?) {
    switch kind {
    case .boolean: ("bool", nil, nil, nil)
    case .integer(let bounds, let unit):
      ("integer", unit?.rawValue, String(bounds.lowerBound), String(bounds.upperBound))
    case .real(let bounds): ("real", nil, String(bounds.lowerBound), String(bounds.upperBound))
    case .choice: ("enum", nil, nil, nil)
    case .string: ("string", nil, nil, nil)
    }
  }

  /// `pg_settings` shows numbers in the base unit, where SHOW takes the greatest that divides.
  fileprivate func inBaseUnit(_ shown: String) -> String {
    guard case .integer(_, let unit?) = kind else { return shown }
    return String(SettingParser.base(shown, unit))
  }
}

extension VirtualTables.Input {
  /// By name.
  var databaseOIDs: [String: Datum] {
    Dictionary(ServerCatalog.databases(dataPlane, facts).map { ($0.name, .oid($0.oid)) }) { first, _ in first }
  }
}
