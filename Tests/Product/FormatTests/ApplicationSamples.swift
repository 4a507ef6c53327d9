import Catalog
import Expressions
import Keys
import Schema
import Values

/// What applications define beyond tables, views and functions in SQL.
extension Sample {
  static func applicationObjects() -> [(String, CatalogRecord)] {
    func object(_ kind: ObjectKind) -> TableDescriptor {
      TableDescriptor(kind, id: TableID(16_500), schema: "s", name: "o")
    }
    let view = ViewDefinition(
      sql: "SELECT 1", dependencies: [ViewDefinition.Dependency(relation: TableID(62), columns: [1, 3])])
    var function = FunctionDescriptor(
      name: "f", parameters: [FunctionDescriptor.Parameter(name: "a", type: .int4)], result: .int4, returnsSet: false,
      columns: [], body: "BEGIN END", isStrict: false, volatility: .stable)
    var aggregate = object(.function(function))
    aggregate.traits.aggregate = AggregateDefinition(step: 81, final: 82, state: .int8, initial: "0")
    (function.traits.language, function.traits.isProcedure, function.traits.modes) = (.plpgsql, true, [.both])
    function.traits.settings = [.init(name: "work_mem", value: "1MB")]
    function.traits.hints = [.init(name: "cost", value: "5")]

    var options = object(.view(view))
    (options.traits.isSecurityInvoker, options.traits.isSecurityBarrier) = (true, false)
    options.traits.checkOption = .cascaded
    var composite = object(.composite)
    composite.columns = Example.table([.int4, .text]).columns
    let collation = CollationDescriptor(
      .init(oid: 16_500, locale: "und-u-ks-level2", isDeterministic: false, version: "153.120"), provider: .icu,
      localeName: "und-u-ks-level2")
    var ordered = Partition(table: TableID(61), number: 2, bound: .others, condition: Example.condition)
    ordered.columnOrder = [1, 0]

    var dictionary = SearchDictionary(.snowball)
    (dictionary.stemmer, dictionary.stopWords) = ("english", "german")
    var plus = OperatorDescriptor(left: .text, right: .int4, function: TableID(16_501))
    (plus.commutator, plus.negator, plus.restriction, plus.join, plus.hashes) = ("+", "-", 101, 105, true)
    let cast = CastDescriptor(source: .int4, target: .uuid, function: TableID(16_501), context: .assignment)
    func auxiliary(_ definition: Auxiliary.Definition) -> TableDescriptor {
      object(.auxiliary(Auxiliary(name: "own", definition, needs: [TableID(16_501)])))
    }
    let range = RangeDescriptor(subtype: .float8, difference: TableID(219), multirangeName: "spans")
    var domain = DomainDescriptor(type: .text, base: nil, defaultValue: nil, isNotNull: false, checks: [])
    domain.collation = 950
    var including = Example.table([.int4, .text])
    including.primaryKey.includes = [1]

    let objects: KeyValuePairs<String, TableDescriptor> = [
      "procedure": object(.function(function)), "aggregate": aggregate, "view with options": options,
      "composite type": composite, "collation": object(.collation(collation)),
      "extension": object(.installedExtension("hstore")), "partition with an order": object(.partition(ordered)),
      "table with a trigger": withTrigger, "table with a policy": withPolicy(view),
      "table with a named NOT NULL": withNamedNotNull,
      "table with rows that expire": withExpiry(view),
      "table with an index method": withIndexMethod, "table with a layout": withLayout,
      "table in a colocation group": colocated, "table with places of parts": withPartPlaces,
      "table with a key of expressions": withKeyExpression, "table with fixed settings": withFixedSettings,
      "table that sets some columns of a key": withColumnsSetOnDelete, "table with an enabled key": withEnabledKey,
      "table with storages of partitions": withPartitionStorages, "regional table": regional,
      "partition of a regional table": object(.partition(region)), "table with parents": child,
      "table with lenient constraints": lenient, "role with options of memberships": creatorOfRoles,
      "text search configuration": auxiliary(.configuration([.word: [TableID(16_501), TableID(3765)]])),
      "text search dictionary": auxiliary(.dictionary(dictionary, options: [("language", "english")])),
      "operator": auxiliary(.operator(plus)), "cast": auxiliary(.cast(cast)), "range type": object(.range(range)),
      "domain with a collation": object(.domain(domain)), "table with included columns": including,
    ]
    return objects.map { ($0, .table($1)) }
  }

