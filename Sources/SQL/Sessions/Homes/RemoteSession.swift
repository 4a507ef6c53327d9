import Executor
import Expressions
import Keys
import MVCC
import Operations
import Plan
import Runtime
import Schema
import SessionState
import Syntax
import Values

/// What a session has that runs the statements of other nodes' sessions. It lives on that session's loop.
///
/// Such a statement changes only its transaction and its `StatementReport`. Where it would change or read anything else of its own session,
/// the remote session declines. The gateway then rolls the statement back and runs it.
final class RemoteSession {
  private let need: GatewayNeed
  private var statements = RecentlyUsed<HashedKey, CachedStatement>(weightMax: 256)
  private var ownSettings: (bytes: [UInt8], values: [String: String]) = ([], [:])
  private var facts: [Datum] = []
  private var heap: HeapAccount?
  /// Whether the running statement is all of its transaction.
  private(set) var isAlone = false

  private static let reportBytesMax = 4 << 20
  /// A longer report stays out of the log, so the gateway commits.
  private static let loggedBytesMax = 64 << 10

  init(_ need: GatewayNeed) { self.need = need }

  /// - Parameter data: the borrowed transaction, as the session's database sees it.
  /// - Returns: nil to decline. The session must not be used again then, as its plans may hold what it has declined for.
  func run(
    _ sent: SentStatement, in borrowed: any BorrowedTransaction, as data: any Transaction,
    by session: isolated SQLSession
  ) async -> HomeReply? {
    if heap == nil { heap = session.openHeapAccount() }
    let statement = HeapAccount.Statement(of: heap)
    let reply = await answer(sent, in: borrowed, as: data, by: session)
    return statement.end() ? nil : reply
  }

  private func answer(
    _ sent: SentStatement, in borrowed: any BorrowedTransaction, as data: any Transaction,
    by session: isolated SQLSession
  ) async -> HomeReply? {
    defer {
      session.transaction = nil
      session.recording.draws.end()
      // An open cursor would keep the session alive.
      session.portals.closeAll()
      session.giveBackMemory()
    }
    guard let execution = try? await begin(sent, in: data, session),
      execution.statement.catalogVersion == borrowed.lendersCatalogVersion,
      let transaction = session.transaction
    else { return nil }
    let boundPlan = execution.bound
    let sink = RowSink(noticeBytesMax: Self.reportBytesMax)
    isAlone = borrowed.isAlone
    if !isAlone { session.recording.draws.begin() }
    let settingBytes = session.settings.bytes
    var report = StatementReport()
    do throws(SQLError) {
      try await carryOut(
        execution, in: data, hasSnapshot: borrowed.cameWithSnapshot, session, sink: sink, into: &report)
      if borrowed.isAlone { try await runDeferred(in: data, session) }
      guard transaction.deferred?.events.isEmpty != false else { return nil }
    } catch {
      // The gateway may have the memory, or the connections, that this node lacks. And this node's end is not the client's.
      if error.state.code.hasPrefix("53") || error.hasFatalState { return nil }
      report = StatementReport(failure: error)
    }
    guard !need.isNoted, session.portals.isEmpty, let notices = sink.notices else { return nil }
    // The `SET` clause of a function has made a name known, which the statement's own session has to keep.
    guard session.settings.bytes == settingBytes else { return nil }
    report.notices = notices
    report.messages = transaction.channels.messages
    report.sequenceValues = session.sequenceValues.removeAll()
    for (table, changes) in transaction.rowsChanged { report.rowsChanged[table] = changes }
    report.scans = session.registry.scans.removeAll(by: session.facts.processID)
    if !isAlone { report.draws = session.recording.draws.all }
    report.hasID = transaction.hasID
    let bytes = report.encoded()
    let commits =
      borrowed.mayCommitHere && bytes.count <= Self.loggedBytesMax
      && mayLog(report, of: boundPlan, in: data.catalog)
    // EXPLAIN ANALYZE has to show the cost of a commit over several tablets.
    if case .explain = boundPlan.body, borrowed.isAlone, !borrowed.mayCommitHere { return nil }
    return HomeReply(bytes, commits: commits)
  }

  /// `statement_timeout` must not stop deferred events, and only the gateway can halt its timer. So it gets those that may take long.
  private func runDeferred(in data: any Transaction, _ session: isolated SQLSession) async throws(SQLError) {
    guard let events = session.transaction?.deferred?.events, !events.isEmpty else { return }
    guard session.settings.statementTimeoutMilliseconds > 0 else { return try await session.runDeferred(.all) }
    if events.hasTriggers { throw decline() }
    data.setLockTimeout(milliseconds: 1)
    defer { session.passOnLockTimeout() }
    do throws(SQLError) { try await session.runDeferred(.all) } catch {
      throw error.state == .lockNotAvailable ? decline() : error
    }
  }

