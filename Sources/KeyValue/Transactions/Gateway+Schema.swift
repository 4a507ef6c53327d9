import Catalog
import CatalogChanges
import Histograms
import Keys
import Mutants
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Traces
import Values

/// Changes of the catalog, and who waits for whom because of them.
extension Gateway {
  package func change(_ change: CatalogChange, deadline: Deadline?) async throws(SQLError) -> CatalogChangeResult {
    try await make(change, lockTimeoutMilliseconds: 0, deadline: deadline)
  }

  package func change(
    _ change: CatalogChange, options: TransactionOptions, deadline: Deadline?
  ) async throws(SQLError) -> CatalogChangeResult {
    let before = catalog
    try await awaitUsers(of: change, options: options, deadline: deadline)
    // The step before has spared the writers that have ended now.
    if case .alterTable(let id, .setIndexState) = change.unwrapped, let table = before.tables[id],
      before.oldestWritableVersion(of: table) < table.version
    {
      try await fence([table], owner: nil, deadline: deadline)
    }
    return try await make(change, lockTimeoutMilliseconds: options.lockTimeoutMilliseconds, deadline: deadline)
  }

  private func make(
    _ change: CatalogChange, lockTimeoutMilliseconds timeout: UInt64, deadline: Deadline?
  ) async throws(SQLError) -> CatalogChangeResult {
    let outcome: CatalogChangeOutcome
    if let made = try await createIndex(onEmptyTable: change, lockTimeoutMilliseconds: timeout, deadline: deadline) {
      if made.isFenced { return made.outcome.result }
      outcome = made.outcome
    } else {
      outcome = try await perform(change, for: nil, lockTimeoutMilliseconds: timeout, deadline: deadline)
    }
    let catalog = self.catalog
    let tables = Self.tablesWritten(under: change, in: catalog).sorted().compactMap { catalog.tables[$0] }
    // The change is made, whatever becomes of the statement: a cancel or a timeout must not let the client think otherwise.
    let isFenced = await Task(executorPreference: router.loop) {
      let soon = Deadline(nanoseconds: self.router.now + Self.fenceTimeout)
      return (try? await self.fence(tables, at: catalog.oldestWritableVersion, owner: nil, deadline: soon)) != nil
    }.value
    guard isFenced else {
      throw Router.unknown("The definition is changed, but not every tablet of the table could be told.")
    }
    return outcome.result
  }

  /// Several elections.
  private static var fenceTimeout: UInt64 { 10_000_000_000 }

  /// Has the catalog's leader make a change, when no other transaction is changing the same.
  /// - Parameter transaction: for which the change is to count until it commits; nil for everybody.
  /// - Parameter timeout: counts without a transaction, which has its own.
  func perform(
    _ change: CatalogChange, for transaction: GatewayTransaction?, lockTimeoutMilliseconds timeout: UInt64 = 0,
    deadline: Deadline?
  ) async throws(SQLError) -> CatalogChangeOutcome {
    while true {
      try requireDiskForCatalog()
      let owner = transaction.map {
        CatalogChangeRequest.Owner(transaction: $0.id, statement: $0.beginSchemaStatement())
      }
      let outcome = try await ask(.change(change, owner: owner), deadline: deadline)
      // The leader knows of a change, or of who is in its way, before this node does.
      await services.catalogReached(outcome.version)
      if change.isSettledBeforeAnswer { services.displaced.noteSpread(of: outcome.version) }
      guard let blocker = outcome.blocker else { return outcome }
      try await wait(for: transaction, on: blocker.table, lockTimeoutMilliseconds: timeout, deadline: deadline) {
        self.catalog.pending[blocker.table]?.owner == blocker.transaction ? [blocker.transaction] : []
      }
    }
  }

