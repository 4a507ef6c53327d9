import Binder
import Keys
import Plan
import Schema
import Syntax
import Values

/// The relations of `pg_catalog` about schemas, relations and their columns.
enum RelationCatalog {
  static let all = [namespace, classes, attributes, defaults, sequences, descriptions, rules]

  /// PostgreSQL's own schemas, and `sys`.
  static let systemSchemas: [(name: String, oid: UInt32)] = [
    ("pg_catalog", 11), ("information_schema", 13_207), ("sys", 15_000),
  ]

  static func schemaOID(_ name: String, in catalog: CatalogSnapshot) -> UInt32 {
    systemSchemas.first { $0.name == name }?.oid ?? catalog.schema(named: name)?.id.rawValue ?? 0
  }

  static let namespace = VirtualTable(
    "pg_namespace", keys: ["oid": .id, "nspname": .schema], ["oid", "nspname", "nspowner", "nspacl"]
  ) { input in
    var rows: [Row] = systemSchemas.map { [.oid($0.oid), .text($0.name), .owner] }
    for schema in input.objects(.schema) where schema.isSchema {
      rows.append([.oid(schema.id.rawValue), .text(schema.name), schema.ownerOID, input.acl(schema.access.grants)])
    }
    return rows
  }

  /// Of the system relations whose rows have a type.
  private static let rowTypes: [UInt32: UInt32] = Dictionary(
    TypeCatalog.all.map { ($0.relation, $0.oid) }, uniquingKeysWith: { first, _ in first })

