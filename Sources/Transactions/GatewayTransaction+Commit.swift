import Keys
import Schema
import Tablet
import Values

/// How a transaction ends (the states are on the module's page).
extension GatewayTransaction {
  package func commit(deadline: Deadline?) async throws(SQLError) {
    do throws(SQLError) {
      try requireActive()
      try await checkConstraints(all: true, deadline: deadline)
      // Its tables may have been emptied since, and a leader that is cut off from the catalog, too, would not know.
      if state.withLock({ !$0.written.isEmpty }) { try await gateway.requireCurrentCatalog(deadline: deadline) }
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
        state.participants.values.sorted { $0.tablet.id < $1.tablet.id }, state.readSet, state.written,
        state.changesSchema
      )
    }
    // Until then it has to be alive for the leaders.
    defer { gateway.transactions.remove(id) }
    let ticket = gateway.commits.enter()
    defer { gateway.commits.leave(ticket) }
    do throws(SQLError) {
      try requireUnchanged(written)
    } catch {
      // An index or a foreign key came in between, and what was written knows nothing of it.
      await release(participants)
      throw error
    }
    // Where nothing was written or locked, or no request was ever answered, there is nothing to keep.
    let needed = participants.filter {
      $0.epoch != nil && ($0.pendingBytes > 0 || $0.locksRows || $0.tablet.id == .catalog)
    }
    let deciding = changesSchema ? needed.filter { $0.tablet.id == .catalog } : needed.filter { $0.pendingBytes > 0 }
    guard let anchor = Self.anchor(of: deciding, near: gateway) else {
      // Nothing was written, so there is nothing to agree on; locks are let go.
      await release(participants)
      return nil
    }
    if needed.count < participants.count {
      let names = Set(needed.map(\.tablet.id))
      await release(participants.filter { !names.contains($0.tablet.id) })
    }
    do throws(SQLError) {
      return try await commit(anchor: anchor, needed, readSet, deadline: deadline)
    } catch {
      // What may have happened is left to those who find it: the anchor knows.
      if error.state != .statementCompletionUnknown { await release(participants) }
      throw error
    }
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

  /// The tablet that decides: it lets go of its rows a round earlier than the others, so it is the one whose rows most
  /// others want, then one that is led here, then the one with most to write.
  private static func anchor(of writers: [Participant], near gateway: Gateway) -> Participant? {
    writers.max { a, b in rank(a, gateway) < rank(b, gateway) }
  }

  private static func rank(_ participant: Participant, _ gateway: Gateway) -> (Int, Int, Int, UInt64) {
    let isLocal = gateway.router.knownLeader(of: participant.tablet.id) == gateway.router.node
    return (
      participant.contenderCount, isLocal ? 1 : 0, participant.pendingBytes, participant.tablet.id.rawValue
    )
  }

  private func commit(
    anchor: Participant, _ participants: [Participant], _ readSet: [TabletID: ReadSelections],
    deadline: Deadline?
  ) async throws(SQLError) -> UInt64? {
    var decided: (HybridTime, version: UInt64?)?
    var staged: [Participant] = []
    // A transaction may have spilled in the anchor without its gateway's having heard of so much: then it prepares there.
    for preparesAnchor in [false, true] where decided == nil {
      let step: CommitStep
      (step, staged) = try await self.step(
        anchor: anchor, participants, readSet, preparesAnchor: preparesAnchor, deadline: deadline)
      try await router.pass(.decide)
      decided = try await decide(step, at: anchor, deadline: deadline)
    }
    guard let (time, version) = decided else {
      throw SQLError(.internalError, "a commit asked for a prepare that it had")
    }
    gateway.transactions.committed(id, at: time)
    if !staged.isEmpty { gateway.spread(id, commitTime: time, to: staged, anchor: anchor) }
    return version
  }

  /// Prepares what has to be, and says how the anchor is to commit.
  /// - Returns: the step, and the participants that have prepared.
  private func step(
    anchor: Participant, _ participants: [Participant], _ readSet: [TabletID: ReadSelections],
    preparesAnchor: Bool, deadline: Deadline?
  ) async throws(SQLError) -> (CommitStep, [Participant]) {
    let others = participants.filter { $0.tablet.id != anchor.tablet.id }
    let readsElsewhere = readSet.keys.contains { $0 != anchor.tablet.id }
    let isLarge = preparesAnchor || anchor.pendingBytes > router.settings.inlineCommitBytesMax
    var step = CommitStep(
      id: RequestID(client: 0, sequence: 0), floor: 0, lastKept: anchor.lastKept, participants: [], after: .zero)
    var staged: [Participant] = others
    if others.isEmpty && !readsElsewhere && !isLarge {
      // One tablet: one round.
      if let own = readSet[anchor.tablet.id], let snapshot = state.withLock({ $0.snapshot }) {
        step.readSet = CommitStep.ReadSet(selections: own.selections, time: snapshot)
      }
    } else {
      let decidesLater = !readSet.isEmpty || isLarge
      if decidesLater { staged = participants }
      step.participants = others.map(\.tablet.id).sorted()
      try await router.pass(.prepare)
      step.after = try await prepare(staged, anchor: anchor.tablet.id, deadline: deadline)
      if decidesLater { step.time = step.after }
      try await validate(readSet, through: step.after, deadline: deadline)
    }
    return (step, staged)
  }

