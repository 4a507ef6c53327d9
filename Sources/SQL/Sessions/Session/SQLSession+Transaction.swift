import Executor
import Keys
import Mutants
import Operations
import Plan
import Routing
import Schema
import SessionState
import Syntax
import Values

// Beginning and ending transactions.

extension SQLSession {
  // MARK: - Life

  /// Every statement runs in a transaction; where there is none, it gets an implicit one.
  func beginImplicitTransaction() {
    guard transaction == nil else { return }
    nextTransactionTime = nil
    settings.isOnStandby = dataPlane.catalog.isStandby
    transaction = SessionTransaction(
      startTime: statementTime, startNanoseconds: clock.monotonicNanoseconds(), settingsBefore: settings)
    settings.beginTransaction()
  }

  /// Ends the transaction for good. After an error of the wait it is over, too.
  func commitTransaction() -> Wait? {
    guard let ending = transaction else { return nil }
    guard
      ending.data != nil || ending.hasDeferredEvents || portals.wantToBeHeld || commitGuard != nil
        || !ending.droppedAtCommit.isEmpty || !emptiedAtCommit.isEmpty
    else { return leave(committed: ending, began: nil) }
    return Wait { [self] () throws(SQLError) in
      leave(committed: ending, began: try await commitData(of: ending))
    }
  }

  /// - Returns: when the data plane's commit began; nil where there was none.
  private func commitData(of ending: SessionTransaction) async throws(SQLError) -> UInt64? {
    var held: [Portal] = []
    do throws(SQLError) {
      if ending.hasUnwrittenBytes { try await LargeObjectCall.flush(in: self) }
      if ending.hasDeferredEvents { try await runDeferredAtCommit() }
      if portals.wantToBeHeld { held = try await portals.hold() }
      if commitGuard != nil, !ending.channels.isEmpty { try beginData() }
      if !ending.droppedAtCommit.isEmpty { try await dropAtCommit() }
      if !emptiedAtCommit.isEmpty { try await emptyAtCommit() }
    } catch {
      await failCommit(with: error, closing: held)
      throw error
    }
    guard let data = ending.data else { return nil }
    let began = clock.monotonicNanoseconds()
    do throws(SQLError) {
      try await commit(data)
    } catch {
      // Where it may have committed, there is nothing left to roll back.
      if error.state == .statementCompletionUnknown { transaction?.takeData() }
      await failCommit(with: error, closing: held)
      throw error
    }
    return began
  }

  /// Where a replay may follow, the session keeps the transaction with its advisory locks until the client gets the error.
  private func failCommit(with error: SQLError, closing held: [Portal]) async {
    for portal in held { portal.hold = .wanted }
    if routines.frames.isEmpty, recording.expects(error) {
      transaction?.failCommit()
    } else {
      await rollBackTransaction()
    }
  }

  private func leave(committed ending: SessionTransaction, began: UInt64?) -> Wait? {
    countCommit(of: ending, began: began)
    transaction = nil
    recording.end()
    activity.tableLocks.release()
    portals.drop()
    settings.endTransaction()
    giveBackMemory()
    counts.commits += 1
    if !ending.rowsChanged.isEmpty { SessionStatistics.count(ending.rowsChanged, in: self) }
    let notifies = !ending.channels.isEmpty || ending.notificationTurn != nil
    guard notifies || ending.statistics != nil || advisoryLocks.hasThoseOfTransaction else { return nil }
    return Wait { [self] in
      if notifies { await publish(ending.channels, in: ending.notificationTurn) }
      if advisoryLocks.hasThoseOfTransaction { await advisoryLocks.transactionEnded() }
      if let statistics = ending.statistics { await SessionStatistics.publish(statistics, in: self) }
      return nil
    }
  }

  func rollBackTransaction() async {
    guard let ending = transaction else { return }
    transaction = nil
    recording.end()
    activity.tableLocks.release()
    counts.rollbacks += 1
    portals.drop()
    settings.restore(ending.settingsBefore)
    giveBackMemory()
    await ending.data?.rollback()
    await advisoryLocks.transactionEnded()
  }

  /// An implicit transaction is over: the simple query ended, or Sync came.
  func commitImplicitTransaction() -> Wait? { transaction?.phase == .implicit ? commitTransaction() : nil }

  /// An error goes to the client: it is counted, and fails the transaction.
  func fail(with error: SQLError) async {
    meter.count(error)
    if error.state == .deadlockDetected { counts.deadlocks += 1 }
    trace?.failed(error.state)
    await fail()
    trace?.follow(transaction)
  }

  /// Counts the commit of a transaction that has written.
  /// - Parameter began: nil where its only statement committed by itself; then the whole statement counts.
  private func countCommit(of ending: SessionTransaction, began: UInt64?) {
    guard began == nil ? ending.phase == .implicit && !ending.rowsChanged.isEmpty : ending.mayHaveWritten else {
      return
    }
    meter.countCommit(nanoseconds: clock.monotonicNanoseconds() &- (began ?? ending.startNanoseconds))
  }

