import Coding
import Keys
import Operations
import Runtime
import Scheduling
import Schema
import Synchronization
import Tablet
import Values

/// The gateway's side of one `Loan` ("Homes" in the module's pages).
struct Lending {
  private let transaction: GatewayTransaction
  private let catalog: CatalogSnapshot
  private let tablet: TabletDescriptor
  private let home: NodeID
  private var loan: Loan

  private static let stakesMax = 32

  /// A statement may wait for a lock for any time, and the loss of its home shows by the connection. But tablets keep all results of this
  /// gateway while the id of a commit is out, so such a statement goes on waiting here.
  private var timeoutNanoseconds: UInt64 {
    let milliseconds = loan.commit == nil ? 86_400_000 : 10_000 + min(loan.options.lockTimeoutMilliseconds, 50_000)
    return milliseconds * 1_000_000
  }

  private var gateway: Gateway { transaction.gateway }
  private var router: Router { transaction.router }

  /// Nil where another node would need more of the transaction than a loan has.
  init?(_ transaction: GatewayTransaction, for statement: HomeStatement) {
    let gateway = transaction.gateway
    let catalog = gateway.catalog
    let options = transaction.options
    guard catalog.version == statement.catalogVersion,
      let tablet = catalog.tablets[statement.tablet], let home = gateway.likelyLeader(of: tablet),
      home != gateway.router.node,
      transaction.borrowing == nil, !options.isReadOnly, !options.isHomeRegionOnly, !transaction.seesOwnCatalog,
      options.isolation == .readCommitted || transaction.firstCatalogVersion == catalog.version,
      gateway.isWritable(statement.table, by: transaction),
      transaction.reshapedParticipants.isEmpty, gateway.catalog === catalog,
      !gateway.router.runtime.faults.perturb("run a statement at its gateway")
    else { return nil }
    let loan = transaction.state.withLock { state -> Loan? in
      guard state.isActive, state.statements.isIdle, state.snapshot.scope == nil,
        state.participants.all.count <= Self.stakesMax, state.statements.last < .max / 4
      else { return nil }
      var loan = Loan(
        tablet: tablet.id, catalogVersion: catalog.version, id: transaction.id, options: options,
        snapshot: state.snapshot.time, statement: state.statements.last,
        firstRequest: gateway.router.ids.skip(UInt64(Loan.numberCount)),
        lentParticipants: state.participants.all.map(Loan.LentParticipant.init), bytes: statement.bytes)
      loan.options.lockTimeoutMilliseconds = state.lockTimeoutMilliseconds
      if statement.mayCommit, state.participants.all.isEmpty, state.reads.byTablet.isEmpty {
        let ticket = gateway.router.ids.next()
        loan.commit = (ticket.id.sequence, ticket.loggedFloor)
      }
      state.note(using: statement.table, writes: true, in: tablet, by: loan.statements.lowerBound)
      state.statements.lend(loan.statements)
      return loan
    }
    guard let loan else { return nil }
    self.transaction = transaction
    self.catalog = catalog
    self.tablet = tablet
    self.home = home
    self.loan = loan
    for (sequence, count) in statement.draws.sorted(by: { $0.key < $1.key }) {
      self.loan.values[sequence] = gateway.cachedValues(of: sequence, count: count, in: nil)
    }
  }

  func run() async throws(SQLError) -> HomeOutcome {
    defer { if let id = loan.commitID { router.ids.finished(id) } }
    let attempt = await call()
    let interruption = transaction.state.withLock { $0.statements.endLoan(of: loan.statements) }
    let outcome: HomeOutcome
    switch attempt {
    case .answer(.done(let returned)): outcome = try await take(returned)
    case .answer(.outcomeUnknown), .lost(mayHaveRun: true, _): outcome = try await recover()
    case .answer(.failed(let error)) where error.state != .insufficientResources:
      // The commit has failed, or the answer was too long.
      guard error.state == .programLimitExceeded else { throw error }
      outcome = try await recover()
    case .answer, .lost:
      withdraw()
      if case .answer(.failed(let error)) = attempt, AdmissionPass.current?.rank(at: home.rawValue) == .new {
        throw error
      }
      outcome = .missed
    }
    if case .answered(let answer) = outcome, answer.isCommitted { return outcome }
    if let interruption { throw interruption }
    return outcome
  }

  private func call() async -> Router.Attempt<LoanReturn> {
    let trip = RoundTripMeter.begun()
    defer { trip?.end() }
    let executor = router.tablets.hosts.first { $0.loop.isCurrent }?.loop ?? router.loop
    // The search for deadlocks has to be able to end it.
    let task = Task.immediate(executorPreference: executor) {
      [router, home, id = tablet.id, bytes = loan.encoded(), timeoutNanoseconds] in
      await router.remote(home, leading: id, .homeStatement, bytes, timeout: timeoutNanoseconds, isShipped: true) {
        try TabletAnswer(decoding: $0) { reader throws(CodingError) in try LoanReturn(from: &reader) }
      }
    }
    let isInterrupted = transaction.state.withLock { state in
      state.statements.setRecall { task.cancel() }
      return state.statements.interruption != nil
    }
    if isInterrupted { task.cancel() }
    let attempt = await withTaskCancellationHandler {
      await task.value
    } onCancel: { [transaction] in
      transaction.interrupt(SQLError(.queryCanceled, "canceling statement due to user request"))
    }
    let isLost = router.runtime.faults.perturb("lose an answer of a tablet")
    return isLost ? .lost(mayHaveRun: true, reason: "the answer was lost on purpose") : attempt
  }

