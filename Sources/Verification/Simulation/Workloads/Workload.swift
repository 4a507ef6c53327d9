import CatalogChanges
import Expressions
import Keys
import Node
import Operations
import Runtime
import Schema
import SessionState
import Sessions
import Synchronization
import Values

/// What clients do in a run, and what must be true of what they were told.
package protocol Workload: AnyObject, Sendable {
  /// Tables that are there before the first fault.
  var tables: [NewTable] { get }
  /// The scripts that make its other objects before the first fault, each in a session of its own.
  var setup: [String] { get }
  /// Called behind `setup`, for a workload that needs one session for its objects.
  func prepare(_ cluster: SimulatedCluster) throws
  var clientCount: Int { get }
  /// One client's life; returns when it has done its share.
  func run(_ client: SimulatedClient) async
  /// Once the faults have ended, stops what writes without a client. The stores are compared at rest.
  func stopJobs(in cluster: SimulatedCluster) throws
  /// Called before each `verdict`, for a workload that needs more than the rows of tables of pairs.
  func readAtEnd(of cluster: SimulatedCluster) throws
  /// Called once all clients are done and the cluster has healed and settled. `read` gives a table's rows, in any order,
  /// or nil where there is no such table.
  /// - Returns: what is wrong, if anything is.
  func verdict(read: (String) throws -> [Row]?) throws -> String?
  /// Operations so far, and those of them whose outcome was never heard.
  var tally: (operations: Int, unknown: Int) { get }
}

extension Workload {
  package func stopJobs(in cluster: SimulatedCluster) throws {}
  package var setup: [String] { [] }
  package func prepare(_ cluster: SimulatedCluster) throws {}
  package func readAtEnd(of cluster: SimulatedCluster) throws {}
}

/// The workloads by name.
package enum WorkloadKind: String, CaseIterable, Codable, Sendable {
  case register = "reg"
  case set
  case count
  case definition = "ddl"
  case bank
  case index
  case append
  case multiKey = "mkey"
  case predicate = "g2"
  case fork
  case unique = "uniq"
  case ring
  case counterTransactions = "txcount"
  case lock
  case whole
  case schema
  case range
  case `guard`
  case shape
  case queue
  case alter
  case load
  case vector
  case trigger
  case keyValue = "kv"
  case tenant
  case convert
  case report
  case constraints
  case regions
  case jobs
  case cron
  case purge
  case replay

  /// Whether its checkers hold against real time what nobody but the gateway's clock vouches for: transactions' snapshots,
  /// and reads whose first tablets have been answered before others are asked.
  var judgesRealTime: Bool {
    switch self {
    case .vector, .cron: false
    case .append, .multiKey, .predicate, .fork, .unique, .ring, .counterTransactions, .lock, .set, .guard, .shape,
      .alter, .keyValue, .jobs, .regions, .purge:
      true
    case .register, .count, .definition, .bank, .index, .whole, .schema, .range, .load, .queue, .trigger, .tenant,
      .convert, .report, .constraints, .replay:
      false
    }
  }

  /// - Parameter scale: how much there is to do; 1 takes a fraction of a second of real time.
  package func make(scale: Int, seed: UInt64) -> any Workload {
    switch self {
    case .register: RegisterWorkload(scale: scale)
    case .set: SetWorkload(scale: scale)
    case .count: CountWorkload(scale: scale)
    case .definition: DefinitionWorkload(scale: scale)
    case .bank: BankWorkload(scale: scale)
    case .index: IndexWorkload(scale: scale)
    case .append: AppendWorkload(scale: scale)
    case .multiKey: MultiKeyWorkload(scale: scale)
    case .predicate: PredicateWorkload(scale: scale)
    case .fork: ForkWorkload(scale: scale)
    case .unique: UniqueWorkload(scale: scale)
    case .ring: RingWorkload(scale: scale)
    case .counterTransactions: CounterTransactionsWorkload(scale: scale)
    case .lock: LockWorkload(scale: scale)
    case .whole: WholeTableWorkload(scale: scale)
    case .schema: SchemaWorkload(scale: scale)
    case .range: RangeWorkload(scale: scale)
    case .guard: GuardWorkload(scale: scale)
    case .queue: QueueWorkload(scale: scale)
    case .shape: ShapeWorkload(scale: scale)
    case .alter: AlterWorkload(scale: scale)
    case .load: LoadWorkload(scale: scale)
    case .vector: VectorWorkload(scale: scale)
    case .keyValue: KeyValueWorkload(scale: scale)
    case .purge: PurgeWorkload(scale: scale)
    case .replay: ReplayWorkload(scale: scale)
    case .cron: CronWorkload(scale: scale)
    case .jobs: JobWorkload(scale: scale)
    case .trigger: TriggerWorkload(scale: scale)
    case .tenant: TenantWorkload(scale: scale)
    case .convert: TenantWorkload(scale: scale, hasStrayTable: true)
    case .regions: RegionWorkload(scale: scale)
    case .report: ReportWorkload(scale: scale)
    case .constraints: ConstraintWorkload(scale: scale, seed: seed)
    }
  }
}

