import Keys
import Operations
import Plan
import Runtime
import Schema
import SessionState
import Values

/// The session, as a statement that changes rows needs it.
package protocol WritingSession: AnyObject, Sendable {
  /// The statement's transaction. A statement that is one request to a leader never asks for it.
  func transaction() async throws(SQLError) -> any Transaction
  /// - Throws: 0A000 where the statement's calls have changed a setting that a check of the table reads.
  func requireSettings(_ first: Settings, forChecksOf table: TableDescriptor) async throws(SQLError)
  /// Evaluates the trigger's `WHEN`.
  /// - Parameter beforeStatements: runs first, unless the function only computes. So it may store the rows that the function could see.
  func holds(_ event: TriggerEvent, beforeStatements: RowStoring?) async throws(SQLError) -> Bool
  /// - Returns: the row that the trigger's function returns, with all columns of the table. The number of a new row's partition is
  ///   NULL where the function has assigned to the row, or returns another one.
  func fire(_ event: TriggerEvent, beforeStatements: RowStoring?) async throws(SQLError) -> Row?
}

package typealias RowStoring = () async throws(SQLError) -> Void

extension WritingSession {
  func holds(_ event: TriggerEvent) async throws(SQLError) -> Bool { try await holds(event, beforeStatements: nil) }
  func fire(_ event: TriggerEvent) async throws(SQLError) -> Row? { try await fire(event, beforeStatements: nil) }
}

/// What the parts of one attempt of a statement share: the queue of AFTER events, and the rows that they have changed.
package final class WritingStatement: @unchecked Sendable {
  // `@unchecked`: it belongs to one statement, whose parts run one at a time.

  let session: any WritingSession
  /// Nil until an event needs it: most statements have none.
  private var events: AfterQueue?
  let deferred: DeferredEvents
  /// False for a step of a definition.
  let firesTriggers: Bool
  /// True for the changes of a subscription, which are no statements.
  package var skipsStatementTriggers = false
  /// Those of the session's open cursors.
  let moves: [RowMoves]
  /// Nil unless it inserts into a regional table.
  var generated: GeneratedValues?
  /// Set where nothing uses a sequence between the rows of its query, but for defaults that take values of these.
  var soleDraws: [TableID]?
  /// Whether each row is written before the next one is computed.
  private(set) var isRowByRow: Bool
  /// Whether it has several parts that read or write.
  private(set) var hasParts = false
  private var parts: [(table: KeptTable, rows: WrittenRows)] = []
  private var changedKeys = SmallDictionary<TableID, ChangedKeys>()
  private var namedTwice: Set<TableID> = []
  private let limits: ExecutionLimits
  /// A statement of one row ends without a turn for others, which would wait for its locks.
  private var stepsWithoutTurn = 3

  package init(
    _ session: any WritingSession, deferred: DeferredEvents, firesTriggers: Bool, moves: [RowMoves],
    for executor: Executor
  ) {
    (self.session, self.deferred, self.firesTriggers, limits) = (session, deferred, firesTriggers, executor.limits)
    self.moves = moves
    isRowByRow = !executor.settings.optimizes
  }

  var queue: AfterQueue {
    let queue = events ?? AfterQueue(limits)
    events = queue
    return queue
  }

  var hasEvents: Bool { events?.isEmpty == false }

  /// Comes between two windows of rows or events.
  /// - Returns: whether the caller has to let other tasks run.
  func endsTurn() throws(SQLError) -> Bool {
    try Pace.checkCancellation()
    stepsWithoutTurn -= 1
    return stepsWithoutTurn < 0
  }

  /// The keys that the statement has changed in a table; nil where no part can meet a row twice.
  /// - Parameter isNeeded: whether the calling part can do so by itself.
  func changedKeys(in table: TableID, isNeeded: Bool) -> ChangedKeys? {
    guard isNeeded || namedTwice.contains(table) else { return nil }
    if changedKeys[table] == nil { changedKeys[table] = ChangedKeys(limits) }
    return changedKeys[table]
  }

  /// The rows of a table of WITH that changes data. Reading them runs the change.
  func rows(of table: KeptTable) throws(SQLError) -> any Operator {
    guard let part = parts.first(where: { $0.table === table })?.rows else {
      throw SQLError(.internalError, "WITH \(table.name) is read outside of its statement")
    }
    return part.reader
  }

  /// Runs the changes of WITH in one table to their ends. It leaves out those behind a running one, as they may read its rows.
  /// - Returns: whether they have changed further rows.
  func completeChanges(of table: TableID) async throws(SQLError) -> Bool {
    var hasChanged = false
    for (_, rows) in parts.prefix(while: { !$0.rows.isRunning }) where rows.changedTable == table {
      let count = rows.changedCount
      try await rows.complete()
      if rows.changedCount > count { hasChanged = true }
    }
    return hasChanged
  }

  /// Runs the statement in PostgreSQL's order: its body, which pulls rows from the changes of WITH; the rest of these, the last one
  /// first; and then the AFTER events.
  fileprivate func execute(_ plan: PhysicalStatement, _ executor: Executor)
    async throws(SQLError) -> WriteOutcome
  {
    let compiled = CompiledWrites.of(plan)
    isRowByRow = isRowByRow || plan.writesRowByRow
    hasParts = !compiled.parts.isEmpty
    namedTwice = compiled.namedTwice
    // Each part keeps the executor, which keeps the statement.
    defer { parts = [] }
    for (place, part) in compiled.parts.enumerated() {
      let table = plan.changes[place]
      if let part, !part.continuesBody { parts.append((table, try WrittenRows(part, named: table.name, executor))) }
    }
    if compiled.needsSnapshot { try await executor.transaction?.takeSnapshot(for: .statement) }
    for (place, part) in compiled.parts.enumerated() where part == nil {
      try await executor.complete(plan.changes[place])
    }

    let output = WriteOutput("RETURNING", limits)
    if let part = compiled.body {
      let body = try executor.writeOperator(part, output: output)
      while try await body.advance() {}
      for case let part? in compiled.parts where part.continuesBody {
        let child = try executor.writeOperator(part, output: output)
        while try await child.advance() {}
      }
    } else if case .select(let query) = plan.body {
      let cursor = try await executor.open(query)
      while let rows = try await cursor.nextRows() { try await output.append(rows) }
    } else {
      throw SQLError(.internalError, "a statement that changes no rows")
    }
    for part in parts.reversed() { try await part.rows.complete() }
    if hasEvents { try await executor.endStatement() }
    precondition(!hasEvents, "a statement ends with AFTER events that have not run")
    return WriteOutcome(
      affectedCount: output.count, countInWith: parts.reduce(0) { $0 + $1.rows.changedCount },
      returned: output.pieces)
  }
}

