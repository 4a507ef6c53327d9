import Catalog
import Coding
import Expressions
import Keys
import Schema
import Testing
import Values

/// The records of the catalog, and the expressions and values that descriptors hold.
extension Sample {
  static func catalogRecords() throws -> [Sample] {
    let keyByteCount = CatalogRecord.Key.version.encoded.count
    let records = try (objects() + applicationObjects() + replicationRecords() + clusterRecords()).map { name, record in
      Sample(name, bytes: record.key.encoded + record.value) { bytes in
        let key = try #require(CatalogRecord.Key(decoding: bytes.prefix(keyByteCount)))
        let record = try CatalogRecord.decode(key: key, value: bytes.dropFirst(keyByteCount))
        return record.key.encoded + record.value
      }
    }
    let constants = try Example.values().map { ("\($0.name) constant", Expression.constant($0.value, $0.type)) }
    let expressions = try (Example.expressions.map { ("\($0) expression", $1) } + constants).map { name, expression in
      try Sample(name, expression, write: { $0.write($1) }, read: { try $0.readExpression() })
    }
    return records + expressions
  }

  static var table: TableDescriptor {
    var table = Example.table([.int4, .int4, .int8, .uuid, .int4, .text])
    let defaults: [DefaultValue] = [
      .nextValue(of: TableID(31)), .expression(Example.one, sql: "1"), .identity(always: true, sequence: TableID(32)),
      .rowID, .generated(Example.number, sql: "c0"),
    ]
    for (position, value) in defaults.enumerated() { table.columns[position].defaultValue = value }
    table.columns[1].missingValue = .int4(7)
    table.columns[1].domain = ColumnDomain(
      DeclaredType(TableID(33)), rules: [ColumnDomain.Rule(domain: TableID(34), check: Example.check)])
    table.columns[3].isHidden = true
    table.columns[5].collation = 950
    table.checks = [Example.check]
    table.readableFrom = Example.time
    table.tablespace = TableID(20_000)
    table.partIDs = [
      .constraint("c"): 41, .columnDefault(2): 42, .primaryKeyIndex: 43, .rowType: 44, .rowArrayType: 45,
    ]
    table.comments = [.whole: "a table", .column(2): "a column"]
    table.partitioning = Partitioning(strategy: .list, columns: [1])
    table.indexes = [
      IndexDescriptor(
        relation: TableID(16_400), name: "i", isUnique: true, nullsAreEqual: false, isConstraint: true,
        keys: [IndexKey(expression: Example.number, sql: "c0", isDescending: true)], includes: [5],
        predicate: IndexPredicate(expression: Example.condition, sql: "(c0 IS NOT NULL)"), state: .ready,
        readableFrom: Example.later)
    ]
    table.foreignKeys = [
      ForeignKey(
        name: "f", columns: [1], referencedTable: TableID(51), referencedColumns: [2], referencedIndex: TableID(52),
        onDelete: .setNull, onUpdate: .cascade, isMatchFull: true, isValidated: false)
    ]
    return table
  }

