import Binder
import Keys
import Plan
import Schema
import Values

/// `information_schema` about constraints. A column that is NOT NULL counts as one with a check.
enum InformationSchemaConstraints {
  static let all = [
    tableConstraints, keyColumnUsage, referentialConstraints, checkConstraints, columnUsage, tableUsage,
  ]

  private static let schema = "information_schema"
  private static func text(_ value: String?) -> Datum { InformationSchema.text(value) }
  private static func yes(_ isSo: Bool) -> Datum { InformationSchema.yes(isSo) }

  /// The names of `NOT NULL` constraints, with their columns. PostgreSQL 15 makes them up.
  private static func notNulls(of table: TableDescriptor, _ input: VirtualTables.Input) -> [(name: String, String)] {
    if input.facts.dialect >= .postgres18 {
      return input.catalog.listedNotNulls(of: table, in: .postgres18).map {
        ($0.name, $0.table.columns[$0.columns[0]].name)
      }
    }
    let schema = RelationCatalog.schemaOID(table.schema, in: input.catalog)
    return table.columns.enumerated().filter { $0.element.isNotNull && !$0.element.isHidden }.map {
      ("\(schema)_\(table.id.rawValue)_\($0.offset + 1)_not_null", $0.element.name)
    }
  }

  static let tableConstraints = VirtualTable(
    "table_constraints", in: schema, keys: RowKey.ofTableConstraint,
    [
      "constraint_catalog", "constraint_schema", "constraint_name", "table_catalog", "table_schema", "table_name",
      "constraint_type", "is_deferrable", "initially_deferred", "enforced", "nulls_distinct",
    ]
  ) { input in
    var rows: [Row] = []
    for table in input.visibleTables {
      func add(
        _ name: String, _ type: String, _ deferral: ConstraintDeferral = .never, nullsAreDistinct: Bool? = nil,
        isEnforced: Bool = true
      ) {
        rows.append([
          .text(input.facts.database), .text(table.schema), .text(name), .text(input.facts.database),
          .text(table.schema), .text(table.name), .text(type), yes(deferral.isDeferrable), yes(deferral == .initially),
          yes(isEnforced), nullsAreDistinct.map { yes($0) } ?? .null,
        ])
      }
      for listed in input.catalog.listedConstraints(of: table) {
        switch listed.kind {
        case .check, .notNull: add(listed.name, "CHECK", isEnforced: listed.isEnforced)
        case .exclusion: break
        case .primaryKey: add(listed.name, "PRIMARY KEY")
        case .unique:
          add(
            listed.name, "UNIQUE", listed.deferral,
            nullsAreDistinct: !(table.index(named: listed.name)?.nullsAreEqual ?? false))
        case .foreignKey: add(listed.name, "FOREIGN KEY", listed.deferral, isEnforced: listed.isEnforced)
        }
      }
      for column in notNulls(of: table, input) { add(column.name, "CHECK") }
    }
    return rows
  }

  static let keyColumnUsage = VirtualTable(
    "key_column_usage", in: schema, keys: RowKey.ofTableConstraint,
    [
      "constraint_catalog", "constraint_schema", "constraint_name", "table_catalog", "table_schema", "table_name",
      "column_name", "ordinal_position", "position_in_unique_constraint",
    ]
  ) { input in
    input.visibleConstraints.filter { ![.check, .notNull, .exclusion].contains($0.kind) }.flatMap { listed -> [Row] in
      let (table, key) = (listed.table, listed.foreignKey)
      let target = key.flatMap { input.catalog.tables[$0.referencedTable] }.map(input.catalog.presented)
      let order =
        target.map { target in
          key?.referencedIndex.flatMap { target.index(relation: $0) }?.userKeys(of: target).compactMap(\.column)
            ?? target.declaredKeyPositions
        } ?? []
      return listed.columns.enumerated().map { index, column in
        let place = key.map { (order.firstIndex(of: $0.referencedColumns[index]) ?? 0) + 1 }
        return [
          .text(input.facts.database), .text(table.schema), .text(listed.name), .text(input.facts.database),
          .text(table.schema), .text(table.name), .text(table.columns[column].name), .int4(Int32(index + 1)),
          place.map { .int4(Int32($0)) } ?? .null,
        ]
      }
    }
  }