  static let classes = VirtualTable(
    "pg_class", keys: ["oid": .id, "reltype": .optionalID, "relname": .name, "relnamespace": .member],
    [
      "oid", "relname", "relnamespace", "relkind", "relnatts", "relowner", "relpersistence", "relispopulated",
      "relreplident", "relam", "reltype", "relfilenode", "reltablespace", "reltuples", "relhasindex", "relchecks",
      "relhasrules", "relhastriggers", "relispartition", "relpartbound", "relhassubclass", "relfrozenxid",
      "relminmxid", "relacl", "relrowsecurity", "relforcerowsecurity", "reloptions",
    ]
  ) { input in
    let catalog = input.catalog
    let databaseTablespace = input.facts.databaseObject(in: catalog).tablespace
    func row(_ oid: UInt32, _ name: String, _ schema: String, _ kind: String, _ columnCount: Int) -> Row {
      [
        .oid(oid), .text(name), .oid(schemaOID(schema, in: catalog)), .text(kind), .int2(Int16(clamping: columnCount)),
        .owner, .text(TemporarySchema.processID(of: schema) == nil ? "p" : "t"), .bool(true), .text("n"),
      ]
    }
    func rest(
      method: UInt32 = 0, type: UInt32 = 0, file: UInt32 = 0, tablespace: TableID? = nil,
      hasIndex: Bool = false, checkCount: Int = 0, isView: Bool = false, hasForeignKeys: Bool = false,
      rowCount: Double = -1, partitionBound: String? = nil, hasPartitions: Bool = false
    ) -> Row {
      // A dump says it in its own way (`DumpedSharding`).
      let tablespace = tablespace ?? databaseTablespace
      let isListed = catalog.tablespaces[tablespace]?.name != TablespaceDescriptor.referenceName
      return [
        .oid(method), .oid(type), .oid(file),
        .oid(tablespace != databaseTablespace && isListed ? tablespace.rawValue : 0),
        .float4(Float(rowCount)),
        .bool(hasIndex),
        .int2(Int16(clamping: checkCount)), .bool(isView), .bool(hasForeignKeys), .bool(partitionBound != nil),
        partitionBound.map { .text($0) } ?? .null, .bool(hasPartitions),
      ] + (method == 2 ? ServerCatalog.oldestTransactions : [.oid(0), .oid(0)])
    }
    var rows: [Row] = input.systemRelations.map { view in
      let isView = view.hiddenCount == 0
      return row(view.oid, view.name, view.schema, isView ? "v" : "r", view.columns.count - view.hiddenCount)
        + rest(method: isView ? 0 : 2, type: rowTypes[view.oid] ?? 0, isView: isView)
    }
    for object in input.objects {
      let (oid, type) = (object.id.rawValue, SQLType(composite: object.id.rawValue).oid)
      // Its own row is the first; those of its indexes follow.
      let first = rows.count
      defer {
        for place in first..<rows.count { rows[place][5] = object.ownerOID }
        if first < rows.count { rows[first] += [input.acl(object.access.grants)] + object.listedTraits(input) }
      }
      let hasPartitions = catalog.hasPartitions(object)
      func addIndexes() {
        for index in catalog.listedIndexes(of: object) {
          let kind = index.isPartitioned ? "I" : "i"
          let method: UInt32 = (index.index?.method?.name ?? .btree).listed.oid
          var own =
            row(index.oid, index.name, object.schema, kind, index.keys.count + index.includes.count)
            + rest(
              method: method, file: index.isPartitioned ? 0 : index.oid, tablespace: index.tablespace,
              hasPartitions: hasPartitions)
          own[18] = .bool(index.parent != nil)
          if let options = index.index?.method?.options, !options.isEmpty {
            own += [.null, .bool(false), .bool(false), .array(ArrayValue(options.map { .text($0) }, of: .text))]
          }
          rows.append(own)
        }
      }
      switch object.kind {
      case .table, .materializedView:
        let object = catalog.presented(object)
        // Foreign keys are triggers in PostgreSQL.
        let kind = object.isMaterializedView ? "m" : object.partitioning == nil ? "r" : "p"
        var own = row(oid, object.name, object.schema, kind, object.lastVisibleNumber)
        if case .materializedView(_, let isPopulated) = object.kind { own[7] = .bool(isPopulated) }
        own[8] = object.listedReplicaIdentity
        rows.append(
          own
            + rest(
              method: kind == "p" ? 0 : 2, type: type, file: object.fileNumber ?? 0, tablespace: object.tablespace,
              hasIndex: object.hasUserKey || !object.indexes.isEmpty, checkCount: object.checks.count { !$0.isNotNull },
              isView: object.isMaterializedView,
              hasForeignKeys: catalog.hasTriggers(object),
              rowCount: catalog.statistics(of: object)?.rowCount ?? -1,
              hasPartitions: hasPartitions || catalog.hasChildren(object.id)))
        addIndexes()
      case .view:
        rows.append(
          row(oid, object.name, object.schema, "v", object.columns.count)
            + rest(type: type, isView: true, hasForeignKeys: catalog.hasTriggers(object)))
      case .composite: rows.append(row(oid, object.name, object.schema, "c", object.columns.count) + rest(type: type))
      case .range, .collation, .installedExtension, .auxiliary: break
      case .sequence: rows.append(row(oid, object.name, object.schema, "S", 3) + rest(file: oid, rowCount: 1))
      case .partition(let partition):
        guard let table = catalog.tables[partition.table] else { continue }
        let outer = partition.parent.flatMap { catalog.tables[$0]?.partition?.partitioning } ?? table.partitioning
        let key = outer.map { table.keys(of: $0) } ?? []
        let kind = partition.partitioning == nil ? "r" : "p"
        let shown = catalog.presented(object)
        var own = row(oid, object.name, object.schema, kind, table.lastVisibleNumber)
        own[8] = object.listedReplicaIdentity
        rows.append(
          own
            + rest(
              method: kind == "p" ? 0 : 2, type: type, file: kind == "p" ? 0 : oid, tablespace: object.tablespace,
              hasIndex: shown.hasUserKey || !shown.indexes.isEmpty, checkCount: shown.checks.count { !$0.isNotNull },
              hasForeignKeys: catalog.hasTriggers(shown) || !catalog.referencing(table.id).isEmpty,
              rowCount: catalog.rowCount(ofPartition: object) ?? -1,
              partitionBound: partition.shownBound(key.map(\.expression.type)), hasPartitions: hasPartitions))
        addIndexes()
      case .schema, .enumeration, .domain, .function, .shared: break
      }
    }
    return rows
  }

