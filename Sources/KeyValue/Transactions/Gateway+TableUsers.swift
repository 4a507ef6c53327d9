import CatalogChanges
import Coding
import Keys
import Mutants
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// A statement that changes a table waits first for the transactions that have written to it, or locked rows of it: as long
/// as they take, or its `lock_timeout` says. It also waits for the sessions whose `LOCK TABLE` excludes it.
///
/// Once the catalog has the change, they have a few seconds left (`requireCatalog`). That is for those who come in between.
extension Gateway {
  package func mind(_ locks: SessionLocks) { lockingSessions.add(locks) }

  package var excludesReaders: Bool { !claims.isEmpty && !claims.exclusions(in: catalog, now: router.now).isEmpty }

  package func awaitLocks(
    on tables: [TableID], upTo origin: SessionLocks.Origin, before session: SessionLocks, in id: TransactionID?,
    options: TransactionOptions,
    deadline: Deadline?
  ) async throws(SQLError) {
    // For the search for deadlocks, and for those who ask who waits.
    let waiting = id.flatMap { transactions[$0] } ?? beginTransaction(options)
    defer { if waiting.id != id { transactions.remove(waiting.id) } }
    if let passed = passedChange(by: waiting) {
      defer { waiting.queue(behind: nil) }
      try await wait(for: waiting, on: passed.table, deadline: deadline) {
        let found = self.passedChange(by: waiting)?.claimant
        waiting.queue(behind: found)
        return found.map { [$0] } ?? []
      }
    }
    // Only a table that another transaction holds can have a lock that a weak mode has to wait for.
    let asked = tables.filter { session.mode > .rowExclusive || catalog.holder(of: $0, besides: id) != nil }
    if asked.isEmpty { return }
    var request = TableUsersRequest(tables: [], claimant: waiting.id)
    request.isClaim = id != nil && session.mode == .accessExclusive
    request.locks = LockQuestion(
      tables: asked, mode: session.mode, session: session.processID, origin: origin,
      held: session.locks(upTo: .command).filter { $0.mode == .accessExclusive }.map(\.table))
    var holders = await users(request)
    if holders.isEmpty { return }
    try await wait(for: waiting, on: asked[0], deadline: deadline) {
      holders = await self.users(request).filter(holders.contains)
      return holders
    }
  }

  func awaitUsers(
    of change: CatalogChange, options: TransactionOptions, deadline: Deadline?
  ) async throws(SQLError) {
    let question = question(before: change, by: nil, in: options.processID)
    // A transaction that is changing a table ends first, since others may use the table after it.
    for id in question?.tables ?? [change.changedTable].compactMap({ $0 }) where catalog.holder(of: id) != nil {
      try await wait(for: nil, on: id, lockTimeoutMilliseconds: options.lockTimeoutMilliseconds, deadline: deadline) {
        self.catalog.holder(of: id).map { [$0] } ?? []
      }
    }
    guard let question else { return }
    // For the search for deadlocks, and for those who ask who waits.
    let transaction = beginTransaction(options)
    do throws(SQLError) {
      try await awaitUsers(question, for: transaction, deadline: deadline)
    } catch {
      await transaction.rollback()
      throw error
    }
    await transaction.rollback()
  }

  /// The same for a change that is part of a transaction.
  func awaitUsers(
    before change: CatalogChange, by transaction: GatewayTransaction, deadline: Deadline?
  ) async throws(SQLError) {
    guard let question = question(before: change, by: transaction, in: transaction.options.processID) else { return }
    try await awaitUsers(question, for: transaction, deadline: deadline)
  }

  private func awaitUsers(
    _ question: TableUsersRequest, for transaction: GatewayTransaction, deadline: Deadline?
  ) async throws(SQLError) {
    guard Rule.schemaChangesWait.holds else { return }
    var question = question
    question.claimant = transaction.id
    var first = await users(question)
    if first.isEmpty { return }
    // An index is built beside writers, so later ones are no concern of it. That of an empty table is ready in a moment: they wait.
    if !question.excludesOthers, let table = catalog.tables[question.tables[0]] {
      question.excludesOthers = (try? await isEmpty(table, in: catalog, deadline: deadline)) == true
    }
    let isAlone = !question.excludesOthers
    question.isClaim = question.excludesOthers
    try await wait(
      for: transaction, on: question.tables[0], lockTimeoutMilliseconds: 0, deadline: deadline
    ) {
      let left = await self.users(question)
      if isAlone { first = first.filter(left.contains) } else { first = left }
      return first
    }
  }

