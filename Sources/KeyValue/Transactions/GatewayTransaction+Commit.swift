import Catalog
import CatalogChanges
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Traces
import Values

/// How a transaction ends: the shell around `CommitCoordinator`.
extension GatewayTransaction {
  package func commit(deadline: Deadline?) async throws(SQLError) {
    let parent = TraceSpan.current
    parent?.releaseReserve()
    guard let span = parent?.child("commit") else { return try await runCommit(deadline: deadline) }
    span.set("apus.transaction.id", id.description)
    defer { span.end() }
    do throws(SQLError) {
      try await span.whileCurrent { () throws(SQLError) in try await runCommit(deadline: deadline) }
    } catch {
      span.fail(error.state.code)
      throw error
    }
  }

  private func runCommit(deadline: Deadline?) async throws(SQLError) {
    do throws(SQLError) {
      try requireActive()
      // Its tables may have been emptied since, and a leader that is cut off from the catalog, too, would not know.
      if state.withLock({ $0.relations.hasWritten }) { try await gateway.requireCurrentCatalog(deadline: deadline) }
    } catch {
      await rollback()
      throw error
    }
    let version: UInt64?
    // What follows is not inside the gate: every node, this one too, waits there until what was begun under the old catalog is
    // over.
    do throws(SQLError) {
      version = try await commitInGate(deadline: deadline)
    } catch {
      if error.state != .statementCompletionUnknown { await dropSchemaChanges() }
      throw error
    }
    guard let version else { return }
    await gateway.services.catalogReached(version)
    await gateway.settleCatalog(version)
  }

  /// - Returns: the version of the catalog that has what the transaction changed there.
  private func commitInGate(deadline: Deadline?) async throws(SQLError) -> UInt64? {
    let (participants, readSet, written, changesSchema) = state.withLock { state in
      state.phase = .ended
      return (
        state.participants.values.sorted { $0.tablet.id < $1.tablet.id }, state.readSet,
        state.relations.writtenVersions,
        state.changesSchema
      )
    }
    // Until then it has to be alive for the leaders.
    defer { gateway.transactions.remove(id) }
    let ticket = gateway.commits.enter()
    defer { gateway.commits.leave(ticket) }
    do throws(SQLError) {
      // On a standby only the follower commits, and it records its position each time.
      if changesSchema || !written.isEmpty, gateway.catalog.isStandby,
        !written.contains(where: { $0.relation == .standbyPosition })
      {
        throw .writeOnStandby
      }
      try requireUnchanged(written)
      if !participants.isEmpty { try requireReadPartitions() }
    } catch {
      // An index or a foreign key came in between, and what was written knows nothing of it.
      await release(participants)
      throw error
    }
    return try await run(participants, ReadSet(readSet), changesSchema: changesSchema, deadline: deadline)
  }

  /// Commits a borrowed transaction by one entry, under the request id that its gateway has drawn.
  /// - Returns: nil, with nothing done, where it takes more steps.
  func commit(_ loan: Loan, answer: [UInt8]) async throws(SQLError) -> HybridTime? {
    precondition(isAlone, "a home commits \(id), and its gateway could not settle that")
    let (anchor, read, written) = state.withLock {
      ($0.participants[loan.tablet], $0.readSet[loan.tablet], $0.relations.writtenVersions)
    }
    guard let anchor, let request = loan.commitID, gateway.catalogIsCurrent, !gateway.catalog.isStandby else {
      return nil
    }
    let ticket = gateway.commits.enter()
    defer { gateway.commits.leave(ticket) }
    try requireUnchanged(written)
    try requireReadPartitions()
    try await router.pass(.decide)
    var step = CommitStep(
      id: request, floor: loan.commit?.floor ?? 0, lastKept: anchor.lastKept, participants: [], after: .zero)
    step.answer = answer
    guard case .committed(let time, _) = try await decide(step, at: anchor, .alone, read?.selections, deadline: nil)
    else {
      return nil
    }
    return time
  }

  /// What a serializable transaction has read says nothing of the rows in a partition that came later.
  private func requireReadPartitions() throws(SQLError) {
    for (table, known) in state.withLock({ $0.readPartitions }) {
      guard let newest = gateway.requiredCatalog.tables[table], !known.isSuperset(of: newest.storages) else { continue }
      throw Gateway.changed(newest.name)
    }
  }

  /// Sorted by tablet.
  var participants: [Participant] { state.withLock { $0.participants.values.sorted { $0.tablet.id < $1.tablet.id } } }