  static let attributes = VirtualTable(
    "pg_attribute", keys: ["attrelid": .id],
    [
      "attrelid", "attname", "atttypid", "attlen", "attnum", "atttypmod", "attndims", "attbyval", "attalign",
      "attstorage", "attcollation", "attstattarget", "attcacheoff", "attislocal", "attnotnull", "atthasdef",
      "atthasmissing", "attidentity", "attgenerated", "attisdropped", "attacl", "attinhcount", "attmissingval",
    ]
  ) { input in
    func row(
      _ relation: UInt32, _ name: String, _ type: SQLType, _ number: Int, isNotNull: Bool = false,
      collation: UInt32? = nil, _ rest: Row? = nil
    ) -> Row {
      let entry = TypeCatalog.entry(type.kind)
      let isArray = type.kind.element != nil && !type.kind.isVector
      let own: Row = [
        .oid(relation), .text(name), .oid(type.oid), .int2(entry.length), .int2(Int16(clamping: number)),
        .int4(TypeCatalog.typmod(type)), .int4(isArray ? 1 : 0), .bool(entry.isByValue),
        .text(String(entry.alignment)), .text(String(entry.storage)),
        .collation(collation ?? type.kind.order?.oid ?? entry.collation), .int4(number < 0 ? 0 : -1),
        .int4(-1), .bool(true), .bool(isNotNull),
      ]
      let plain: Row = [.bool(false), .bool(false), .text(""), .text(""), .bool(false)]
      return own + (rest ?? plain)
    }
    // What PostgreSQL has in every table.
    let systemColumns: [(name: String, type: UInt32)] = [
      ("ctid", 27), ("xmin", 28), ("cmin", 29), ("xmax", 28), ("cmax", 29), ("tableoid", 26),
    ]
    var rows: [Row] = []
    func addSystemColumns(of relation: UInt32) {
      for (place, column) in systemColumns.enumerated() {
        let type = SQLType(TypeCatalog.kind(oid: column.type) ?? .oid)
        rows.append(row(relation, column.name, type, -1 - place, isNotNull: true))
      }
    }
    for view in input.systemRelations {
      let required = view.requiredColumns(in: input.facts.dialect)
      for (place, column) in view.columns.dropLast(view.hiddenCount).enumerated() {
        rows.append(row(view.oid, column.name, column.type, place + 1, isNotNull: required.contains(column.name)))
      }
      if view.hiddenCount > 0 { addSystemColumns(of: view.oid) }
    }
    for object in input.objects {
      let table = input.withDomains(input.catalog.presented(object))
      for (place, var column) in table.columns.prefix(table.lastVisibleNumber).enumerated() {
        if !column.isListed {
          // pg_dump refuses a gap in the numbers, so a hidden column before a later one passes for a dropped one.
          (column.name, column.defaultValue, column.isNotNull) = ("........pg.dropped.\(place + 1)........", nil, false)
        }
        var (identity, generated) = ("", "")
        if case .identity(let always, _)? = column.defaultValue { identity = always ? "a" : "d" }
        if case .generated? = column.defaultValue { generated = column.isVirtual ? "v" : "s" }
        var made = row(
          object.id.rawValue, column.name, column.type, place + 1,
          isNotNull: column.isNotNull || table.notNullCheck(at: place) != nil,
          collation: column.collation ?? input.catalog.collation(of: column.domain),
          [
            .bool(column.defaultValue?.isListed ?? false), .bool(column.missingValue != nil && !column.isHidden),
            .text(identity),
            .text(generated), .bool(column.isHidden),
          ])
        if let domain = column.domain {
          made[2] = .oid(input.catalog.oid(of: domain.type))
          // The modifier is the domain's.
          made[5] = .int4(-1)
        }
        let parentCount =
          object.partition == nil ? input.catalog.parents(of: object, passing: .column(column.name)).count : 1
        if object.partition != nil || column.isInherited && parentCount > 0 { made[13] = .bool(false) }
        // A dropped column is there, without a type.
        if column.isHidden { made[2] = .oid(0) }
        rows.append(made + [input.acl(object.access.columns[column.id]), .int4(Int32(parentCount))])
        if let value = column.missingValue, !column.isHidden {
          rows[rows.count - 1].append(.array(ArrayValue([value], of: column.type.kind)))
        }
      }
      if object.sequence != nil {
        let state: [(String, SQLType)] = [("last_value", .int8), ("log_cnt", .int8), ("is_called", .boolean)]
        rows += state.enumerated().map { row(object.id.rawValue, $1.0, $1.1, $0 + 1, isNotNull: true) }
      }
      if object.isTable || object.partition != nil || object.sequence != nil {
        addSystemColumns(of: object.id.rawValue)
      }
      for index in table.isTable ? input.catalog.listedIndexes(of: object) : [] {
        let collations = KeyCollations(table: index.table, catalog: input.catalog, facts: input.facts)
        var taken: Set<String> = []
        for (place, key) in index.keys.enumerated() {
          let stem =
            key.column.map { table.columns[$0].name }
            ?? (try? StoredQuery.parse("SELECT " + key.sql))?.items.first?.value.columnName ?? "expr"
          var (name, number) = (stem, 1)
          while !taken.insert(name).inserted { (name, number) = ("\(stem)\(number)", number + 1) }
          rows.append(
            row(index.oid, name, key.type, place + 1, collation: collations.oid(of: key.expression, sql: key.sql)))
        }
        for (place, position) in index.includes.enumerated() {
          let column = table.columns[position]
          rows.append(row(index.oid, column.name, column.type, index.keys.count + place + 1))
        }
      }
    }
    return rows
  }

