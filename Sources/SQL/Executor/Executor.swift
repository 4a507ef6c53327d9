import Expressions
import KeyValueLayer
import Keys
import Operations
import Plan
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// The session, as a statement that calls functions needs it.
package protocol SessionCalls: RelationVersions {
  /// The value of a function that a query calls for each row.
  func value(of source: SlotSource, _ context: EvaluationContext) async throws(SQLError) -> Datum
  /// Those of so many calls of `nextval`, in one request. Nil for NULL, and for one of the other sequences.
  func nextValues(of name: Expression, count: Int, besides others: [TableID], _ context: EvaluationContext)
    async throws(SQLError) -> [Int64]?
  /// The same as `value` for a function in FROM that returns a set: one row for each of its values.
  func rows(of call: RoutineCall, _ arguments: Row) async throws(SQLError) -> KeptRows
  /// Nil in a client's session.
  var codeRoles: CodeRoles? { get }
  /// Nil for a function that only `value(of:)` can call.
  func repeated(_ call: RoutineCall) -> (any RepeatedFunction)?
}

/// Carries out plans for one execution: parameters and time are fixed.
package struct Executor: Sendable {
  /// What the session had when the execution began.
  package final class Session: Sendable {
    package let dataPlane: any DataPlane
    package let settings: Settings
    package let facts: SessionFacts
    package let registry: SessionRegistry
    package let virtualTables: VirtualTables

    package init(
      dataPlane: any DataPlane, settings: Settings, facts: SessionFacts, registry: SessionRegistry,
      virtualTables: VirtualTables
    ) {
      self.dataPlane = dataPlane
      self.settings = settings
      self.facts = facts
      self.registry = registry
      self.virtualTables = virtualTables
    }

    /// Whether it has the settings that the same session has later.
    package func hasSettings(changeCount: Int, characteristics: TransactionCharacteristics) -> Bool {
      settings.changeCount == changeCount && settings.currentCharacteristics == characteristics
    }
  }

  var state: ExecutionState
  package var evaluation: EvaluationContext
  /// What reads and writes belong to; nil where each is a transaction of its own.
  package var transaction: (any Transaction)?
  package var deadline: Deadline?
  /// The role that the functions of defaults and checks run as, where that is not the session's.
  package var roleOfStoredCalls: RoleID?
  /// The scan whose reads these are, for the counters.
  private var countedScan: PlanNode?
  /// Set below an exchange: its divided scans read only these hashes.
  var hashes: Range<Int>?
  /// Where a statement that writes began. Its queries do not see what the transaction has written since.
  package var beginning: SavepointMark?

  package init(
    session: Session, evaluation: EvaluationContext, deadline: Deadline?, limits: ExecutionLimits,
    sequenceValues: SequenceValues = SequenceValues(), transaction: (any Transaction)? = nil,
    counters: ExecutionCounters? = nil, commonRows: CommonRows = CommonRows()
  ) {
    self.evaluation = evaluation
    self.deadline = deadline
    self.transaction = transaction
    state = ExecutionState(
      .init(
        session: session, limits: limits, sequenceValues: sequenceValues, counters: counters,
        commonRows: commonRows))
  }

  package var dataPlane: any DataPlane { session.dataPlane }
  package var settings: Settings { session.settings }
  package var facts: SessionFacts { session.facts }
  package var registry: SessionRegistry { session.registry }

  /// With the changes of the transaction.
  package var catalog: CatalogSnapshot { transaction?.catalog ?? dataPlane.catalog }

  var threads: [any Loop] { settings.optimizes ? limits.threads : [] }

  /// The same execution, for the reads of one scan.
  func counting(_ scan: PlanNode) -> Executor {
    var copy = self
    copy.countedScan = scan
    return copy
  }

  /// Counts the reads for EXPLAIN ANALYZE.
  package var meter: ReadMeter? { counters?.meter(of: countedScan) }

  /// The same execution with more parameters.
  package func with(parameters: [Datum]) -> Executor {
    var copy = self
    copy.evaluation = evaluation.with(parameters: parameters)
    return copy
  }

  // MARK: - The cluster's rows

  package func read(_ read: TableRead, locking: RowLocking? = nil) async throws(SQLError) -> any RowBatches {
    if locking != nil { counters?.countWrite() }
    limits.spillSources?.add(read.selection, in: catalog)
    var read = read
    read.schemaVersion = version(of: read.table, planned: read.schemaVersion)
    read.usesColumnCache = locking == nil && settings.optimizes
    let batches: any RowBatches
    if let transaction {
      batches = try await transaction.read(read, seeing: .snapshot, locking: locking, deadline: deadline)
    } else {
      guard locking == nil else { throw SQLError(.internalError, "row locks without a transaction") }
      read.processID = facts.processID
      batches = try await dataPlane.read(read, deadline: deadline)
    }
    if let budget, batches.readyRows == nil { await budget.admit(read, in: catalog) }
    return batches
  }

  func rows(of read: TableRead, locking: RowLocking? = nil) async throws(SQLError) -> any Operator {
    let batches = try await self.read(read, locking: locking)
    return if let rows = batches.readyRows { ListedRows(rows) } else { AwaitedRows(batches) }
  }

  /// For a read of few rows.
  func allRows(of read: TableRead) async throws(SQLError) -> [Row] { try await self.read(read).all() }

  /// A transaction of its own, where a statement needs one, has the level that the session asks for.
  package var transactionOptions: TransactionOptions {
    TransactionOptions(
      isolation: settings.currentCharacteristics.level.isolation,
      lockTimeoutMilliseconds: UInt64(settings.lockTimeoutMilliseconds), processID: facts.processID)
  }

  /// The statement's transaction, for writes.
  var keyValues: KeyValueTransaction {
    get throws(SQLError) {
      guard let transaction else { throw SQLError(.internalError, "a write without a transaction") }
      return KeyValueTransaction(transaction, deadline: deadline, versions: calls)
    }
  }

  /// The version by which requests name a table.
  func version(of table: TableID, planned: UInt32) -> UInt32 {
    guard let calls, let transaction else { return planned }
    return calls.version(of: table, planned: planned, in: transaction.id)
  }

  // MARK: - Queries

  /// The rows of a planned query, at the gateway.
  package func open(_ query: PhysicalQuery) async throws(SQLError) -> any Operator { try await open(query.tree, .all) }

  func open(_ tree: QueryTree, _ demand: Demand) async throws(SQLError) -> any Operator {
    if tree.beginsWithSnapshot { try await transaction?.takeSnapshot(for: .statement) }
    func compile() throws(SQLError) -> Opener {
      var compiler = PlanCompiler(for: tree.root, isAtLeader: false, isCounted: counters != nil)
      return try compiler.compile(tree.root)
    }
    let open = counters == nil ? try tree.program(compile) : try compile()
    var own = self
    own.evaluation = evaluation.withParameters(atLeast: tree.parameterCount)
    return try open(Run(own), own.evaluation, demand)
  }

  /// The read of a table's rows at these keys; nil where no row can match.
  func tableRead(
    _ table: TableDescriptor, _ keys: KeyPlan, _ pipeline: RowPipeline, direction: ScanDirection?,
    isLocking: Bool = false
  ) throws(SQLError) -> TableRead? {
    guard !(pipeline.filter?.isNeverTrue ?? false), let selection = try selection(of: keys, in: table) else {
      return nil
    }
    count(Scan(table, keys, isOrdered: direction != nil))
    var pipeline = pipeline
    if !isLocking { pipeline.filter = try keys.rest(of: pipeline.filter, in: table, evaluation) }
    return tableRead(table, selection, pipeline, direction: direction)
  }

  /// - Parameter direction: nil where the order of the rows does not matter.
  func tableRead(
    _ table: TableDescriptor, _ selection: KeySelection, _ pipeline: RowPipeline, direction: ScanDirection?
  ) -> TableRead {
    var read = TableRead(
      table: table.id, schemaVersion: version(of: table.id, planned: table.version),
      selection: hashes.map { selection.restricted(to: $0, of: table) } ?? selection, pipeline: pipeline,
      isOrdered: direction != nil)
    (read.isBackward, read.meter, read.ownWritesThrough) = (direction == .backward, meter, beginning)
    return read
  }

  /// A serializable statement also relies on which partitions its tables have, even if it reads none of them. A read of no key
  /// tells its transaction so.
  package func notePartitions(readBy plan: PhysicalStatement) async throws(SQLError) {
    guard let transaction, transaction.options.isolation == .serializable, !transaction.options.isReadOnly else {
      return
    }
    for table in ReadScope(of: plan, in: catalog, evaluation).tables where table.partitioning != nil {
      let nothing = RowPipeline(filter: nil, output: .rows(projection: [], limit: nil))
      _ = try await transaction.read(
        tableRead(table, .points([]), nothing, direction: nil), seeing: .snapshot, locking: nil, deadline: deadline)
    }
  }

  /// Whether a leader may run a query over these relations. It shows all that the transaction has written.
  package func seesAllWrites(to relations: [RelationUse]) -> Bool {
    guard let beginning, let transaction else { return true }
    return !relations.contains { transaction.hasWritten(to: $0.table, since: beginning) }
  }

  package func count(_ expression: Expression?, _ clause: String) throws(SQLError) -> Int? {
    try Slice.count(expression, clause, evaluation)
  }

  /// The rows of a system view.
  /// - Parameter filter: the view may leave out the rows that fail it.
  func rows(of view: VirtualTable, where filter: Expression?, as node: PlanNode, _ demand: Demand)
    async throws(SQLError) -> [Row]
  {
    facts.gatewayNeed?.note()
    var conditions = filter?.foldConstants(evaluation).conjuncts ?? []
    if conditions.contains(where: \.isNeverTrue) { return [] }
    for (place, column) in node.columns.enumerated() {
      if let test = demand.sieves[column.id]?.list(for: .column(place, column.type)) { conditions.append(test) }
    }
    var input = VirtualTables.Input(
      catalog: ownStatistics?.applied(to: catalog) ?? catalog, dataPlane: dataPlane, settings: settings, facts: facts,
      registry: registry,
      views: session.virtualTables, filter: .conjunction(conditions))
    if view.showsDefinitions {
      let defined =
        try await transaction?.snapshotCatalog(for: []) ?? commonRows.outermost.definitions(orElse: catalog.asDefined)
      input.catalog = ownStatistics?.applied(to: defined) ?? defined
    }
    input.keepForStatement = { [owner = commonRows.outermost] in owner.keep($0) }
    return await view.rows(input)
  }
}