  /// Stages everything in these tablets, at the same time. Returns the latest prepare time.
  func prepare(
    _ participants: [Participant], anchor: TabletID, deadline: Deadline?
  ) async throws(SQLError) -> HybridTime {
    var latest = HybridTime.zero
    let answers = await all(participants.count) { index throws(SQLError) in
      let participant = participants[index]
      let step = TransactionStep.prepare(anchor: anchor, lastKept: participant.lastKept)
      return try await self.router.step(step, of: self.id, in: participant, deadline: deadline)
    }
    for answer in answers {
      guard case .time(let time) = try answer.get() else {
        throw SQLError(.internalError, "a prepare answered without a time")
      }
      latest = max(latest, time)
    }
    gateway.clock.raise(to: latest)
    return latest
  }

  /// Whether all that a serializable transaction read is still so at its commit time.
  private func validate(
    _ readSet: [TabletID: ReadSelections], through time: HybridTime, deadline: Deadline?
  ) async throws(SQLError) {
    guard !readSet.isEmpty, let snapshot = state.withLock({ $0.snapshot }) else { return }
    let catalog = gateway.catalog
    var requests: [(Participant, TransactionStep)] = []
    for (id, read) in readSet.sorted(by: { $0.key < $1.key }) {
      guard let tablet = catalog.tablets[id] else { throw .transactionLost }
      let step = TransactionStep.validate(read.selections, after: snapshot, through: time)
      requests.append((Participant(tablet: tablet), step))
    }
    let answers = await all(requests.count) { [requests] index throws(SQLError) in
      try await self.router.step(requests[index].1, of: self.id, in: requests[index].0, deadline: deadline)
    }
    for answer in answers { _ = try answer.get() }
  }

  /// - Returns: the commit time; and the version of the catalog that has what the transaction changed there. Nil where the
  ///   anchor has to prepare first.
  private func decide(
    _ step: CommitStep, at anchor: Participant, deadline: Deadline?
  ) async throws(SQLError) -> (HybridTime, version: UInt64?)? {
    let ticket = router.ids.next()
    defer { router.ids.finished(ticket.id) }
    var step = step
    step.id = ticket.id
    step.floor = ticket.floor
    if anchor.tablet.id == .catalog {
      let outcome = try await gateway.ask(.commit(id, epoch: anchor.epoch ?? 0, step), deadline: deadline)
      return (outcome.commitTime, outcome.version)
    }
    let answer = try await router.step(.commit(step), of: id, in: anchor, deadline: deadline)
    switch try Self.value(of: answer) {
    case .time(let time): return (time, nil)
    case .unprepared: return nil
    case .done, .status, .settled, .surrendered, .use:
      throw SQLError(.internalError, "a commit answered without a time")
    }
  }

  /// Asks `count` times at the same time.
  private func all(
    _ count: Int, _ ask: @escaping @Sendable (Int) async throws(SQLError) -> TabletAnswer<TransactionAnswer>
  ) async -> [Result<TransactionAnswer, SQLError>] {
    @Sendable func result(_ index: Int) async -> Result<TransactionAnswer, SQLError> {
      do throws(SQLError) {
        return .success(try Self.value(of: try await ask(index)))
      } catch {
        return .failure(error)
      }
    }
    // Most transactions have two tablets, and one of them decides: no task of its own for the other.
    if count == 1 { return [await result(0)] }
    return await withTaskGroup(of: (Int, Result<TransactionAnswer, SQLError>).self) { group in
      for index in 0..<count { group.addTask { (index, await result(index)) } }
      var all: [(Int, Result<TransactionAnswer, SQLError>)] = []
      for await answer in group { all.append(answer) }
      return all.sorted { $0.0 < $1.0 }.map(\.1)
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
    // One that has nothing there, as far as is known, keeps nobody from a row.
    let isHolding = participants.contains { $0.epoch == nil || $0.locksRows || $0.pendingBytes > 0 }
    let release = attempt {
      await withTaskGroup(of: Void.self) { group in
        for participant in participants { group.addTask { _ = await self.attempt(.abort, in: participant) } }
      }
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