  /// Something failed: an implicit transaction is rolled back, a block waits for its end.
  func fail() async {
    switch transaction?.phase {
    case nil, .failed: break
    case .implicit: await rollBackTransaction()
    case .block:
      transaction?.fail()
      if let savepoint = transaction?.savepoints.last {
        settings.restore(savepoint.session.settings)
        portals.drop(from: savepoint.session.portalNumber)
        // What came since is undone in any case: nobody need wait for its locks. Where this fails, ROLLBACK TO will say so.
        try? await rollBackData(to: savepoint)
        await releaseLocks(after: savepoint.session)
        return
      }
      // Nothing of it can be kept: others need not wait for its locks until the client says so.
      portals.drop()
      if let before = transaction?.settingsBefore { settings.restore(before) }
      if let chained = transaction?.chained { settings.setCharacteristics(chained) }
      let data = transaction?.takeData()
      recording.end()
      activity.tableLocks.release()
      await data?.rollback()
      await advisoryLocks.transactionEnded()
    }
  }

  /// What the session had with the cluster, and what was given to others or removed while its node was not heard.
  private var loss: SQLError? {
    if let databasePlane, databasePlane.isGone { return databasePlane.database.goneError }
    if advisoryLocks.areLost {
      // A client that goes on would do what another one is doing.
      return SQLError(
        .adminShutdown, "terminating connection because advisory locks are lost",
        detail: "This node was cut off from the others, and another session may have taken them.")
    }
    if let temporarySchema, dataPlane.catalog.schema(named: temporarySchema) == nil {
      return SQLError(
        .adminShutdown, "terminating connection because temporary tables are lost",
        detail: "This node was cut off from the others, and they were removed. Their names may mean other tables now.")
    }
    return nil
  }

  /// - Throws: 25P02 for anything but the end of a failed block.
  /// - Parameter statement: nil for a FunctionCall message.
  func requireNotFailed(_ statement: CachedStatement?) throws(SQLError) {
    if let loss {
      _ = registry.signal(.terminate, to: facts.processID)
      throw loss
    }
    guard transaction?.phase == .failed, statement?.isEmpty != true else { return }
    if case .transaction(let command)? = statement?.statement.syntax, command.endsFailure { return }
    throw Self.abortedTransaction
  }

  static let abortedTransaction = SQLError(
    .inFailedTransaction, "current transaction is aborted, commands ignored until end of transaction block")

  // MARK: - What the data plane is told

  /// The data plane's transaction that a statement runs in; nil where it can be one of its own.
  /// - Parameter query: all that the statement reads, if that is known.
  func dataTransaction(
    for access: RowAccess, writes: Bool, query: @autoclosure () -> SelectPlan? = nil
  ) throws(SQLError) -> (any Transaction)? {
    let situation = situation
    let joins = Routing.joinsTransaction(access, in: situation)
    if let data = transaction?.data {
      return joins || situation.readsPast || data.hasOwnCatalog(by: .changes) ? data : nil
    }
    guard joins else { return nil }
    let staleTime = staleTime(writes: writes, query: query)
    if staleTime == nil, Routing.standsForTransaction(access, writes: writes, in: situation) { return nil }
    return try beginData(staleTime: staleTime)
  }

  /// The data plane's transaction, begun if it was not.
  /// - Parameter staleTime: when it reads as of, if it need not see what is newest.
  @discardableResult
  func beginData(staleTime: HybridTime? = nil) throws(SQLError) -> any Transaction {
    if let data = transaction?.data { return data }
    beginImplicitTransaction()
    var options = try transactionOptions()
    if let staleTime {
      options.readTime = staleTime
      options.isReadOnly = true
    }
    let data = dataPlane.begin(options)
    // A weak reference costs an allocation, which only a transaction with one snapshot needs.
    if options.isolation > .readCommitted || options.readTime != nil { knownNames.snapshot.follow(data) }
    transaction?.begin(data, isStale: staleTime != nil)
    return data
  }

  /// Commits what the running statement has done, as no other belongs to its transaction.
  func commitStep() async throws(SQLError) {
    if transaction?.hasDeferredEvents == true { try await runDeferredAtCommit() }
    guard let data = transaction?.takeData() else { return }
    do throws(SQLError) { try await commit(data) } catch {
      if error.state != .statementCompletionUnknown { await data.rollback() }
      throw error
    }
  }

  /// Commits what there is so far, for a statement that goes on behind it.
  func commitAndGoOn() async throws(SQLError) -> any Transaction {
    try await runDeferred(.all)
    let data = transaction?.takeData()
    transaction?.deferred = nil
    recording.stop(.sideEffect)
    activity.tableLocks.release()
    do throws(SQLError) {
      try await data?.commit(deadline: statementDeadline())
    } catch {
      if error.state != .statementCompletionUnknown { await data?.rollback() }
      throw error
    }
    return try beginData()
  }