/// Tables of a key and a value, and statements on them.
package enum Pairs {
  /// - Parameter tablets: 0 for a table that shares one with others.
  package static func table(_ name: String, tablets: Int, value: SQLType = .int8) -> NewTable {
    table(name, hashColumns: 1, value: value, tablets == 0 ? .range(splits: []) : .hash(tabletCount: tablets))
  }

  /// A table in the order of its keys, cut where tablets begin.
  package static func table(_ name: String, splits: [Int64]) -> NewTable {
    // An int8 always has its place in a key.
    let splits = splits.compactMap { split -> [UInt8]? in
      var key: [UInt8] = []
      try? KeyEncoder.append(.int8(split), type: .int8, descending: false, into: &key)
      return key
    }
    return table(name, hashColumns: 0, value: .int8, .range(splits: splits))
  }

  /// `history`: an account, an amount, and no key but the one that rows get by themselves.
  package static func historyTable(tablets: Int) -> NewTable {
    NewTable(
      name: TableName(schema: "public", name: "history"),
      columns: [
        ColumnDescriptor(id: 1, name: "account", type: .int8, isNotNull: true, defaultValue: nil),
        ColumnDescriptor(id: 2, name: "amount", type: .int8, isNotNull: true, defaultValue: nil),
        ColumnDescriptor(
          id: 3, name: "apus_row_id", type: .uuid, isNotNull: true, defaultValue: .rowID, isHidden: true),
      ],
      primaryKey: PrimaryKey(
        constraintName: "history_pkey", hashColumnCount: 1, columns: [KeyColumn(column: 2, descending: false)]),
      checks: [], sequences: [], sharding: .hash(tabletCount: tablets))
  }

  private static func table(
    _ name: String, hashColumns: Int, value: SQLType, _ sharding: NewTable.Sharding
  ) -> NewTable {
    NewTable(
      name: TableName(schema: "public", name: name),
      columns: [
        ColumnDescriptor(id: 1, name: "k", type: .int8, isNotNull: true, defaultValue: nil),
        ColumnDescriptor(id: 2, name: "v", type: value, isNotNull: false, defaultValue: nil),
      ],
      primaryKey: PrimaryKey(
        constraintName: "\(name)_pkey", hashColumnCount: hashColumns, columns: [KeyColumn(column: 0, descending: false)]
      ),
      checks: [], sequences: [], sharding: sharding)
  }

  static let key = Expression.column(0, .int8)
  static let value = Expression.column(1, .int8)
  package static func constant(_ value: Int64) -> Expression { .constant(.int8(value), .int8) }
  /// `pg_proc` id of int8pl.
  static func sum(_ a: Expression, _ b: Expression) -> Expression { .call(FunctionID(463), [a, b], .int8) }

  /// Rows of integers as a `VALUES` clause.
  static func values(_ rows: [Row]) -> String {
    let lists = rows.map { $0.compactMap(PairTable.integer).map(String.init).joined(separator: ", ") }
    return "VALUES (\(lists.joined(separator: "), (")))"
  }
}

