import Executor
import Expressions
import Plan
import Planner
import Runtime
import Schema
import SessionState
import Syntax
import Values

/// Rows on their way from COPY input into a table, batch by batch: while one is written, the next is read. All of them
/// belong to one transaction, or to one after the other if `rowsPerTransaction` says so. Lives on its session's loop.
final class CopyLoader {
  /// Commits a transaction and begins the next one.
  typealias NextTransaction = () async throws(SQLError) -> any Transaction

  let table: TableDescriptor
  /// Takes the rows where they are many and the table is empty.
  private var load: TableLoad?
  private let fields: CopyFields
  private let sources: [ColumnSource]
  /// Whether a default calls a function that has to see the rows before its own.
  private let isRowByRow: Bool
  private let filter: Expression?
  private let executor: Executor
  private let activity: SessionActivity
  /// Where rows are sent: the session's loop if its expressions are cheap, else its thread for queries.
  private let loop: any Loop
  /// Where rows are parsed, completed and checked, while the tablets of the loop write those before.
  private let queryLoop: any Loop
  private let maker: RowMaker
  private var reader: CopyReader
  private var batch: [CopyRow] = []
  private var batchBytes = 0
  private(set) var loadedCount = 0
  /// Rows of transactions that are over; the last transaction is the session's to commit.
  private(set) var committedCount = 0
  private var sentCount = 0
  private var transaction: (any Transaction)?
  /// 0: all rows are of one transaction.
  private let rowsPerTransaction: Int
  /// Whether nobody can go back to before these rows but by rolling back the whole transaction.
  private let isFinal: Bool
  private let nextTransaction: NextTransaction
  /// The batches that are being written while the next ones are read, oldest first.
  private var sending: [Sending] = []
  private var hasFailed = false

  private struct Sending {
    var task: Task<Result<MutationResult, SQLError>, Never>
    /// Where its rows came from.
    var lines: String
  }

  /// Rows of a batch. Each tablet puts its share in key order, which is the cheaper the more neighbours there are.
  private static let batchRowsLargest = 3_000
  private static let rowsAtOnce = 256
  /// A batch of this many bytes goes, whatever its number of rows.
  private static let batchBytesMax = 1 << 20
  /// Batches on their way at a time: while one waits for a disk, the others keep every tablet busy.
  private static let sendingMax = 4

  init(
    _ copy: CopySyntax, _ relation: RelationSyntax, _ options: CopyOptions, _ context: BindingContext,
    _ executor: Executor, _ activity: SessionActivity, loop: any Loop, queryLoop: any Loop, rowsPerTransaction: Int,
    isFinal: Bool,
    nextTransaction: @escaping NextTransaction
  ) throws(SQLError) {
    transaction = executor.transaction
    self.rowsPerTransaction = rowsPerTransaction
    self.isFinal = isFinal
    self.nextTransaction = nextTransaction
    let binder = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    var relation = relation
    let partition = context.replacePartition(&relation)
    let view = context.object(relation).flatMap { $0.isWrittenByTrigger(.insert) ? $0 : nil }
    var target = if let view { view } else { try binder.table(relation).written(as: partition) }
    if let partition { target.requireRows(of: partition, context.numbers(of: partition)) }
    table = target
    self.executor = executor
    self.activity = activity
    let all = target.visiblePositions(in: partition).filter { [target] in !target.columns[$0].isGenerated }
    let targets = copy.columns.isEmpty ? all : try target.positions(copying: copy.columns)
    fields = CopyFields(targets, of: table, executor.evaluation, options.encoding)
    try options.requireNamedColumns(among: fields.names)

    var sources: [ColumnSource] = []
    for (position, column) in table.columns.enumerated() {
      if let index = targets.firstIndex(of: position) {
        sources.append(.value(.column(index, column.type)))
        continue
      }
      sources.append(ColumnSource(defaultOf: column))
    }
    self.sources = sources
    isRowByRow = context.readEarlierRows(sources, of: target)
    if let condition = copy.filter {
      let scope = try Scope(table: table, alias: relation.alias, at: relation.location)
      var binder = binder.binder(Scopes([scope]), clause: "WHERE")
      let bound = try binder.bindCondition(condition)
      for position in bound.columnsUsed.sorted() where table.columns.indices.contains(position) {
        let column = table.columns[position]
        guard column.isGenerated, !column.isHidden else { continue }
        throw SQLError(
          .invalidColumnReference, "generated columns are not supported in COPY FROM WHERE conditions",
          detail: "Column \"\(column.name)\" is a generated column.")
      }
      filter = bound
    } else {
      filter = nil
    }
    var budget = CostBudget()
    budget.charge(sources)
    budget.charge(filter)
    budget.charge(checksOf: table)
    budget.charge(table.indexes)
    self.loop = budget.holds ? loop : queryLoop
    self.queryLoop = queryLoop
    maker = RowMaker(table: table, executor: executor)
    reader = CopyReader(options, columns: fields.names, table: table.name)
  }

  var columnCount: Int { fields.names.count }
  private var batchRowsMax: Int {
    isRowByRow ? 1 : rowsPerTransaction > 0 ? min(rowsPerTransaction, Self.batchRowsLargest) : Self.batchRowsLargest
  }

  func add(_ piece: [UInt8]) throws(SQLError) { try reader.add(piece) }

  /// Reads the rows that are there, and sends each batch that is full.
  func loadFullBatches(random: @escaping @Sendable () -> UInt64) async throws(SQLError) {
    while let row = try nextRow() {
      batch.append(row)
      batchBytes += row.raw.count
      // Tablets of the same loop answer in between.
      if batch.count.isMultiple(of: Self.rowsAtOnce) { try await Pace.breathe() }
      if batch.count >= batchRowsMax || batchBytes >= Self.batchBytesMax {
        if sentCount == 0, rowsPerTransaction == 0 { load = try await TableLoad(into: table, executor) }
        try await send(random: random)
      }
    }
  }

