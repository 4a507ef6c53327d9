import Executor
import Expressions
import Operations
import Plan
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// Rows on their way from COPY input into a table, batch by batch: while one is written, the next is read. All of them
/// belong to one transaction, or to one after the other if `rowsPerTransaction` says so. Lives on its session's loop.
final class CopyLoader {
  /// Commits a transaction and begins the next one.
  typealias NextTransaction = () async throws(SQLError) -> Executor

  let table: TableDescriptor
  /// Takes the rows where they are many and the table is empty.
  private var load: TableLoad?
  private let fields: CopyFields
  private let target: CopyTarget
  private var rejects: CopyRejects?
  private let notice: (String) async throws(SQLError) -> Void
  private var inserter: RowInserter
  private var executor: Executor
  private let activity: SessionActivity
  /// Where rows are sent: the session's loop if its expressions are cheap, else its thread for queries.
  private let loop: any Loop
  /// Where rows are parsed, completed and checked, while the tablets of the loop write those before.
  private let queryLoop: any Loop
  private var reader: CopyReader
  private var batch: [CopyRow] = []
  private var batchBytes = 0
  private(set) var loadedCount = 0
  /// Rows of transactions that are over; the last transaction is the session's to commit.
  private(set) var committedCount = 0
  private var sentCount = 0
  /// 0: all rows are of one transaction.
  private let rowsPerTransaction: Int
  /// Whether only a rollback of the whole transaction can undo these rows.
  private let isFinal: Bool
  private let nextTransaction: NextTransaction
  /// The batches that are being written while the next ones are read, oldest first.
  private var sending: [Sending] = []
  /// The session's. A task that writes a batch may outlive the statement, and keeps it.
  private let heap: HeapAccount?
  private var hasFailed = false

  private struct Sending {
    var task: Task<Result<Int, SQLError>, Never>
    /// Where its rows came from; nil where its errors say so themselves.
    var lines: String?
  }

  /// Rows of a batch. Each tablet puts its share in key order, which is the cheaper the more neighbours there are.
  private static let batchRowsLargest = 3_000
  private static let rowsAtOnce = 256
  /// A batch of this many bytes goes, whatever its number of rows.
  private static let batchBytesMax = 1 << 20
  /// Batches on their way at a time: while one waits for a disk, the others keep every tablet busy.
  private static let sendingMax = 4

  init(
    _ target: CopyTarget, _ options: CopyOptions, _ executor: Executor, _ activity: SessionActivity, loop: any Loop,
    queryLoop: any Loop, heap: HeapAccount?, rowsPerTransaction: Int, isFinal: Bool,
    notice: @escaping (String) async throws(SQLError) -> Void, nextTransaction: @escaping NextTransaction
  ) async throws(SQLError) {
    self.rowsPerTransaction = rowsPerTransaction
    self.isFinal = isFinal
    self.heap = heap
    self.nextTransaction = nextTransaction
    self.notice = notice
    self.target = target
    table = target.table
    self.executor = executor
    self.activity = activity
    fields = CopyFields(target.positions, of: table, executor.evaluation, options.encoding)
    try options.requireNamedColumns(among: fields.names)
    if options.skipsBadRows { rejects = try CopyRejects(target, fields, options, executor.evaluation) }
    var budget = CostBudget()
    budget.charge(target.sources)
    budget.charge(target.filter)
    budget.charge(checksOf: table)
    budget.charge(table.indexes)
    self.loop = budget.holds ? loop : queryLoop
    self.queryLoop = queryLoop
    reader = CopyReader(options, columns: fields.names, table: table.name)
    inserter = try await RowInserter(into: target.table, target.sources, executor)
  }

  var columnCount: Int { fields.names.count }
  private var batchRowsMax: Int {
    rowsPerTransaction > 0 ? min(rowsPerTransaction, Self.batchRowsLargest) : Self.batchRowsLargest
  }

  func add(_ piece: [UInt8]) throws(SQLError) { try reader.add(piece) }

  /// Reads the rows that are there, and sends each batch that is full.
  func loadFullBatches() async throws(SQLError) {
    while let row = try nextRow() {
      batch.append(row)
      batchBytes += row.raw.count
      // Tablets of the same loop answer in between.
      if batch.count.isMultiple(of: Self.rowsAtOnce) { try await Pace.yieldIfDue() }
      if batch.count >= batchRowsMax || batchBytes >= Self.batchBytesMax {
        if sentCount == 0, rowsPerTransaction == 0, inserter.runsNoFunction {
          load = try await TableLoad(into: table, executor)
        }
        try await send()
      }
    }
  }