  /// The home has done nothing.
  private func withdraw() {
    transaction.state.withLock { $0.statements.reclaim(after: loan.statements.lowerBound) }
    for (sequence, values) in loan.values { gateway.giveBack(values[...], of: sequence, takenSince: catalog.version) }
  }

  private func take(_ returned: LoanReturn) async throws(SQLError) -> HomeOutcome {
    RoundTripMeter.current?.add(remote: returned.trips.remote)
    for part in returned.footprint?.parts ?? [] where catalog.tablets[part.lentParticipant.tablet] == nil {
      await gateway.awaitTablet(part.lentParticipant.tablet)
    }
    let isAdded = returned.footprint.map(add) ?? true
    guard let bytes = returned.bytes, isAdded else {
      router.runtime.faults.probe("a home leaves a statement to its gateway")
      for (sequence, lent) in returned.values {
        gateway.giveBack(lent.all[...], of: sequence, takenSince: catalog.version)
      }
      if isAdded {
        try await transaction.rollback(to: SavepointMark(sequence: loan.statement))
      } else {
        try await takeBack()
      }
      return isAdded ? .declined : .missed
    }
    for (sequence, lent) in returned.values { gateway.giveBack(lent.left, of: sequence, takenSince: catalog.version) }
    if let time = returned.lastRead { transaction.hasRead(at: time) }
    var answer = HomeOutcome.Answer(bytes, isCommitted: returned.footprint == nil)
    answer.draws = returned.values.compactMapValues { $0.takenCount > 0 ? $0.takenCount : nil }
    answer.hasSavedTrips = returned.trips.remote == 0 || returned.trips.all - returned.trips.remote > 1
    if answer.isCommitted { end(at: returned.commitTime) }
    return .answered(answer)
  }

  private func add(_ footprint: Footprint) -> Bool {
    if loan.options.isolation > .readCommitted {
      // The transaction notes the names of the tables that its snapshot has shown.
      for relation in footprint.storages.keys.compactMap({ catalog.tables[$0] }) {
        _ = try? transaction.table(relation.id, version: relation.version)
      }
    }
    let newest = gateway.catalog
    return transaction.state.withLock { state in
      footprint.add(to: &state, after: loan) { id in
        if let known = catalog.tablets[id] { return known }
        // With this end it counts as reshaped, so that it is asked for its splits.
        var later = newest.tablets[id]
        later?.upper = KeyRange.everything.upper
        return later
      }
    }
  }

  private func end(at time: HybridTime?) {
    AdmissionPass.current?.endRefusals()
    transaction.state.withLock { $0.end() }
    gateway.transactions.remove(transaction.id)
    if let time { gateway.transactions.committed(transaction.id, at: time) }
  }

  /// The answer is lost, and the home may still run. Its commit is settled first: it must not commit what is left after a rollback.
  private func recover() async throws(SQLError) -> HomeOutcome {
    router.runtime.faults.probe("the answer of a home is lost")
    AdmissionPass.current?.endRefusals()
    if let id = loan.commitID, let stored = try await router.result(of: id, in: tablet) {
      guard let (time, bytes) = CommitResult.parts(of: stored) else {
        throw Router.unknown("Its answer cannot be read.")
      }
      router.runtime.faults.probe("the answer of a lost home comes from the log")
      end(at: time)
      return .answered(HomeOutcome.Answer(bytes, isCommitted: true))
    }
    try await takeBack()
    return .missed
  }

  /// Drops whatever the home has done, or will do. The transaction reads its own writes only in tablets that have answered it. The others
  /// drop these statements when they hear of a later one, and so need not confirm.
  private func takeBack() async throws(SQLError) {
    let all = transaction.participants
    let undo = { @Sendable [transaction, loan] (hasAnswered: Bool) in
      await transaction.takeBack(
        loan.statement, through: loan.statements.upperBound, all.filter { ($0.epoch != nil) == hasAnswered })
    }
    router.loop.spawn { _ = await undo(false) }
    // The statement's own task may be cancelled.
    guard await Task(executorPreference: router.loop, operation: { await undo(true) }).value else {
      throw .transactionLost
    }
  }
}

extension Gateway {
  /// Gives this node's catalog a moment to name a tablet that a home has used.
  fileprivate func awaitTablet(_ id: TabletID) async {
    let giveUp = router.now + 1_000_000_000
    while catalog.tablets[id] == nil, router.now < giveUp, await router.loop.sleep(nanoseconds: 2_000_000) {}
  }
}

extension GatewayTransaction {
  package func ship(_ statement: HomeStatement) async throws(SQLError) -> HomeOutcome {
    try await Lending(self, for: statement)?.run() ?? .missed
  }
}