  private func nextRow() throws(SQLError) -> CopyRow? {
    do { return try reader.next() } catch {
      // A bad value in an earlier line comes first.
      for row in batch { _ = try fields.values(of: row, readBy: reader) }
      throw error
    }
  }

  func finish(random: @escaping @Sendable () -> UInt64) async throws(SQLError) {
    reader.end()
    try await loadFullBatches(random: random)
    try await send(random: random)
    try await settle()
    guard let load, !load.isOver else { return }
    try await queryLoop.compute { [name = table.name] () throws(SQLError) in
      try await load.finish { error, line in error.in("COPY \(name), line \(line)") }
    }
  }

  /// What the client is told when the input is at fault: with the batch that was on its way accounted for.
  func failure(for error: SQLError) async -> SQLError {
    if hasFailed { return error }
    do throws(SQLError) {
      try await settle()
    } catch let earlier {
      // Rows before the faulty one could not be written: that came first.
      return earlier
    }
    return withCommittedCount(error)
  }

  /// The error, saying what stays.
  private func withCommittedCount(_ error: SQLError) -> SQLError {
    guard committedCount > 0 else { return error }
    var error = error
    let committed = "\(committedCount) rows were committed before the error, and stay."
    error.detail = error.detail.map { "\($0) \(committed)" } ?? committed
    return error
  }

  /// Waits until at most `count` batches are on their way. If one failed, waits for all of them.
  func settle(downTo count: Int = 0) async throws(SQLError) {
    var failure: SQLError?
    while sending.count > (failure == nil ? count : 0) {
      let (task, lines) = (sending[0].task, sending[0].lines)
      sending.removeFirst()
      let result = await withTaskCancellationHandler {
        await task.value
      } onCancel: {
        task.cancel()
      }
      switch result {
      case .success(let result): loadedCount += result.affectedCount
      case .failure(let error): failure = failure ?? error.in("COPY \(table.name), \(lines)")
      }
    }
    guard let failure else { return }
    hasFailed = true
    throw withCommittedCount(failure)
  }

  private func send(random: @escaping @Sendable () -> UInt64) async throws(SQLError) {
    guard let first = batch.first, let last = batch.last else { return }
    let make: @Sendable () async throws(SQLError) -> (rows: [Row], lines: [Int]) = {
      [batch, fields, maker, sources, filter, reader, activity] () throws(SQLError) in
      let values = try batch.map { row throws(SQLError) in try fields.values(of: row, readBy: reader) }
      let rows = try await maker.unchecked(from: values, sources, random: random)
      try await Pace.breathe()
      var (kept, lines): ([Row], [Int]) = ([], [])
      kept.reserveCapacity(rows.count)
      for (index, row) in rows.enumerated() {
        do throws(SQLError) {
          if let filter, try !filter.isTrue(row: row, maker.evaluation) { continue }
          try maker.check(row)
        } catch { throw error.in(reader.context(batch[index].raw, line: batch[index].line)) }
        kept.append(row)
        lines.append(batch[index].line)
      }
      activity.advance { progress in
        progress.rowsWritten += kept.count
        progress.rowsExcluded += rows.count - kept.count
      }
      return (kept, lines)
    }
    let lines =
      first.line == last.line ? "line \(first.line)" : "lines \(first.line) to \(last.line)"
    let count = batch.count
    (batch, batchBytes) = ([], 0)
    if let load {
      // It takes one batch at a time, while this loop cuts the next one into fields.
      try await settle()
      if !load.isOver {
        sentCount += count
        return begin(lines, on: queryLoop) { () throws(SQLError) in
          let made = try await make()
          try await load.add(made.rows, ordinals: made.lines)
          return MutationResult(affectedCount: made.rows.count, returned: [])
        }
      }
    }
    let rows = try await queryLoop.compute(make).rows
    if rows.isEmpty { return }
    if executor.triggers != nil {
      // The session runs the triggers, so one batch is written at a time.
      let (executor, plan) = (executor, InsertPlan(table: table, source: .values([]), onConflict: .fail))
      begin(lines, on: queryLoop) { () throws(SQLError) in
        let written = try await executor.insert(rows, plan).affectedCount
        // For a view PostgreSQL also counts the rows that the trigger skips.
        return MutationResult(affectedCount: plan.table.isStored ? written : rows.count, returned: [])
      }
      return try await settle()
    }
    let mutation = TableMutation(
      table: table.id, schemaVersion: table.version, mutation: .insert(rows: rows, onConflict: .fail), returning: nil)
    try await settle(downTo: Self.sendingMax - 1)
    if rowsPerTransaction > 0, sentCount - committedCount + rows.count > rowsPerTransaction {
      try await settle()
      let reached = loadedCount
      transaction = try await nextTransaction()
      committedCount = reached
      sentCount = reached
    }
    sentCount += rows.count
    guard let transaction else { throw SQLError(.internalError, "COPY without a transaction") }
    let (deadline, isFinal) = (executor.deadline, isFinal)
    begin(lines, on: loop) { () throws(SQLError) in
      try await transaction.fill(mutation, isFinal: isFinal, deadline: deadline)
    }
  }

  private func begin(
    _ lines: String, on loop: any Loop, _ write: @escaping @Sendable () async throws(SQLError) -> MutationResult
  ) {
    let task = Task(executorPreference: loop) { () -> Result<MutationResult, SQLError> in
      do throws(SQLError) {
        return .success(try await write())
      } catch {
        return .failure(error)
      }
    }
    sending.append(Sending(task: task, lines: lines))
  }
}