  /// It also refers to a partition.
  private static var withKeyExpression: TableDescriptor {
    var table = Example.table([.int4, .text])
    table.partitioning = Partitioning(strategy: .range, columns: [0, 2])
    table.partitioning?.expressions = [IndexKey(expression: Example.number, sql: "(c0 + 1)", isDescending: false)]
    var key = ForeignKey(
      name: "k", columns: [0], referencedTable: TableID(61), referencedColumns: [1], referencedIndex: nil)
    key.referencedPartition = ReferencedPartition(id: TableID(63), number: 2)
    table.foreignKeys = [key]
    return table
  }

  private static var withPartitionStorages: TableDescriptor {
    var table = Example.table([.int4, .text])
    table.partitioning = Partitioning(strategy: .list, columns: [1])
    let columns: [UInt16: StoredColumn] = [
      1: StoredColumn(id: 3, missingValue: .int4(7)), 2: StoredColumn(id: 1, missingValue: nil),
    ]
    table.partitionStorages[1] = PartitionStorage(StorageID(table: 90))
    table.partitionStorages[2] = PartitionStorage(
      StorageID(table: 89, index: 91), columns: ColumnMapping(columns: columns, lastID: 2, lastStoredID: 4))
    return table
  }

  private static var withFixedSettings: TableDescriptor {
    var table = Example.table([.timestampTZ, .text])
    let text = Expression.cast(.column(0, .timestampTZ), to: .text, isExplicit: true).promisedImmutable
    let settings = FormatSettings(dateStyle: .german, fieldOrder: .dayMonthYear, extraFloatDigits: 3)
    table.columns[1].defaultValue = text.fixing(settings).map { .generated($0, sql: "f(c0)") }
    return table
  }

  private static var withColumnsSetOnDelete: TableDescriptor {
    var key = ForeignKey(
      name: "k", columns: [0, 1], referencedTable: TableID(61), referencedColumns: [0, 1], referencedIndex: nil)
    (key.onDelete, key.placesSetOnDelete) = (.setNull, [1])
    var table = Example.table([.int4, .int4])
    table.foreignKeys = [key]
    return table
  }

  private static var withEnabledKey: TableDescriptor {
    var key = ForeignKey(
      name: "k", columns: [0], referencedTable: TableID(61), referencedColumns: [0], referencedIndex: nil)
    var table = Example.table([.int4])
    key.enabledIn = EnabledObjects(referring: [table.id], referenced: [TableID(61), TableID(62)])
    table.foreignKeys = [key]
    table.skipsForeignKeys = true
    return table
  }

  private static var withTrigger: TableDescriptor {
    var trigger = TriggerDescriptor(
      name: "t", function: TableID(83), timing: .after, operations: [.insert, .update], isForEachRow: true)
    (trigger.columns, trigger.arguments, trigger.oldTable, trigger.newTable) = ([2], ["x"], "was", "is")
    (trigger.condition, trigger.conditionColumns, trigger.conditionFunctions) = ("f(new.c0)", [1], [TableID(84)])
    (trigger.deferral, trigger.enabling) = (.initially, .always)
    var table = Example.table([.int4, .text])
    (table.triggers, table.partIDs) = ([trigger], [.trigger("t"): 85])
    return table
  }

  private static func withPolicy(_ condition: ViewDefinition) -> TableDescriptor {
    var policy = Policy(name: "p", command: .update, isPermissive: false, roles: [RoleID(70)])
    (policy.using, policy.check) = (condition, ViewDefinition(sql: "SELECT true", dependencies: []))
    var table = Example.table([.int4])
    (table.traits.hasRowSecurity, table.traits.policies, table.traits.replicaIdentity) = (true, [policy], .index(86))
    table.partIDs = [.policy("p"): 87]
    return table
  }

  private static func withExpiry(_ expression: ViewDefinition) -> TableDescriptor {
    var policy = Policy(name: "ttl", command: .expiry, isPermissive: true, roles: [])
    policy.using = expression
    policy.expiry = Expiry()
    policy.expiry?.schedule = "@daily"
    policy.expiry?.isPaused = true
    var table = Example.table([.int4])
    table.traits.expiryPolicy = policy
    return table
  }