  static let referentialConstraints = VirtualTable(
    "referential_constraints", in: schema, keys: RowKey.ofConstraint,
    [
      "constraint_catalog", "constraint_schema", "constraint_name", "unique_constraint_catalog",
      "unique_constraint_schema", "unique_constraint_name", "match_option", "update_rule", "delete_rule",
    ]
  ) { input in
    input.visibleTables.flatMap { table in
      table.foreignKeys.map(input.catalog.presentedKey).map { key -> Row in
        let target = input.catalog.tables[key.referencedTable].map(input.catalog.presented)
        let unique =
          key.referencedIndex.flatMap { target?.index(relation: $0)?.name } ?? target?.primaryKey.constraintName
        return [
          .text(input.facts.database), .text(table.schema), .text(key.name), .text(input.facts.database),
          text(target?.schema), text(unique), .text(key.isMatchFull ? "FULL" : "NONE"), .text(key.onUpdate.sql),
          .text(key.onDelete.sql),
        ]
      }
    }
  }

  static let checkConstraints = VirtualTable(
    "check_constraints", in: schema, keys: RowKey.ofConstraint,
    ["constraint_catalog", "constraint_schema", "constraint_name", "check_clause"]
  ) { input in
    let names = CatalogNames(catalog: input.catalog, searchPath: ["public"], facts: input.facts)
    let isOf18 = input.facts.dialect >= .postgres18
    func clause(_ condition: String) -> String {
      isOf18 ? names.naming(condition) : "(\(names.naming(condition)))"
    }
    var ofDomains: [Row] = []
    for object in input.objects(.valueType) where input.rights.owns(object) {
      for check in object.domain?.checks ?? [] {
        ofDomains.append([
          .text(input.facts.database), .text(object.schema), .text(check.name), .text(clause(check.condition)),
        ])
      }
      guard isOf18, object.domain?.isNotNull == true else { continue }
      let name = DerivedName.of(object.name, [], "not_null")
      ofDomains.append([.text(input.facts.database), .text(object.schema), .text(name), .text("VALUE IS NOT NULL")])
    }
    let ofTables: [Row] = input.visibleTables.flatMap { table in
      let checks =
        input.catalog.listedConstraints(of: table).filter { $0.kind == .check }
        .map { ($0.name, clause($0.condition ?? "")) }
        + notNulls(of: table, input).map { ($0.name, "\(isOf18 ? $0.1 : Deparser.quoted($0.1)) IS NOT NULL") }
      return checks.map { check -> Row in
        [.text(input.facts.database), .text(table.schema), .text(check.0), .text(check.1)]
      }
    }
    return ofTables + ofDomains
  }

  /// The table that a constraint is about: for a foreign key the one that it refers to.
  private static func target(
    _ listed: ListedConstraint, in catalog: CatalogSnapshot
  ) -> (table: TableDescriptor, columns: [Int]) {
    guard let key = listed.foreignKey, let table = catalog.tables[key.referencedTable] else {
      return (listed.table, listed.columns)
    }
    return (catalog.presented(table), key.referencedColumns)
  }

  static let columnUsage = VirtualTable(
    "constraint_column_usage", in: schema, keys: RowKey.ofConstraint,
    [
      "table_catalog", "table_schema", "table_name", "column_name", "constraint_catalog", "constraint_schema",
      "constraint_name",
    ]
  ) { input in
    let all = input.visibleTables.flatMap { input.catalog.listedConstraints(of: $0, in: input.facts.dialect) }
    return all.filter { $0.kind != .exclusion }.flatMap { listed -> [Row] in
      let target = target(listed, in: input.catalog)
      return target.columns.map { column -> Row in
        [
          .text(input.facts.database), .text(target.table.schema), .text(target.table.name),
          .text(target.table.columns[column].name), .text(input.facts.database), .text(listed.table.schema),
          .text(listed.name),
        ]
      }
    }
  }

  static let tableUsage = VirtualTable(
    "constraint_table_usage", in: schema, keys: RowKey.ofConstraint,
    ["table_catalog", "table_schema", "table_name", "constraint_catalog", "constraint_schema", "constraint_name"]
  ) { input in
    input.visibleConstraints.filter { $0.kind != .check && $0.kind != .exclusion }.map { listed in
      let table = target(listed, in: input.catalog).table
      return [
        .text(input.facts.database), .text(table.schema), .text(table.name), .text(input.facts.database),
        .text(listed.table.schema), .text(listed.name),
      ]
    }
  }
}