  private func summary(of participant: Participant) -> CommitCoordinator.Participant {
    CommitCoordinator.Participant(
      tablet: participant.tablet.id, pendingBytes: participant.pendingBytes, locksRows: participant.locksRows,
      contenderCount: participant.contenderCount,
      isLedHere: router.knownLeader(of: participant.tablet.id) == router.node, hasAnswered: participant.epoch != nil)
  }

  /// Carries out the coordinator's effects until none is left.
  private func run(
    _ participants: [Participant], _ readSet: ReadSet, changesSchema: Bool, deadline: Deadline?
  ) async throws(SQLError) -> UInt64? {
    var (participants, readSet) = (participants, readSet)
    readSet.follow(gateway.catalog)
    var coordinator = CommitCoordinator(
      participants.map(summary), reads: readSet.tablets, changesSchema: changesSchema,
      inlineBytesMax: router.settings.inlineCommitBytesMax,
      mayBind: gateway.catalog.clusterVersion >= ClusterVersion.bindingPrepares
        && !router.runtime.faults.perturb("commit in two rounds"))
    func named(_ tablets: [TabletID]) -> [Participant] { participants.filter { tablets.contains($0.tablet.id) } }
    func split() -> CommitCoordinator.Event {
      router.runtime.faults.probe("a commit meets a split")
      participants = self.participants
      return .split(participants.map(summary), reads: readSet.tablets)
    }
    var outcome = Result<UInt64?, SQLError>.success(nil)
    var effects = coordinator.begin()
    while !effects.isEmpty {
      do throws(SQLError) {
        switch effects.removeFirst() {
        case .release(let tablets): await release(named(tablets))
        case .confirm(let tablets):
          try await confirm(named(tablets))
          effects = coordinator.handle(.confirmed)
        case .prepare(let tablets, let anchor, let isBinding):
          try await router.pass(.prepare)
          let answers = try await sendPrepares(to: named(tablets), anchor: anchor, isBinding, deadline: deadline)
          do throws(SQLError) {
            effects = coordinator.handle(try latestTime(of: answers).map { .prepared(latest: $0) } ?? split())
          } catch {
            outcome = .failure(error)
            effects = coordinator.handle(error.state == .statementCompletionUnknown ? .preparesUnknown : .failed)
          }
        case .validate(let time):
          while try await !validate(readSet, through: time, deadline: deadline) { readSet = try await moved(readSet) }
          effects = coordinator.handle(.validated(through: time))
        case .decide(let anchor, let others, let timing):
          try await router.pass(.decide)
          let read = readSet.selections[anchor]
          switch try await decide(at: named([anchor])[0], others, timing, read, deadline: deadline) {
          case .committed(let time, let version):
            gateway.transactions.committed(id, at: time)
            outcome = .success(version)
            effects = coordinator.handle(.committed(at: time))
          case .unprepared: effects = coordinator.handle(.unprepared)
          case .split: effects = coordinator.handle(split())
          case .readsMoved:
            readSet = try await moved(readSet)
            effects = coordinator.handle(split())
          }
        case .resolve(let tablets, let time, let keepers):
          gateway.transactions.committed(id, at: time)
          gateway.spread(Decision(transaction: id, commitTime: time, participants: tablets), keptBy: keepers)
        }
      } catch {
        outcome = .failure(error)
        effects = coordinator.handle(error.state == .statementCompletionUnknown ? .outcomeUnknown : .failed)
      }
    }
    return try outcome.get()
  }

  package func rollback() async {
    let participants = state.withLock { state -> [Participant] in
      guard state.phase == .active else { return [] }
      state.phase = .ended
      return state.participants.values.sorted { $0.tablet.id < $1.tablet.id }
    }
    gateway.transactions.remove(id)
    await release(participants)
    if !participants.isEmpty { await dropSchemaChanges() }
  }

  /// Stages everything in these tablets, at the same time.
  func sendPrepares(
    to participants: [Participant], anchor: TabletID, _ isBinding: Bool, deadline: Deadline?
  ) async throws(SQLError) -> [StepResult] {
    RoundTripMeter.current?.leaveHome()
    let ticket = isBinding ? router.ids.next() : nil
    defer { if let ticket { router.ids.finished(ticket.id) } }
    let binding = ticket.map {
      PrepareBinding(id: $0.id, floor: $0.loggedFloor, participants: participants.map(\.tablet.id))
    }
    func prepare(_ some: [Participant]) async -> [StepResult] {
      await send(to: some, deadline: deadline) {
        precondition($0.epoch != nil || anchor == .ofGateway, "\(id) prepares in \($0.tablet.id) without an epoch")
        return .prepare(anchor: anchor, lastKept: $0.lastKept, binding: binding)
      }
    }
    guard isBinding, router.runtime.faults.perturb("hold back the last binding prepare") else {
      return await prepare(participants)
    }
    let first = await prepare(participants.dropLast())
    try await router.pass(.decide)
    return first + (await prepare(participants.suffix(1)))
  }