  /// One question to the catalog's leader, which is asked again where its answer is lost.
  func ask(
    _ action: CatalogChangeRequest.Action, deadline: Deadline?
  ) async throws(SQLError) -> CatalogChangeOutcome {
    let ticket = router.ids.next()
    ownClaims.beginQuestion()
    defer {
      router.ids.finished(ticket.id)
      ownClaims.endQuestion()
    }
    let request = CatalogChangeRequest(id: ticket.id, floor: ticket.loggedFloor, action: action)
    let attempt: @Sendable (NodeID, UInt64) async -> Router.Attempt<CatalogChangeOutcome> = { node, timeout in
      await self.services.changeCatalog(node, request, timeout)
    }
    let id: RequestID
    switch action {
    case .change: id = ticket.id
    // It has a name of its own in the catalog's log.
    case .commit(_, _, let commit): id = commit.id
    case .rollBack, .abort, .settle: return try await askCatalog(deadline: deadline, attempt)
    }
    return try Self.value(
      ofCatalog: try await router.execute(
        id, in: .catalog, members: services.catalogMembers, deadline: deadline, attempt))
  }

  /// The tables whose rows are to be written otherwise from now on.
  static func tablesWritten(under change: CatalogChange, in catalog: CatalogSnapshot) -> Set<TableID> {
    switch change {
    case .made(let change, _): tablesWritten(under: change, in: catalog)
    case .createIndex(_, let table, _): [table]
    case .alterTable(_, .setTablespace), .standby: []
    case .alterTable(let table, let alteration):
      Set([table] + (catalog.tables[table].flatMap { alteration.otherTable(of: $0) }.map { [$0] } ?? []))
    case .createTable(let table, _): Set(table.foreignKeys.compactMap(\.referencedTable))
    case .redefine(let table): [table.id]
    // Rows that are written under an older version from here on would be lost.
    case .truncate(let tables, _): Set(tables)
    case .freeze(let table, _, _): [table]
    case .createObject(let object): Set(object.partition.map { [$0.table] } ?? [])
    case .dropTables, .replaceStorage, .moveStorage, .dropObjects, .restartSequence, .tablespace, .node,
      .joinNode, .removeNode, .describe, .setAccess, .preferLeader, .splitTablet, .mergeTablets, .balance, .upgrade,
      .spendToken, .endReadLeases, .adopt, .openLinked, .note, .slot, .inheritIDs, .transferStorage, .raiseMark:
      []
    }
  }

  /// Writes the tables' versions through the logs of their tablets (`SchemaFence`).
  func fence(
    _ tables: [TableDescriptor], at version: (TableDescriptor) -> UInt32 = \.version, owner: TransactionID?,
    deadline: Deadline?
  ) async throws(SQLError) {
    let catalog = catalog
    var fences: [TabletID: [SchemaFence]] = [:]
    for table in tables {
      let fence = SchemaFence(table.id, version: version(table), owner: owner)
      // Those that it had before it was emptied still take rows from who has not heard of that.
      let former =
        catalog.tablets.values.filter { $0.table == table.id }
        + catalog.retired.values.filter { $0.relation.id == table.id && $0.relation.version + 1 == table.version }
        .flatMap {
          catalog.parts(of: $0.relation).map(\.tablet)
        }
      for tablet in Set((catalog.parts(of: table).map(\.tablet) + former).map(\.id)) {
        fences[tablet, default: []].append(fence)
      }
    }
    let answers = await withTaskGroup(of: Result<TabletAnswer<MutateAnswer>, SQLError>.self) { group in
      for (id, fences) in fences.sorted(by: { $0.key < $1.key }) {
        guard let tablet = catalog.tablets[id] else { continue }
        group.addTask {
          do throws(SQLError) {
            return .success(
              try await self.router.mutate(tablet, .documents(fences.map(\.document)), deadline: deadline))
          } catch {
            return .failure(error)
          }
        }
      }
      var all: [Result<TabletAnswer<MutateAnswer>, SQLError>] = []
      for await answer in group { all.append(answer) }
      return all
    }
    for answer in answers {
      switch try answer.get() {
      // A tablet that is gone takes no rows, nor does one that was merged. Its successor's leaders know of the change: the catalog
      // that gives them the rows is newer.
      case .done, .unknownTablet, .moved: continue
      case .failed(let error): throw error
      case .schemaMismatch, .notLeader, .notReady, .noRoom, .outcomeUnknown:
        throw Self.changed(tables[0].name)
      }
    }
  }

