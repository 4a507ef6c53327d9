import Executor
import Plan
import SessionState
import Syntax
import Values

/// Starts a portal's statement and sends its rows, for an Execute or for one statement of a simple query.
final class PortalRun {
  let portal: Portal
  /// Set for a client's own statement.
  let meter: MeteredCall?
  private(set) var outcome = ExecuteOutcome.suspended
  /// Whether a replay runs it, under a catalog and settings that may be newer than its portal.
  var isRepeated = false
  private let sink: any ResultSink
  private let rowsMax: Int
  /// A statement of a simple query also sends its columns and its tag, and the last one commits.
  private let isOfQuery: Bool
  private var owesColumns = false
  private var unsent: ArraySlice<Row> = []
  private var takenCount = 0

  private static let unlockedRowsMax = 100

  /// - Parameter rowsMax: of an Execute; nil for a statement of a simple query.
  init(_ portal: Portal, rowsMax: Int?, sink: any ResultSink, meter: consuming MeteredCall?) {
    self.portal = portal
    self.rowsMax = rowsMax ?? .max
    self.sink = sink
    self.meter = meter
    isOfQuery = rowsMax == nil
  }

  /// The same call, after a replay of its transaction.
  func repeated(with portal: Portal) -> PortalRun {
    let run = PortalRun(portal, rowsMax: isOfQuery ? nil : rowsMax, sink: sink, meter: meter)
    run.isRepeated = true
    return run
  }

  /// The rows that the statement has returned or changed.
  private(set) var rowCount = 0

  func begin(_ session: isolated SQLSession) throws(SQLError) -> Wait? {
    try session.requireNotFailed(portal.statement)
    if session.transaction?.hasUnwrittenBytes == true, !commitsOrRollsBack {
      return Wait { () throws(SQLError) in
        try await LargeObjectCall.flush(in: session)
        return try self.begin(session)
      }
    }
    if let rows = portal.rows { return try beginSending(rows, session) }
    portal.isStarted = true
    guard session.mustWait(toPlan: portal.statement) else { return try start(as: nil, session) }
    return Wait { () throws(SQLError) in
      try self.start(as: try await session.awaitPlan(of: self.portal.statement), session)
    }
  }

  private var commitsOrRollsBack: Bool {
    if case .transaction(let command) = portal.statement.statement.syntax { command.endsFailure } else { false }
  }

  // MARK: The statement

  private func start(as long: BoundStatement?, _ session: isolated SQLSession) throws(SQLError) -> Wait? {
    let execution = try session.begin(portal.statement, as: long, parameters: portal.parameters)
    guard !isOfQuery || isRepeated, portal.sentText != nil,
      !session.mayUseLiftedPlans || !session.isCurrent(portal.statement)
    else {
      return try run(execution, session)
    }
    return Wait { () throws(SQLError) in
      try self.run(try await SessionTexts.replanned(execution, of: self.portal, in: session), session)
    }
  }

  private func run(_ execution: Execution, _ session: isolated SQLSession) throws(SQLError) -> Wait? {
    let run = StatementRun(execution, sink: sink)
    guard let wait = run.begin(session) else { return try take(run.takeResult(), of: execution, session) }
    return Wait { () throws(SQLError) in
      try self.take(try await run.finish(after: wait, session), of: execution, session)
    }
  }

  private func take(_ result: StatementResult, of execution: Execution, _ session: isolated SQLSession)
    throws(SQLError) -> Wait?
  {
    switch result {
    case .command(let tag):
      portal.isDone = true
      rowCount = CommandTag.count(in: tag)
      return complete(tag, session)
    case .rows(let cursor, _, .update, _) where !isOfQuery && execution.statement.updatesSettings(as: execution.bound):
      return Wait { () throws(SQLError) in
        while try await cursor.nextRows() != nil {}
        return try self.take(.command(tag: CommandTag.update.tag(count: 0)), of: execution, session)
      }
    case .rows(let cursor, let columns, let tagName, let count):
      // No other statement can come between the rows of a simple query.
      let reader = isOfQuery ? nil : session.transaction?.data
      let rows =
        if let listed = cursor as? ListedRows { PortalRows(listed, tagName: tagName, count: count) } else {
          PortalRows(cursor: cursor, tagName: tagName, count: count, limits: execution.executor.limits, in: reader)
        }
      portal.rows = rows
      portal.readsInSteps = execution.statement.readsInSteps
      if isOfQuery || portal.columns == nil { portal.columns = columns }
      owesColumns = isOfQuery
      return try beginSending(rows, session)
    }
  }

  // MARK: Its rows

  private func beginSending(_ rows: PortalRows, _ session: isolated SQLSession) throws(SQLError) -> Wait? {
    guard rows.tagName == .fetch, rowsMax > 0, rowsMax < .max else { return try send(rows, session) }
    // FETCH moves its cursor all the way, however few of its rows the client asks for.
    return Wait { () throws(SQLError) in
      try await rows.keepAll()
      return try self.send(rows, session)
    }
  }

  private func send(_ rows: PortalRows, _ session: isolated SQLSession) throws(SQLError) -> Wait? {
    while true {
      if !unsent.isEmpty {
        let format = session.format(in: session.catalog)
        let count = try sink.rows(unsent, columns: portal.columns ?? [], settings: format.value)
        unsent = count == unsent.count ? [] : unsent.dropFirst(count)
      }
      guard unsent.isEmpty else {
        return Wait { () throws(SQLError) in
          try await self.sink.drain()
          return try self.send(rows, session)
        }
      }
      if takenCount == rowsMax { return nil }
      if portal.isAtEnd, !owesColumns { return complete(rows, session) }
      guard let batch = portal.takeListed(rowsMax - takenCount) else {
        // A query that has sent rows cannot run again, so it needs its tables also outside of a block.
        if takenCount >= Self.unlockedRowsMax, portal.hold != .held { session.lockTables(readBy: portal.statement) }
        return Wait { () throws(SQLError) in
          let hasMore = self.accept(try await self.portal.take(self.rowsMax - self.takenCount) ?? [])
          return hasMore ? try self.send(rows, session) : self.complete(rows, session)
        }
      }
      guard accept(batch) else { return complete(rows, session) }
    }
  }

  /// The columns follow the first fetch, so a query that fails there has no result.
  /// - Returns: false at the end of the rows.
  private func accept(_ batch: [Row]) -> Bool {
    if exchange(&owesColumns, with: false), let columns = portal.columns { sink.columns(columns) }
    unsent = batch[...]
    takenCount += batch.count
    rowCount = takenCount
    return !batch.isEmpty
  }

  // MARK: Its end

  private func complete(_ rows: PortalRows, _ session: isolated SQLSession) -> Wait? {
    let count = rows.takenCount == takenCount ? rows.count ?? takenCount : takenCount
    if isOfQuery { portal.rows = nil }
    rowCount = rows.tagName.isCounted ? count : 0
    return complete(rows.tagName.tag(count: count), session)
  }

  private func complete(_ tag: String, _ session: isolated SQLSession) -> Wait? {
    outcome = .complete(tag: tag)
    guard isOfQuery else { return nil }
    guard session.place.isLast, let commit = session.commitImplicitTransaction() else { return send(tag) }
    return Wait { () throws(SQLError) in
      try await commit.finish()
      return self.send(tag)
    }
  }

  private func send(_ tag: String) -> Wait? {
    sink.complete(tag: tag)
    guard sink.isFull else { return nil }
    return Wait { () throws(SQLError) in
      try await self.sink.drain()
      return nil
    }
  }
}