  private func transactionOptions() throws(SQLError) -> TransactionOptions {
    let characteristics = settings.currentCharacteristics
    // One that a savepoint made read-only may write again when that is gone.
    let staysReadOnly = settings.isReadOnly && transaction?.savepoints.allSatisfy(\.session.settings.isReadOnly) ?? true
    var options = TransactionOptions(
      isolation: characteristics.level.isolation, isReadOnly: staysReadOnly,
      lockTimeoutMilliseconds: UInt64(settings.lockTimeoutMilliseconds), processID: facts.processID)
    options.isHomeRegionOnly = settings.isHomeRegionOnly
    if let snapshot = transaction?.importedSnapshot {
      if staysReadOnly { options.readTime = snapshot } else { options.snapshot = snapshot }
    } else if let readTime, transaction?.wantsNewest != true {
      options.readTime = try SystemTime.parse(
        readTime, now: transaction?.startTime ?? statementTime, settings: settings.format)
      options.isReadOnly = true
    }
    return options
  }

  /// The time as of which the transaction reads, as it was written.
  var readTime: String? { transaction?.readTime ?? (settings.hasReadTime ? settings.readTime : nil) }

  func requireWritable(_ command: @autoclosure () -> String) throws(SQLError) {
    transaction?.noteAttemptToWrite()
    guard settings.isReadOnly || readTime != nil && transaction?.importedSnapshot == nil else { return }
    throw SQLError(SQLState(code: "25006"), "cannot execute \(command()) in a read-only transaction")
  }

  // MARK: - Savepoints

  /// - Returns: its place among the savepoints.
  func makeSavepoint(_ name: String) throws(SQLError) -> Int {
    try requireRoom(for: "The savepoint", SessionTransaction.bytesPerSavepoint)
    // The data plane's transaction begins with a query: until then its level can still be chosen.
    if !Rule.levelIsChosenLate.holds { _ = try beginData() }
    let mark = SessionTransaction.SessionMark(
      locksTaken: advisoryLocks.takenCount, tableLockCount: activity.tableLocks.count, settings: settings,
      portalNumber: portals.nextNumber)
    return transaction?.addSavepoint(name, at: mark) ?? 0
  }

  func release(savepoint index: Int) {
    guard let transaction else { return }
    // READ ONLY, the one characteristic that can change behind a savepoint, ends with it.
    settings.setCharacteristics(transaction.savepoints[index].session.settings.currentCharacteristics)
    transaction.release(savepoint: index)
    giveBackMemory()
  }

  func rollBack(toSavepoint index: Int) async throws(SQLError) {
    guard let transaction else { return }
    if let loss = transaction.loss { throw loss }
    let savepoint = transaction.savepoints[index]
    try await rollBackData(to: savepoint)
    await releaseLocks(after: savepoint.session)
    transaction.rollBack(toSavepoint: index)
    settings.restore(savepoint.session.settings)
    giveBackMemory()
    portals.drop(from: savepoint.session.portalNumber)
  }

  private func releaseLocks(after mark: SessionTransaction.SessionMark) async {
    activity.tableLocks.release(keeping: mark.tableLockCount)
    await advisoryLocks.transactionEnded(after: mark.locksTaken)
  }

  private func rollBackData(to savepoint: SessionTransaction.Savepoint) async throws(SQLError) {
    transaction?.keepID()
    guard var mark = savepoint.mark, let data = transaction?.data else { return }
    mark.releasesTables = true
    let before = catalog
    try await data.rollback(to: mark)
    routines.lockedVersions.followRelease(from: before, to: catalog)
    routines.lockedVersions.forgetThose(notIn: catalog)
  }

  // MARK: - What a statement may do

  func warn(_ state: SQLState, _ message: String, _ sink: any ResultSink) async throws(SQLError) {
    try await notice(SQLError(state, message), .warning, sink)
  }

  /// - Throws: 25001 inside a block, or among other statements of a query.
  func requireNoBlock(_ command: String) throws(SQLError) {
    guard transaction?.phase != .implicit || !place.isAlone else {
      // Such a command has no commit that could be guarded.
      commitGuard = nil
      recording.end()
      return
    }
    throw SQLError(.activeTransaction, "\(command) cannot run inside a transaction block")
  }

  /// Whether the running statement is all that its transaction has done so far and will do, and nobody opened a block.
  var isAlone: Bool { transaction?.phase == .implicit && transaction?.data == nil && mayCommitByItself }

  /// Whether nothing follows the running statement in an implicit transaction: no other statement, no `ON COMMIT` action, and no
  /// conversion of its rows, which may fail.
  var mayCommitByItself: Bool {
    place.isLast && commitGuard == nil && emptiedAtCommit.isEmpty && transaction?.droppedAtCommit.isEmpty != false
      && !(settings.convertsText
        && runningPortal?.statement.plan.map { $0.columns != nil && ($0.changesRows || $0.runsRoutines) } == true)
  }
}

extension TransactionSyntax {
  /// Whether it is obeyed in a failed block.
  var endsFailure: Bool {
    switch self {
    case .commit, .rollback, .rollbackTo, .twoPhase("PREPARE TRANSACTION"): true
    case .begin, .savepoint, .release, .twoPhase: false
    }
  }
}