  private func nextRow() throws(SQLError) -> CopyRow? {
    do { return try reader.next() } catch {
      // A bad value in an earlier line comes first.
      for row in batch where rejects == nil { _ = try fields.values(of: row, readBy: reader) }
      throw error
    }
  }

  func finish() async throws(SQLError) {
    reader.end()
    try await loadFullBatches()
    try await send()
    try await settle()
    if let load, !load.isOver {
      try await queryLoop.compute { [name = table.name] () throws(SQLError) in
        try await load.finish { error, line in error.in("COPY \(name), line \(line)") }
      }
    }
    if let summary = rejects?.summary { try await notice(summary) }
    try await endStatement()
  }

  private func endStatement() async throws(SQLError) {
    try await queryLoop.compute { [inserter, executor] () throws(SQLError) in
      try await inserter.finish()
      try await executor.endStatement()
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
      case .success(let count): loadedCount += count
      case .failure(let error): failure = failure ?? lines.map { error.in("COPY \(table.name), \($0)") } ?? error
      }
    }
    guard let failure else { return }
    hasFailed = true
    throw withCommittedCount(failure)
  }

  private func dropRejects(by given: CopyRejects) async throws(SQLError) {
    let (counted, result) = try await queryLoop.compute { [batch] () throws(SQLError) in
      var rejects = given
      let result = try rejects.screen(batch)
      return (rejects, result)
    }
    rejects = counted
    batch = result.kept
    batchBytes = 0
    for text in result.notices { try await notice(text) }
  }

  private func send() async throws(SQLError) {
    if let rejects { try await dropRejects(by: rejects) }
    guard let first = batch.first, let last = batch.last else { return }
    let lines = first.line == last.line ? "line \(first.line)" : "lines \(first.line) to \(last.line)"
    if rowsPerTransaction > 0, sentCount - committedCount + batch.count > rowsPerTransaction { try await commit() }
    let rows = CopyBatch(
      batch[...], fields, reader, RowMaker(table: table, executor: executor), target, inserter, executor.evaluation,
      activity)
    (batch, batchBytes) = ([], 0)
    sentCount += rows.count
    if let load {
      // It takes one batch at a time, while this loop cuts the next one into fields.
      try await settle()
      if !load.isOver {
        return begin(lines, on: queryLoop) { () throws(SQLError) in
          let made = try await rows.admitted()
          if let failure = made.failure { throw failure }
          try await load.add(made.rows, ordinals: made.lines)
          return made.rows.count
        }
      }
    }
    guard inserter.isQuiet else {
      // The session runs functions for the rows, so it reads no further meanwhile.
      begin(inserter.isRowByRow ? nil : lines, on: queryLoop) { () throws(SQLError) in try await rows.insert() }
      return try await settle()
    }
    let made = try await queryLoop.compute { () throws(SQLError) in try await rows.admitted() }
    if !made.rows.isEmpty { try await write(made.rows, lines) }
    if let failure = made.failure { throw failure }
  }

  private func write(_ rows: [Row], _ lines: String) async throws(SQLError) {
    guard !executor.catalog.hasDependents(table), let transaction = executor.transaction else {
      try await settle()
      return begin(lines, on: loop) { [inserter] () throws(SQLError) in
        try await inserter.store(rows)
        return rows.count
      }
    }
    // Nothing follows from these rows, so several batches can be on their way.
    try await settle(downTo: Self.sendingMax - 1)
    let target = BulkRows(of: table, in: transaction, deadline: executor.deadline)
    // Older snapshots will read such a table, and must not find loaded rows in it.
    let isFinal = isFinal && !transaction.catalog.isAsCreated(table.id)
    begin(lines, on: loop) { [session = executor.evaluation.session] () throws(SQLError) in
      try await target.insert(rows, in: session, isFinal: isFinal)
    }
  }

  /// Ends a statement with the rows so far, and goes on in the next transaction.
  private func commit() async throws(SQLError) {
    try await settle()
    try await endStatement()
    let reached = loadedCount
    executor = try await nextTransaction()
    inserter = try await RowInserter(into: table, target.sources, executor)
    (committedCount, sentCount) = (reached, reached)
  }

  private func begin(_ lines: String?, on loop: any Loop, _ write: @escaping @Sendable () async throws(SQLError) -> Int)
  {
    let task = Task(executorPreference: loop) { [heap] () -> Result<Int, SQLError> in
      let charge = heap?.payer.chargeTask()
      defer { charge?.keep() }
      do throws(SQLError) {
        return .success(try await write())
      } catch {
        return .failure(error)
      }
    }
    sending.append(Sending(task: task, lines: lines))
  }
}