/// A table of pairs as one node's catalog has it. Its writes are SQL statements, each in a session of its own.
package struct PairTable {
  let core: NodeCore
  package let table: TableDescriptor

  package init(_ name: String, at core: NodeCore) throws(SQLError) {
    guard let table = core.catalog.current.relation(schema: "public", name: name) else {
      throw SQLError(.undefinedTable, "table \"\(name)\" does not exist")
    }
    self.core = core
    self.table = table
  }

  /// The tablets that have its rows, in key order.
  package var tablets: [TabletID] { core.catalog.current.parts(of: table).map(\.tablet.id) }

  /// How long the node itself insists before it gives an answer.
  private static let timeoutSeconds: UInt64 = 4
  static let timeout = "\(timeoutSeconds)s"

  var deadline: Deadline {
    Deadline(nanoseconds: core.runtime.clock.monotonicNanoseconds() + Self.timeoutSeconds * 1_000_000_000)
  }

  package func selection(_ key: Int64) throws(SQLError) -> KeySelection {
    .points([try table.documentKey(keyValues: [.int8(key)])])
  }

  /// - Returns: the number of rows that the statement has changed.
  private func write(_ sql: String) async throws(SQLError) -> Int {
    let sink = RowSink()
    try await core.openSession(timeout: Self.timeout).simpleQuery(sql, sink: sink)
    return CommandTag.count(in: sink.tag)
  }

  package func insert(_ rows: [Row]) async throws(SQLError) -> Int {
    try await write("INSERT INTO \(table.name) \(Pairs.values(rows))")
  }

  func insertIfAbsent(_ rows: [Row]) async throws(SQLError) -> Int {
    try await write("INSERT INTO \(table.name) \(Pairs.values(rows)) ON CONFLICT DO NOTHING")
  }

  /// Sets rows, whether they are there or not.
  package func put(_ rows: [Row]) async throws(SQLError) {
    _ = try await write("INSERT INTO \(table.name) \(Pairs.values(rows)) ON CONFLICT (k) DO UPDATE SET v = excluded.v")
  }

  package func update(to value: String, where condition: String = "true") async throws(SQLError) -> Int {
    try await write("UPDATE \(table.name) SET v = \(value) WHERE \(condition)")
  }

  package func delete(where condition: String = "true") async throws(SQLError) -> Int {
    try await write("DELETE FROM \(table.name) WHERE \(condition)")
  }

  /// The value of the row with this key: nil for no row.
  package func read(_ key: Int64) async throws(SQLError) -> Int64? {
    try await rows(selection(key)).first.flatMap { PairTable.integer($0[1]) }
  }

  /// All rows, at one time.
  package func readAll() async throws(SQLError) -> [Row] { try await rows(.ranges([table.wholeRange])) }

  /// All rows as they were, from the nearest replicas.
  func readAll(secondsAgo: UInt64) async throws(SQLError) -> [Row] {
    let time = HybridTime(microseconds: core.clock.latest().microseconds - secondsAgo * 1_000_000)
    let transaction = core.gateway.begin(TransactionOptions(isReadOnly: true, readTime: time))
    do throws(SQLError) {
      transaction.beginStatement(reading: nil)
      let batches = try await transaction.read(
        tableRead(of: table.allKeys), seeing: .snapshot, locking: nil, deadline: deadline)
      var rows: [Row] = []
      while let batch = try await batches.next() { rows += batch }
      await transaction.rollback()
      return rows
    } catch {
      await transaction.rollback()
      throw error
    }
  }

  package func tableRead(of selection: KeySelection) -> TableRead {
    TableRead(
      table: table.id, schemaVersion: table.version, selection: selection,
      pipeline: RowPipeline(
        filter: nil, output: .rows(projection: [Pairs.key, .column(1, table.columns[1].type)], limit: nil)),
      isOrdered: false)
  }

  private func rows(_ selection: KeySelection) async throws(SQLError) -> [Row] {
    let batches = try await core.gateway.read(tableRead(of: selection), deadline: deadline)
    var rows: [Row] = []
    while let batch = try await batches.next() { rows.append(contentsOf: batch) }
    return rows
  }

  package static func integer(_ datum: Datum) -> Int64? {
    if case .int8(let value) = datum { value } else { nil }
  }
}
