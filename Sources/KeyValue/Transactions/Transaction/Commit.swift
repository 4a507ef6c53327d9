import Catalog
import CatalogChanges
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// One commit of a transaction. It carries out the effects of a `CommitCoordinator`, and tells that what came of them.
struct Commit {
  /// What the anchor says to the request to commit.
  private enum Verdict {
    /// With the version of the catalog that has what the transaction changed there.
    case committed(HybridTime, version: UInt64?)
    /// The anchor has to prepare first.
    case unprepared
    /// A split has added participants.
    case split
    /// The anchor cannot validate the reads alone any more.
    case readsMoved
  }

  private let transaction: GatewayTransaction
  private let deadline: Deadline?
  private var participants: [Participant]
  private var validation: ReadValidation
  /// The version of the catalog that has what the transaction changed there.
  private var catalogVersion: UInt64?
  private var failure: SQLError?

  private var gateway: Gateway { transaction.gateway }
  private var router: Router { transaction.router }

  static func run(_ transaction: GatewayTransaction, deadline: Deadline?) async throws(SQLError) {
    let gateway = transaction.gateway
    do throws(SQLError) {
      try transaction.requireActive()
      // Its tables may have been emptied since, and a leader that is cut off from the catalog, too, would not know.
      if !gateway.catalogIsCurrent, transaction.state.withLock({ $0.relations.hasWritten }) {
        try await gateway.requireCurrentCatalog(deadline: deadline)
      }
    } catch {
      await transaction.rollback()
      throw error
    }
    let version: UInt64?
    do throws(SQLError) {
      version = try await runInGate(transaction, deadline: deadline)
    } catch {
      if error.state != .statementCompletionUnknown { await transaction.dropSchemaChanges() }
      throw error
    }
    // This is outside of the gate: every node, this one too, waits there until what was begun under the old catalog is over.
    guard let version else { return }
    await gateway.services.catalogReached(version)
    await gateway.settleCatalog(version)
  }

  /// - Returns: the version of the catalog that has what the transaction changed there.
  private static func runInGate(_ transaction: GatewayTransaction, deadline: Deadline?) async throws(SQLError)
    -> UInt64?
  {
    let gateway = transaction.gateway
    let (participants, allReads, written, changesSchema) = transaction.state.withLock { state in
      state.end()
      return (state.participants.all, state.reads, state.relations.writtenVersions, state.schema.isChanged)
    }
    // Like a transaction that only reads, it counts at its snapshot. PostgreSQL finds no conflict in a definition either.
    let onlyDefines = changesSchema && changesNoRows(transaction.id, writing: written.map(\.relation), gateway.catalog)
    let reads = onlyDefines ? SerializableReads() : allReads
    // Until then it has to be alive for the leaders.
    defer { gateway.transactions.remove(transaction.id) }
    let ticket = gateway.commits.enter()
    defer { gateway.commits.leave(ticket) }
    do throws(SQLError) {
      // On a standby only the follower commits, and it records its position each time.
      if changesSchema || !written.isEmpty, gateway.catalog.isStandby,
        !written.contains(where: { $0.relation == .standbyPosition })
      {
        throw .writeOnStandby
      }
      try transaction.requireUnchanged(written)
      if !participants.isEmpty { try reads.requireSamePartitions(in: gateway.requiredCatalog) }
    } catch {
      // An index or a foreign key came in between, and what was written knows nothing of it.
      await transaction.release(participants)
      throw error
    }
    var readSet = ReadSet(reads.byTablet)
    if !reads.byTablet.isEmpty {
      if let snapshot = transaction.state.withLock({ $0.snapshot.time }) {
        readSet.widenReadsOfDroppedIndexes(since: snapshot, in: gateway.catalog)
      }
      readSet.follow(gateway.catalog)
    }
    var commit = Commit(
      transaction: transaction, deadline: deadline, participants: participants,
      validation: ReadValidation(readSet, of: transaction))
    try await commit.coordinate(changesSchema: changesSchema)
    return commit.catalogVersion
  }

  /// Whether a transaction has written no more than the entries of its indexes, and has dropped, emptied or moved no table.
  private static func changesNoRows(_ id: TransactionID, writing written: [TableID], _ catalog: CatalogSnapshot) -> Bool
  {
    written.allSatisfy { catalog.anyTable($0)?.isIndex == true }
      && catalog.pending.allSatisfy { table, pending in
        guard pending.owner == id, let before = catalog.tables[table], !before.isIndex else { return true }
        guard let after = pending.newest else { return !before.isStored && before.partition == nil }
        return after.storage == before.storage && after.partition?.number == before.partition?.number
      }
  }

  /// Commits a borrowed transaction by one entry, under the request id that its gateway has drawn.
  /// - Returns: nil, with nothing done, where it takes more steps.
  static func run(_ transaction: GatewayTransaction, borrowedBy loan: Loan, answer: [UInt8]) async throws(SQLError)
    -> HybridTime?
  {
    precondition(transaction.isAlone, "a home commits \(transaction.id), and its gateway could not settle that")
    let gateway = transaction.gateway
    let (anchor, reads, written) = transaction.state.withLock {
      ($0.participants[loan.tablet], $0.reads, $0.relations.writtenVersions)
    }
    guard let anchor, let request = loan.commitID, gateway.catalogIsCurrent, !gateway.catalog.isStandby else {
      return nil
    }
    let ticket = gateway.commits.enter()
    defer { gateway.commits.leave(ticket) }
    try transaction.requireUnchanged(written)
    try reads.requireSamePartitions(in: gateway.requiredCatalog)
    try await gateway.router.pass(.decide)
    var step = CommitStep(
      id: request, floor: loan.commit?.floor ?? 0, lastKept: anchor.lastKept, participants: [], after: .zero)
    step.answer = answer
    let commit = Commit(
      transaction: transaction, deadline: nil, participants: [anchor],
      validation: ReadValidation(ReadSet(reads.byTablet), of: transaction))
    guard case .committed(let time, _) = try await commit.decide(step, at: anchor, .alone) else { return nil }
    return time
  }

