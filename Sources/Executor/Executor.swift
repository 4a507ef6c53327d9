import Expressions
import Keys
import Plan
import Planner
import Runtime
import Schema
import SessionState
import Values

/// Bounds of one statement's use of the gateway.
package struct ExecutionLimits: Sendable {
  /// Bytes that one sort or grouping may hold at the gateway (`work_mem`).
  package var memoryBytesMax = 64 << 20
  /// What the session may hold with all that it does; nil for as much as it wants.
  package var memory: MemoryBudget?
  /// Where sorts and groupings go beyond that; nil where they fail.
  package var spillSpace: SpillSpace?
  /// Rows of one batch of a write that commits batch by batch.
  package var insertBatchRows = 1_000
  /// Rows that ALTER TABLE … ADD PRIMARY KEY copies at most.
  package var rewriteRowsMax = 20_000_000
  package init() {}

  /// For one sort, grouping or the like.
  package func share() -> MemoryShare { MemoryShare(of: memory, bytesMax: memoryBytesMax) }
}

/// Carries out plans for one execution: parameters and time are fixed.
package struct Executor: Sendable {
  /// What the session had when the execution began. It lies behind one reference, as each step copies its executor.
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
  }

  package let session: Session
  package var evaluation: EvaluationContext
  package let deadline: Deadline?
  package var limits: ExecutionLimits
  var sequenceValues = SequenceValues()
  /// What reads and writes belong to; nil where each is a transaction of its own.
  package var transaction: (any Transaction)?
  package var counters: ExecutionCounters?
  /// Nil where each execution plans its joins.
  package var joinPlans: JoinPlanCache?
  /// Set while a query runs on the session's loop.
  var budget: RowBudget?
  /// What the session gives for a function of its own that a query calls for each row.
  package var sessionValue: (@Sendable (SlotSource, EvaluationContext) async throws(SQLError) -> Datum)?
  /// Which part of the plan it carries out, for the counters: `PlanDescriber` names the parts in the same way.
  package private(set) var part = ""
  /// Rows of WITH that several places read.
  package var commonRows = CommonRows()

  package init(
    session: Session, evaluation: EvaluationContext, deadline: Deadline?, limits: ExecutionLimits,
    sequenceValues: SequenceValues = SequenceValues(), transaction: (any Transaction)? = nil,
    counters: ExecutionCounters? = nil,
    sessionValue: (@Sendable (SlotSource, EvaluationContext) async throws(SQLError) -> Datum)? = nil,
    commonRows: CommonRows = CommonRows()
  ) {
    self.session = session
    self.evaluation = evaluation
    self.deadline = deadline
    self.limits = limits
    self.sequenceValues = sequenceValues
    self.transaction = transaction
    self.counters = counters
    self.sessionValue = sessionValue
    self.commonRows = commonRows
  }

  package var dataPlane: any DataPlane { session.dataPlane }
  package var settings: Settings { session.settings }
  package var facts: SessionFacts { session.facts }
  package var registry: SessionRegistry { session.registry }

  /// With the changes of the transaction.
  package var catalog: CatalogSnapshot { transaction?.catalog ?? dataPlane.catalog }

  /// The same execution, for a query below this one.
  package func within(_ part: String) -> Executor {
    guard counters != nil else { return self }
    var copy = self
    copy.part += part + "/"
    return copy
  }

  /// Counts the rows of a step for EXPLAIN ANALYZE, or those of a scan against the budget.
  func counted(_ cursor: any RowCursor, as step: String) -> any RowCursor {
    if let budget, step == PlanStep.scan { return budget.charging(cursor) }
    return counters.map { CountingCursor(cursor, $0, part + step, evaluation.clock) } ?? cursor
  }

  /// Counts the reads of this part's scan for EXPLAIN ANALYZE.
  package var meter: ReadMeter? { counters?.meter(of: part + PlanStep.scan) }

  /// The same execution with more parameters.
  package func with(parameters: [Datum]) -> Executor {
    var copy = self
    copy.evaluation = evaluation.with(parameters: parameters)
    return copy
  }

  // MARK: - The cluster's rows

  package func read(_ read: TableRead, locking: RowLocking? = nil) async throws(SQLError) -> any RowBatches {
    if locking != nil { counters?.countWrite() }
    try budget?.admit(read, in: catalog)
    limits.spillSpace?.sources?.add(read.selection, in: catalog)
    if let transaction { return try await transaction.read(read, locking: locking, deadline: deadline) }
    guard locking == nil else { throw SQLError(.internalError, "row locks without a transaction") }
    var read = read
    read.processID = facts.processID
    return try await dataPlane.read(read, deadline: deadline)
  }

  package func readAtOnce(_ read: TableRead) -> [Row]? {
    limits.spillSpace?.sources?.add(read.selection, in: catalog)
    return if let transaction { transaction.readAtOnce(read) } else { dataPlane.readAtOnce(read) }
  }

  package func mutate(_ mutation: TableMutation) async throws(SQLError) -> MutationResult {
    counters?.countWrite()
    if mutation.returning != nil { limits.spillSpace?.sources?.add(mutation.keys(in: catalog), in: catalog) }
    if let transaction { return try await transaction.mutate(mutation, deadline: deadline) }
    return try await dataPlane.mutate(mutation, options: transactionOptions, deadline: deadline)
  }

  /// A transaction of its own, where a statement needs one, has the level that the session asks for.
  package var transactionOptions: TransactionOptions {
    TransactionOptions(
      isolation: settings.currentCharacteristics.level.isolation,
      lockTimeoutMilliseconds: UInt64(settings.lockTimeoutMilliseconds), processID: facts.processID)
  }

  // MARK: - Queries

  package func open(_ bound: SelectPlan) async throws(SQLError) -> any RowCursor {
    if bound.isSingleRow { return ListCursor([try await singleRow(of: bound)]) }
    if !bound.joinLocks.isEmpty { return try await openLocked(bound) }
    if bound.readsInSteps { try await transaction?.takeSnapshot() }
    let plan = try await resolved(bound).pruningSource.plannedLate(in: catalog, evaluation)
    if plan.locking != nil, plan.limit != nil, let cursor = try await openLockingFirst(plan) { return cursor }
    let slice = try slice(of: plan)
    let needed = slice.needed
    let isSorted = plan.sort.isEmpty || plan.isSortedBySource
    let filter = plan.filter.map { $0.foldConstants(evaluation) }

    var cursor: any RowCursor
    var types: [SQLType]
    switch plan.shape {
    case _ where plan.needsBlock: (cursor, types) = try await openBlock(plan)
    case .plain(let projection) where plan.isDistinct:
      let keys = projection.map { $0.foldConstants(evaluation) }
      types = keys.map(\.type)
      let partial = try await read(plan.source, RowPipeline(filter: filter, output: .groups(by: keys, aggregates: [])))
      cursor = GroupCursor(
        partial, by: keys, aggregates: [], having: nil,
        projection: types.enumerated().map { .column($0.offset, $0.element) }, evaluation, limits)
    case .plain(let projection):
      let projection = projection.map { $0.foldConstants(evaluation) }
      types = projection.map(\.type)
      cursor = try await read(
        plan.source, RowPipeline(filter: filter, output: output(of: projection, in: plan, needed: needed)),
        direction: plan.direction, locking: plan.locking)
    case .grouped(let keys, let aggregates, let having, let projection):
      let keys = keys.map { $0.foldConstants(evaluation) }
      let aggregates = aggregates.map { folded($0) }
      types = projection.map(\.type)
      let partial = try await read(
        plan.source, RowPipeline(filter: filter, output: .groups(by: keys, aggregates: aggregates)))
      cursor = GroupCursor(
        partial, by: keys, aggregates: aggregates, having: having?.foldConstants(evaluation),
        projection: projection.map { $0.foldConstants(evaluation) }, evaluation, limits)
      if plan.isDistinct { cursor = try distinct(cursor, types) }
    }
    switch plan.shape {
    case .grouped: cursor = counted(cursor, as: PlanStep.group)
    case .plain: if plan.isDistinct { cursor = counted(cursor, as: PlanStep.group) }
    }
    // Top rows of tablets still have to be merged.
    if !isSorted {
      cursor = SortCursor(
        cursor, RowSorter(keys: plan.sort, types: types), limit: needed.flatMap { $0 <= Self.topRowsMax ? $0 : nil },
        limits)
      cursor = counted(cursor, as: PlanStep.sort)
    }
    if !plan.distinctOn.isEmpty {
      cursor = FirstRowsCursor(cursor, of: plan.distinctOn, types)
    }
    if slice.offset == 0, slice.limit == nil, types.count == plan.visibleCount { return cursor }
    return counted(
      SliceCursor(
        cursor, offset: slice.offset, limit: slice.limit,
        ties: plan.hasTies ? RowSorter(keys: plan.sort, types: types) : nil, visibleCount: plan.visibleCount),
      as: PlanStep.limit)
  }

  /// What LIMIT and OFFSET leave of a query's rows.
  struct Slice {
    var limit: Int?
    var offset: Int
    /// How many rows the client can need from the front of the order.
    var needed: Int?
  }

  func slice(of plan: SelectPlan) throws(SQLError) -> Slice {
    let limit = try count(plan.limit, "LIMIT")
    let offset = try count(plan.offset, "OFFSET") ?? 0
    let skipped = plan.keepsSkippedRows ? 0 : offset
    guard let limit, plan.distinctOn.isEmpty, !plan.hasTies else { return Slice(limit: limit, offset: skipped) }
    let (needed, overflow) = limit.addingReportingOverflow(offset)
    let wanted = overflow ? nil : needed
    return Slice(limit: plan.keepsSkippedRows ? wanted : limit, offset: skipped, needed: wanted)
  }

  /// What each tablet yields of a query without groups.
  package func output(of projection: [Expression], in plan: SelectPlan, needed: Int?) -> RowPipeline.Output {
    let isSorted = plan.sort.isEmpty || plan.isSortedBySource
    if !isSorted, let needed, needed <= Self.topRowsMax, plan.locking == nil, plan.source.isTable {
      return .top(projection: projection, keys: plan.sort, limit: needed)
    }
    return .rows(projection: projection, limit: isSorted ? needed : nil)
  }

  /// The read of a table's rows at these keys; nil where no row can match.
  func tableRead(
    _ table: TableDescriptor, _ keys: KeyPlan, _ pipeline: RowPipeline, direction: ScanDirection?,
    isLocking: Bool = false
  ) throws(SQLError) -> TableRead? {
    guard !(pipeline.filter?.isNeverTrue ?? false), let selection = try selection(of: keys, in: table) else {
      return nil
    }
    var pipeline = pipeline
    if !isLocking { pipeline.filter = try keys.rest(of: pipeline.filter, in: table, evaluation) }
    return tableRead(table, selection, pipeline, direction: direction)
  }

  /// - Parameter direction: nil where the order of the rows does not matter.
  func tableRead(
    _ table: TableDescriptor, _ selection: KeySelection, _ pipeline: RowPipeline, direction: ScanDirection?
  ) -> TableRead {
    var read = TableRead(
      table: table.id, schemaVersion: table.version, selection: selection, pipeline: pipeline,
      isOrdered: direction != nil)
    (read.isBackward, read.meter) = (direction == .backward, meter)
    return read
  }

  /// A LIMIT up to this many rows is kept at the tablets in a heap; a greater one is a sort.
  static let topRowsMax = 100_000

  func folded(_ call: AggregateCall) -> AggregateCall {
    var call = call
    call.arguments = call.arguments.map { $0.foldConstants(evaluation) }
    call.filter = call.filter?.foldConstants(evaluation)
    for index in call.order.indices { call.order[index].key = call.order[index].key.foldConstants(evaluation) }
    return call
  }

  package func count(_ expression: Expression?, _ clause: String) throws(SQLError) -> Int? {
    guard let expression else { return nil }
    guard case .int8(let value) = try expression.evaluate(row: [], evaluation) else { return nil }
    guard value >= 0 else {
      throw SQLError(SQLState(code: clause == "LIMIT" ? "2201W" : "2201X"), "\(clause) must not be negative")
    }
    return Int(value)
  }

  private func read(
    _ source: RowSource, _ pipeline: RowPipeline, direction: ScanDirection? = nil, locking: RowLocking? = nil
  ) async throws(SQLError) -> any RowCursor {
    let input: any RowCursor
    switch source {
    case .index(let path):
      guard !(pipeline.filter?.isNeverTrue ?? false),
        let rows = try await open(path, pipeline, direction: direction, locking: locking)
      else { return try PipelineCursor(ListCursor([]), pipeline, evaluation, memoryMax: limits.memoryBytesMax) }
      return counted(rows, as: PlanStep.scan)
    case .indexOnly(let path, _):
      try requireReadable(path.index)
      return try await read(.table(path.relation, path.keys), pipeline, direction: direction)
    case .table(let table, let keys):
      guard let read = try tableRead(table, keys, pipeline, direction: direction, isLocking: locking != nil) else {
        // A grouping without keys still has its one row.
        return try PipelineCursor(ListCursor([]), pipeline, evaluation, memoryMax: limits.memoryBytesMax)
      }
      let rows: any RowCursor =
        if locking == nil, let found = readAtOnce(read) {
          ListCursor(found)
        } else {
          TabletCursor(try await self.read(read, locking: locking))
        }
      return counted(rows, as: PlanStep.scan)
    case .nothing: input = ListCursor([[]])
    case .view(let view):
      let viewInput = VirtualTables.Input(
        catalog: catalog, dataPlane: dataPlane, settings: settings, facts: facts, registry: registry,
        views: session.virtualTables, filter: pipeline.filter)
      input = ListCursor(await view.rows(viewInput))
    case .functions(let functions, let hasOrdinality):
      input = try FunctionCursor(functions, hasOrdinality: hasOrdinality, evaluation)
    case .values(let rows):
      var evaluated: [Row] = []
      evaluated.reserveCapacity(rows.count)
      let memory = MemoryShare(of: limits.memory)
      var size = 0
      for row in rows {
        var values: Row = []
        for value in row { values.append(try value.evaluate(row: [], evaluation)) }
        evaluated.append(values)
        size += values.sizeEstimate
        guard memory.holds(size) else { throw .tooMuchMemory("VALUES", memory) }
      }
      input = ListCursor(evaluated)
    case .subquery(let plan): input = try await within(PlanStep.subquery).open(plan)
    case .setOperation(let operation): input = try await open(operation)
    case .common(let table): input = try await within(PlanStep.common).open(table)
    case .joined: throw SQLError(.internalError, "a join is read as one relation")
    }
    return try PipelineCursor(
      counted(input, as: PlanStep.scan), pipeline, evaluation, memoryMax: limits.memoryBytesMax)
  }
}