  /// The latest prepare time; nil where a split has added participants.
  /// - Throws: 40003 only where no prepare has certainly failed.
  func latestTime(of answers: [StepResult]) throws(SQLError) -> HybridTime? {
    var (latest, isSplit, unknown) = (HybridTime.zero, false, SQLError?.none)
    for answer in answers {
      if case .failure(let error) = answer, error.state == .statementCompletionUnknown {
        unknown = error
        continue
      }
      switch try Self.value(of: try answer.get()) {
      case .time(let time): latest = max(latest, time)
      case .split: isSplit = true
      case .unprepared, .done, .status, .prepareState, .settled, .surrendered, .use:
        throw SQLError(.internalError, "a prepare answered without a time")
      }
    }
    if let unknown { throw unknown }
    gateway.clock.raise(to: latest)
    return isSplit ? nil : latest
  }

  /// The error of a write to a table or an index as the client gets it. A serializable transaction may have chosen a duplicate key by
  /// what it has read. So it gets 40001, which clients retry, and not 23505, where its reads are out of date, or the inserted keys
  /// of a table that it has read.
  func reported(
    _ error: SQLError, of relation: TableDescriptor, by payload: MutateRequest.Payload, in tablet: TabletID,
    deadline: Deadline?
  ) async -> SQLError {
    guard error.state == .uniqueViolation, options.isolation == .serializable else { return error }
    // Only its gateway knows what the earlier statements have read.
    if let borrowing { return borrowing.decline() }
    let catalog = catalog
    let table = relation.indexedTable.flatMap { catalog.tables[$0] } ?? relation
    let relations = [table] + table.indexes.compactMap { catalog.tables[$0.relation] }
    var reads = ReadSet(state.withLock { $0.readSet })
    if reads.selections.isEmpty { return error }
    var ofTable = reads
    ofTable.keep(within: relations.flatMap { catalog.parts(of: $0).map(\.range) })
    var mutations: [TableMutation] = []
    if case .rows(let mutation) = payload { mutations = [mutation] }
    if case .entries(let changes) = payload { mutations = changes.map(\.mutation) }
    for mutation in mutations where !mutation.isBlind && !ofTable.selections.isEmpty {
      guard case .insert = mutation.mutation, case .points(let keys) = mutation.keys(in: catalog) else { continue }
      reads.add(.points(Set(keys).sorted(by: KeyRange.isLess)), in: tablet)
    }
    do throws(SQLError) {
      try await requireUnchanged(reads, deadline: deadline)
      return error
    } catch let conflict {
      return conflict
    }
  }

  /// - Throws: 40001 where another transaction has written to some of these keys since the snapshot.
  func requireUnchanged(_ reads: ReadSet, deadline: Deadline?) async throws(SQLError) {
    let keys = reads.selections.values.joined().flatMap(\.asRanges).merged
    let now = max(try await gateway.snapshotTime(of: keys), gateway.clock.now())
    try await requireUnchanged(reads, through: now, deadline: deadline)
  }

  func requireUnchanged(_ reads: ReadSet, through time: HybridTime, deadline: Deadline?) async throws(SQLError) {
    var reads = reads
    while try await !validate(reads, through: time, deadline: deadline) { reads = try await moved(reads) }
  }

  /// Checks that all that a serializable transaction read is still so at its commit time.
  /// - Returns: false where a split or a merge has moved some of it.
  private func validate(_ readSet: ReadSet, through time: HybridTime, deadline: Deadline?) async throws(SQLError)
    -> Bool
  {
    guard let snapshot = state.withLock({ $0.snapshot }) else { return true }
    let catalog = gateway.catalog
    var requests: [AddressedStep] = []
    for (id, read) in readSet.selections.sorted(by: { $0.key < $1.key }) {
      guard let tablet = catalog.tablets[id] else { throw .transactionLost }
      if catalog.isGlobal(id),
        await router.tablets.host(of: id).isUnchanged(read, in: id, after: snapshot, through: time)
      {
        continue
      }
      let step = TransactionStep.validate(read, after: snapshot, through: time)
      requests.append(Participant(tablet: tablet).addressed(step, of: self.id))
    }
    for answer in await router.steps(requests, deadline: deadline) {
      if case .success(.moved) = answer { return false }
      _ = try Self.value(of: try answer.get())
    }
    return true
  }