  // MARK: Effects

  private mutating func coordinate(changesSchema: Bool) async throws(SQLError) {
    var coordinator = CommitCoordinator(
      summaries, reads: validation.reads.tablets, changesSchema: changesSchema,
      inlineBytesMax: router.settings.inlineCommitBytesMax,
      mayBind: !router.runtime.faults.perturb("commit in two rounds"))
    var effects = coordinator.begin()
    while !effects.isEmpty {
      do throws(SQLError) {
        if let event = try await carryOut(effects.removeFirst()) { effects = coordinator.handle(event) }
      } catch {
        failure = error
        effects = coordinator.handle(error.state == .statementCompletionUnknown ? .outcomeUnknown : .failed)
      }
    }
    if let failure { throw failure }
  }

  /// - Returns: nil where the coordinator waits for no answer.
  private mutating func carryOut(_ effect: CommitCoordinator.Effect) async throws(SQLError) -> CommitCoordinator.Event?
  {
    switch effect {
    case .release(let tablets):
      await transaction.release(named(tablets))
      return nil
    case .confirm(let tablets):
      try await transaction.confirm(named(tablets))
      return .confirmed
    case .prepare(let tablets, let anchor, let isBinding):
      try await router.pass(.prepare)
      let answers = try await transaction.prepare(
        named(tablets), anchor: anchor, isBinding: isBinding, deadline: deadline)
      do throws(SQLError) {
        return try transaction.latestTime(of: answers).map { .prepared(latest: $0) } ?? split()
      } catch {
        failure = error
        return error.state == .statementCompletionUnknown ? .preparesUnknown : .failed
      }
    case .validate(let time):
      try await validation.run(through: time, deadline: deadline)
      return .validated(through: time)
    case .decide(let anchor, let others, let timing):
      try await router.pass(.decide)
      return try await decide(at: named([anchor])[0], others, timing)
    case .resolve(let tablets, let time, let keepers):
      gateway.transactions.committed(transaction.id, at: time)
      gateway.spread(Decision(transaction: transaction.id, commitTime: time, participants: tablets), keptBy: keepers)
      return nil
    }
  }

  private func named(_ tablets: [TabletID]) -> [Participant] {
    tablets.count == participants.count ? participants : participants.filter { tablets.contains($0.tablet.id) }
  }

  private var summaries: [CommitCoordinator.Participant] {
    participants.map {
      CommitCoordinator.Participant(
        tablet: $0.tablet.id, pendingBytes: $0.pendingBytes, locksRows: $0.locksRows, contenderCount: $0.contenderCount,
        isLedHere: router.knownLeader(of: $0.tablet.id) == router.node, hasAnswered: $0.epoch != nil)
    }
  }

  private mutating func split() -> CommitCoordinator.Event {
    router.runtime.faults.probe("a commit meets a split")
    let all = transaction.participants
    precondition(all.count >= participants.count, "\(transaction.id) has lost a participant")
    participants = all
    return .split(summaries, reads: validation.reads.tablets)
  }

  // MARK: The decision

  private mutating func decide(at anchor: Participant, _ others: [TabletID], _ timing: CommitCoordinator.Timing)
    async throws(SQLError) -> CommitCoordinator.Event
  {
    precondition(anchor.epoch != nil, "\(transaction.id) commits in \(anchor.tablet.id) without an epoch")
    let verdict: Verdict
    do {
      let ticket = router.ids.next()
      defer { router.ids.finished(ticket.id) }
      let step = CommitStep(
        id: ticket.id, floor: ticket.loggedFloor, lastKept: anchor.lastKept, participants: others, after: .zero)
      verdict = try await decide(step, at: anchor, timing)
    }
    switch verdict {
    case .committed(let time, let version):
      gateway.transactions.committed(transaction.id, at: time)
      catalogVersion = version
      return .committed(at: time)
    case .unprepared: return .unprepared
    case .split: return split()
    case .readsMoved:
      try await validation.followMove()
      return split()
    }
  }

  private func decide(_ given: CommitStep, at anchor: Participant, _ timing: CommitCoordinator.Timing)
    async throws(SQLError) -> Verdict
  {
    var step = given
    switch timing {
    case .alone:
      if let read = validation.reads.selections[anchor.tablet.id],
        let snapshot = transaction.state.withLock({ $0.snapshot.time })
      {
        step.readSet = CommitStep.ReadSet(selections: read, time: snapshot)
      }
    case .after(let time): step.after = time
    case .at(let time):
      step.after = time
      step.time = time
    }
    if anchor.tablet.id == .catalog {
      let outcome = try await gateway.ask(.commit(transaction.id, epoch: anchor.epoch ?? 0, step), deadline: deadline)
      return .committed(outcome.commitTime, version: outcome.version)
    }
    let answer = try await transaction.send(to: [anchor], deadline: deadline) { [step] _ in .commit(step) }[0].get()
    if case .moved = answer, step.readSet != nil { return .readsMoved }
    switch try answer.stepValue() {
    case .time(let time): return .committed(time, version: nil)
    case .split: return .split
    case .unprepared where step.time == nil: return .unprepared
    case .unprepared, .done, .status, .prepareState, .settled, .surrendered, .use:
      throw SQLError(.internalError, "a commit answered without a time")
    }
  }
}