  private static func objects() -> [(String, CatalogRecord)] {
    func partition(_ bound: Partition.Bound) -> ObjectKind {
      .partition(Partition(table: TableID(61), number: 2, bound: bound, condition: Example.condition))
    }
    var withDefault = Partition(table: TableID(61), number: 2, bound: .others, condition: Example.condition)
    withDefault.ownDefaults = [Partition.OwnDefault(column: 3, value: .nextValue(of: TableID(65)))]
    let view = ViewDefinition(
      sql: "SELECT 1", dependencies: [ViewDefinition.Dependency(relation: TableID(62), columns: [1, 3])])
    let function = FunctionDescriptor(
      name: "f", parameters: [FunctionDescriptor.Parameter(name: "a", type: .int4, defaultValue: "1")], result: .record,
      returnsSet: true, columns: [FunctionDescriptor.Parameter(name: "b", type: .text)], body: "SELECT 'b'",
      isStrict: false, volatility: .stable)
    var (resolved, standard) = (view, function)
    resolved.dependencies[0].names = [ViewDefinition.ColumnName(written: "a", current: "b")]
    standard.dependencies = resolved.dependencies
    let domain = DomainDescriptor(
      type: .int4, base: DeclaredType(TableID(63)), defaultValue: .expression(Example.one, sql: "1"), isNotNull: true,
      checks: [Example.check])
    var definer = function
    (definer.isSecurityDefiner, definer.searchPath) = (true, ["s"])
    let setting = StoredSetting(role: RoleID(70), name: "work_mem", value: "1MB")
    var (role, database) = (RoleDescriptor(), DatabaseDescriptor())
    (role.canLogin, role.connectionLimit, role.passwordVerifier, role.validUntilMicroseconds) = (true, 3, "v", 9)
    (role.memberships, role.settings) = ([.init(role: .monitor, grantor: .superuser, isAdmin: true)], [setting])
    database.settings = [setting]
    database.defaults = [
      .init(creator: RoleID(70), schema: TableID(71), objects: .table, grants: Example.access.grants ?? [])
    ]
    var localized = DatabaseDescriptor()
    (localized.locale.collate, localized.locale.characters, localized.locale.language) = ("de_AT", "C", "de-AT")
    localized.isTemplate = true
    let kinds: KeyValuePairs<String, ObjectKind> = [
      "database with a locale": .shared(.database(localized)),
      "security definer function": .function(definer), "role": .shared(.role(role)),
      "database": .shared(.database(database)), "access to a tablespace": .shared(.tablespace(TableID(20_000))),
      "view of directory 10": .view(resolved), "function of directory 10": .function(standard),
      "view": .view(view), "schema": .schema,
      "sequence": .sequence(owner: SequenceOwner(table: TableID(64), column: 2, isIdentity: true)),
      "enum": .enumeration([EnumerationLabel(number: 500, name: "sad")]), "domain": .domain(domain),
      "function": .function(function), "list partition": partition(.values([.int4(1), .null])),
      "range partition": partition(.range(from: [.minimum, .minimum], to: [.value(.int4(5)), .maximum])),
      "hash partition": partition(.hash(modulus: 4, remainder: 3)), "default partition": partition(.others),
      "partition with a default": .partition(withDefault),
    ]
    var materialized = Example.table([.int4])
    materialized.kind = .materializedView(view, isPopulated: true)
    var owned = Example.table([.int4])
    owned.access = Example.access
    var filled = Example.table([.int4, .int8])
    filled.columns[1].readableFrom = Example.time
    var cached = TableDescriptor(.sequence(owner: nil), id: TableID(16_500), schema: "s", name: "o")
    cached.sequences = [SequenceDescriptor(cache: SequenceDescriptor.cacheStandard)]
    return [
      ("table", .table(table)), ("table with an owner", .table(owned)), ("materialized view", .table(materialized)),
      ("filled column", .table(filled)), ("sequence that names CACHE 100", .table(cached)),
    ]
      + kinds.map { name, kind -> (String, CatalogRecord) in
        var object = TableDescriptor(kind, id: TableID(16_500), schema: "s", name: "o")
        if case .sequence = kind {
          object.sequences = [SequenceDescriptor(start: 5, increment: 2, minimum: -1, maximum: 90, cache: 7)]
        }
        return (name, .table(object))
      }
  }