  /// Notifications take their turn at the gateway before the commit. And a rule may keep values of other tables off this tablet's disks.
  private func mayLog(_ report: StatementReport, of plan: BoundStatement, in catalog: CatalogSnapshot) -> Bool {
    guard report.failure == nil, report.messages.isEmpty else { return false }
    if catalog.tablespaces.isEmpty { return true }
    return report.notices.isEmpty && (report.rows.isEmpty || plan.returnsOnlyItsRows)
  }

  private func begin(_ sent: SentStatement, in data: any Transaction, _ session: isolated SQLSession) async throws
    -> Execution
  {
    if ownSettings.bytes != sent.ownSettings {
      let values = try SessionProfile.values(decoding: sent.ownSettings)
      session.settings.adopt(values, inPlaceOf: ownSettings.values)
      ownSettings = (sent.ownSettings, values)
    }
    facts = sent.facts
    session.statementTime = sent.transactionTime
    session.beginImplicitTransaction()
    session.statementTime = sent.statementTime
    session.settings.setCharacteristics(sent.characteristics)
    session.admission?.queryLoop.beginStatement()
    session.transaction?.join(data)
    let execution = try await session.begin(try statement(of: sent.form, session), parameters: sent.parameters)
    let plan = execution.bound
    guard plan.writes, plan.userParameterCount + plan.slots.count == sent.parameters.count else {
      throw SQLError.needsGateway
    }
    return execution
  }

  private func statement(of form: [UInt8], _ session: isolated SQLSession) throws -> CachedStatement {
    let key = HashedKey(form)
    if let known = statements.value(of: key) { return known }
    guard let made = try StatementForm.statement(decoding: form, in: session.bindingContext()) else {
      throw SQLError.needsGateway
    }
    statements.set(made, of: key, weight: 1 + form.count / 512)
    return made
  }

  private func carryOut(
    _ execution: Execution, in data: any Transaction, hasSnapshot: Bool, _ session: isolated SQLSession, sink: RowSink,
    into report: inout StatementReport
  ) async throws(SQLError) {
    let planned = try await session.optimize(execution)
    if !hasSnapshot { try await SnapshotChoice.begin(execution, planned, in: data, of: session) }
    execution.executor.transaction = data
    execution.executor.beginning = data.mark()
    try await execution.executor.notePartitions(readBy: execution.plan)
    if case .explain(let plan) = execution.plan.body {
      report.rows = try await ExplainRun(plan, execution, sink: sink).lines(in: session)
      return
    }
    session.prepareWrites(of: &execution.executor, within: planned, sink: sink)
    let outcome = try await execution.executor.execute(execution.plan, on: planned.isCheap ? nil : session.queryLoop)
    report.affectedCount = outcome.affectedCount
    report.countInWith = outcome.countInWith
    guard execution.plan.columns != nil else { return }
    let reader = outcome.reader
    var byteCount = 0
    while let rows = try await reader.nextRows() {
      byteCount += rows.reduce(0) { $0 + $1.sizeEstimate }
      guard byteCount <= Self.reportBytesMax else { throw decline() }
      report.rows += rows
    }
  }

  // MARK: What a statement may ask for

  func decline() -> SQLError {
    need.note()
    return .needsGateway
  }

  /// - Returns: nil where the remote session's session computes the same value as the statement's own.
  func value(of slot: SlotSource) throws(SQLError) -> Datum? {
    switch slot {
    case .within, .routine, .fold, .domain, .nextValue, .currentValue, .lastValue, .underSettings, .outerColumn,
      .notify,
      .currentSetting, .fact(.transaction), .fact(.triggerDepth), .fact(.schema), .fact(.encoding),
      .fact(.serverAddress),
      .fact(.serverPort), .fact(.start):
      return nil
    case .fact(let fact):
      guard let place = HomeCall.askedFacts.firstIndex(of: fact), place < facts.count else { throw decline() }
      return facts[place]
    default: throw decline()
    }
  }
}

extension BoundStatement {
  /// Whether all that it returns follows from its parameters and from the rows that it changes.
  fileprivate var returnsOnlyItsRows: Bool {
    guard changes.isEmpty, slots.isEmpty else { return false }
    return switch body {
    case .insert(let plan): plan.returning?.subqueries.isEmpty != false
    case .change(let plan):
      !plan.isJoined && plan.width == plan.table.columns.count && plan.returning?.subqueries.isEmpty != false
    case .explain: true
    case .select, .routine, .utility: false
    }
  }
}