  // MARK: Leaving an older catalog behind

  /// Returns when this node has a version of the catalog, and commits nothing any more that was written under an older one.
  /// Transactions that have written to a table which is another one now may end before that, as in PostgreSQL; those that
  /// take too long will fail.
  package func requireCatalog(_ version: UInt64) async {
    await services.catalogReached(version)
    let catalog = catalog
    while transactions.all.contains(where: { $0.isOlder(than: catalog) }), !Task.isCancelled {
      router.runtime.faults.probe("a change of a table waits for a transaction that wrote to it")
      await router.loop.sleep(nanoseconds: Self.waitNanoseconds)
    }
    setRequired(catalog)
    await commits.drained()
  }

  // MARK: Waiting

  /// Whether no other transaction is changing the table or is ahead in a queue, and all nodes know where its rows are.
  func isWritable(_ table: TableID, by transaction: GatewayTransaction?) -> Bool {
    blocker(ofWritesTo: table, by: transaction) == nil
      && (services.displaced.version(of: table) == nil || !Rule.writersAwaitDisplacedTables.holds)
  }

  /// Returns when the table `isWritable`.
  /// - Throws: 55P03, 57014, 40P01 where it does not wait so long.
  func awaitWritable(
    _ table: TableID, for transaction: GatewayTransaction?, lockTimeoutMilliseconds: UInt64 = 0, deadline: Deadline?
  ) async throws(SQLError) {
    if isWritable(table, by: transaction) { return }
    // A home does not wait, so it asks here for its next statement.
    _ = isAwaitingSpread(for: table)
    defer { transaction?.queue(behind: nil) }
    try await wait(
      for: transaction, on: table, toWrite: true, lockTimeoutMilliseconds: lockTimeoutMilliseconds, deadline: deadline
    ) {
      let found = self.blocker(ofWritesTo: table, by: transaction)
      transaction?.queue(behind: found == self.catalog.holder(of: table) ? nil : found)
      return found.map { [$0] } ?? []
    }
  }

  /// The transaction that is changing the table, or one behind which the writer has to queue.
  private func blocker(ofWritesTo table: TableID, by transaction: GatewayTransaction?) -> TransactionID? {
    let catalog = catalog
    if let holder = catalog.holder(of: table, besides: transaction?.id) { return holder }
    if claims.isEmpty { return nil }
    // The claimant waits for those who have something there already.
    if transaction?.uses(table) != true, let found = claimant(of: table, before: transaction, in: catalog) {
      return found
    }
    return passedChange(by: transaction)?.claimant
  }

  /// Nil also where the claimant waits for the transaction: in another table that it has claimed, or for a table lock.
  func claimant(of table: TableID, before transaction: GatewayTransaction?, in catalog: CatalogSnapshot)
    -> TransactionID?
  {
    guard let found = claims.claimant(of: table, before: transaction?.id, in: catalog, now: router.now) else {
      return nil
    }
    guard let transaction else { return found }
    if transaction.hasLeftQueues { return nil }
    let claimed = claims.tables(of: found, in: catalog, now: router.now)
    if let session = lockingSessions[transaction.options.processID] {
      if session.locks(upTo: .command).contains(where: { claimed.contains($0.table) }) { return nil }
      let exclusions = claims.exclusions(in: catalog, now: router.now)
      if exclusions.contains(where: { $0.claimant == found && $0.awaits(session) }) { return nil }
    }
    return claimed.contains { $0 != table && transaction.uses($0) } ? nil : found
  }