  private static func clusterRecords() throws -> [(String, CatalogRecord)] {
    let plain = Example.table([.int4])
    var pending = PendingTable(
      owner: Example.transaction,
      states: [PendingTable.State(statement: 1, table: plain), PendingTable.State(statement: 2, table: nil)],
      lastVersion: 4)
    pending.hiddenIndexes = [TableID(16_400)]
    pending.formerValues = [PendingTable.FormerValue(position: .before(5), statement: 6)]
    var loaded = pending
    loaded.states = [PendingTable.State(statement: 1, table: plain, cause: .load)]
    var created = pending
    created.states = [PendingTable.State(statement: 1, table: plain, cause: .creation)]
    var (splitting, linking) = (Example.tablet, Example.tablet)
    (linking.founders, linking.awaitsLink) = ([], true)
    var range = Example.tablet
    let member = GroupID(drawn: 5).storage(6)
    range.table = nil
    range.lower = TabletSpan.bound(at: HashBound.key(0x1234, in: member))
    range.upper = TabletSpan.bound(at: HashBound.key(0x5678, in: member) + [9])
    splitting.parent = TabletID(1_001)
    splitting.split = PlannedSplit(key: [0, 0, 0, 5, 9], child: TabletID(1_009), isAutomatic: true)
    let column = ColumnStatistics(
      type: .int4, nullFraction: 0.25, averageWidth: 4, distinctCount: 30,
      common: [ColumnStatistics.CommonValue(value: .int4(7), fraction: 0.5)], bounds: [.int4(1), .int4(9)])
    let tablespace = try TablespaceDescriptor(
      id: TableID(20_000), name: "eu", options: [TablespaceOption(name: "survive", value: "zone")])
    return [
      ("version", .version(300)), ("counters", .counters(CatalogCounters(table: 1, tablet: 2, replica: 3, storage: 4))),
      ("node", .node(Example.node)), ("tablet", .tablet(Example.tablet)), ("splitting tablet", .tablet(splitting)),
      ("sequence position", .sequence(TableID(16_500), .after(-5))), ("pending table", .pending(plain.id, pending)),
      ("loaded table", .pending(plain.id, loaded)), ("created table", .pending(plain.id, created)),
      ("tablespace", .tablespace(tablespace)),
      ("retired relation", .retired(RetiredRelation(plain, until: Example.time))),
      ("node number", .nodeNumber(NodeNumber(id: NodeID(4), rpcAddress: "h:4", state: .gone))),
      (
        "statistics",
        .statistics(plain.id, TableStatistics(storage: plain.storage, rowCount: 100, columns: [1: column]))
      ),
      ("balance", .balance(isOn: false)), ("cluster version", .clusterVersion(11)),
      ("spent token", .spentToken(7, by: [1, 2])), ("backup note", .note(.status, [1, 2])),
      ("tablet that awaits a link", .tablet(linking)),
      ("tablet of a colocation group", .tablet(range)),
      ("derived statistics", .statistics(plain.id, derivedStatistics(of: plain, column))),
      (
        "statistics of a group",
        .statistics(plain.id, derivedStatistics(of: plain, column, groups: [ColumnGroup([1, 2], distinctCount: 40)]))
      ),
      ("statistics with shares", .statistics(plain.id, statisticsWithShares(of: plain))),
      ("statistics object", .table(statisticsObject(on: plain))),
      ("event trigger", .table(eventTrigger)),
    ]
  }

  private static var eventTrigger: TableDescriptor {
    var own = EventTrigger(event: .drop, function: TableID(16_601), tags: ["DROP TABLE", "DROP VIEW"])
    own.firing = .always
    var object = TableDescriptor(Auxiliary(name: "e", .eventTrigger(own), needs: [own.function]), schema: "pg_catalog")
    object.id = TableID(16_602)
    return object
  }

  private static func statisticsObject(on table: TableDescriptor) -> TableDescriptor {
    var own = StatisticsObject(on: table.id)
    own.columns = ["a", "b"]
    own.expressions = ["(c + 1)"]
    own.expressionColumns = ["c"]
    own.kinds = [.distinctCounts, .commonValues]
    own.target = 50
    var object = TableDescriptor(Auxiliary(name: "s", .statistics(own), needs: [table.id]), schema: "public")
    object.id = TableID(16_600)
    return object
  }

  private static func statisticsWithShares(of table: TableDescriptor) -> TableStatistics {
    var column = ColumnStatistics(
      type: .int4, nullFraction: 0, averageWidth: 4, distinctCount: 9, common: [], bounds: [])
    column.shares = CommonShares(byFingerprint: [7: 0.5, 4_000: 0.25])
    var described = ExpressionStatistics(.column(0, .int4), values: column)
    described.termShares = CommonShares(byFingerprint: [300: 0.125])
    var statistics = TableStatistics(storage: table.storage, rowCount: 1_000, columns: [1: column])
    statistics.expressions = [described]
    return statistics
  }

  private static func derivedStatistics(
    of table: TableDescriptor, _ column: ColumnStatistics, groups: [ColumnGroup] = []
  ) -> TableStatistics {
    var described = ExpressionStatistics(.column(0, .int4), values: column)
    described.termKind = .elements
    described.terms = [[1, 2]: 0.5, [3]: 0.25]
    described.rareTermFraction = 0.125
    var statistics = TableStatistics(storage: table.storage, rowCount: 100, columns: [1: column])
    statistics.expressions = [described]
    statistics.dependencies = [ColumnDependency(of: 2, on: 1, degree: 0.75)]
    statistics.groups = groups
    return statistics
  }
}