  /// The read set by the tablets that have its rows since a split or a merge, once this node's catalog knows them.
  private func moved(_ readSet: ReadSet) async throws(SQLError) -> ReadSet {
    var readSet = readSet
    let giveUp = soon.nanoseconds
    while !readSet.follow(gateway.catalog) {
      guard router.now < giveUp, await router.loop.sleep(nanoseconds: 2_000_000) else { throw .transactionLost }
    }
    return readSet
  }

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

  private func decide(
    at anchor: Participant, _ others: [TabletID], _ timing: CommitCoordinator.Timing, _ read: [KeySelection]?,
    deadline: Deadline?
  ) async throws(SQLError) -> Verdict {
    precondition(anchor.epoch != nil, "\(id) commits in \(anchor.tablet.id) without an epoch")
    let ticket = router.ids.next()
    defer { router.ids.finished(ticket.id) }
    let step = CommitStep(
      id: ticket.id, floor: ticket.loggedFloor, lastKept: anchor.lastKept, participants: others, after: .zero)
    return try await decide(step, at: anchor, timing, read, deadline: deadline)
  }

  private func decide(
    _ given: CommitStep, at anchor: Participant, _ timing: CommitCoordinator.Timing, _ read: [KeySelection]?,
    deadline: Deadline?
  ) async throws(SQLError) -> Verdict {
    var step = given
    switch timing {
    case .alone:
      if let read, let snapshot = state.withLock({ $0.snapshot }) {
        step.readSet = CommitStep.ReadSet(selections: read, time: snapshot)
      }
    case .after(let time): step.after = time
    case .at(let time): (step.after, step.time) = (time, time)
    }
    if anchor.tablet.id == .catalog {
      let outcome = try await gateway.ask(.commit(id, epoch: anchor.epoch ?? 0, step), deadline: deadline)
      return .committed(outcome.commitTime, version: outcome.version)
    }
    let answer = try await send(to: [anchor], deadline: deadline) { [step] _ in .commit(step) }[0].get()
    if case .moved = answer, step.readSet != nil { return .readsMoved }
    switch try Self.value(of: answer) {
    case .time(let time): return .committed(time, version: nil)
    case .split: return .split
    case .unprepared where step.time == nil: return .unprepared
    case .unprepared, .done, .status, .prepareState, .settled, .surrendered, .use:
      throw SQLError(.internalError, "a commit answered without a time")
    }
  }

  static func value(of answer: TabletAnswer<TransactionAnswer>) throws(SQLError) -> TransactionAnswer {
    switch answer {
    case .done(let value): return value
    case .failed(let error): throw error
    // The table was dropped or rewritten under the transaction.
    case .unknownTablet, .schemaMismatch, .moved: throw .transactionLost
    case .notLeader, .notReady, .noRoom, .outcomeUnknown:
      throw SQLError(.internalError, "the router passed on an answer that it must handle")
    }
  }

  /// Lets go of everything in these tablets. Whoever hears the end of the transaction finds its rows free, also with
  /// `NOWAIT`. A tablet that does not answer holds up nobody for long: what does not arrive there expires.
  private func release(_ participants: [Participant]) async {
    if participants.isEmpty { return }
    let isHolding = participants.contains(where: \.mayHoldRows)
    let release = RoundTripMeter.$current.withValue(isHolding ? RoundTripMeter.current : nil) {
      attempt { _ = await self.sendEverywhere(.abort, to: participants) }
    }
    if isHolding { await release.value }
  }

  /// Drops all changes of the catalog. Whoever hears the end of the transaction finds tables free, and sequences where they
  /// were. Where this node cannot ask the catalog's leader soon, that one does it by itself.
  private func dropSchemaChanges() async {
    guard changesSchema else { return }
    await attempt { _ = try? await self.gateway.ask(.abort(self.id), deadline: self.soon) }.value
  }

  /// Begins something, and ends when that is done, or after a while.
  private func attempt(_ work: @escaping @Sendable () async -> Void) -> Task<Void, Never> {
    let patience = router.loop.spawn { _ = await self.router.loop.sleep(nanoseconds: Self.endPatience) }
    router.loop.spawn {
      await work()
      patience.cancel()
    }
    return patience
  }

  private static var endPatience: UInt64 { 500_000_000 }
}