  /// What is to be asked of all nodes before a change; nil where no transaction can be in its way.
  private func question(before change: CatalogChange, by transaction: GatewayTransaction?, in processID: Int32?)
    -> TableUsersRequest?
  {
    let catalog = catalog
    var request = TableUsersRequest(tables: [], claimant: TransactionID(start: .zero, client: 0, gateway: router.node))
    switch change.unwrapped {
    case .createIndex(_, let table, _):
      request.tables = [table]
      request.isOfWriters = true
      request.excludesOthers = transaction != nil
    case .createTable(let table, _):
      request.tables = table.foreignKeys.compactMap(\.referencedTable)
      request.isOfWriters = true
    case .alterTable(let table, .setIndexState(_, let state, _)) where state != .dropping:
      request.tables = [table]
      request.isOfWriters = true
      request.excludesOthers = transaction != nil
    case .dropTables(let names, _, _):
      let view = transaction?.catalog ?? catalog
      request.tables = names.compactMap { view.table(schema: $0.schema, name: $0.name)?.id }
    case .dropObjects(let ids, let cascade):
      request.tables =
        cascade ? Dependents(of: ids.filter { catalog.tables[$0] != nil }, in: catalog).gone.sorted() : ids
    default: request.tables = Self.tablesWritten(under: change, in: transaction?.catalog ?? catalog).sorted()
    }
    let own = request.tables
    request.tables += Self.parentsLeft(by: change.unwrapped, of: own, in: transaction?.catalog ?? catalog)
    // No other transaction has anything in a table that the transaction has made, or has changed already.
    request.tables = request.tables.filter { id in
      catalog.tables[id].map { $0.isTable || $0.view != nil } ?? false
        && (transaction == nil || catalog.pending[id]?.owner != transaction?.id)
    }
    if request.tables.isEmpty { return nil }
    guard let session = lockingSessions[processID] else { return request }
    // The table that a foreign key refers to gets a weaker lock than the statement's own table.
    let locked =
      switch change.unwrapped {
      case .createTable: [TableID]()
      case .alterTable(let own, _): request.tables.filter { $0 == own }
      default: request.tables.filter(own.contains)
      }
    request.locks = LockQuestion(tables: locked, mode: session.mode, session: session.processID)
    return request
  }

  /// The other tables to which some tables refer no more after a change. They get a new version, which their writers would fail on.
  private static func parentsLeft(by change: CatalogChange, of tables: [TableID], in catalog: CatalogSnapshot)
    -> [TableID]
  {
    let kept: [ForeignKey]
    switch change {
    case .redefine(let table): kept = table.foreignKeys
    case .dropTables, .dropObjects: kept = []
    default: return []
    }
    let parents = tables.flatMap { catalog.tables[$0]?.foreignKeys ?? [] }.map(\.referencedTable)
    return Set(parents).subtracting(kept.map(\.referencedTable) + tables).sorted()
  }

  // MARK: Asking

  /// Transactions of all nodes that use the tables, oldest first.
  func users(_ request: TableUsersRequest) async -> [TransactionID] {
    ownClaims.beginQuestion()
    defer { ownClaims.endQuestion() }
    let others = await askOthers(.tableUsers, request.encoded()) { try [TransactionID](decodingStartOf: $0) }
    let own = ownUsers(request)
    if request.isClaim, claims.needsRelease(of: request.claimant), ownClaims.renew(for: request.claimant) {
      router.loop.spawn { await self.releaseIdleClaims() }
    }
    return (own + others.joined()).sorted()
  }

  private func releaseIdleClaims() async {
    while await router.loop.sleep(nanoseconds: OwnClaims.tickNanoseconds), let idle = ownClaims.tick() {
      for claimant in idle { _ = await users(TableUsersRequest(tables: [], claimant: claimant, isClaim: true)) }
    }
  }

  func ownUsers(_ request: TableUsersRequest) -> [TransactionID] {
    let excluded = request.isClaim && request.locks?.origin == .query ? request.locks?.tables : nil
    if request.isClaim { claims.claim(excluded ?? request.tables, for: request.claimant, in: catalog, now: router.now) }
    let users = transactions.all.filter { transaction in
      transaction.id != request.claimant
        && request.tables.contains { transaction.uses($0, writing: request.isOfWriters) }
    }
    let holders = lockingSessions.all.filter { session in
      request.locks?.concerns(session) == true && !users.contains { $0.options.processID == session.processID }
    }.compactMap(holder)
    if let excluded { claims.exclude(readersOf: excluded, for: request.claimant, awaiting: holders, now: router.now) }
    return users.map(\.id) + holders
  }

  /// A session that has only read may have no transaction here, and reports of waits need one.
  private func holder(of session: SessionLocks) -> TransactionID? {
    session.holder {
      let id = beginTransaction(TransactionOptions(isReadOnly: true, processID: session.processID)).id
      return (id, { [transactions] in transactions.remove(id) })
    }
  }
}

extension GatewayTransaction {
  /// Whether it has locked rows of a table, or written some.
  func uses(_ table: TableID, writing: Bool = false) -> Bool {
    state.withLock { state in
      state.loading.contains(table) || state.relations.writesRows(of: table).map { $0 || !writing } ?? false
    }
  }

  /// - Parameter other: the transaction that its statement lets go first; nil when it queues no longer.
  func queue(behind other: TransactionID?) {
    let now = router.now
    state.withLock { $0.queue.wait(behind: other, now: now) }
  }

  var hasLeftQueues: Bool { state.withLock { $0.queue.hasLeft } }
}

/// Asks a node which of its transactions use some tables.
struct TableUsersRequest: Sendable {
  var tables: [TableID]
  var claimant: TransactionID
  /// Those who have only locked rows do no harm.
  var isOfWriters = false
  /// Whether others have to wait for the change until its transaction is over.
  var excludesOthers = true
  /// Transactions that have nothing in the tables yet are to wait for the claimant. With a question for the locks of queries, it
  /// claims the tables of that question.
  var isClaim = false
  var locks: LockQuestion?
}

extension TableUsersRequest: Record {
  static var blank: Self { Self(tables: [], claimant: TransactionID(start: .zero, client: 0, gateway: NodeID(0))) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&tables)
    try coder.field(&claimant)
    try coder.field(&isOfWriters)
    try coder.field(&isClaim)
    if coder.hasMore(if: locks != nil) { try coder.present(&locks) }
  }
}