  private static var withIndexMethod: TableDescriptor {
    var index = IndexDescriptor(
      relation: TableID(16_400), name: "i", isUnique: false, nullsAreEqual: false, isConstraint: true,
      keys: [IndexKey(expression: Example.number, sql: "c0", isDescending: false)], includes: [], predicate: nil,
      state: .ready, readableFrom: Example.later)
    let key = IndexMethod.Key(operatorClass: 88, options: ["siglen=8"], terms: .interval, exclusionOperator: "&&")
    index.method = IndexMethod(name: .gist, keys: [key], options: ["fillfactor=50"])
    var table = Example.table([.int4])
    table.indexes = [index]
    return table
  }

  private static var colocated: TableDescriptor {
    var table = Example.table([.int4, .int8])
    (table.keyLayout.distributionColumn, table.keyLayout.colocation) = (0, Colocation(number: 16_384, defaultCount: 3))
    return table
  }

  private static var child: TableDescriptor {
    var table = Example.table([.int4, .int8])
    table.traits.parents = [TableID(16_402), TableID(16_400)]
    table.columns[1].isInherited = true
    table.checks = ["inherited", "own"].map {
      CheckConstraint(name: $0, expression: Example.condition, sql: "CHECK (true)")
    }
    table.checks[0].isInherited = true
    table.checks[1].isInheritable = false
    return table
  }

  private static var lenient: TableDescriptor {
    var table = Example.table([.int4, .int8])
    table.checks = ["not enforced", "not null"].map {
      CheckConstraint(name: $0, expression: Example.condition, sql: "CHECK (true)", isValidated: false)
    }
    table.checks[0].isEnforced = false
    table.checks[1].isNotNull = true
    table.foreignKeys = ["not enforced key", "period"].map {
      ForeignKey(
        name: $0, columns: [0, 1], referencedTable: TableID(16_400), referencedColumns: [1, 2],
        referencedIndex: TableID(16_401), isValidated: false)
    }
    table.foreignKeys[0].isEnforced = false
    table.foreignKeys[1].hasPeriod = true
    return table
  }

  private static var creatorOfRoles: TableDescriptor {
    var role = RoleDescriptor()
    role.createsRoles = true
    role.managesOnlyOwnRoles = true
    role.memberships = [16_400, 16_401].map { .init(role: RoleID($0), grantor: .superuser, isAdmin: true) }
    role.memberships[0].inherits = false
    role.memberships[0].maySet = false
    role.memberships[1].inherits = true
    return TableDescriptor(.role(role), id: RoleID(16_402), name: "creator")
  }

  private static var regional: TableDescriptor {
    var rule = RegionalRule(.column(1))
    rule.values = [["1", "2"], []]
    rule.alignedFrom = HybridTime(rawValue: 77)
    rule.numberedKeys = [RegionalRule.NumberedKey(index: TableID(16_400), position: 0, sequence: TableID(16_401))]
    var table = Example.table([.int4, .int8])
    table.partitioning = Partitioning(strategy: .list, columns: [2])
    table.partitioning?.regional = rule
    table.mark = -5
    return table
  }

  private static var region: Partition {
    var partition = Partition(table: TableID(88), number: 1, bound: .others, condition: nil)
    partition.isRegion = true
    return partition
  }

  private static var withNamedNotNull: TableDescriptor {
    var table = Example.table([.int4])
    table.columns[0].isNotNull = true
    table.columns[0].notNullName = "filled"
    return table
  }

  private static var withPartPlaces: TableDescriptor {
    var table = Example.table([.int4])
    table.partPlaces = [.vacant(nil), .held(TableID(16_400)), .vacant(PartitionScope(numbers: [2, 3]))]
    return table
  }

  private static var withLayout: TableDescriptor {
    var part = PartitionPart(partition: TableID(89), source: "i", name: "j", role: .unique, state: .attached)
    (part.indexComment, part.constraintComment) = ("an index", "a constraint")
    var table = Example.table([.int4, .int8])
    table.partitionParts = [part]
    (table.keyLayout.distributionColumn, table.keyLayout.declaredKey) = (1, [1, 0])
    table.keyLayout.dumpedSharding = "hash"
    return table
  }
}