  static let defaults = VirtualTable(
    "pg_attrdef", keys: ["oid": .id, "adrelid": .id], ["oid", "adrelid", "adnum", "adbin"]
  ) { input in
    input.objects.flatMap { object in
      input.catalog.listedDefaults(of: object).map { own -> Row in
        [.oid(own.oid), .oid(object.id.rawValue), .int2(Int16(own.number)), .text(own.value.stored ?? "")]
      }
    }
  }

  static let sequences = VirtualTable(
    "pg_sequence", keys: ["seqrelid": .id],
    ["seqrelid", "seqtypid", "seqstart", "seqincrement", "seqmax", "seqmin", "seqcache", "seqcycle"]
  ) { input in
    input.objects.compactMap { object in
      object.sequence.map {
        [
          .oid(object.id.rawValue), .oid($0.type.oid), .int8($0.start), .int8($0.increment), .int8($0.maximum),
          .int8($0.minimum), .int8(input.catalog.cache(of: object)), .bool($0.isCyclic),
        ]
      }
    }
  }

  static let descriptions = DumpedSharding.added(to: comments)

  private static let comments = VirtualTable(
    "pg_description", keys: ["objoid": .id], ["objoid", "classoid", "objsubid", "description"]
  ) { input in
    input.objects.flatMap(input.catalog.descriptions).map {
      [.oid($0.oid), .oid($0.relation), .int4($0.column), .text($0.text)]
    }
  }

  static let rules = VirtualTable(
    "pg_rewrite", keys: ["oid": .id, "ev_class": .id],
    ["oid", "rulename", "ev_class", "ev_type", "ev_enabled", "is_instead", "ev_qual", "ev_action"]
  ) { input in
    let context = CatalogNames(catalog: input.catalog, searchPath: [], facts: input.facts).bindingContext
    return input.objects(.view).filter { $0.view != nil }.map { view -> Row in
      [
        .oid(view.partIDs[.viewRule] ?? 0), .text("_RETURN"), .oid(view.id.rawValue), .text("1"), .text("O"),
        .bool(true), .text("<>"), .text(RuleTree.text(of: view, in: context)),
      ]
    }
  }
}

extension Datum {
  /// Of built-in objects.
  package static let owner = Datum.oid(10)
}

extension CatalogSnapshot {
  /// The rows of `pg_description` for an object, its parts and its indexes.
  func descriptions(of object: TableDescriptor) -> [ListedComment] {
    var listed = presented(object).listedComments
    // PostgreSQL's has this from the start, and a dump would say that it was taken away.
    if object.isSchema, object.name == TableDescriptor.publicSchema.name, object.version == 1, listed.isEmpty {
      listed = [ListedComment(oid: object.id.rawValue, relation: 2615, text: "standard public schema")]
    }
    for index in object.isTable || object.partition != nil ? listedIndexes(of: object) : [] {
      let comment =
        index.index == nil ? nil : index.comment ?? tables[TableID(index.oid)]?.comments[.whole]
      if let comment { listed.append(ListedComment(oid: index.oid, relation: 1259, text: comment)) }
    }
    return listed
  }

  /// The rows of `pg_attrdef` for a table or a partition. `number` is the column's.
  func listedDefaults(of object: TableDescriptor) -> [(oid: UInt32, number: Int, value: DefaultValue)] {
    guard object.isTable || object.partition != nil else { return [] }
    return columns(of: object).columns.enumerated().compactMap { place, column in
      guard !column.isHidden, let value = column.defaultValue, value.isListed else { return nil }
      // No id is allocated for the defaults of a partition: theirs follow from its own, in the upper half of all ids.
      let derived = 1 << 31 | (object.id.rawValue &* 1_024 &+ UInt32(place))
      return (object.partIDs[.columnDefault(column.id)] ?? derived, place + 1, value)
    }
  }
}