  /// A migration at whose table a query of the transaction would have waited in PostgreSQL. The transaction waits for it before it
  /// locks or writes anything. Otherwise the migration could come to wait for that, and the transaction for the migration's table.
  func passedChange(by transaction: GatewayTransaction?) -> TableClaims.Exclusion? {
    let exclusions = claims.exclusions(in: catalog, now: router.now).filter { $0.claimant != transaction?.id }
    guard !exclusions.isEmpty, let transaction, !transaction.hasLeftQueues,
      let session = lockingSessions[transaction.options.processID]
    else { return nil }
    let read = Set(session.all.map(\.table)).subtracting(session.locks(upTo: .command).map(\.table))
    return exclusions.first { read.contains($0.table) && !$0.awaits(session) && !transaction.uses($0.table) }
  }

  private static var waitNanoseconds: UInt64 { 20_000_000 }
  private static var reportNanoseconds: UInt64 { 100_000_000 }

  /// Returns when no transaction stands in a statement's way any more.
  /// - Parameter blockers: those who do; asked again and again.
  /// - Parameter toWrite: whether it also waits until all nodes know where the table's rows are.
  func wait(
    for transaction: GatewayTransaction?, on table: TableID, toWrite: Bool = false, lockTimeoutMilliseconds: UInt64 = 0,
    deadline: Deadline?,
    _ blockers: () async -> [TransactionID]
  ) async throws(SQLError) {
    // Only its gateway knows which tables it uses already.
    if let borrowing = transaction?.borrowing { throw borrowing.decline() }
    router.runtime.faults.probe("a statement waits for transactions that use or change its table")
    let began = router.now
    var reportAt = began
    let (statement, timeout) = transaction?.beginWaiting() ?? (0, lockTimeoutMilliseconds)
    var (hasWaited, span): (Bool, TraceSpan?) = (false, nil)
    defer {
      span?.end()
      transaction?.endWaiting(statement)
      if hasWaited { tableWaits.withLock { $0.add(nanoseconds: router.now &- began) } }
    }
    while true {
      // The repeated questions would use up the statement's spans.
      let blockers = span == nil ? await blockers() : await TraceSpan.$current.withValue(nil) { await blockers() }
      let first = blockers.first
      guard first != nil || toWrite && isAwaitingSpread(for: table) else { return }
      if !hasWaited {
        span = TraceSpan.current?.child("table lock wait", began: began)
        if let first { span?.set("apus.lock.holder", first.description) }
      }
      hasWaited = true
      let now = router.now
      if Task.isCancelled { throw SQLError(.queryCanceled, "canceling statement due to user request") }
      if let interruption = transaction?.interruption { throw interruption }
      if let deadline, deadline.nanoseconds <= now {
        throw SQLError(
          .queryCanceled, "canceling statement due to statement timeout", detail: waitDetail(of: first, on: table))
      }
      if timeout > 0, now - began >= timeout * 1_000_000 {
        throw SQLError(
          .lockNotAvailable, "canceling statement due to lock timeout", detail: waitDetail(of: first, on: table))
      }
      // The shortest timeout ends the wait with the next round, so no other transaction has to fail for it.
      if let transaction, first != nil, reportAt <= now, timeout != 1 {
        // As leaders do for rows, so that a deadlock is found, and everybody sees who waits.
        reportAt = now + Self.reportNanoseconds
        let wait = WaitReport(
          waiting: transaction.id, statement: statement, blockers: blockers, tablet: .catalog, table: table)
        TraceSpan.$current.withValue(nil) { report([wait]) }
      }
      // A catalog mostly spreads within a round trip.
      let pause = first == nil ? 500_000 + (now - began) / 2 : .max
      await router.loop.sleep(nanoseconds: min(pause, Self.waitNanoseconds))
    }
  }

  private func waitDetail(of blocker: TransactionID?, on table: TableID) -> String {
    let name = catalog.anyTable(table)?.name ?? "\(table)"
    guard let blocker else { return "A node may lack a change of the catalog that concerns \"\(name)\"." }
    let isChange = catalog.pending[table]?.owner == blocker
    return "Transaction \(blocker) \(isChange ? "is changing the definition of" : "uses") \"\(name)\"."
  }
}