/// What a statement that changes rows has done.
package struct WriteOutcome: Sendable {
  package var affectedCount: Int
  /// The rows that the changes of WITH have changed.
  package var countInWith: Int
  package var returned: [KeptRows]

  package var reader: any Operator {
    if returned.isEmpty { return ListedRows([]) }
    return returned.count == 1 ? returned[0].reader : AppendOperator(returned.map(\.reader))
  }
}

extension Executor {
  /// Runs a statement that changes rows.
  /// - Parameter thread: nil for a cheap statement, which stays on the caller's loop.
  package func execute(_ plan: PhysicalStatement, on thread: (any Loop)?) async throws(SQLError) -> WriteOutcome {
    guard let thread else { return try await writingStatement.execute(plan, self) }
    return try await thread.compute { () throws(SQLError) in
      try await writingStatement.execute(plan, self)
    }
  }

  /// Runs the AFTER events that the statement has queued, or leaves them to the transaction.
  package func endStatement() async throws(SQLError) {
    guard try writingStatement.hasEvents else { return }
    try await EventRunner(transaction == nil ? try await inTransaction() : self).drain()
  }

  /// Fires the triggers of `TRUNCATE` around the work that empties the tables.
  package func truncate(_ tables: [TableDescriptor], by work: () async throws(SQLError) -> Void) async throws(SQLError)
  {
    let operations = try tables.map { table throws(SQLError) in try RowOperation(.truncate, on: table, self) }
    for operation in operations { try await operation.begin() }
    try await work()
    for operation in operations { try await operation.end() }
    try await endStatement()
  }

  var writingStatement: WritingStatement {
    get throws(SQLError) {
      guard let writing else { throw SQLError(.internalError, "a write outside of a statement") }
      return writing
    }
  }

  /// The same execution with the statement's transaction, which begins here if the statement had none.
  func inTransaction() async throws(SQLError) -> Executor {
    if transaction != nil { return self }
    var copy = self
    copy.join(try await ownTransaction())
    return copy
  }

  /// Begins the transaction of a statement that has had none. The caller has to `join` it.
  package func ownTransaction() async throws(SQLError) -> any Transaction {
    try await writingStatement.session.transaction()
  }

  package mutating func join(_ own: any Transaction) {
    transaction = own
    beginning = own.mark()
    loadPermission?.standsAlone = true
  }

  func writeOperator(_ part: CompiledWrites.Part, output: WriteOutput) throws(SQLError)
    -> any WriteOperator
  {
    switch part {
    case .insert(let insert): try InsertOperator(insert, self, output)
    case .change(let change): try ChangeOperator(change, self, output)
    }
  }
}