extension ColumnDescriptor {
  /// Whether `pg_attribute` has it: dropped columns are there, the row id of a table without a key is not, nor the number of a
  /// partition.
  var isListed: Bool {
    switch defaultValue {
    case .rowID: false
    case .generated: !isHidden
    default: true
    }
  }
}

extension DefaultValue {
  private static let sequenceMark = "nextval#"

  /// As `pg_attrdef.adbin` has it; nil where there is no default to be shown.
  var stored: String? {
    switch self {
    case .expression(_, let sql), .generated(_, let sql): sql
    case .nextValue(let sequence): "\(Self.sequenceMark)\(sequence.rawValue)"
    case .identity, .rowID: nil
    }
  }

  /// What `pg_get_expr` makes of it.
  /// - Parameter relation: a sequence's name.
  package static func shown(_ stored: String, isPretty: Bool = false, _ relation: (UInt32) -> String) -> String {
    if stored.hasPrefix(sequenceMark), let oid = UInt32(stored.dropFirst(sequenceMark.count)) {
      return "nextval(\(Deparser.literal(relation(oid)))::regclass)"
    }
    return isPretty ? stored.pretty : stored
  }
}

extension TableDescriptor {
  /// Whether `pg_class` has it.
  package var isRelation: Bool {
    isComposite
      || !isSchema && !isShared && !isType && function == nil && collation == nil && extensionName == nil
        && auxiliary == nil
  }

  /// Whether `pg_type` has a composite type for it.
  var hasRowType: Bool { isComposite || partIDs[.rowType] != nil }

  /// `pg_class.relfilenode`, of what has rows of its own: those of a partitioned table are its partitions'.
  var fileNumber: UInt32? {
    (isTable && !isDivided) || partition != nil || sequence != nil ? id.rawValue : nil
  }

  /// `pg_class.relnatts`.
  fileprivate var lastVisibleNumber: Int { (columns.lastIndex(where: \.isListed) ?? -1) + 1 }

  /// The comments on it and its parts.
  var listedComments: [ListedComment] {
    let (types, functions, classes): (UInt32, UInt32, UInt32) = (1247, 1255, 1259)
    let (constraints, namespaces): (UInt32, UInt32) = (2606, 2615)
    var listed: [ListedComment] = []
    for (part, text) in comments {
      switch part {
      case .whole where auxiliary != nil:
        listed.append(ListedComment(oid: id.rawValue, relation: auxiliary?.kind.classID ?? 0, text: text))
      case .whole where hasOwnType: listed.append(ListedComment(oid: ownType.oid, relation: types, text: text))
      case .whole where isComposite:
        listed.append(ListedComment(oid: SQLType(composite: id.rawValue).oid, relation: types, text: text))
      case .whole where collation != nil || extensionName != nil:
        let relation = collation == nil ? TypeObjectCatalog.extensionClass : TypeObjectCatalog.collationClass
        listed.append(ListedComment(oid: id.rawValue, relation: relation, text: text))
      case .whole where domain != nil: listed.append(ListedComment(oid: id.rawValue, relation: types, text: text))
      case .whole where function != nil:
        listed.append(ListedComment(oid: id.rawValue, relation: functions, text: text))
      case .whole: listed.append(ListedComment(oid: id.rawValue, relation: isSchema ? namespaces : classes, text: text))
      case .column(let column):
        guard let position = position(ofColumn: column) else { continue }
        listed.append(ListedComment(oid: id.rawValue, relation: classes, column: Int32(position + 1), text: text))
      case .primaryKeyIndex:
        listed += partIDs[part].map { [ListedComment(oid: $0, relation: classes, text: text)] } ?? []
      case .policy: listed.append(ListedComment(oid: partIDs[part] ?? 0, relation: PolicyCatalog.oid, text: text))
      case .trigger: listed.append(ListedComment(oid: partIDs[part] ?? 0, relation: TriggerCatalog.classID, text: text))
      case .constraint(let name) where !isTable || constraintNames.contains(name):
        let notNull = columns.firstIndex { $0.notNullName == name }.map { NotNullConstraint.oid(at: $0, of: id) }
        listed.append(ListedComment(oid: notNull ?? partIDs[part] ?? 0, relation: constraints, text: text))
      default: break
      }
    }
    return listed.sorted { ($0.oid, $0.column) < ($1.oid, $1.column) }
  }
}

/// A row of `pg_description`.
struct ListedComment {
  var oid: UInt32
  /// The catalog that the object is in.
  var relation: UInt32
  var column: Int32 = 0
  var text: String
}
